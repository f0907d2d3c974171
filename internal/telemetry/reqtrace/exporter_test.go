package reqtrace

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"go.opentelemetry.io/otel"
	service "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// received is a request that a scripted collector got.
type received struct {
	at     time.Time
	header http.Header
	body   []byte
}

// scripted is a collector that responds to each request with the next handler, then with 200.
type scripted struct {
	*httptest.Server
	mu       sync.Mutex
	requests []received
}

func script(t *testing.T, handlers ...http.HandlerFunc) *scripted {
	s := &scripted{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requests = append(s.requests, received{time.Now(), r.Header, body})
		if n := len(s.requests); n <= len(handlers) {
			handlers[n-1](w, r)
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *scripted) got() []received {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests
}

// respond returns a handler with a status code, a message and pairs of header names and values.
func respond(code int, message proto.Message, header ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", protobufType)
		for i := 0; i < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(code)
		body, _ := proto.Marshal(message)
		w.Write(body)
	}
}

func disconnect(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

// exporter returns an exporter with a short backoff, and its log. Tests call send directly.
func exporter(t *testing.T, endpoint string) (*Exporter, *bytes.Buffer) {
	t.Helper()
	var log bytes.Buffer
	otel.SetLogger(logr.FromSlogHandler(slog.NewTextHandler(&log, nil))) // by default it prints to standard error
	e, err := newExporter(ExporterOptions{Endpoint: endpoint, Logger: slog.New(slog.NewTextHandler(&log, nil))}, time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close(context.Background()) })
	return e, &log
}

var threeSpans = []*span{{name: "a"}, {name: "b"}, {name: "c"}}

func TestOnlyRetryableStatusCodesAreRetried(t *testing.T) {
	for code, retried := range map[int]bool{429: true, 502: true, 503: true, 504: true, 400: false, 401: false, 408: false, 413: false, 500: false} {
		failure := respond(code, status.New(codes.Unknown, "the reason").Proto())
		c := script(t, failure, failure)
		e, log := exporter(t, c.URL)
		e.send(threeSpans)
		got := c.got()
		if retried && (len(got) != 3 || e.lost.Load() != 0 || !bytes.Equal(got[0].body, got[2].body)) || !retried && (len(got) != 1 || e.lost.Load() != 3) {
			t.Errorf("%d: %d requests, %d spans lost", code, len(got), e.lost.Load())
		}
		if want := fmt.Sprintf("HTTP %d %s: the reason", code, http.StatusText(code)); !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q:\n%s", want, log)
		}
	}
}

func TestRequestIsRetriedAfterADisconnect(t *testing.T) {
	c := script(t, disconnect, disconnect)
	e, _ := exporter(t, c.URL)
	if e.send(threeSpans); len(c.got()) != 3 || e.lost.Load() != 0 {
		t.Errorf("%d requests, %d spans lost", len(c.got()), e.lost.Load())
	}
}

func TestRetryAfterIsHonoured(t *testing.T) {
	c := script(t, respond(429, nil, "Retry-After", "1"), respond(200, nil), respond(503, nil, "Retry-After", "300"))
	e, _ := exporter(t, c.URL)
	e.send(threeSpans)
	if got := c.got(); len(got) != 2 || got[1].at.Sub(got[0].at) < time.Second {
		t.Fatalf("the requests are %v", got)
	}
	// A delay beyond retryFor drops the batch, and holds back the next one until the exporter ends.
	e.send(threeSpans)
	e.add(threeSpans[0])
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if e.Close(ctx); len(c.got()) != 3 || e.lost.Load() != 4 {
		t.Errorf("%d requests, %d spans lost; want 3 and 4", len(c.got()), e.lost.Load())
	}
}

func TestRetryAfterIsParsed(t *testing.T) {
	now := time.Date(2024, 1, 1, 12, 0, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"": 0, "soon": 0, "-1": 0, "7": 7 * time.Second, "99999999999999999999": maxRetryAfter,
		"Mon, 01 Jan 2024 12:00:30 GMT": 30 * time.Second, "Mon, 01 Jan 2024 11:00:00 GMT": 0, "Tue, 02 Jan 2024 12:00:00 GMT": maxRetryAfter,
	} {
		if got := retryAfter(value, now); got != want {
			t.Errorf("%q: %v, want %v", value, got, want)
		}
	}
}

