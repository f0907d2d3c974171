package top

import (
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
)

// said returns what a node says that has answered so many screens, one in ten of them refused.
func said(id string, screens float64) node {
	counted := func(outcome string, n float64) metric.Counted {
		c := metric.Counted{Protocol: "native", Operation: "screen", Outcome: outcome}
		c.Counts[0] = n
		return c
	}
	return node{
		Node: clusterview.Node{ID: id, Name: "node " + id, Role: "slave", State: clusterview.Ready, Lag: 3},
		stats: map[string]float64{"in_flight": 2, "disk_free_bytes": 1 << 30, "disk_total_bytes": 4 << 30, "disk_sync_seconds": 0.0012, "columns_bytes": 3 << 20,
			"reply_cache_hits": screens * 3 / 4, "reply_cache_misses": screens / 4, "uptime_seconds": 3661},
		metrics: &metric.Sample{Resident: 512 << 20, Requests: []metric.Counted{counted("success", screens*0.9), counted("unavailable", screens*0.1),
			{Protocol: "http", Operation: "metrics", Outcome: "success", Counts: metric.Counts{9}}}},
	}
}

func TestPageShowsWhatHappenedSince(t *testing.T) {
	at := time.Date(2026, 12, 23, 22, 15, 7, 0, time.Local)
	away := node{Node: clusterview.Node{ID: "c", Name: "node c", Role: "slave", State: clusterview.Unreachable}}
	view := &clusterview.View{Name: "main", Master: "a", Quorum: true}
	before := &sample{at: at.Add(-10 * time.Second), view: view, nodes: []node{said("a", 1000), said("b", 5000), said("c", 1)}}
	now := &sample{at: at, view: view, nodes: []node{said("a", 2000), said("b", 200), away}} // b was started again
	now.slow = []request{{Node: "node b", Operation: "SCREEN", Query: "where=名称 = \"\x1b[2J\"", User: "ann", Took: 2_500_000,
		Last: at.Add(-7 * time.Second).UnixMilli(), Times: 3}}
	got, err := page(before, now)
	if err != nil {
		t.Fatal(err)
	}
	_, got, _ = strings.Cut(got, "\n\n") // what is wrong with the cluster stands before
	const want = `NODE    ROLE   STATE  LAG  REQUESTS/S  FAILED/S  REFUSED/S  IN FLIGHT  DISK FREE               SYNC    MEMORY   DATA     UPTIME
node a  slave  ready  3    100         10        10         2.0        1.0 GiB of 4.0 GiB  1.2 ms  512 MiB  3.0 MiB  1h1m1s
node b  slave  ready  3    20          2.0       2.0        2.0        1.0 GiB of 4.0 GiB  1.2 ms  512 MiB  3.0 MiB  1h1m1s
node c  slave  away

CACHE HITS  REPLIES  BLOCKS  QUERIES WITHOUT DISK
node a          75.0 %   -       -
node b          75.0 %   -       -

OPERATION  PROTOCOL  REQUESTS/S  P50    P99    FAILED/S  SINCE START  P50    P99
screen     native    120         25 us  50 us  12        2200         25 us  50 us

SLOWEST  TIMES  AGO  NODE    USER  OPERATION  QUERY
2.5 s    3      7 s  node b  ann   SCREEN     where=名称 = "` + "\uFFFD" + `[2J"
`
	if squeezed(got) != squeezed(want) {
		t.Errorf("it shows\n%s\nwant\n%s", got, want)
	}
}

// squeezed returns a text with single spaces: package table aligns, and has its own tests.
func squeezed(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return strings.Join(lines, "\n")
}

func TestAddressBesideTheNativeOne(t *testing.T) {
	for _, c := range [][3]string{
		{"10.0.0.7:7080", "0.0.0.0:8080", "10.0.0.7:8080"}, {"kamas://ann:secret@db.example:7080", "[::]:8080", "db.example:8080"},
		{"[::1]:7080", "[::1]:8080", "[::1]:8080"}, {"nonsense", "0.0.0.0:1", ""}, {"a:1", "", ""},
	} {
		if got := beside(c[0], c[1]); got != c[2] {
			t.Errorf("%s and %s: %q, want %q", c[0], c[1], got, c[2])
		}
	}
}
