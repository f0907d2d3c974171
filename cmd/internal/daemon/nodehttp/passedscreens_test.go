package nodehttp

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
)

// countingGateway counts the calls that the endpoints of a gateway make themselves. A request that
// is passed on makes none.
type countingGateway struct {
	*gateway.Gateway
	calls atomic.Int64
}

func (c *countingGateway) Call(ctx context.Context, call operation.Call) (uint64, error) {
	c.calls.Add(1)
	return c.Gateway.Call(ctx, call)
}

// listen serves a backend on event loops, for all callers of the screener.
func (s *screener) listen(b httpcompat.Backend, rowsPerMinute int) *httpcompat.Server {
	a, err := enduser.Open(s.secrets, enduser.Limits{RequestsPerSecond: unlimited, RowsPerMinute: rowsPerMinute, Rows: 10, Watches: 1, Cursors: 9}, nil)
	s.must(err)
	s.t.Cleanup(a.Close)
	server, err := httpcompat.Listen("127.0.0.1:0", b, httpcompat.Options{Logger: slog.New(slog.DiscardHandler), Guard: s.guard, EndUsers: a})
	s.must(err)
	served := make(chan error, 1)
	go func() { served <- server.Serve() }()
	s.t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		must(s.t, server.Shutdown(context.Background()), <-served)
	})
	return server
}

// openFront returns the port of the screener's node, and a gateway in front of that node.
func (s *screener) openFront() (*httpcompat.Server, *countingGateway) {
	b := &Backend{Node: s.Node}
	direct := s.listen(b, unlimited)
	b.AnswerGateways(direct.Handler())
	g, err := gateway.Open(gateway.Options{Logger: slog.New(slog.DiscardHandler), Client: transport.Options{Addresses: []string{s.Addr().String()}}})
	s.must(err)
	s.t.Cleanup(func() { g.Close() })
	s.must(g.AwaitReady(s.t.Context()))
	return direct, &countingGateway{Gateway: g}
}

// post returns the status, the headers and the body of a response, as it was sent.
func (s *screener) post(to *httpcompat.Server, caller, path, body, encoding string) string {
	q, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "http://"+to.Addr().String()+path, strings.NewReader(body))
	s.must(err)
	q.Header = http.Header{"Authorization": {"Bearer " + s.tokens[caller]}, "X-Request-Id": {"1"}, "Accept-Encoding": {encoding}}
	r, err := http.DefaultClient.Do(q)
	s.must(err)
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	s.must(err)
	r.Header.Del("Date")
	return fmt.Sprintf("%d %v %s", r.StatusCode, r.Header, nextCursor.ReplaceAll(text, nil))
}

const historyPath = "/api/v2/history"

func TestAGatewayPassesScreensAndHistoriesOnUnderTheGrantOfTheirUser(t *testing.T) {
	s := openScreener(t)
	direct, g := s.openFront()
	fronted := s.listen(g, unlimited)
	type request struct{ path, body string }
	passed := []request{
		{screenPath, `{"saved":"top"}`},
		{screenPath, `{"saved":"top","limit":3,"select":["close"],"filters":[{"column":"place","max":9}],"sort":[{"of":"close"}]}`},
		{screenPath, `{"saved":"top","universe":{"subjects":["33:1","33:4"]}}`},
		{screenPath, `{"table":"px","columns":["close","name","report_date"]}`},
		{historyPath, `{"saved":"top","subject":"33:1"}`},
		{historyPath, `{"saved":"top","subject":"33:2","limit":2,"adjusted":true}`},
	}
	// A node declines the other requests, or nobody may send them.
	others := []request{
		{screenPath, `{"saved":"top","limt":2}`},
		{screenPath, `{"saved":"top","limit":500}`},
		{screenPath, `{"saved":"top","limit":2,"\u0063ursor":""}`},
		{screenPath, `{"saved":"top","where":"close > 0"}`},
		{screenPath, `{"saved":"top","filters":[{"column":"secret","max":9}]}`},
		{screenPath, `{"saved":"other"}`},
		{screenPath, "v2.8 {\"path\":\"/api/v2/screen\"}\n" + `{"table":"px","columns":["close"]}`},
		{historyPath, `{"saved":"top","subject":"nobody"}`},
	}
	rng, seen := rand.New(rand.NewPCG(2, 2)), strings.Builder{}
	for step := range 6 {
		for i, r := range append(passed, others...) {
			for _, caller := range []string{"operator", "prices", "filings", "ann", "charts", "eve", "stranger"} {
				for _, encoding := range []string{"gzip", "identity"} {
					before := g.calls.Load()
					got, want := s.post(fronted, caller, r.path, r.body, encoding), s.post(direct, caller, r.path, r.body, encoding)
					if got != want {
						t.Fatalf("step %d, %s, %s:\ngateway %s\nnode    %s", step, caller, r.body, got, want)
					}
					mustPass := i < len(passed) && want < "400" && caller != "prices"
					if calls := g.calls.Load() - before; mustPass && calls > 0 {
						t.Fatalf("step %d, %s, %s: the gateway has made %d calls", step, caller, r.body, calls)
					}
					seen.WriteString(caller + r.path + " " + want)
				}
			}
		}
		s.tick(rng.IntN(20))
		s.save([]string{"close > 0", "close > 0 or finance.a > 0"}[step%2])
	}
	for _, want := range []string{"ann" + screenPath + " 200", "eve" + screenPath + " 403", "charts" + screenPath + " 403",
		"charts" + historyPath + " 200", "ann" + historyPath + " 403", "[gzip]"} {
		if !strings.Contains(seen.String(), want) {
			t.Errorf("no response had %q", want)
		}
	}
}

func TestPassedScreensCountRowsAndNameDelays(t *testing.T) {
	s := openScreener(t)
	direct, g := s.openFront()
	const rowsPerMinute = 25
	fronted := s.listen(g, rowsPerMinute)
	s.ahead.Add(3_600) // The feed becomes overdue.
	const body = `{"saved":"top"}`
	want := s.post(direct, "ann", screenPath, body, "identity")
	if !strings.Contains(want, "Kamaitachi-Delayed") || !strings.Contains(want, enduser.Delayed) {
		t.Fatalf("the node names no delay: %s", want)
	}
	for range 3 {
		if got := s.post(fronted, "ann", screenPath, body, "identity"); got != want {
			t.Fatalf("\ngateway %s\nnode    %s", got, want)
		}
	}
	if got := s.post(fronted, "ann", screenPath, body, "identity"); !strings.HasPrefix(got, "429") || g.calls.Load() > 0 {
		t.Errorf("after 30 rows and %d calls: %s", g.calls.Load(), got)
	}
}
