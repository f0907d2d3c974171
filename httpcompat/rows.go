package httpcompat

import (
	"fmt"
	"net/url"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// servePutRows is POST /api/v2/rows.
func servePutRows(r *request) (response, error) {
	w, err := r.decoder.Rows(r.body())
	if err != nil {
		return response{}, err
	}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	count := len(w.Reports)
	if err := convertRows(ctx, r, w); err != nil {
		return response{}, err
	}
	applied, err := r.backend.Put(ctx, w)
	return acknowledged(applied, fmt.Appendf(nil, `{"count":%d},"applied_index":%d`, count, applied)), err
}

// serveGet is GET /data/v1/get/SUBJECT.
func serveGet(r *request) (response, error) {
	key, err := subjectKey(r.parameter)
	if err != nil {
		return response{}, err
	}
	table, err := queryTable(r.args())
	if err != nil {
		return response{}, err
	}
	q := &protocol.Get{Table: table, Subject: key}
	r.asked = q
	r.result.expect(q, func(dst []byte, result *protocol.Result, l *render.Labels) []byte {
		return render.AppendRow(dst, result, l, 0)
	}, r.route.mode)
	res, err := r.fetch(protocol.OpGet, q, &r.result.Result)
	res.content = &r.result
	return res, err
}

// serveDelete is DELETE /data/v1/delete/SUBJECT.
func serveDelete(r *request) (response, error) {
	key, err := subjectKey(r.parameter)
	if err != nil {
		return response{}, err
	}
	if !utf8.ValidString(key) {
		return response{}, protocol.Errorf(protocol.CodeBadRequest, "subject %.80q in the path is not valid UTF-8", r.parameter)
	}
	table, err := writtenTable(r.args())
	if err != nil {
		return response{}, err
	}
	w := &protocol.Delete{Table: table, Subjects: []string{key}}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	if w.Table, err = r.writtenRowsTable(ctx, table); err != nil {
		return response{}, err
	}
	applied, err := r.backend.Delete(ctx, w)
	return acknowledged(applied, jsonTrue), err
}

// serveRemove is POST /api/v2/delete.
func serveRemove(r *request) (response, error) {
	w, err := r.decoder.Remove(r.body())
	if err != nil {
		return response{}, err
	}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	if err := convertBounds(ctx, r, protocol.OpRemove, w, r.decoder.Bounds()); err != nil {
		return response{}, err
	}
	done, err := r.backend.Remove(ctx, w)
	return acknowledged(done.Index, render.AppendRemoved(nil, &done, w.Dry)), err
}

// subjectKey decodes the subject in a path.
func subjectKey(parameter []byte) (string, error) {
	key, err := url.PathUnescape(string(parameter))
	if err != nil {
		return "", protocol.Errorf(protocol.CodeBadRequest, "subject %.80q in the path: %v", parameter, err)
	}
	return key, nil
}
