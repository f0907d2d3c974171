package reqtrace

import (
	"encoding/hex"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Request describes a finished request. Fields that are empty or 0 are not known.
type Request struct {
	Protocol  string // "native" or "http"
	Operation string // as protocol/SPEC.md writes it; "" = the request is about none
	Table     string // that it names
	Query     string // what it asks, in words
	ID        string // of an HTTP request
	Method    string // of an HTTP request
	Path      string // of an HTTP request
	Client    string // host:port
	User      string
	For       string // user of the gateway that sent the request
	Trace     []byte // the context that it brought

	// Message is the decoded request, and Prepared the query that it prepares, watches or executes.
	// They are read only during Done. Spans take their text from them, since Query has values.
	Message, Prepared protocol.Message

	Took    time.Duration
	Bytes   int // of the request
	Reply   int // bytes of the reply
	Status  int // of an HTTP response; the legacy routes send 200 with the Code of an error
	Code    string
	Outcome metric.Outcome
}

// isProbe reports whether a request asks for no data, only whether the program answers. Gateways
// and load balancers send one a second, and no trace begins with it.
func (r *Request) isProbe() bool { return r.Operation == "" || r.Operation == "PING" }

// Attrs returns the attributes of a line in the log.
func (r *Request) Attrs() []slog.Attr { return r.attrs(nil) }

func (r *Request) attrs(m *Mark) []slog.Attr {
	attrs := make([]slog.Attr, 0, 16)
	for _, a := range []struct{ name, text string }{
		{"request_id", r.ID}, {"trace_id", r.traceID(m)}, {"protocol", r.Protocol}, {"method", r.Method}, {"path", r.Path},
		{"operation", r.Operation}, {"query", r.Query}, {"user", r.User}, {"for", r.For}, {"client", r.Client}, {"code", r.Code},
	} {
		if a.text != "" {
			attrs = append(attrs, slog.String(a.name, a.text))
		}
	}
	return append(attrs, slog.Int("request_bytes", r.Bytes), slog.Int("reply_bytes", r.Reply), slog.Duration("took", r.Took))
}

// traceID returns the id by which lines and spans of other programs about the request are found.
func (r *Request) traceID(m *Mark) string {
	if m != nil {
		return hex.EncodeToString(m.Trace[:])
	}
	if c, ok := traceparent.Parse(r.Trace); ok {
		return hex.EncodeToString(c.Trace[:])
	}
	return ""
}
