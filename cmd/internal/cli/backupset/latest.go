package backupset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// Errors of Latest.
var (
	ErrNoBackup        = errors.New("found no backup")
	ErrSeveralClusters = errors.New("found backups of several clusters")
)

// History summarizes the backups of one cluster.
type History struct {
	Cluster  string // the start of its id
	Count    int
	Newest   string    // path or URL
	Previous string    // the backup before the newest; "" if there is none
	Time     time.Time // of the newest backup, by the clock of the machine that made it
}

// Of reports whether the backups belong to the cluster whose id is, or starts with, id.
func (h History) Of(id string) bool {
	return strings.HasPrefix(h.Cluster, shortID(id))
}

// Histories returns the history of each cluster, the most recent first.
func (s *Set) Histories(ctx context.Context) (histories []History, err error) {
	all, err := s.entries(ctx)
	for _, e := range all {
		if i := slices.IndexFunc(histories, func(h History) bool { return h.Cluster == e.cluster }); i >= 0 {
			histories[i].Count++
			histories[i].Previous = cmp.Or(histories[i].Previous, s.prefix+e.name)
		} else {
			histories = append(histories, History{Cluster: e.cluster, Count: 1, Newest: s.prefix + e.name, Time: e.time})
		}
	}
	return histories, err
}

// Latest returns the history of the only cluster whose id starts with id, which may be empty. If
// there is not exactly one, the error lists the choices.
func (s *Set) Latest(ctx context.Context, id string) (History, error) {
	all, err := s.Histories(ctx)
	if err != nil {
		return History{}, err
	}
	var matches []History
	var choices strings.Builder
	for _, h := range all {
		if h.Of(id) {
			matches = append(matches, h)
		}
		fmt.Fprintf(&choices, "\n  -cluster %s   newest %s   backups %d", shellword.Quote(h.Cluster), h.Time.Format(time.RFC3339), h.Count)
	}
	switch {
	case len(all) == 0:
		return History{}, fmt.Errorf("%w that backup -keep has added to %s; restore a single backup by its name, without -latest", ErrNoBackup, s.prefix)
	case len(matches) == 0:
		return History{}, fmt.Errorf("%w of cluster %s in %s; choose one of:%s", ErrNoBackup, id, s.prefix, &choices)
	case len(matches) > 1:
		return History{}, fmt.Errorf("%w in %s; choose one with -cluster ID (a cluster that lost its data has a new ID, and "+
			"needs a backup of its old ID):%s", ErrSeveralClusters, s.prefix, &choices)
	}
	return matches[0], nil
}