func TestPartialSuccessIsLoggedAndNotRetried(t *testing.T) {
	partial := func(rejected int64, message string) http.HandlerFunc {
		return respond(200, &service.ExportTraceServiceResponse{PartialSuccess: &service.ExportTracePartialSuccess{RejectedSpans: rejected, ErrorMessage: message}})
	}
	malformed := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", protobufType)
		w.Write([]byte{0x0a, 0x7f, 0x08})
	}
	for _, c := range []struct {
		handler http.HandlerFunc
		lost    uint64
		logged  string
	}{
		{partial(2, "too old"), 2, `rejected=2 reason="too old"`},
		{partial(99, ""), 3, "rejected=3"},
		{partial(0, "deprecated"), 0, "warning=deprecated"},
		{partial(0, ""), 0, ""},
		{malformed, 0, ""},
	} {
		s := script(t, c.handler)
		e, log := exporter(t, s.URL)
		e.send(threeSpans)
		if len(s.got()) != 1 || e.lost.Load() != c.lost || !strings.Contains(log.String(), c.logged) || c.logged == "" && log.Len() > 0 {
			t.Errorf("want %q and %d lost; got %d requests, %d lost, and the log:\n%s", c.logged, c.lost, len(s.got()), e.lost.Load(), log)
		}
	}
}

func TestHeadersComeFromTheEnvironment(t *testing.T) {
	t.Setenv(headersVariable, " Authorization = Bearer%20a+b== ,s3cret, bad name=s3cret,X-Line=s3cret%0A,X-Tenant=1%2C2,Content-Type=text/plain,")
	t.Setenv(tracesHeadersVariable, "")
	c := script(t)
	e, log := exporter(t, c.URL)
	e.send(threeSpans)
	if h := c.got()[0].header; h.Get("Authorization") != "Bearer a+b==" || h.Get("X-Tenant") != "1,2" || h.Get("Content-Type") != protobufType {
		t.Errorf("the headers are %v", h)
	}
	if text := log.String(); strings.Count(text, "invalid trace header") != 3 || strings.Contains(text, "s3cret") {
		t.Errorf("the log is:\n%s", text)
	}

	t.Setenv(tracesHeadersVariable, "X-Key=traces")
	other := script(t)
	c = script(t, respond(307, nil, "Location", other.URL), respond(302, nil, "Location", other.URL))
	e, _ = exporter(t, c.URL)
	e.send(threeSpans)
	if h := c.got()[0].header; h.Get("X-Key") != "traces" || h.Get("X-Tenant") != "" {
		t.Errorf("with %s, the headers are %v", tracesHeadersVariable, h)
	}
	e.send(threeSpans) // following 302 would drop the body and report success
	if got := other.got(); len(got) != 1 || got[0].header.Get("X-Key") != "" || len(got[0].body) == 0 || e.lost.Load() != 3 {
		t.Errorf("after redirects, another server got %v and %d spans are lost", got, e.lost.Load())
	}
}

func TestCredentialsAreSentButNeverLogged(t *testing.T) {
	t.Setenv(tracesHeadersVariable, "X-Key=s3cret-header")
	c := script(t, disconnect, respond(401, status.New(codes.Unauthenticated, "wrong: s3cret-password, s3cret-header, s3cret-query").Proto()))
	e, log := exporter(t, strings.Replace(c.URL, "://", "://s3cret-user:s3cret-password@", 1)+"?key=s3cret-query")
	e.send(threeSpans)
	e.send(threeSpans)
	if user, password, _ := (&http.Request{Header: c.got()[0].header}).BasicAuth(); user != "s3cret-user" || password != "s3cret-password" {
		t.Errorf("the collector got %q and %q", user, password)
	}
	if text := log.String(); strings.Contains(text, "s3cret") || !strings.Contains(text, "HTTP 401") || !strings.Contains(text, c.Listener.Addr().String()) {
		t.Errorf("the log is:\n%s", text)
	}
	for _, invalid := range []string{"ftp://ann:s3cret@localhost", "http://ann:s3cret/@localhost", "ann:s3cret@localhost:4318"} {
		if _, err := NewExporter(ExporterOptions{Endpoint: invalid}); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: the error is %v", invalid, err)
		}
	}
}

func TestRetryAfterOfAPermanentErrorIsIgnored(t *testing.T) {
	c := script(t, respond(400, nil, "Retry-After", "300"), respond(200, nil))
	e, _ := exporter(t, c.URL)
	e.send(threeSpans)
	e.add(threeSpans[0])
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if e.Close(ctx); len(c.got()) != 2 || e.lost.Load() != 3 {
		t.Errorf("%d requests, %d spans lost; want 2 and 3", len(c.got()), e.lost.Load())
	}
}
