package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// screen is POST /api/v1/screen.
func (e *exchange) screen() error {
	var q protocol.Backtest
	if err := e.decoder.Screen(e.http.PostBody(), &q); err != nil {
		return err
	}
	e.asked = &q.Screen
	if err := e.resolveSaved(&q); err != nil {
		return err
	}
	if err := e.checkDates(len(q.Dates) > 0); err != nil {
		return err
	}
	if len(q.Dates) > 0 {
		return e.backtest(&q)
	}
	var r protocol.ScreenResult
	next, err := e.fetchPage(protocol.OpScreen, &q.Screen, &r)
	if err == nil {
		e.showScreen(&q.Screen, &r)
		e.showNext(next)
	}
	return err
}

func (e *exchange) showScreen(q *protocol.Screen, r *protocol.ScreenResult) {
	e.showTruncatedPage(q, r.Kept)
	grouped := q.TopPer.By != ""
	if !e.rows(func() *dataframe.Frame { return dataframe.OfScreen(r, grouped) }) {
		e.out = render.AppendScreen(e.out, r, grouped)
	}
	e.showNotices(q.Notices, r.Notices)
}
