package gateway

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestSubjectsAreSearchedThroughAGateway(t *testing.T) {
	n := realNode(t)
	var w protocol.PutSubjects
	for key, name := range map[string]string{"us:DPS": "Dr Pepper Snapple", "us:ZZ": "Apple Inc.", "33:600519": "贵州茅台"} {
		w.Subjects = append(w.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Name: name}, Set: protocol.FieldName})
	}
	if _, err := n.PutSubjects(t.Context(), &w); err != nil {
		t.Fatal(err)
	}
	g := before(t, wire.Limits{}, n.Addr().String())
	s, err := httpcompat.Listen("127.0.0.1:0", g, httpcompat.Options{Loops: g.Loops(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	served, web := make(chan error), http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	go func() { served <- s.Serve() }()
	t.Cleanup(func() { _ = s.Shutdown(context.Background()); <-served })
	shown := regexp.MustCompile(`us:\w+|33:\d+|"status":400`)
	for query, want := range map[string]string{
		"q=APPLE": "us:ZZ us:DPS", "q=apple&limit=1": "us:ZZ", "q=gzmt": "33:600519", "q=" + url.QueryEscape("茅台"): "33:600519",
		"q=pear": "", "q=a&after=b": `"status":400`, "q=%ff": `"status":400`,
	} {
		r, err := web.Get("http://" + s.Addr().String() + "/api/v2/subjects?" + query)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(r.Body)
		r.Body.Close()
		if got := strings.Join(shown.FindAllString(string(body), -1), " "); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", query, body, err, want)
		}
	}
}
