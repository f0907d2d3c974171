package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// explain is POST /api/v1/explain.
func (e *exchange) explain() error {
	var q protocol.Explain
	if err := e.decoder.Explain(e.http.PostBody(), &q); err != nil {
		return err
	}
	if err := e.resolveSaved(&q); err != nil {
		return err
	}
	var r protocol.Explanation
	if err := e.fetch(protocol.OpExplain, &q, &r); err != nil {
		return err
	}
	if e.rows(func() *dataframe.Frame { return dataframe.OfExplanation(&r) }) {
		return nil
	}
	e.out = render.AppendExplanation(e.out, &r, q.TopPer.By != "")
	return nil
}

// groups is POST /api/v1/groups.
func (e *exchange) groups() error {
	var q protocol.Groups
	if err := e.decoder.Groups(e.http.PostBody(), &q); err != nil {
		return err
	}
	if err := e.checkDates(len(q.Dates) > 0); err != nil {
		return err
	}
	var r protocol.GroupList
	next, err := e.fetchPage(protocol.OpGroups, &q, &r)
	if err != nil {
		return err
	}
	if len(q.Dates) > 0 {
		e.showGroupDates(&q, &r)
		return nil
	}
	e.showTruncatedPage(&q.Screen, r.Groups)
	if !e.rows(func() *dataframe.Frame { return dataframe.OfGroups(&r) }) {
		e.out = render.AppendGroups(e.out, &r)
	}
	e.showNotices(q.Notices, r.Notices)
	e.showNext(next)
	return nil
}
