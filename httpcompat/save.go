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
	if _, err := convertRows(ctx, r, w); err != nil { // the response has no place for a warning
		return response{}, err
	}
	applied, err := save(ctx, r.backend, w)
	return acknowledged(applied, jsonTrue), err
}

// save writes reports. If they have more values than the table has columns, and saves named all
// columns of the table, it adds columns first (http-compatibility.md, Parity).
func save(ctx context.Context, a *access, w *protocol.Put) (applied uint64, err error) {
	applied, err = a.Put(ctx, w)
	if !errors.Is(err, protocol.ErrBadRequest) {
		return applied, err
	}
	var c protocol.Catalog
	if err := a.privileged().Catalog(ctx, &c); err != nil {
		return 0, err
	}
	more := missingColumns(tableref.Find(c.Tables, w.Table), w.Reports)
	if more == nil {
		return 0, err
	}
	if _, err := a.privileged().PutTables(ctx, more); err != nil {
		return 0, err
	}
	return a.Put(ctx, w)
}

// missingColumns returns the write that adds the columns which reports need. It returns nil if the
// table is nil, is wide enough, or has named columns.
func missingColumns(t *protocol.Table, reports []protocol.Report) *protocol.PutTables {
	width := 0
	for i := range reports {
		width = max(width, len(reports[i].Values))
	}
	if t == nil || width <= len(t.Indicators) {
		return nil
	}
	for i, indicator := range t.Indicators {
		if indicator.ID != unnamedColumn(i) {
			return nil
		}
	}
	more := protocol.Table{Name: t.Name}
	for i := len(t.Indicators); i < width; i++ {
		more.Indicators = append(more.Indicators, protocol.Indicator{ID: unnamedColumn(i)})
	}
	return &protocol.PutTables{Tables: []protocol.Table{more}}
}

// unnamedColumn returns the id that a save gives a column.
func unnamedColumn(i int) string { return "c" + strconv.Itoa(i) }
