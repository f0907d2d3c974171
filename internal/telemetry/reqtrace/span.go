package reqtrace

import (
	"strings"
	"time"

	common "go.opentelemetry.io/proto/otlp/common/v1"
	resource "go.opentelemetry.io/proto/otlp/resource/v1"
	trace "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
)

// span is a finished request as it is sent to a collector. Its names are those of the conventions
// of OpenTelemetry for databases and HTTP.
type span struct {
	trace        [16]byte
	id, parent   [8]byte
	name         string
	began, ended time.Time
	texts        []attribute
	bytes, reply int
	failed       bool
}

type attribute struct{ name, text string }

// spanOf returns the span of a request that ended now.
func spanOf(m *Mark, q *Request, now time.Time) *span {
	s := &span{trace: m.Trace, id: m.Span, parent: m.parent, began: now.Add(-q.Took), ended: now, bytes: q.Bytes, reply: q.Reply,
		failed: q.Outcome == metric.Unavailable || q.Outcome == metric.ServerError}
	if s.name = strings.TrimSpace(q.Operation + " " + q.Table); s.name == "" {
		s.name = q.Method + " " + q.Path
	}
	s.texts = []attribute{
		{"db.system.name", "kamaitachi"}, {"db.operation.name", q.Operation}, {"db.collection.name", q.Table}, {"db.query.text", q.Query},
		{"db.response.status_code", q.Code}, {"network.protocol.name", q.Protocol}, {"client.address", q.Client}, {"user.name", q.User},
		{"http.request.method", q.Method}, {"url.path", q.Path},
	}
	if q.Outcome != metric.Success {
		s.texts = append(s.texts, attribute{"error.type", q.Code})
	}
	return s
}

// messagesOf returns the spans of a program in OpenTelemetry's form.
func messagesOf(program []attribute, spans []*span) []*trace.ResourceSpans {
	scope := &trace.ScopeSpans{Scope: &common.InstrumentationScope{Name: "kamaitachi"}}
	for _, s := range spans {
		m := &trace.Span{TraceId: s.trace[:], SpanId: s.id[:], Name: validText(s.name), Kind: trace.Span_SPAN_KIND_SERVER,
			StartTimeUnixNano: uint64(s.began.UnixNano()), EndTimeUnixNano: uint64(s.ended.UnixNano()),
			Attributes: append(textAttributes(s.texts), numberAttribute("kamaitachi.request.size", s.bytes), numberAttribute("kamaitachi.response.size", s.reply))}
		if s.parent != [8]byte{} {
			m.ParentSpanId = s.parent[:]
		}
		if s.failed {
			m.Status = &trace.Status{Code: trace.Status_STATUS_CODE_ERROR}
		}
		scope.Spans = append(scope.Spans, m)
	}
	return []*trace.ResourceSpans{{Resource: &resource.Resource{Attributes: textAttributes(program)}, ScopeSpans: []*trace.ScopeSpans{scope}}}
}

// validText returns UTF-8, without which the whole batch could not be encoded.
func validText(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

func textAttributes(all []attribute) (list []*common.KeyValue) {
	for _, a := range all {
		if a.text != "" {
			list = append(list, &common.KeyValue{Key: a.name, Value: &common.AnyValue{Value: &common.AnyValue_StringValue{StringValue: validText(a.text)}}})
		}
	}
	return list
}

func numberAttribute(name string, n int) *common.KeyValue {
	return &common.KeyValue{Key: name, Value: &common.AnyValue{Value: &common.AnyValue_IntValue{IntValue: int64(n)}}}
}
