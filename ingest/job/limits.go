package job

import (
	"context"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// requestOverhead bounds the bytes of an import's request besides its rows and its source: the
// header, the origin and the import ID.
const requestOverhead = 1 << 10

// limitsFor returns the limits that a file is checked against. The files of a dry run share them,
// because the destination does not show what the earlier ones would have written.
func (f *file) limitsFor(ctx context.Context) (*importer.Limits, error) {
	if f.limits != nil {
		return f.limits, nil
	}
	tables, err := f.target.Tables(ctx)
	if err != nil {
		return nil, err
	}
	limits := &importer.Limits{Stored: f.target.Stored, PutTables: func(w *protocol.PutTables) error {
		grown, err := destination.GrowTables(tables, w)
		if err == nil && f.o.DryRun {
			f.wouldLose = append(f.wouldLose, shipped.Lost(tables, grown)...)
		}
		tables = grown
		return err
	}}
	if err := f.target.Limit(ctx, limits); err != nil {
		return nil, err
	}
	f.sources.subjects = limits.Subjects
	if pace := &limits.Pace; pace.MaxRequest > 0 {
		pace.MaxRequest -= requestOverhead + len(f.identity.source)
	}
	if f.o.DryRun {
		f.limits = limits
	}
	return limits, nil
}
