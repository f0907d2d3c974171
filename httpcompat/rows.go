package httpcompat

import (
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// cutTag returns the kind of a query's parameter tag.KIND.
func cutTag(name string) (kind string, ok bool) { return strings.CutPrefix(name, "tag.") }

// subjectKey returns the subject in the path.
func (e *exchange) subjectKey() (string, error) {
	key, err := url.PathUnescape(string(e.parameter))
	if err != nil {
		return "", protocol.Errorf(protocol.CodeBadRequest, "subject %.80q in the path: %v", e.parameter, err)
	}
	return key, nil
}

// done appends the answer to a write.
func (e *exchange) done(applied uint64, err error) error {
	if err != nil {
		return err
	}
	e.showApplied(applied)
	e.out = append(e.out, "true"...)
	return nil
}

// saveRows is POST /data/v1/save.
func (e *exchange) saveRows() error {
	table, err := e.writtenTable()
	if err != nil {
		return err
	}
	w, err := e.decoder.Save(e.http.PostBody(), table)
	e.showIgnored()
	if err != nil {
		return err
	}
	ctx, cancel := e.updating()
	defer cancel()
	e.asked = w
	return e.done(e.save(ctx, w))
}

func (e *exchange) delete() error {
	key, err := e.subjectKey()
	if err != nil {
		return err
	}
	if !utf8.ValidString(key) {
		return protocol.Errorf(protocol.CodeBadRequest, "subject %.80q in the path is not valid UTF-8", e.parameter)
	}
	table, err := e.writtenTable()
	if err != nil {
		return err
	}
	ctx, cancel := e.updating()
	defer cancel()
	w := &protocol.Delete{Table: table, Subjects: []string{key}}
	e.asked = w
	return e.done(e.backend().Delete(ctx, w))
}

func (e *exchange) get() error {
	key, err := e.subjectKey()
	if err != nil {
		return err
	}
	table, err := e.queryTable()
	if err != nil {
		return err
	}
	q := &protocol.Get{Table: table, Subject: key}
	e.asked = q
	if err := e.fetch(protocol.OpGet, q, &e.result); err != nil {
		return err
	}
	e.print(q, func(e *exchange) { e.out = render.AppendRow(e.out, &e.result, 0) })
	return nil
}

func (e *exchange) putSubjects() error {
	updates, err := e.decoder.Subjects(e.http.PostBody())
	e.showIgnored()
	if err != nil {
		return err
	}
	ctx, cancel := e.updating()
	defer cancel()
	w := protocol.PutSubjects{Subjects: updates, Tell: true}
	e.asked = &w
	applied, err := e.backend().PutSubjects(ctx, &w)
	if err != nil {
		return err
	}
	e.showApplied(applied)
	e.out = render.AppendInteger(e.out, `{"count":`, int64(len(updates)))
	if len(w.Shadowed.Subjects) > 0 {
		e.out = render.AppendTexts(append(e.out, `,"shadowed":`...), w.Shadowed.Subjects)
	}
	e.out = append(e.out, '}')
	return nil
}

// putTables is POST /api/v1/tables.
func (e *exchange) putTables() error {
	tables, err := e.decoder.Tables(e.http.PostBody())
	if err != nil {
		return err
	}
	ctx, cancel := e.updating()
	defer cancel()
	w := &protocol.PutTables{Tables: tables}
	e.asked = w
	displaced := e.watchShipped(ctx, tables)
	applied, err := e.backend().PutTables(ctx, w)
	if err != nil {
		return err
	}
	e.showApplied(applied)
	e.out = render.AppendInteger(e.out, `{"count":`, int64(len(tables)))
	if warning := strings.Trim(displaced()+"; "+e.keptTexts(ctx, tables), "; "); warning != "" {
		e.out = render.AppendField(e.out, `,"warning":`, warning)
	}
	e.out = append(e.out, '}')
	return nil
}
