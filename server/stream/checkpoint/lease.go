package checkpoint

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Leases keep the deletion of shared files apart from uploads that rely on them. Each side writes
// its lease before it reads those of the others, so at least one sees the other: a collector spares
// the files that an upload lists, and an upload waits for a collector before it looks at what the
// bucket has.
//
// A lease expires when an observer has seen it unchanged for its term, so no clocks are compared.
// If a paused node outlives its lease, the audit finds the missing files.
const (
	leasesFolder  = "leases"
	uploadSuffix  = ".upload"
	collectSuffix = ".collect"

	minTerm, maxTerm = 5 * time.Second, time.Minute
	renewalsPerTerm  = 5
	// resumeTerms is the number of terms for which the files of an interrupted upload are kept.
	resumeTerms = 10
)

// lease is the content of a lease's object.
type lease struct {
	Nonce  string        `json:"nonce"` // changes with each renewal
	Term   time.Duration `json:"term"`
	Failed bool          `json:"failed,omitempty"` // other nodes need not wait for the upload
	Hashes []string      `json:"hashes,omitempty"` // of the files that the upload needs
}

// sighting is a lease with the time at which this node first read its nonce.
type sighting struct {
	lease
	at time.Time
}

func (s sighting) within(terms time.Duration) bool {
	return time.Since(s.at) < terms*min(max(s.Term, minTerm), maxTerm)
}

func (k *Keeper) leaseName(suffix string) string {
	cluster, node := k.state.Identity()
	return path.Join(cluster, leasesFolder, k.shardName(k.shard), node+suffix)
}

// readLeases updates s.leases.
func (s *saver) readLeases(ctx context.Context) error {
	names, err := s.o.Bucket.List(ctx, path.Dir(s.leaseName(uploadSuffix))+"/")
	if err != nil {
		return err
	}
	found := map[string]sighting{}
	for _, name := range names {
		text, err := s.readSmall(ctx, name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		now := sighting{at: time.Now()}
		_ = json.Unmarshal(text, &now.lease) // a damaged one expires like any other
		if before, ok := s.leases[name]; ok && before.Nonce == now.Nonce {
			now.at = before.at
		}
		found[name] = now
	}
	s.leases = found
	return nil
}

// othersHold reports whether another node is at work under a lease of a kind.
func (s *saver) othersHold(suffix string) bool {
	for name, l := range s.leases {
		if path.Ext(name) == suffix && name != s.leaseName(suffix) && !l.Failed && l.within(1) {
			return true
		}
	}
	return false
}

// tenure is a lease that this node holds, and renews in the background.
type tenure struct {
	keeper *Keeper
	name   string
	stop   func() // ends the renewals

	mu      sync.Mutex // held while the lease is written
	lease   lease
	renewed time.Time // when the latest successful write began
	lapsed  bool      // others may have seen it expire
}

// acquire writes a lease. The caller must end it.
func (k *Keeper) acquire(ctx context.Context, suffix string, hashes []string) (*tenure, error) {
	term := min(max(k.o.Every, minTerm), maxTerm)
	t := &tenure{keeper: k, name: k.leaseName(suffix), lease: lease{Term: term, Hashes: hashes}, renewed: time.Now()}
	if err := t.write(ctx, func(*lease) {}); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for pause.For(ctx, term/renewalsPerTerm) == nil {
			_ = t.write(ctx, func(*lease) {}) // valid reports a lasting failure
		}
	})
	t.stop = func() {
		cancel()
		renewing.Wait()
	}
	return t, nil
}

func (t *tenure) write(ctx context.Context, change func(*lease)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	began := time.Now()
	change(&t.lease)
	t.lease.Nonce = rand.Text()
	if err := t.keeper.putJSON(ctx, t.name, t.lease); err != nil {
		return err
	}
	t.lapsed, t.renewed = t.lapsed || time.Since(t.renewed) >= t.lease.Term, began
	return nil
}

// valid returns the time until which no node can have seen the lease expire. It may be past.
func (t *tenure) valid() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lapsed {
		return time.Time{}
	}
	return t.renewed.Add(t.lease.Term)
}

// end deletes the lease or, with keepFiles, leaves it for another attempt.
func (t *tenure) end(ctx context.Context, keepFiles bool) {
	t.stop()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupWait)
	defer cancel()
	var err error
	if keepFiles {
		err = t.write(ctx, func(l *lease) { l.Failed = true })
	} else {
		err = t.keeper.o.Bucket.Delete(ctx, t.name)
	}
	if err != nil {
		t.keeper.o.Logger.Debug("cannot end a lease, so it will expire", "error", err)
	}
}

func (k *Keeper) putJSON(ctx context.Context, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	return k.o.Bucket.Put(ctx, name, bytes.NewReader(text), int64(len(text)))
}
