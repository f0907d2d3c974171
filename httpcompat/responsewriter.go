package httpcompat

import (
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/base/clip"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// responseWriter turns a response or an error into the status, headers and body of HTTP. It appends
// directly to the body buffer of the server.
type responseWriter struct {
	http     *fasthttp.RequestCtx
	id       []byte // of the request
	head     answerHead
	encoding encoding
	delay    string  // the value of headerDelayed; "" = it is not set
	code     int     // 200 or the code of an error, which an envelope may send with the status 200
	out      []byte  // the body
	borrowed int     // bytes of the body that follow out; see borrow
	stream   *stream // the body in place of out; nil = none

	// stale is the verdict behind delay. It is nil if there is none, or if the body is cached.
	stale *protocol.Staleness
}

// headerRenamed has the field renamed of a response in CSV, NDJSON or Arrow.
const headerRenamed = "Kamaitachi-Renamed"

// headerNotices lists the notices of a response in CSV, NDJSON or Arrow as CODE=COUNT.
var headerNotices = []byte("Kamaitachi-Notices")

// headerNext has the cursor of the next page, which CSV, NDJSON and Arrow have no field for.
const headerNext = "Kamaitachi-Next"

func (rw *responseWriter) begin(c *fasthttp.RequestCtx, id []byte) {
	rw.http, rw.id, rw.code = c, id, fasthttp.StatusOK
	rw.out = c.Response.SwapBody(nil)[:0]
}

func (rw *responseWriter) setStatus(status int) {
	rw.code = status
	rw.http.SetStatusCode(status)
}

// writeHeaders writes the status and the headers that a response has in every form.
func (rw *responseWriter) writeHeaders(res *response, f form) {
	if res.applied.Given {
		rw.setApplied(res.applied.Value)
	}
	if res.status != 0 {
		rw.setStatus(res.status)
	}
	if f != formJSON {
		rw.header().SetContentType(forms[f].content)
	}
	if res.etag != "" {
		rw.header().Add(fasthttp.HeaderETag, "W/"+res.etag)
		rw.header().Add(fasthttp.HeaderCacheControl, "private, no-cache")
	}
	for _, h := range res.headers {
		rw.header().Add(h.name, h.value)
	}
}

// writeJSON writes the body in an envelope, and returns the part inside the envelope. That part
// does not include the field stale, which may be nil, so that it can be cached.
func (rw *responseWriter) writeJSON(res *response, wrap envelope, stale []byte) (data []byte) {
	out := append(rw.out[:0], opening[wrap]...)
	if res.content != nil {
		out = res.content.appendJSON(out)
	} else {
		out = append(out, res.text...)
	}
	out = render.AppendMore(out, res.more)
	if res.withNotices {
		out = render.AppendNotices(out, res.notices)
	}
	if res.next != "" {
		out = render.AppendField(out, `,"next":`, res.next)
	}
	data = out[len(opening[wrap]):]
	out = append(out, stale...)
	if wrap != bare {
		out = append(out, closing...)
	}
	rw.out = out
	return data
}

// writeTable writes the body as CSV, NDJSON or Arrow. described may be nil.
func (rw *responseWriter) writeTable(res *response, f form, described *protocol.Table) error {
	if res.content == nil {
		return errRows
	}
	frame := res.content.frame()
	if described != nil {
		frame.Describe(described)
	}
	rw.out = dataframe.All(rw.out[:0], forms[f].encoder(), frame)
	if res.withNotices && len(res.notices) > 0 {
		rw.header().SetCanonical(headerNotices, noticeCounts(res.notices))
	}
	if c, ok := res.content.(renamedContent); ok && len(c.renamed()) > 0 {
		rw.header().Set(headerRenamed, render.RenamedForHeader(c.renamed()))
	}
	if res.next != "" {
		rw.header().Set(headerNext, res.next)
	}
	return nil
}

// noticeCounts returns the value of headerNotices.
func noticeCounts(notices []protocol.Notice) (text []byte) {
	for i := range notices {
		if i > 0 {
			text = append(text, ", "...)
		}
		text = strconv.AppendInt(append(appendHeaderName(text, notices[i].Code), '='), int64(notices[i].Count), 10)
	}
	return text
}

// borrow is writeJSON for short data that a node has rendered, which are then copied only once, to
// the connection. It reports whether the response allows that.
func (rw *responseWriter) borrow(to *http1.Request, wrap envelope, data []byte, applied uint64) bool {
	size := len(opening[wrap]) + len(data) + len(closing)
	if rw.head.given || len(data) >= bufpool.Least || wrap.isV2() && size >= minCompressedQuery {
		return false
	}
	rw.setApplied(applied)
	rw.out = append(rw.out[:0], opening[wrap]...)
	rw.borrowed = size - len(rw.out)
	to.Data, to.Trailer = data, closing
	return true
}

// size returns the length of the body; 0 for a stream.
func (rw *responseWriter) size() int { return len(rw.out) + rw.borrowed }

// writeError replaces the response with an error, whose code is also the HTTP status.
func (rw *responseWriter) writeError(wrap envelope, code int, message string) {
	if rw.stream != nil {
		_ = rw.stream.Close() // the first error is reported
		rw.stream = nil
	}
	h := rw.header()
	h.Del(fasthttp.HeaderContentDisposition)
	h.Del(fasthttp.HeaderContentEncoding)
	h.Del(fasthttp.HeaderETag)
	if wrap.isV2() {
		h.SetContentType(render.ProblemType)
	} else {
		h.SetContentType(jsonType)
	}
	rw.out = wrap.appendError(rw.out[:0], code, clip.Message(message))
	rw.setStatus(code)
}

// writeFailure is writeError for a failed operation, whose HTTP status depends on the envelope.
func (rw *responseWriter) writeFailure(wrap envelope, code int, message string) {
	rw.writeError(wrap, code, message)
	rw.http.SetStatusCode(wrap.httpStatus(code))
}

// flush gives the response to the server. fasthttp must not keep a large buffer, which it would
// also use for short responses. So a connection on a goroutine returns the buffer when it is
// written, and a connection on an event loop when it is copied (http1.Request.Deliver).
func (rw *responseWriter) flush() {
	rw.header()
	if rw.stream != nil {
		rw.stream.send(rw.http)
		return
	}
	if bufpool.Reused(rw.out) {
		if c := connOf(rw.http); c != nil {
			rw.http.Response.SetBodyRaw(rw.out)
			c.answer = rw.out
			return
		}
	}
	rw.http.Response.SwapBody(rw.out)
}
