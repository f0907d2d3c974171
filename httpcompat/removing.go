package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// remove is POST /api/v1/delete.
func (e *exchange) remove() error {
	w, err := e.decoder.Remove(e.http.PostBody())
	if err != nil {
		return err
	}
	return removing(e, w, w.Dry, e.backend().Remove, render.AppendRemoved)
}

// imports is GET /api/v1/imports.
func (e *exchange) imports() error {
	var l protocol.ImportList
	if err := e.fetch(protocol.OpImports, protocol.Empty{}, &l); err != nil {
		return err
	}
	if e.rows(func() *dataframe.Frame { return dataframe.OfImports(l.Imports) }) {
		return nil
	}
	e.out = render.AppendImports(e.out, l.Imports)
	return nil
}

// undoImport is POST /api/v1/imports/undo.
func (e *exchange) undoImport() error {
	w, err := e.decoder.Undo(e.http.PostBody())
	if err != nil {
		return err
	}
	return removing(e, w, w.Dry, e.backend().Remove, render.AppendUndone)
}

// rename is POST /api/v1/subjects/rename.
func (e *exchange) rename() error {
	var w protocol.Rename
	if err := e.decoder.Rename(e.http.PostBody(), &w); err != nil {
		return err
	}
	return removing(e, &w, w.Dry, e.backend().Rename, render.AppendRemoved)
}

// removing sends a write and appends the counts of what it removed.
func removing[W any](x *exchange, w *W, dry bool, send func(context.Context, *W) (protocol.Removed, error),
	appendCounts func([]byte, *protocol.Removed, bool) []byte) error {
	x.asked, _ = any(w).(protocol.Message)
	ctx, cancel := x.updating()
	defer cancel()
	done, err := send(ctx, w)
	if err != nil {
		return err
	}
	x.showApplied(done.Index)
	x.out = appendCounts(x.out, &done, dry)
	return nil
}
