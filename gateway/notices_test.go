package gateway

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// posting serves the HTTP API of a gateway, and returns a function that sends a request to it. The
// result is the header Kamaitachi-Notices, a line end and the body.
func posting(t *testing.T, g *Gateway) func(path, accept, body string) string {
	s, err := httpcompat.Listen("127.0.0.1:0", g, httpcompat.Options{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	served, c := make(chan error, 1), &http.Client{Transport: &http.Transport{}}
	go func() { served <- s.Serve() }()
	t.Cleanup(func() {
		c.CloseIdleConnections()
		if err := s.Shutdown(context.Background()); err != nil || <-served != nil {
			t.Errorf("the server failed: %v", err)
		}
	})
	return func(path, accept, body string) string {
		q, err := http.NewRequestWithContext(t.Context(), "POST", "http://"+s.Addr().String()+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		q.Header.Set("Accept", accept)
		r, err := c.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Body.Close()
		text, err := io.ReadAll(r.Body)
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.Get("Kamaitachi-Notices") + "\n" + string(text)
	}
}

const snapshotPath = "/kamaitachi/api/data/v1/snapshot"

func TestOptionsAndNoticesThroughAGateway(t *testing.T) {
	n := realNode(t)
	late := protocol.Report{Subject: "t", ReportDate: 1, DeclareDate: protocol.At(40 * protocol.SecondsPerDay), Type: "annual", Values: []float64{5}}
	if _, err := n.Put(t.Context(), &protocol.Put{Reports: []protocol.Report{late}}); err != nil {
		t.Fatal(err)
	}
	g := before(t, wire.Limits{}, n.Addr().String())
	const (
		lookAhead = `,"notices":[{"code":"look_ahead","count":1,"message":"the reports of 1 subject were declared after 1970-01-31; set known_at to 1970-01-31"}]}`
		stale     = `,"notices":[{"code":"stale","count":2,"message":"fresh leaves out every subject on 1970-03-31, because the newest report is of 1970-01-01; set at to that date, or import newer reports"}]}`
		ranking   = `{"ids":"a","subjects":"t","timestamp":"1970-01-31"`
	)
	post := posting(t, g)
	for _, tt := range []struct{ path, accept, body, want string }{
		{snapshotPath, "*/*", ranking + `,"notices":true}`, `"data":{"a":5}}]` + lookAhead},
		{snapshotPath, "*/*", ranking + `}`, `"data":{"a":5}}]}`},
		{snapshotPath, "text/csv", ranking + `,"notices":true}`, "look_ahead=1\nsubject,"},
		{"/api/v2/screen", "*/*", `{"at":"1970-01-31","among":"subject = \"t\"","notices":true}`, `"data":[],"notices":[]}`},
		{"/api/v2/screen", "*/*", `{"at":"1970-01-31","among":"subject = \"t\"","known_at":"latest"}`, `"universe":1,`},
		{"/api/v2/screen", "*/*", `{"at":"1970-03-31","fresh":"30d","notices":true}`, stale},
		{"/api/v2/screen", "*/*", `{"at":"1970-01-31","known_at":"latest","notices":true}`, `,"notices":[]}`},
		{"/api/v2/screen", "*/*", `{"at":"1970-02-10","known_at":"at-1d"}`, `"universe":1,`},
		{"/api/v2/screen/dates", "*/*", `{"at":"1970-02-09..1970-02-10","every":"day","known_at":"at","report_types":"annual","notices":true}`,
			`"data":[],"notices":[]},{"at":"1970-02-10","total":1,`},
		{"/api/v2/groups", "*/*", `{"by":"category","at":"1970-03-31","fresh":"30d","notices":true}`, stale},
		{"/api/v2/explain", "*/*", `{"subject":"s","among":"a > 1"}`, `"in_universe":false,"excluded_by":"among","reported":true`},
	} {
		if got := post(tt.path, tt.accept, tt.body); !strings.Contains(got, tt.want) {
			t.Errorf("%s:\n got %s\nwant %s", tt.body, got, tt.want)
		}
	}

	var r protocol.ScreenResult
	p, err := sdkOf(t, g).PrepareScreen(t.Context(), &protocol.Screen{Among: `subject = "r"`, Subjects: []string{"s", "t", "nobody"},
		At: protocol.At(protocol.SecondsPerDay), KnownAt: protocol.At(protocol.MaxTime), Notices: true})
	if err == nil {
		err = p.Execute(t.Context(), &protocol.ScreenChange{Texts: []string{"t"}}, &r)
	}
	if err != nil || r.Universe != 1 || len(r.Notices) != 1 || r.Notices[0].Code != protocol.NoticeUnknownSubjects {
		t.Errorf("a prepared screen: %+v, %v", r, err)
	}
}
