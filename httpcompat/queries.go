package httpcompat

import (
	"context"
	"errors"
	"strconv"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// querying returns the context of a read. It does not allocate without a timeout.
func (e *exchange) querying() (context.Context, context.CancelFunc) {
	if e.h.options.QueryTimeout == 0 {
		return e.traced(), func() {}
	}
	return context.WithTimeout(e.traced(), e.h.options.QueryTimeout)
}

// query answers the query in the body, from the cache if possible. On an event loop it may defer
// the answer.
func (e *exchange) query() error {
	e.loop.own()
	request := e.http.PostBody()
	if e.form == formJSON && e.answerCached(request) {
		return nil
	}
	if e.passOn(request) {
		return errAsked
	}
	k := e.endpoint.query
	q, err := e.readQuery(request)
	if err != nil {
		return err
	}
	e.labels.SetIDs(columnsOf(q))
	if e.loop.forwarder != nil {
		return e.forward(q, k.show)
	}
	ctx, cancel := e.querying()
	defer cancel()
	if err := e.loop.querier(e.backend()).Query(ctx, q, &e.result); err != nil {
		return e.loop.putOff(e.unusual(err))
	}
	if err := e.h.expect(e.reading.query, &e.result, e.form); err != nil {
		return err
	}
	e.showApplied(e.result.Applied)
	truncated := e.showTruncated(q)
	start := len(e.out)
	e.print(q, k.show)
	if e.form == formJSON && e.replies != nil && e.free() && !e.hasIgnored() && !truncated && e.replies.Wanted() { // the cache has no headers
		e.replies.Put(e.endpoint.kind, request, e.result.Applied, q, e.out[start:])
	}
	return nil
}

// readQuery reads the query in a body.
func (e *exchange) readQuery(request []byte) (protocol.Query, error) {
	q, err := e.decoder.Query(e.endpoint.op, request)
	e.showIgnored()
	if err != nil {
		return nil, err
	}
	e.asked = q
	return q, nil
}

// unusual replaces the error about an unknown indicator if the query named none and the table lacks
// the usual ones.
func (e *exchange) unusual(err error) error {
	if e.decoder.DefaultIDs() && errors.Is(err, protocol.ErrUnknownIndicator) {
		return protocol.Errorf(protocol.CodeBadRequest, "ids: at least one indicator is required (%v)", err)
	}
	return err
}

// answerCached answers from the reply cache of the backend, if that has a valid answer.
func (e *exchange) answerCached(request []byte) bool {
	if e.replies == nil || e.looked || !e.free() {
		return false
	}
	e.looked = true
	answer, applied, ok := e.replies.Find(e.endpoint.kind, request)
	if ok {
		e.showApplied(applied)
		e.out = append(e.out, answer...)
	}
	return ok
}

func (e *exchange) tables() error {
	var c protocol.Catalog
	if err := e.fetch(protocol.OpTables, protocol.Empty{}, &c); err != nil {
		return err
	}
	if e.rows(func() *dataframe.Frame { return dataframe.OfCatalog(c.Tables) }) {
		return nil
	}
	e.out = render.AppendTables(e.out, c.Tables)
	return nil
}

func (e *exchange) subjects() error {
	q, err := e.listQuery()
	if err != nil {
		return err
	}
	ctx, cancel := e.querying()
	defer cancel()
	var l protocol.SubjectList
	if err := e.fetch(protocol.OpSubjects, q, &l); err != nil {
		return err
	}
	if err := e.showTruncatedSubjects(ctx, *q, &l); err != nil {
		return err
	}
	if e.rows(func() *dataframe.Frame { return dataframe.OfSubjects(l.Subjects) }) {
		return nil
	}
	e.out = render.AppendSubjects(e.out, &l, q.History)
	return nil
}

// maxListTags is the maximum number of tags in a request for subjects.
const maxListTags = 64

// queryLimit returns the query parameter limit; 0 = there is none.
func (e *exchange) queryLimit() (int, error) {
	text := string(e.http.QueryArgs().Peek("limit"))
	if text == "" {
		return 0, nil
	}
	limit, err := strconv.Atoi(text)
	if err != nil {
		return 0, decode.FieldError("limit", "%.40q is not an integer", text)
	}
	return limit, nil
}

// queryAt returns the query parameter at, the end of a day or another time, if there is one.
func (e *exchange) queryAt() (protocol.Instant, error) {
	at := string(e.http.QueryArgs().Peek("at"))
	if at == "" {
		return protocol.Instant{}, nil
	}
	span, err := times.Parse(at)
	if err != nil {
		return protocol.Instant{}, decode.FieldError("at", "%.40q: %v", at, err)
	}
	return protocol.At(span.Upper()), nil
}

// values is GET /api/v1/values.
func (e *exchange) values() error {
	args := e.http.QueryArgs()
	q := &protocol.ListValues{Of: string(args.Peek("of")), Topic: string(args.Peek("topic")), After: string(args.Peek("after"))}
	if q.Of == "" {
		return decode.FieldError("of", "topic or tag.KIND is required")
	}
	var err error
	if q.Limit, err = e.queryLimit(); err != nil {
		return err
	}
	if q.At, err = e.queryAt(); err != nil {
		return err
	}
	ctx, cancel := e.querying()
	defer cancel()
	var l protocol.ValueList
	if err := e.backend().Values(ctx, q, &l); err != nil {
		return err
	}
	if err := e.showTruncatedValues(ctx, *q, &l); err != nil {
		return err
	}
	e.showApplied(l.Applied)
	if e.rows(func() *dataframe.Frame { return dataframe.OfValues(l.Values) }) {
		return nil
	}
	e.out = render.AppendValues(e.out, l.Values)
	return nil
}

// listQuery reads the query parameters of GET /api/v1/subjects.
func (e *exchange) listQuery() (*protocol.ListSubjects, error) {
	args := e.http.QueryArgs()
	q := &protocol.ListSubjects{Topic: string(args.Peek("topic")), After: string(args.Peek("after")), Query: string(args.Peek("q"))}
	var err error
	if q.Limit, err = e.queryLimit(); err != nil {
		return nil, err
	}
	if q.At, err = e.queryAt(); err != nil {
		return nil, err
	}
	switch history := string(args.Peek("history")); history {
	case "", "false":
	case "true":
		q.History = true
	default:
		return nil, decode.FieldError("history", "%.40q is neither true nor false", history)
	}
	for name, value := range args.All() {
		kind, isTag := cutTag(string(name))
		if !isTag {
			continue
		}
		if len(q.Tags) == maxListTags {
			return nil, decode.FieldError("tag."+kind, "more than %d tags in one request", maxListTags)
		}
		q.Tags = append(q.Tags, protocol.Tag{Kind: kind, Text: string(value)})
	}
	return q, nil
}
