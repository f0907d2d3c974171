package engine

import (
	"cmp"
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// scratch is the working memory of one query; it is pooled and grows to what its queries need.
type scratch struct {
	derived.Session
	engine *Engine
	ctx    context.Context // of the request
	query  *running.Query  // of ctx; may be nil
	root   *derived.Root   // of the screen under way
	quick  bool            // screens must not compute much
	// portfolio is screen.View.Portfolio.
	portfolio bool

	columns []int    // column of each asked id
	types   []uint32 // report types of the filter
	places  []int32  // of the columns, in the shape of a chunk
	rows    []uint32 // report of each candidate in its series, by Item.Place
	refs    []series.Ref
	near    []series.Run // series of the next subjects
	runs    []series.Run // reports of the answer
	dayRefs []dayRef
	texts   []string // of candidates that are ranked by one
	screen  *screen.Session
	passed  []uint32 // subjects that satisfy a condition

	formulas formulaWork
	adjuster pit.Reader // of the stored values of an adjusted history
	outset   outset     // of a screening with notices, or of a coordinator; else zero

	// Of a job (shardjobs.go).
	share    *screen.Share
	now      int64   // the coordinator's time
	zoneDays []int64 // its day in each market zone
	keysOnly bool    // the rows are candidates of the coordinator, which limits the size of the result
}

// working returns working memory. With memory the store is not to be read.
func (e *Engine) working(ctx context.Context, memory bool) *scratch {
	sc := e.scratch.Get().(*scratch)
	sc.ctx, sc.Reader.MemoryOnly, sc.Waited, sc.quick = ctx, memory, false, false
	sc.query = running.From(ctx)
	return sc
}

// end counts, and gives the scratch back. References to reports are dropped so that an old root's
// memory can be freed, and the lists are emptied: otherwise every query would clear again what one
// large query left.
func (e *Engine) end(sc *scratch) {
	clear(sc.refs)
	clear(sc.dayRefs)
	clear(sc.near)
	clear(sc.runs)
	sc.refs, sc.dayRefs, sc.near, sc.runs = sc.refs[:0], sc.dayRefs[:0], sc.near[:0], sc.runs[:0]
	if max(cap(sc.refs), cap(sc.dayRefs), cap(sc.runs)) > maxKeptRefs {
		sc.refs, sc.dayRefs, sc.runs = nil, nil, nil
	}
	sc.ctx, sc.query, sc.root, sc.share, sc.now = nil, nil, nil, nil, 0
	sc.outset, sc.zoneDays = outset{}, nil
	sc.formulas.end()
	sc.Reader.EndQuery()
	e.scratch.Put(sc)
}

// checkSize rejects a result over the limit before its memory is allocated.
func (s *scratch) checkSize(rows, columns int) error {
	if s.keysOnly {
		columns = 0
	}
	if err := validate.Size(rows, columns, s.engine.maxValues); err != nil {
		return err
	}
	if s.share != nil {
		rows *= 2 // a shard encodes its part, and the coordinator merges the parts
	}
	return s.proceed(running.Rows, rows*(rowBytes+8*columns))
}

const (
	// rowBytes is the memory of a row besides its values: its head, subject and reference.
	rowBytes = 128
	// maxQuickBytes bounds a result on an event loop.
	maxQuickBytes = 2 << 20
	// maxKeptRefs is the length up to which lists of reports are kept for the next query.
	maxKeptRefs = 1 << 18
)

// proceed is called between two subjects. It reserves the memory of a use, with the evicted reports
// that the query has copied for it, and lets other queries run.
func (s *scratch) proceed(use running.Use, bytes int) error {
	if s.query == nil {
		if s.quick && bytes > maxQuickBytes {
			return ErrNotResident // the estimate of its cost assumes short histories
		}
		return nil
	}
	return cmp.Or(s.query.Hold(use, bytes+2*s.Reader.RetainedBytes()), s.query.Check())
}
