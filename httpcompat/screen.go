package httpcompat

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveScreen is POST /api/v2/screen.
func serveScreen(r *request) (response, error) {
	var q protocol.Backtest
	if err := r.decoder.Screen(r.body(), &q); err != nil {
		return response{}, err
	}
	r.asked, r.fetched = &q.Screen, &q
	if r.at.onLoop {
		return screenShortList(r, &q)
	}
	if err := r.resolveSaved(&q); err != nil {
		return response{}, err
	}
	if err := r.route.checkDates(len(q.Dates) > 0, r.hasCursor()); err != nil {
		return response{}, err
	}
	r.widen(&q.Limit)
	if len(q.Dates) > 0 {
		return screenAtDates(r, &q)
	}
	var result screenResult
	page, err := r.fetch(protocol.OpScreen, &q.Screen, &result.ScreenResult)
	if err != nil {
		return response{}, err
	}
	res := result.response(&q.Screen)
	res.next = page.next
	return res, nil
}

// screenResult is the content of the response to a screen.
type screenResult struct {
	protocol.ScreenResult
	grouped bool
}

func (s *screenResult) response(q *protocol.Screen) response {
	s.grouped = q.TopPer.By != ""
	return response{content: s, screen: &s.ScreenResult, applied: protocol.Some(s.Applied), notices: s.Notices, withNotices: q.Notices}
}

func (s *screenResult) appendJSON(dst []byte) []byte {
	return render.AppendRenamed(render.AppendScreen(dst, &s.ScreenResult, s.grouped), s.Renamed)
}

func (s *screenResult) renamed() []protocol.Renamed { return s.Renamed }

func (s *screenResult) frame() *dataframe.Frame {
	return dataframe.OfScreen(&s.ScreenResult, s.grouped)
}

var listResults = sync.Pool{New: func() any { return new(screenResult) }}

// screenShortList serves the screen of a short list on an event loop, which costs less than handing
// it to a worker. Any other screen is postponed.
func screenShortList(r *request, q *protocol.Backtest) (response, error) {
	if r.at.loop == nil || len(q.Subjects) == 0 || q.Saved != "" || len(q.Dates) > 0 || r.hasCursor() || r.form != formJSON || r.decoder.Bounds().Given() {
		return response{}, errPostponed
	}
	if err := r.route.checkDates(false, false); err != nil {
		return response{}, err
	}
	r.list = listResults.Get().(*screenResult)
	if err := r.at.loop.Screen(r.context(), &q.Screen, &r.list.ScreenResult); err != nil {
		return response{}, r.at.postpone(err)
	}
	return r.list.response(&q.Screen), nil
}
