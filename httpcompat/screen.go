package httpcompat

import (
	"context"
	"sync"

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
	if e.asked = &q.Screen; e.screensOnLoop() {
		return e.screenList(&q)
	}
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

// loopScreener is the Querier of an InlineBackend that also runs cheap screens.
type loopScreener interface {
	TryScreen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error
}

// screensOnLoop reports whether the request is a screen on an event loop that may try it.
func (e *exchange) screensOnLoop() bool {
	_, able := e.loop.inline.(loopScreener)
	return able && e.endpoint.op == protocol.OpScreen && e.http.IsPost()
}

var listResults = sync.Pool{New: func() any { return new(protocol.ScreenResult) }}

// screenList serves the screen of a short list on an event loop, which costs less than handing it
// to a worker. Any other screen gets errWorker.
func (e *exchange) screenList(q *protocol.Backtest) error {
	if len(q.Subjects) == 0 || q.Saved != "" || len(q.Dates) > 0 || e.decoder.Cursor().Given || e.form != formJSON {
		return errWorker
	}
	if err := e.checkDates(false); err != nil {
		return err
	}
	r := listResults.Get().(*protocol.ScreenResult)
	defer listResults.Put(r)
	defer r.Reset()
	if err := e.loop.inline.(loopScreener).TryScreen(e.traced(), &q.Screen, r); err != nil {
		return e.loop.putOff(err)
	}
	e.showApplied(r.Applied)
	e.showScreen(&q.Screen, r)
	return nil
}
