package httpcompat

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// modelSource publishes the model's page, and then those of pages until that is closed.
type modelSource struct {
	b     *modelBackend
	pages chan *protocol.ScreenResult // nil = closed
}

func (m modelSource) Await(_ context.Context, _ protocol.Flags, minIndex uint64) (uint64, error) {
	return minIndex, nil
}

type follower context.CancelFunc

func (follower) CatchUp(*watch.Round) {}
func (follower) Share()               {}
func (f follower) Stop()              { f() }

func (m modelSource) Follow(f *watch.Feed) {
	ctx, cancel := context.WithCancel(context.Background())
	f.Followed(follower(cancel))
	f.Go(func() error { return m.follow(ctx, f) })
}

func (m modelSource) follow(ctx context.Context, f *watch.Feed) (err error) {
	page := &protocol.ScreenResult{}
	if q, ok := f.Query().(protocol.Query); ok {
		var r protocol.Result
		err = m.b.calls().Query(ctx, q, &r)
		page = protocol.RankingPage(&r)
	} else if q := *f.Query().(*protocol.Screen); q.Saved != "" {
		err = savedscreen.Resolve(&q, nil, nil) // the model has none
	} else {
		err = m.b.calls().Screen(ctx, &q, page)
	}
	for page != nil && err == nil {
		var round watch.Round
		err = f.Publish(&round, page, page.Applied)
		if round.Flush(); m.pages == nil {
			break
		}
		select {
		case page = <-m.pages:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err != nil {
		return err
	}
	return protocol.Errorf(protocol.CodeNotFound, "the table is gone")
}

func (m modelSource) hub(heartbeat time.Duration) *watch.Hub {
	return watch.NewHub(m, watch.Options{MaxWatchers: 8, MaxBytes: 1 << 20, Heartbeat: heartbeat, Logger: slog.New(slog.DiscardHandler)})
}

// Watches gives every request a watch that ends after its first page.
func (mb *modelBackend) Watches() *watch.Hub { return modelSource{b: mb}.hub(time.Hour) }

// liveBackend has watches that last.
type liveBackend struct {
	*modelBackend
	pages chan *protocol.ScreenResult
	hub   *watch.Hub
}

func (l *liveBackend) Watches() *watch.Hub { return l.hub }

func newLiveBackend(t *testing.T, heartbeat time.Duration) *liveBackend {
	l := &liveBackend{modelBackend: newModelBackend().load(t), pages: make(chan *protocol.ScreenResult)}
	l.hub = modelSource{l.modelBackend, l.pages}.hub(heartbeat)
	t.Cleanup(l.hub.Close)
	return l
}

// eventSource reads a stream of Server-Sent Events.
type eventSource struct {
	*http.Response
	t     *testing.T
	lines *bufio.Reader
	id    string
}

func listenTo(t *testing.T, web *http.Client, base, body string, headers ...string) *eventSource {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	t.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, "POST", base+"/api/v2/watch", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range append(headers, "Accept: text/event-stream") {
		name, value, _ := strings.Cut(h, ": ")
		request.Header.Set(name, value)
	}
	response, err := web.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	return &eventSource{Response: response, t: t, lines: bufio.NewReader(response.Body)}
}

// want reads the next event, whose data must contain all parts.
func (e *eventSource) want(kind string, parts ...string) {
	e.t.Helper()
	fields := map[string]string{}
	for line := ""; line != "\n" || fields["data"] == ""; {
		var err error
		if line, err = e.lines.ReadString('\n'); err != nil {
			e.t.Fatalf("HTTP %d, no %s: %q, %v", e.StatusCode, kind, line, err)
		}
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		if fields[name] = value; name == "id" {
			e.id = value
		}
	}
	for _, part := range append(parts, "") {
		if fields["event"] != kind || !strings.Contains(fields["data"], part) {
			e.t.Fatalf("got %v, want a %s with %s", fields, kind, part)
		}
	}
}

func pageAt(index uint64, subjects ...string) *protocol.ScreenResult {
	page := &protocol.ScreenResult{Applied: index, Total: len(subjects), Columns: []protocol.ScreenValues{{Name: "v"}}}
	for _, s := range subjects {
		page.Rows = append(page.Rows, protocol.ScreenRow{Subject: s})
		page.Columns[0].Numbers = append(page.Columns[0].Numbers, 1)
	}
	return page
}

const watchAll = `{"watches":[{"id":"w","screen":{}}]}`

func TestWatchStreamsResumesAndEndsWithTheDrain(t *testing.T) {
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
			b, o, transport := newLiveBackend(t, time.Hour), quiet(), &http.Transport{DisableKeepAlives: true}
			if scheme == "https" {
				o.TLS = testcerts.Open(t, testcerts.Issue(t, t.TempDir(), "127.0.0.1"))
			}
			server, _ := start(t, b, o)
			if o.TLS != nil {
				transport.TLSClientConfig = o.TLS.Client(server.Addr().String())
			}
			web, target := &http.Client{Transport: transport}, scheme+"://"+server.Addr().String()
			s := listenTo(t, web, target, watchAll)
			if s.want("page", `"subject":"33:00000009"`); s.Header.Get("Content-Type") != "text/event-stream" {
				t.Errorf("headers %v", s.Header)
			}
			b.pages <- pageAt(100, "a", "b", "c")
			s.want("page", `{"watch":"w","applied_index":100,`, `"total":3,`, `"columns":["v"]`)
			earlier := s.id
			b.pages <- pageAt(101, "x\n\nevent: end", "a", "b")
			s.want("change", `"changes":[{"from":2},{"to":0,"row":{"subject":{"subject":"x\n\nevent: end",`, `"data":{"v":1}}}]}`)

			listenTo(t, web, target, watchAll, "Last-Event-ID: "+s.id).want("page", `"applied_index":101`)
			listenTo(t, web, target, watchAll, "Last-Event-ID: "+earlier).want("page", `"applied_index":101`)
			go func() { b.pages <- pageAt(102, "x\n\nevent: end", "a", "b") }()
			listenTo(t, web, target, `{"min_index":102,`+watchAll[1:]).want("page", `"applied_index":102`)

			if err := server.Shutdown(t.Context()); err != nil {
				t.Error(err)
			}
			s.want("end", `"status":503`)
			if rest, err := io.ReadAll(s.lines); err != nil || len(rest) > 0 || s.id != "101" {
				t.Errorf("after the end, with id %s: %q, %v", s.id, rest, err)
			}
		})
	}
}

