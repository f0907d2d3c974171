package httpcompat

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// manyReports writes a report of each of so many subjects, and returns the body of a query for all
// of them and that of one for a single one.
func manyReports(t *testing.T, b *modelBackend, subjects int) (long, short string) {
	t.Helper()
	var w protocol.Put
	var keys []string
	for i := range subjects {
		key := fmt.Sprintf("33:%08d", 1_000+i)
		keys = append(keys, key)
		w.Reports = append(w.Reports, protocol.Report{Subject: key, ReportDate: day("2023-12-31"), Values: []float64{float64(i)}})
	}
	if _, err := b.apply(t.Context(), &protocol.Write{Put: &w}); err != nil {
		t.Fatal(err)
	}
	const query = `{"subject_keys":["%s"],"indicator_codes":["1001"],"limit":4}`
	return fmt.Sprintf(query, strings.Join(keys, `","`)), fmt.Sprintf(query, keys[7])
}

// TestLongAnswersUseTheirMemoryAgain asks for long answers on connections of event loops and of
// goroutines, with short ones between them: each is the same every time.
func TestLongAnswersUseTheirMemoryAgain(t *testing.T) {
	for _, way := range []string{"by workers", "through a relay", "relayed, at once"} {
		t.Run(way, func(t *testing.T) { askLongAndShort(t, ways[way]) })
	}
}

func askLongAndShort(t *testing.T, way func(*modelBackend) Backend) {
	b := newModelBackend().load(t)
	long, short := manyReports(t, b, 1_300)
	if len(long) <= maxLoopBody {
		t.Fatal("a loop reads it")
	}
	s, url := serveOn(t, way, b, quiet())
	want := map[string]string{}
	for i := range 6 {
		for _, body := range []string{long, short, long + strings.Repeat(" ", http1.MaxRequest)} { // the last is too long for a loop
			r := send(t, "POST", url+"/api/v1/snapshot/recent", body)
			if want[body] == "" {
				want[body] = r.body
			}
			if r.status != 200 || r.body != want[body] || len(body) > 1_000 && len(r.body) < bufpool.Least {
				t.Fatalf("round %d: HTTP %d with %d bytes, want %d: %.200s", i, r.status, len(r.body), len(want[body]), r.body)
			}
		}
	}
	for _, e := range s.handler.sites.fixed[pathRecent].endpoints {
		if room := int(e.long.Load()); room < len(want[long]) {
			t.Errorf("%s makes room for %d bytes after an answer of %d", e.path, room, len(want[long]))
		}
	}
}

// While all workers print, short queries are passed on and answered; a long one waits until a
// worker reads it.
func TestLongQueriesHoldNoLoopUp(t *testing.T) {
	b := newModelBackend().load(t)
	long, short := manyReports(t, b, 1_300)
	backend := newAsync(b, false)
	printers := backend.(AsyncBackend).Printers()
	url := startOn(t, func(*modelBackend) Backend { return backend }, b, quiet())
	printing, printed := make(chan struct{}), make(chan struct{})
	if err := printers.Enter(0); err != nil {
		t.Fatal(err)
	}
	go printers.Run(func() { close(printing); <-printed })
	<-printing
	answered := make(chan reply, 1)
	go func() {
		r, err := exchangeHTTP("POST", url+"/api/v1/snapshot/recent", long)
		if err != nil {
			t.Error(err)
		}
		answered <- r
	}()
	for range 10 {
		if r := send(t, "POST", url+"/api/v1/snapshot/recent", short); r.status != 200 {
			t.Errorf("a short query: HTTP %d", r.status)
		}
	}
	select {
	case <-answered:
		t.Error("the long query has not waited for a worker")
	default:
	}
	close(printed)
	if r := <-answered; r.status != 200 || len(r.body) < bufpool.Least {
		t.Errorf("the long query: HTTP %d with %d bytes", r.status, len(r.body))
	}
}
