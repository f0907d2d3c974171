package httpcompat

import (
	"context"
	"errors"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// jsonTrue is the data with which /data/v1 acknowledges a write.
var jsonTrue = []byte("true")

// serveSave is POST /data/v1/save.
func serveSave(r *request) (response, error) {
	table, err := writtenTable(r.args())
	if err != nil {
		return response{}, err
	}
	w, err := r.decoder.Save(r.body(), table)
	if err != nil {
		return response{}, err
	}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	if w.Table, err = r.writtenRowsTable(ctx, table); err != nil {
		return response{}, err
	}
	if err := convertRows(ctx, r, w); err != nil {
		return response{}, err
	}
	applied, err := save(ctx, r.backend, w)
	return acknowledged(applied, jsonTrue), err
}

// save writes reports. If they have more values than the table has columns, and saves named all
// columns of the table, it adds columns first (http-compatibility.md, Parity).
func save(ctx context.Context, a *access, w *protocol.Put) (applied uint64, err error) {
	applied, err = putAsGiven(ctx, a, w)
	if !errors.Is(err, protocol.ErrBadRequest) {
		return applied, err
	}
	var c protocol.Catalog
	if err := a.privileged().Catalog(ctx, &c); err != nil {
		return 0, err
	}
	table := tableref.Find(c.Tables, w.Table)
	if table == nil || hasNamedColumns(table) {
		return 0, err
	}
	if more := missingColumns(table, w.Reports); more != nil {
		if _, err := a.privileged().PutTables(ctx, more); err != nil {
			return 0, err
		}
	}
	// The write is repeated even if no column is missing now, because a concurrent save may have
	// added the columns since the rejection.
	return putAsGiven(ctx, a, w)
}

// putAsGiven writes reports even if the node doubts that they are meant, as the legacy server did.
// A former key then becomes that of a new subject.
func putAsGiven(ctx context.Context, a *access, w *protocol.Put) (applied uint64, err error) {
	applied, err = a.Put(ctx, w)
	if protocol.IsAmbiguous(err) || protocol.IsFormerKeyWrite(err) {
		return a.Feed(ctx, &protocol.FeedWrite{Put: *w})
	}
	return applied, err
}

// hasNamedColumns reports whether a table has a column whose id is not from a save.
func hasNamedColumns(t *protocol.Table) bool {
	for i, indicator := range t.Indicators {
		if indicator.ID != unnamedColumn(i) {
			return true
		}
	}
	return false
}

// missingColumns returns the write that adds the columns which reports need. It returns nil if the
// table is wide enough.
func missingColumns(t *protocol.Table, reports []protocol.Report) *protocol.PutTables {
	width := 0
	for i := range reports {
		width = max(width, len(reports[i].Values))
	}
	if width <= len(t.Indicators) {
		return nil
	}
	more := protocol.Table{Name: t.Name}
	for i := len(t.Indicators); i < width; i++ {
		more.Indicators = append(more.Indicators, protocol.Indicator{ID: unnamedColumn(i)})
	}
	return &protocol.PutTables{Tables: []protocol.Table{more}}
}

// unnamedColumn returns the id that a save gives a column.
func unnamedColumn(i int) string { return "c" + strconv.Itoa(i) }
