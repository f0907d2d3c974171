package oteltracetest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/client/oteltrace"
	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/test/collector"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// linesOf returns the lines that have come, and forgets them.
func linesOf(t *testing.T, log *testlog.Log) (all []map[string]any) {
	for text := range strings.Lines(log.Take()) {
		var line map[string]any
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatal(err)
		}
		all = append(all, line)
	}
	return all
}

// observer returns an observer of a program, which sends its spans to c.
func observer(t *testing.T, c *collector.Collector, service string, log *testlog.Log) *reqtrace.Requests {
	e, err := reqtrace.NewExporter(reqtrace.ExporterOptions{Endpoint: c.URL, Service: service})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close(context.Background()) })
	return reqtrace.New(reqtrace.Options{Spans: e, Logger: slog.New(slog.NewJSONHandler(log, nil)).With("by", service)})
}

// start starts a node and a gateway before it.
func start(t *testing.T, c *collector.Collector, log *testlog.Log) *gateway.Gateway {
	quiet := slog.New(slog.DiscardHandler)
	n, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: quiet, Observe: observer(t, c, "node", log),
		Catalog: []protocol.Table{{Name: "finance", Indicators: []protocol.Indicator{{ID: "revenue"}}}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	g, err := gateway.Open(gateway.Options{Listen: "127.0.0.1:0", Logger: quiet, Observe: observer(t, c, "gateway", log),
		Client: transport.Options{Addresses: []string{n.Addr().String()}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.Close() })
	if err := g.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	return g
}

// TestOneTraceLeadsFromTheSDKThroughAGatewayToANode also asks each of them for a line in its log.
func TestOneTraceLeadsFromTheSDKThroughAGatewayToANode(t *testing.T) {
	c, log := collector.Start(t), &testlog.Log{}
	g := start(t, c, log)
	own := tracetest.NewSpanRecorder()
	sdk, err := client.Open(client.Options{Addresses: []string{g.Addr().String()},
		Trace: oteltrace.Calls(sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(own)))})
	if err != nil {
		t.Fatal(err)
	}
	defer sdk.Close()
	ask := func(opts ...client.CallOption) error {
		var r protocol.Result
		return sdk.Search(t.Context(), &protocol.Search{Table: "finance", Limit: 7}, &r, opts...)
	}
	if err := ask(client.Logged()); err != nil {
		t.Fatal(err)
	}
	mine := own.Ended()[0]
	parent, trace := mine.SpanContext().SpanID(), mine.SpanContext().TraceID()
	follow := func(spans []collector.Span, name string) {
		t.Helper()
		if spans[0].Service == "node" { // they come in any order
			spans[0], spans[1] = spans[1], spans[0]
		}
		for i, service := range []string{"gateway", "node"} {
			if s := spans[i]; s.Service != service || s.Name != name || !bytes.Equal(s.ParentSpanId, parent[:]) || !bytes.Equal(s.TraceId, trace[:]) {
				t.Errorf("want a span of the %s below %s in %s, got %s %s", service, parent, trace, s.Service, s)
			}
			if s := spans[i]; !strings.Contains(s.Text("db.query.text"), "table=finance") || s.Text("client.address") != "127.0.0.1" {
				t.Errorf("the span of the %s lacks its query or client: %s", service, s)
			}
			copy(parent[:], spans[i].SpanId)
		}
	}
	follow(c.Spans(2), "SEARCH finance")
	lines := linesOf(t, log)
	if len(lines) != 2 {
		t.Errorf("%d lines are logged: %v", len(lines), lines)
	}
	for _, line := range lines {
		if line["msg"] != "request" || line["trace_id"] != trace.String() || line["query"] != "table=finance limit=7" {
			t.Errorf("the log says %v", line)
		}
	}

	s, err := httpcompat.Listen("127.0.0.1:0", g, httpcompat.Options{Logger: slog.New(slog.DiscardHandler), Observe: observer(t, c, "gateway", log)})
	if err != nil {
		t.Fatal(err)
	}
	go s.Serve()
	defer s.Shutdown(context.Background())
	for _, r := range []struct{ method, path, body, name string }{
		{"POST", "/data/v1/search", `{"tableId":"finance"}`, "SEARCH finance"},                              // forwarded by its event loop
		{"POST", "/data/v1/save?tableId=finance", `{"id":"33:1","data":{"1672502400":[1]}}`, "PUT finance"}, // by a goroutine
	} {
		q, err := http.NewRequestWithContext(t.Context(), r.method, "http://"+s.Addr().String()+r.path, strings.NewReader(r.body))
		if err != nil {
			t.Fatal(err)
		}
		parent = mine.SpanContext().SpanID()
		q.Header.Set("traceparent", "00-"+trace.String()+"-"+parent.String()+"-01")
		q.Header.Set("X-Kamaitachi-Log", "1")
		answer, err := http.DefaultClient.Do(q)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %v, %v", r.path, answer, err)
		}
		answer.Body.Close()
		follow(c.Spans(2), r.name)
		if lines := linesOf(t, log); len(lines) != 2 {
			t.Errorf("%s: %d lines are logged: %v", r.path, len(lines), lines)
		}
	}
}

func TestCallsWithoutARecordedSpanCostNoSpan(t *testing.T) {
	trace := oteltrace.Calls(sdktrace.NewTracerProvider(sdktrace.WithSampler(sdktrace.NeverSample())))
	if parent, ended := trace(t.Context(), protocol.OpPing); ended != nil || !strings.HasSuffix(parent, "-00") {
		t.Errorf("%q, %v", parent, ended != nil)
	}
}
