package nodehttp

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/golang-jwt/jwt/v5"
	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// screener is a node with a settable clock, a table in Tokyo's zone, and all kinds of callers.
type screener struct {
	*server.Node
	t       *testing.T
	ahead   atomic.Int64 // of the clock, in seconds
	began   time.Time
	cursor  string
	guard   *auth.Guard
	secrets string
	tokens  map[string]string
}

func (s *screener) Now() time.Time { return s.began.Add(time.Duration(s.ahead.Load()) * time.Second) }

func (s *screener) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func openScreener(t *testing.T) *screener {
	s := &screener{t: t, began: time.Now(), secrets: filepath.Join(t.TempDir(), "secrets"), tokens: map[string]string{"stranger": "a.b.c"}}
	o := server.Options{Dir: "data", Listen: "127.0.0.1:0", HTTP: "127.0.0.1:1", Logger: slog.New(slog.DiscardHandler), Catalog: []protocol.Table{
		{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}}},
		{Number: 2, Name: "px", MarketZone: "Asia/Tokyo", Indicators: []protocol.Indicator{{ID: "close"}}}}}
	o.Store.FS, o.Engine.Clock, o.Log.Now = vfs.NewMem(), s, s.Now
	var err error
	s.Node, err = server.Open(o)
	s.must(err)
	t.Cleanup(func() { s.Close() })
	users, secret := filepath.Join(t.TempDir(), "users"), bytes.Repeat([]byte("s"), 32)
	for name, tables := range map[string][]string{"operator": nil, "prices": {"px"}, "filings": {"finance"}} {
		s.tokens[name], err = auth.Add(users, auth.NewUser{Name: name, Roles: protocol.RoleRead, Tables: tables})
		s.must(err)
	}
	for name, screen := range map[string]string{"ann": "top", "bob": "top", "eve": "other"} {
		s.tokens[name], err = enduser.Sign(secret, name, time.Now().Add(time.Hour), screen)
		s.must(err)
	}
	charts := jwt.MapClaims{"sub": "charts", "aud": "kamaitachi", "exp": time.Now().Add(time.Hour).Unix(), "screens": []string{}, "history": []string{"top"}}
	s.tokens["charts"], err = jwt.NewWithClaims(jwt.SigningMethodHS256, charts).SignedString(secret)
	s.must(err)
	s.must(os.WriteFile(s.secrets, secret, 0o600))
	s.guard, err = auth.Open(users, nil)
	s.must(err)
	t.Cleanup(func() { s.guard.Close() })
	s.tick(0)
	s.save("close > 0")
	return s
}

// tick writes the prices of 20 stocks through a feed. Their reports are 0 to 19 days old.
func (s *screener) tick(shift int) {
	w := &protocol.FeedWrite{Name: "prices", Expected: s.cursor, Cursor: s.cursor + ".", Put: protocol.Put{Table: "px"}}
	for i := range 20 {
		w.Put.Reports = append(w.Put.Reports, protocol.Report{Subject: fmt.Sprint("33:", i), Values: []float64{float64(1 + (i+shift)%20)},
			ReportDate: protocol.DayStart(s.Now().Unix()) - int64(i)*protocol.SecondsPerDay})
	}
	_, err := s.Feed(s.t.Context(), w)
	s.must(err)
	s.cursor = w.Cursor
}

func (s *screener) save(where string) {
	top := protocol.Screen{Where: where, Columns: []protocol.ScreenColumn{{As: "place", Of: "rank(close)"}, {As: "recent", Of: "px.close within 5d"}, {Of: "close"}}}
	_, err := s.PutTables(s.t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Screens: []protocol.SavedScreen{{Name: "top", Screen: top}}}}})
	s.must(err)
}

func (s *screener) handler(b httpcompat.Backend, requestsPerSecond, rowsPerMinute int) *httpcompat.Handler {
	a, err := enduser.Open(s.secrets, enduser.Limits{RequestsPerSecond: requestsPerSecond, RowsPerMinute: rowsPerMinute, Rows: 10, Watches: 1, Cursors: 9}, nil)
	s.must(err)
	s.t.Cleanup(a.Close)
	h, err := httpcompat.NewHandler(b, httpcompat.Options{Logger: slog.New(slog.DiscardHandler), Guard: s.guard, EndUsers: a})
	s.must(err)
	return h
}

// screenRequest is a GET if it has no body.
type screenRequest struct{ path, body, header, value string }

// send returns the status, the sorted headers and the body.
func (s *screener) send(h *httpcompat.Handler, caller string, r screenRequest) string {
	var c fasthttp.RequestCtx
	c.Request.SetRequestURI(r.path)
	if c.Request.SetBodyString(r.body); r.body != "" {
		c.Request.Header.SetMethod("POST")
	}
	c.Request.Header.Set("Authorization", "Bearer "+s.tokens[caller])
	c.Request.Header.Set("X-Request-Id", "1")
	if r.header != "" {
		c.Request.Header.Set(r.header, r.value)
	}
	h.Serve(&c)
	var headers []string
	for name, value := range c.Response.Header.All() {
		headers = append(headers, string(name)+": "+string(value))
	}
	slices.Sort(headers)
	return fmt.Sprintf("%d %q %s", c.Response.StatusCode(), headers, c.Response.Body())
}

