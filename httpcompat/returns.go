package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ReturnsBackend is a backend that computes the returns of back-tests. With any other, POST
// /api/v1/backtest fails as unsupported.
type ReturnsBackend interface {
	Returns(ctx context.Context, q *protocol.Returns, p *protocol.Performance) error
}

// returns is POST /api/v1/backtest.
func (e *exchange) returns() error {
	var q protocol.Returns
	if err := e.decoder.Returns(e.http.PostBody(), &q); err != nil {
		return err
	}
	e.asked = &q
	if err := e.resolveSaved(&q); err != nil {
		return err
	}
	var p protocol.Performance
	if err := e.fetch(protocol.OpReturns, &q, &p); err != nil {
		return err
	}
	if !e.rows(func() *dataframe.Frame { return dataframe.OfFigures(p.Periods) }) {
		e.out = render.AppendPerformance(e.out, &p)
	}
	e.showNotices(q.Notices, p.Notices)
	return nil
}

// showGroupDates appends the groups of many dates. The header of a table has the notices of all.
func (e *exchange) showGroupDates(q *protocol.Groups, l *protocol.GroupList) {
	notices := make([][]protocol.Notice, len(l.Dates))
	for i, d := range l.Dates {
		e.showTruncatedPage(&q.Screen, d.Groups)
		notices[i] = d.Notices
	}
	if e.rows(func() *dataframe.Frame { return dataframe.OfGroupDates(l) }) {
		e.showNotices(q.Notices, backtest.NoticesOfDates(q.Dates, notices))
		return
	}
	e.out = render.AppendGroupDates(e.out, l, q.Notices)
}
