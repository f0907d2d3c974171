package httpcompat

import (
	"context"
	"errors"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// save writes reports. If they have more values than the table has columns, and saves named all
// columns of the table, it adds columns first (http-compatibility.md, Parity).
func (e *exchange) save(ctx context.Context, w *protocol.Put) (applied uint64, err error) {
	applied, err = e.backend().Put(ctx, w)
	if !errors.Is(err, protocol.ErrBadRequest) {
		return applied, err
	}
	more, looked := e.unnamed(ctx, w)
	if looked != nil {
		return 0, looked
	}
	if more == nil {
		return 0, err
	}
	if _, err := e.h.backend.PutTables(ctx, more); err != nil {
		return 0, err
	}
	return e.backend().Put(ctx, w)
}

// unnamed returns the write that adds the missing columns; nil = there are none, or the table has
// named columns.
func (e *exchange) unnamed(ctx context.Context, w *protocol.Put) (*protocol.PutTables, error) {
	width := 0
	for i := range w.Reports {
		width = max(width, len(w.Reports[i].Values))
	}
	var c protocol.Catalog
	if err := e.h.backend.Catalog(ctx, &c); err != nil {
		return nil, err
	}
	for _, t := range c.Tables {
		if t.Name != w.Table && strconv.Itoa(int(t.Number)) != w.Table {
			continue
		}
		for i, ind := range t.Indicators {
			if ind.ID != unnamedColumn(i) {
				return nil, nil
			}
		}
		if width <= len(t.Indicators) {
			return nil, nil
		}
		more := protocol.Table{Name: t.Name}
		for i := len(t.Indicators); i < width; i++ {
			more.Indicators = append(more.Indicators, protocol.Indicator{ID: unnamedColumn(i)})
		}
		return &protocol.PutTables{Tables: []protocol.Table{more}}, nil
	}
	return nil, nil
}

// unnamedColumn returns the id that a save gives a column.
func unnamedColumn(i int) string { return "c" + strconv.Itoa(i) }
