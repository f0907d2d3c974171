package httpcompat

import (
	"cmp"
	"errors"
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
	if err := r.checkPassed(&q.Screen); err != nil {
		return response{}, err
	}
	isPlain := r.form == formJSON && !r.hasCursor() && len(q.Dates) == 0 && r.route.checkDates(false, false) == nil
	if isPlain && q.Saved != "" && q.Known == protocol.KnownUnsaid && !needsAdaptation(&q, r.decoder.Bounds()) {
		return screenByName(r, &q)
	}
	// The screen of a short list costs less than handing it to a worker.
	if r.at.onLoop && (!isPlain || q.Saved != "" || len(q.Subjects) == 0) {
		return response{}, errPostponed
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
	return fetchScreen(r, &q.Screen)
}

// screenByName runs a saved screen without resolving it first, so that the node can use its sheet.
func screenByName(r *request, q *protocol.Backtest) (response, error) {
	res, err := fetchScreen(r, &q.Screen)
	if errors.Is(err, protocol.ErrBadRequest) && r.resolveSaved(q) == nil {
		// The definition may have many dates, which need another route.
		err = cmp.Or(r.route.checkDates(len(q.Dates) > 0, false), err)
	}
	return res, err
}

// fetchScreen runs a screen at one date.
func fetchScreen(r *request, q *protocol.Screen) (response, error) {
	result := r.newScreenResult()
	page, err := r.fetch(protocol.OpScreen, q, &result.ScreenResult)
	if err != nil {
		return response{}, err
	}
	res := result.response(q)
	res.next = page.next
	return res, nil
}

// screenResult is the content of the response to a screen.
type screenResult struct {
	protocol.ScreenResult
	grouped bool
}

// response describes the result of a screen. If the form is JSON, q may still name its saved
// screen, because each row that top_per keeps has a group.
func (s *screenResult) response(q *protocol.Screen) response {
	s.grouped = q.TopPer.By != "" || len(s.Rows) > 0 && s.Rows[0].Group != ""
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

// newScreenResult returns an empty result, which lasts until the response is written.
func (r *request) newScreenResult() *screenResult {
	if r.list == nil {
		r.list = listResults.Get().(*screenResult)
	}
	return r.list
}
