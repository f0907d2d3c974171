package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveImports is GET /api/v2/imports.
func serveImports(r *request) (response, error) {
	var list protocol.ImportList
	res, err := r.fetch(protocol.OpImports, protocol.Empty{}, &list)
	res.content = contentOf(list.Imports, render.AppendImports, dataframe.OfImports)
	return res, err
}

// serveUndoImport is POST /api/v2/imports/undo.
func serveUndoImport(r *request) (response, error) {
	w, err := r.decoder.Undo(r.body())
	if err != nil {
		return response{}, err
	}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	done, err := r.backend.Remove(ctx, w)
	return acknowledged(done.Index, render.AppendUndone(nil, &done, w.Dry)), err
}
