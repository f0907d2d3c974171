package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerNext has the cursor of the next page, which CSV, NDJSON and Arrow have no field for.
const headerNext = "Kamaitachi-Next"

// fetchPage is fetch for a body that may have a cursor. It returns that of the next page, or "".
func (e *exchange) fetchPage(op protocol.Op, request, response protocol.Message) (next string, err error) {
	cursor := e.decoder.Cursor()
	if !cursor.Given {
		return "", e.fetch(op, request, response)
	}
	ctx, cancel := e.querying()
	defer cancel()
	if next, err = operation.Handler(e.call).ReadPage(ctx, op, request, cursor.Value, response); err != nil {
		return "", err
	}
	e.showApplied(*operation.Applied(response))
	return next, e.h.expect(e.reading.query, response, e.form)
}

// showNext adds the cursor of the next page, if there is one.
func (e *exchange) showNext(next string) {
	switch {
	case next == "":
	case e.form == formJSON:
		e.out = render.AppendField(e.out, `,"next":`, next)
	default:
		e.header().Set(headerNext, next)
	}
}

// cursorKey is in the body of every ranking with a cursor. Finding it elsewhere does no harm.
var cursorKey = []byte(`cursor"`)

// pagedRoute returns the route for such a body. It takes the path of a screen, without the event
// loop and the reply cache.
func pagedRoute(ranking *route) *route {
	r := *ranking
	r.query, r.mode.Paged = nil, true
	r.handle = func(e *exchange) error {
		q, err := e.readQuery(e.http.PostBody())
		if err != nil {
			return err
		}
		e.labels.SetIDs(columnsOf(q))
		next, err := e.fetchPage(q.Op(), q, &e.result)
		if err != nil {
			return e.unusual(err)
		}
		if !e.decoder.Cursor().Given {
			e.showTruncated(q)
		}
		e.print(q, ranking.query.show)
		e.showNext(next)
		return nil
	}
	return &r
}
