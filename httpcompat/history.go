package httpcompat

import (
	"context"
	"sync"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/query/history"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveHistory is POST /api/v2/history.
func serveHistory(r *request) (response, error) {
	body, err := r.decoder.History(r.body())
	if err != nil {
		return response{}, err
	}
	result, err := readHistory(r, r.backend.Handler, &protocol.Screen{Saved: body.Saved, Params: body.Params}, &body)
	if err != nil {
		return response{}, err
	}
	return result.response(), nil
}

// serveEndUserHistory is serveHistory for an end user.
func serveEndUserHistory(r *request) (response, error) {
	body, err := r.decoder.History(r.body())
	if err != nil {
		return response{}, err
	}
	named, err := r.backend.grant.History(body.Saved, body.Subject, body.Params)
	if err != nil {
		return response{}, err
	}
	result, err := readHistory(r, endUserBackend(r), named, &body)
	if err != nil {
		return response{}, r.backend.redact(err)
	}
	r.rows = len(result.Dates)
	return result.response(), nil
}

// maxLoopHistory is the maximum number of values in a history that an event loop prints.
const maxLoopHistory = 1_500

func readHistory(r *request, backend operation.Handler, named *protocol.Screen, body *decode.History) (*historyResult, error) {
	if r.at.onLoop && r.form != formJSON {
		return nil, errPostponed
	}
	ctx, cancel := r.readContext()
	defer cancel()
	r.asked = named
	// The queries for reports count for the memory limit, and decide whether the response is
	// delayed.
	accounted := func(ctx context.Context, c operation.Call) (uint64, error) {
		if c.Op.Operation().Kind != protocol.KindQuery {
			return backend(ctx, c)
		}
		return r.accounted(backend)(ctx, c)
	}
	r.widen(&body.Limit)
	if r.history == nil {
		r.history = historyResults.Get().(*historyResult)
	}
	result := r.history
	result.subject = body.Subject
	err := result.Read(ctx, accounted, named,
		history.Request{Subject: body.Subject, Select: body.Select, Range: body.Range, Limit: body.Limit, Adjusted: body.Adjusted})
	switch {
	case err != nil:
		return nil, err
	case result.More && body.Limit == protocol.All:
		return nil, enduser.Public(decode.FieldError("limit", "the history has more than the maximum of %d rows; request it in parts, with from and to, "+
			"or set a limit", history.MaxRows))
	case r.at.onLoop && len(result.Dates)*len(result.Columns) > maxLoopHistory:
		return nil, errPostponed
	}
	return result, nil
}

// historyResult is the content of the response.
type historyResult struct {
	history.Result
	subject string
}

var historyResults = sync.Pool{New: func() any { return new(historyResult) }}

func (h *historyResult) response() response {
	return response{content: h, applied: protocol.Some(h.Applied), more: h.More}
}

func (h *historyResult) appendJSON(dst []byte) []byte {
	dst = render.AppendHistory(dst, protocol.CurrentKey(h.Renamed, h.subject), h.Applied, h.Dates, h.Columns)
	return render.AppendRenamed(dst, h.Renamed)
}

func (h *historyResult) renamed() []protocol.Renamed { return h.Renamed }

func (h *historyResult) frame() *dataframe.Frame {
	f := &dataframe.Frame{Rows: len(h.Dates), Columns: []dataframe.Column{{Name: protocol.ReportDateField, Type: dataframe.Time, Integers: h.Dates}}}
	f.Computed(h.Columns)
	return f
}
