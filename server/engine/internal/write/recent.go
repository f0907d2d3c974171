package write

import (
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// With Config.Since, the writer loads only the recent reports of each series, and at least those of
// its newest date, so that the series and its stamp exist. It then applies only writes whose
// outcome cannot depend on the others. Tables with a retention are loaded whole, because a put may
// expire reports.

var errNotLoaded = validate.BadRequest("the write may depend on reports that are not loaded (Options.Since)")

// lengths bounds the number of reports of a series.
type lengths struct {
	unloaded int // that Config.Since left in the store
	loaded   int
}

func (l lengths) total() int { return l.unloaded + l.loaded }

// unloadedIn returns how many reports of a series the next load may leave out.
func (w *Writer) unloadedIn(st *store.Store) (int, error) {
	if !w.Since.Given {
		return 0, nil
	}
	n, ok := st.Longest()
	if !ok {
		return 0, errors.New("engine: Since requires a store that knows its longest series")
	}
	return n, nil
}

// readSeries reads a part of a table.
func (w *Writer) readSeries(st *store.Store, t *protocol.Table, from, before string,
	fn func(string, protocol.Stamp, []protocol.Report) error) error {
	if w.Since.Given && t.Keep == "" {
		return st.EachSeriesSince(t.Number, from, before, w.Since.Seconds, fn)
	}
	return st.EachSeriesWithin(t.Number, from, before, fn)
}

// longestIn returns the number of reports of the longest series.
func longestIn(rt *model.Root) (reports int) {
	for slot := range rt.Slots() {
		t := rt.Table(slot)
		for i := range t.ChunkCount() {
			for row := 0; row < model.ChunkRows && t.Chunk(i) != nil; row++ {
				reports = max(reports, int(t.Chunk(i).Summary(row).Reports))
			}
		}
	}
	return reports
}

// Covers reports whether the loaded reports decide the outcome of a write.
func (w *Writer) Covers(op *protocol.Write) bool { return w.covers(w.Root.Load().Catalog(), op, 0) }

// covers is Covers within a draft, which has staged series of up to so many reports.
func (w *Writer) covers(c *model.Catalog, op *protocol.Write, staged int) bool {
	switch {
	case !w.Since.Given, op.Subjects != nil:
		return true
	case op.Tables != nil:
		return !slices.ContainsFunc(op.Tables.Tables, func(t protocol.Table) bool { return t.Keep != "" }) && len(rezoned(c, op)) == 0
	case op.Put != nil:
		return w.lengths.unloaded+max(w.lengths.loaded, staged)+len(op.Put.Reports) <= protocol.MaxSubjectRows &&
			!slices.ContainsFunc(op.Put.Reports, func(r protocol.Report) bool { return r.ReportDate < w.Since.Seconds })
	case op.Remove != nil && op.Remove.Kind == protocol.RemoveExpired:
		slot, ok := c.Find(op.Remove.Table)
		return ok && c.Table(slot).Keep != ""
	}
	return false
}