func (s *screener) hits() int {
	list, err := s.Stats(s.t.Context())
	s.must(err)
	return int(list[slices.IndexFunc(list, func(s protocol.Stat) bool { return s.Name == "reply_cache_hits" })].Number)
}

const screenPath, savedPath, unlimited = "/api/v2/screen", "/api/v2/screens/top", 1 << 30

var (
	savedRequest   = screenRequest{path: screenPath, body: `{"saved":"top"}`}
	cachedRequests = []screenRequest{
		savedRequest,
		{path: screenPath, body: `{"saved":"top","universe":{"subjects":["33:1","33:4"]}}`}, // an end user gets the ranks in the whole market
		{path: screenPath, body: `{"table":"px","columns":["close"],"fresh":"5d"}`},
		{screenPath, savedRequest.body, "Accept-Encoding", "gzip"},
		{path: savedPath}, {path: savedPath + "?limit=2"}, {savedPath, "", "If-None-Match", "*"},
	}
	computedRequests = []screenRequest{
		{screenPath, savedRequest.body, "Accept", "text/csv"},
		{path: savedPath + "?format=csv"},
		{path: screenPath, body: `{"saved":"top","limt":2}`},
	}
)

// change writes something, or only moves the clock.
func (s *screener) change(rng *rand.Rand, step int) {
	switch kind := rng.IntN(7); {
	case step < 3: // the feed becomes overdue
		s.ahead.Add(2 * protocol.DefaultFeedInterval)
	case kind == 0:
		s.tick(rng.IntN(20))
	case kind == 1:
		s.must(randomWrite(rng, s.Node))
	case kind == 2: // only the operator may read both tables
		s.save([]string{"close > 3", "close > 5 or finance.a > 0"}[rng.IntN(2)])
	default:
		s.ahead.Add(7 * 3_600)
	}
}

func TestCachedScreensEqualComputedOnesForEveryCaller(t *testing.T) {
	s := openScreener(t)
	caching, computing := s.handler(&Backend{Node: s.Node}, unlimited, unlimited), s.handler(forgetful{&Backend{Node: s.Node}}, unlimited, unlimited)
	rng, seen := rand.New(rand.NewPCG(1, 1)), strings.Builder{}
	for step := range 40 {
		for _, r := range slices.Concat(cachedRequests, computedRequests) {
			for _, caller := range []string{"operator", "prices", "filings", "ann", "bob", "eve", "stranger"} {
				want, before := s.send(computing, caller, r), s.hits()
				for range 3 {
					if got := s.send(caching, caller, r); got != want {
						t.Fatalf("step %d, %s, %+v:\ncached   %s\ncomputed %s", step, caller, r, got, want)
					}
				}
				if hit := s.hits() > before; hit != (want < "400" && slices.Contains(cachedRequests, r)) {
					t.Fatalf("step %d, %s, %+v: from the cache: %t; %s", step, caller, r, hit, want)
				}
				seen.WriteString(want)
			}
		}
		s.change(rng, step)
	}
	for _, want := range []string{"304 [", "401 [", "403 [", "gzip", "has stopped", enduser.Delayed} {
		if !strings.Contains(seen.String(), want) {
			t.Errorf("no response had %q", want)
		}
	}
}

// Gateways send their screens in this way too.
func TestCachedNativeScreensEqualComputedOnes(t *testing.T) {
	s, rng := openScreener(t), rand.New(rand.NewPCG(1, 1))
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{s.Addr().String()}})
	s.must(err)
	defer sdk.Close()
	q := &protocol.Screen{Saved: "top", Notices: true}
	for step := range 40 {
		var got, want protocol.ScreenResult
		s.must(s.Screen(t.Context(), q, &want))
		before := s.hits()
		for range 3 {
			if s.must(sdk.Screen(t.Context(), q, &got)); !bytes.Equal(got.AppendTo(nil), want.AppendTo(nil)) || got.Applied != want.Applied {
				t.Fatalf("step %d:\ncached   %+v\ncomputed %+v", step, got, want)
			}
		}
		if s.hits() == before {
			t.Fatalf("step %d: no response came from the cache", step)
		}
		s.change(rng, step)
	}
}

func TestCachedScreensCountAgainstTheLimitsOfEndUsers(t *testing.T) {
	s := openScreener(t)
	for limit, h := range map[string]*httpcompat.Handler{
		"requests per second": s.handler(&Backend{Node: s.Node}, 1, unlimited),
		"rows per minute":     s.handler(&Backend{Node: s.Node}, unlimited, 35),
	} {
		before, all := s.hits(), ""
		for range 20 {
			all += s.send(h, "ann", savedRequest)
		}
		if !strings.Contains(all, limit) || s.hits() == before {
			t.Errorf("want cached responses, and then the limit of %s; got %d hits and %s", limit, s.hits()-before, all)
		}
	}
}

func TestCursorsAreNotCached(t *testing.T) {
	s := openScreener(t)
	h := s.handler(&Backend{Node: s.Node}, unlimited, unlimited)
	for range 4 {
		got := s.send(h, "ann", screenRequest{path: screenPath, body: `{"saved":"top","limit":2,"cursor":true}`})
		if !strings.Contains(got, `"next":`) || s.hits() != 0 {
			t.Fatalf("%d hits; %s", s.hits(), got)
		}
	}
}
