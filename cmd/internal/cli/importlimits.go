package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/files"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// requestOverhead bounds the bytes of an import's request besides its rows and its source: the
// header, the origin and the import ID.
const requestOverhead = 1 << 10

// limitsFor returns the limits that a file is checked against. The files of a dry run share them,
// because the destination does not show what the earlier ones would have written.
func (i *importFlags) limitsFor(ctx context.Context, d destination, path string) (*importer.Limits, error) {
	if i.limits != nil {
		return i.limits, nil
	}
	tables, err := d.tables(ctx)
	if err != nil {
		return nil, err
	}
	limits := &importer.Limits{Stored: d.stored, PutTables: func(w *protocol.PutTables) error {
		grown, err := growTables(tables, w)
		if err == nil && i.dryRun {
			i.wouldLose = append(i.wouldLose, shipped.Lost(tables, grown)...)
		}
		tables = grown
		return err
	}}
	if err := d.limit(ctx, limits); err != nil {
		return nil, err
	}
	i.sql.subjects = limits.Subjects
	if pace := &limits.Pace; pace.MaxRequest > 0 {
		pace.MaxRequest -= requestOverhead + len(sourceOf(path))
	}
	if i.dryRun {
		i.limits = limits
	}
	return limits, nil
}

func (l *local) limit(_ context.Context, limits *importer.Limits) error {
	limits.Subjects = func(_ context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
		return l.subjects(q, list)
	}
	return nil
}

func (r *remote) limit(ctx context.Context, limits *importer.Limits) error {
	limits.Subjects = func(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
		return patiently(ctx, func() error { return r.c.Subjects(ctx, q, list, client.Linearizable()) })
	}
	for _, n := range r.c.Nodes() { // any of them may become the master
		if have := limits.Pace.MaxRequest; n.MaxRequest > 0 && (have == 0 || n.MaxRequest < have) {
			limits.Pace.MaxRequest = n.MaxRequest
		}
	}
	var stats protocol.StatList
	err := patiently(ctx, func() (err error) {
		stats, err = r.c.Stats(ctx)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the limits of the node: %w", err)
	}
	named := map[string]protocol.Stat{} // a gateway has none of these, release 0.1.0 no maximum
	for _, s := range stats {
		named[s.Name] = s
	}
	limits.MemoryMax, limits.MemoryUsed = int(named["columns_max_bytes"].Number), int(named["columns_bytes"].Number)
	if named["disk_low"].Number != 0 && named["role"].Text == "standalone" { // a cluster may have another master
		return fmt.Errorf("%w: the node rejects writes because its disk has %.0f bytes free, with a reserve of %.0f", importer.ErrLimit,
			named["disk_free_bytes"].Number, named["disk_reserve_bytes"].Number)
	}
	return nil
}

// load imports one file. With -check a stream is copied first, so that it can be read twice.
func (i *importFlags) load(ctx context.Context, s Streams, d destination, bad *rejects, path string) error {
	if !i.check || readableTwice(path) {
		return i.file(ctx, s, d, bad, path)
	}
	spool, err := files.NewSpool(ctx, path, s.In)
	if err != nil {
		return err
	}
	s.In = spool
	return errors.Join(i.file(ctx, s, d, bad, path), spool.Close())
}

// checksFirst reports whether a file is checked in full before its first row is written.
func (i *importFlags) checksFirst(path string) bool {
	return !i.partial && (i.check || readableTwice(path))
}

// suggestCheck adds the remedy to the error of a stream that was written in part.
func (i *importFlags) suggestCheck(err error, path string, wrote bool) error {
	if err == nil || !wrote || i.dryRun || i.partial || i.checksFirst(path) {
		return err
	}
	return fmt.Errorf("%w; a pipe is written as it is read: -check checks all of it before anything is written", err)
}
