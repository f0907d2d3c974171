package httpcompat

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// resultRenderer appends the JSON of a result.
type resultRenderer func(dst []byte, r *protocol.Result, l *render.Labels) []byte

func appendPeriod(dst []byte, r *protocol.Result, l *render.Labels) []byte {
	return render.AppendSeries(dst, r, l, false)
}

func appendRecent(dst []byte, r *protocol.Result, l *render.Labels) []byte {
	return render.AppendSeries(dst, r, l, true)
}

// serveQuery is the endpoint of every route whose body is a protocol.Query.
func serveQuery(r *request) (response, error) {
	if err := r.decodeQuery(); err != nil {
		return response{}, err
	}
	if r.hasCursor() {
		return serveQueryPage(r)
	}
	querier := r.at.inline
	if querier == nil {
		querier = r.backend
	}
	ctx, cancel := r.readContext()
	defer cancel()
	if err := r.adaptRead(ctx, r.route.op, r.result.query); err != nil {
		return response{}, err
	}
	err := querier.Query(ctx, r.result.query, &r.result.Result)
	if err = r.confirmRead(ctx, r.result.Applied, err); err != nil {
		return response{}, r.at.postpone(explainDefaultIDs(&r.decoder, err))
	}
	return r.result.response(), r.env.memory.expect(r.running, &r.result.Result, r.form)
}

// serveQueryPage serves a ranking with a cursor.
func serveQueryPage(r *request) (response, error) {
	if r.at.onLoop {
		return response{}, errPostponed
	}
	page, err := r.fetch(r.route.op, r.result.query, &r.result.Result)
	if err != nil {
		return response{}, explainDefaultIDs(&r.decoder, err)
	}
	res := r.result.response()
	res.next = page.next
	return res, nil
}

// explainDefaultIDs replaces the error about an unknown indicator if the query named none, and the
// table lacks the default indicators.
func explainDefaultIDs(d *decode.Decoder, err error) error {
	// A name that is unknown in the query's condition is also a bad request.
	if d.DefaultIDs() && errors.Is(err, protocol.ErrUnknownIndicator) && !errors.Is(err, protocol.ErrBadRequest) {
		return protocol.Errorf(protocol.CodeBadRequest, "ids: at least one indicator is required (%v)", err)
	}
	return err
}

// queryResult is the content of the response to a query. Its memory is reused.
type queryResult struct {
	protocol.Result
	query  protocol.Query // nil = there is none yet
	render resultRenderer
	labels render.Labels
	// tellsMore is true if the JSON has the field more when rows follow the page.
	tellsMore bool

	adapted adaptation
}

// expect prepares for the result of a query.
func (q *queryResult) expect(query protocol.Query, renderer resultRenderer, mode decode.Mode) {
	q.query, q.render, q.tellsMore = query, renderer, mode.V2
	if v := query.Asked(); v != nil {
		q.labels.SetIDs(v.IDs)
	}
}

func (q *queryResult) response() response {
	return response{content: q, applied: protocol.Some(q.Applied), notices: q.Notices, withNotices: protocol.WantsNotices(q.query)}
}

func (q *queryResult) appendJSON(dst []byte) []byte {
	if q.adapted.rows {
		q.labels.KeyZone = q.adapted.keyZone()
	}
	dst = render.AppendRenamed(q.render(dst, &q.Result, &q.labels), q.Renamed)
	return render.AppendMore(dst, q.tellsMore && q.With&protocol.WithMore != 0)
}

func (q *queryResult) renamed() []protocol.Renamed { return q.Renamed }

// frame has every field of a report if the JSON has, and otherwise the fields that the query names.
func (q *queryResult) frame() *dataframe.Frame {
	v := q.query.Asked()
	return dataframe.OfResult(&q.Result, q.labels.MixedIDs(), v == nil || v.With&protocol.WithReports != 0)
}

// maxKeptValues bounds the result whose memory is kept for the next request.
const maxKeptValues = 64 << 10

// clear forgets the query and its result, which would keep an old root alive.
func (q *queryResult) clear() {
	q.adapted = adaptation{}
	if q.query == nil {
		return
	}
	q.query = nil
	q.labels.SetIDs(nil)
	if cap(q.Values) > maxKeptValues || cap(q.Subjects) > maxKeptValues {
		q.Result = protocol.Result{}
	}
	q.Reset()
}