func TestWatchOutlastsTimeoutsAndEndsWithItsClient(t *testing.T) {
	b, o := newLiveBackend(t, 20*time.Millisecond), quiet()
	o.ReadTimeout, o.WriteTimeout, o.IdleTimeout = 500*time.Millisecond, 500*time.Millisecond, 500*time.Millisecond
	_, base := start(t, b, o)
	s := listenTo(t, http.DefaultClient, base, `{"watches":[{"id":"w","snapshot":`+aRanking+`}]}`)
	s.want("page", `"columns":["operating_income"]`, `"name":"`)
	for began := time.Now(); time.Since(began) < 700*time.Millisecond; {
		s.want("heartbeat")
	}
	s.Body.Close()
	wait.Until(t, "the watch ends", func() bool { return b.hub.AppendStats(nil)[0].Number == 0 })
}

func TestInvalidWatchesAreRejected(t *testing.T) {
	_, base := start(t, newModelBackend().load(t), quiet())
	for fields, want := range map[string]string{
		``:                               "one of screen, snapshot and select_snapshot is required",
		`,"screen":{},"snapshot":{}`:     "only one query",
		`,"screen":{"saved":"a"}`:        "unknown saved screen",
		`,"screen":{"at":"2023"}`:        "newest data",
		`,"screen":{"at":["2023"]}`:      "newest data",
		`,"screen":{"where":"nope > 1"}`: "nope",
		`,"select_snapshot":"x"`:         "JSON",
	} {
		r := send(t, "POST", base+"/api/v2/watch", `{"watches":[{"id":"w"`+fields+`}]}`)
		if r.status/100 != 4 || !strings.Contains(r.body, want) {
			t.Errorf("%s: HTTP %d %s, want %s", fields, r.status, r.body, want)
		}
	}
	send(t, "POST", base+"/api/v2/watch", `{"min_index":-1,`+watchAll[1:]).want(t, 400, "not an applied index")
	ask(t, "POST", base+"/api/v2/watch", watchAll, "Last-Event-ID: x").want(t, 400, "not an applied index")
}

func TestWatchChecksTablesAndOriginsAndEndsWithItsUser(t *testing.T) {
	file, o := filepath.Join(t.TempDir(), "users"), quiet()
	bearer := func(n auth.NewUser) string {
		token, err := auth.Add(file, n)
		if err != nil {
			t.Fatal(err)
		}
		return "Authorization: Bearer " + token
	}
	all, narrow := bearer(auth.NewUser{Name: "all", Roles: protocol.RoleRead}), bearer(auth.NewUser{Name: "narrow", Roles: protocol.RoleRead, Tables: []string{"ops"}})
	guard, err := auth.Open(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer guard.Close()
	o.Guard, o.Browsers = guard, &Browsers{Origins: []string{"https://console.example"}}
	_, base := start(t, newLiveBackend(t, time.Hour), o)
	s := listenTo(t, http.DefaultClient, base, watchAll, all, "Origin: https://console.example")
	if s.want("page"); s.Header.Get("Access-Control-Allow-Origin") != "https://console.example" {
		t.Errorf("headers %v", s.Header)
	}
	if got := listenTo(t, http.DefaultClient, base, watchAll, narrow); got.StatusCode != http.StatusForbidden {
		t.Errorf("a user without the table gets %s", got.Status)
	}
	if err := auth.Remove(file, "all"); err != nil {
		t.Fatal(err)
	}
	if err := guard.Reload(); err != nil {
		t.Fatal(err)
	}
	s.want("end", `"status":401`)
}

// lateSource holds back the first page of a screen with the limit 7.
type lateSource struct {
	modelSource
	release chan struct{}
}

func (l lateSource) Follow(f *watch.Feed) {
	ctx, cancel := context.WithCancel(context.Background())
	f.Followed(follower(cancel))
	f.Go(func() error {
		if f.Query().(*protocol.Screen).Limit == 7 {
			select {
			case <-l.release:
			case <-ctx.Done():
			}
		}
		return l.follow(ctx, f)
	})
}

func TestAStreamBeginsWithoutAFirstPageThatIsLate(t *testing.T) {
	t.Parallel()
	b := newLiveBackend(t, time.Hour)
	late := lateSource{modelSource{b.modelBackend, b.pages}, make(chan struct{})}
	b.hub = watch.NewHub(late, watch.Options{MaxWatchers: 8, MaxBytes: 1 << 20, Heartbeat: 100 * time.Millisecond})
	t.Cleanup(b.hub.Close)
	_, url := start(t, b, quiet())
	s := listenTo(t, http.DefaultClient, url, `{"watches":[{"id":"late","screen":{"limit":7}},{"id":"early","screen":{}}]}`)
	s.want("page", `"watch":"early"`)
	s.want("heartbeat")
	close(late.release)
	for line := ""; !strings.Contains(line, `"watch":"late"`); {
		var err error
		if line, err = s.lines.ReadString('\n'); err != nil {
			t.Fatalf("the late page is lost: %v", err)
		}
	}
}
