package httpcompat

import (
	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// response is the output of an endpoint. Its body is one of text, content and stream.
type response struct {
	text    []byte  // the JSON inside the envelope, or the whole body of a bare route
	content content // is rendered in the form that the client wants
	stream  *stream // has the envelope in it

	screen *protocol.ScreenResult // of which the response is made, for screenCache; nil = none

	status  int // 0 = 200
	headers []headerField
	etag    string                    // a weak entity tag with its quotes; "" = none
	applied protocol.Optional[uint64] // index of the data, or of the acknowledged write

	// more is true if rows follow those of a list or a history. Only JSON says so.
	more bool

	// In JSON these follow the data. In other forms they are headers.
	notices     []protocol.Notice
	withNotices bool   // the client asked for them
	next        string // cursor of the next page
}

type headerField struct{ name, value string }

// content is data that can be rendered as JSON, and as a table for CSV, NDJSON and Arrow.
type content interface {
	appendJSON(dst []byte) []byte
	frame() *dataframe.Frame
}

// renamedContent is content whose request may have listed subjects by former keys. Its JSON has the
// field renamed, and its other forms have a header.
type renamedContent interface {
	renamed() []protocol.Renamed
}

// contentOf returns a value as content, given its two renderers.
func contentOf[T any](value T, asJSON func([]byte, T) []byte, asTable func(T) *dataframe.Frame) content {
	return &renderable[T]{value, asJSON, asTable}
}

type renderable[T any] struct {
	value   T
	asJSON  func([]byte, T) []byte
	asTable func(T) *dataframe.Frame
}

func (r *renderable[T]) appendJSON(dst []byte) []byte { return r.asJSON(dst, r.value) }
func (r *renderable[T]) frame() *dataframe.Frame      { return r.asTable(r.value) }

// acknowledged returns the response to a write.
func acknowledged(applied uint64, text []byte) response {
	return response{text: text, applied: protocol.Some(applied)}
}

// typed returns the response of a bare route whose body is not JSON.
func typed(contentType string, body []byte) response {
	return response{text: body, headers: []headerField{{fasthttp.HeaderContentType, contentType}}}
}
