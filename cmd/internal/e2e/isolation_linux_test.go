package e2e_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// slowCondition takes about as long as its terms times the subjects, and is never cached.
func slowCondition(terms int) string {
	var b strings.Builder
	for range terms {
		fmt.Fprintf(&b, "mean(mean(close + %d, 24m, 1, every = 1m), 300d, 1) + ", slowTerms.Add(1))
	}
	return b.String() + "0 > 0"
}

var slowTerms atomic.Int64

// patientGateway keeps a gateway's timeout from ending slow queries, whatever the machine's speed.
var patientGateway = []string{"-set", "gateway.timeout=10m"}

// importPrices fills the table px with generated prices.
func importPrices(t testing.TB, subjects, days int, flags ...string) {
	t.Helper()
	script := fmt.Sprintf(`"$0" generate -daily -subjects %d -days %d | "$0" import - -table px -create -cadence day "$@"`, subjects, days)
	if out, err := exec.Command("sh", append([]string{"-c", script, clustertest.Program(t)}, flags...)...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// isolated is two shards behind a gateway, with a user who may read only the split table px.
type isolated struct {
	*clustertest.Cluster
	gateway                       map[string]string
	adminFile, readerFile, reader string
	admin                         *client.Client
}

// isolatedSubjects makes the longest single condition take seconds on each shard. It must outlast
// the second that a node may take to notice a closed HTTP connection.
const isolatedSubjects = 1_900

func startIsolated(t *testing.T) *isolated {
	dir := t.TempDir()
	c, users := &isolated{adminFile: filepath.Join(dir, "admin"), readerFile: filepath.Join(dir, "reader")}, filepath.Join(dir, "users")
	must(t, "user", "add", "-role", "read", "-tables", "px", "-token-file", c.readerFile, users, "alice")
	must(t, "user", "add", "-role", "peer,read,write,admin", "-token-file", c.adminFile, users, "operator")
	tokenIn := func(file string) string {
		token, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(token))
	}
	guarded := []string{"-set", "auth.users_file=" + users, "-set", "auth.token_file=" + c.adminFile}
	c.Cluster = clustertest.New(t, clustertest.Options{Nodes: 2, Masters: 2, Args: slices.Concat(guarded,
		[]string{"-set", "limits.screen_cost=2147483647", "-set", "memory.limit=1GiB"})})
	c.Shard(2, natstest.Start(t, 1).URLs()[0])
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	c.gateway = startGateway(t, []string{c.Nodes[0].Native, c.Nodes[1].Native}, slices.Concat(guarded, patientGateway)...).addrs
	c.reader, c.admin = tokenIn(c.readerFile), connectAs(t, c.gateway["native"], tokenIn(c.adminFile))
	for _, n := range c.Nodes {
		sdk := connectAs(t, n.Native, tokenIn(c.adminFile))
		c.Within("the shards know each other", func() bool {
			stats, _ := sdk.Stats(t.Context())
			return slices.Contains(stats, protocol.Stat{Name: "shard_min_readers", Number: 1})
		})
	}
	importPrices(t, isolatedSubjects, 600, "-placement", "split", "-addr", c.Nodes[0].Native, "-token-file", c.adminFile)
	return c
}

func connectAs(t testing.TB, addr, token string) *client.Client {
	t.Helper()
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{addr}, Credentials: client.Credentials{Token: token},
		Timeouts: client.Timeouts{Request: 10 * time.Minute, Close: -1}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sdk.Close() })
	return sdk
}

// awaitLong waits for a query of a user and its part on another shard, and returns its id.
func (i *isolated) awaitLong(t *testing.T, user string) (id string) {
	t.Helper()
	wait.Until(t, "the query is listed", func() bool {
		list, _ := i.admin.LongQueries(t.Context())
		at := slices.IndexFunc(list, func(q protocol.LongQuery) bool { return q.User == user && q.Operation != "SHARD" && q.Table == "px" })
		if at >= 0 {
			id = list[at].ID
		}
		return at >= 0 && slices.ContainsFunc(list, func(q protocol.LongQuery) bool { return q.Operation == "SHARD" })
	})
	return id
}

func (i *isolated) awaitNoneLong(t *testing.T) {
	t.Helper()
	wait.Until(t, "the query has ended on all shards", func() bool {
		list, err := i.admin.LongQueries(t.Context())
		return err == nil && len(list) == 0
	})
}

// canceled returns how many long queries the nodes have canceled.
func (i *isolated) canceled(t *testing.T) (total float64) {
	t.Helper()
	for _, n := range i.Nodes {
		stats, err := connectAs(t, n.Native, i.reader).Stats(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		total += stats[slices.IndexFunc(stats, func(s protocol.Stat) bool { return s.Name == "queries_canceled" })].Number
	}
	return total
}

// send writes a request.
func (i *isolated) send(t *testing.T, addr, head, body string) *net.TCPConn {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	fmt.Fprintf(nc, "POST %s\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		head, i.reader, len(body), body)
	return nc.(*net.TCPConn)
}

// verySlow is a screen that costs nearly the maximum of screen_cost.
func verySlow() *protocol.Screen {
	q := &protocol.Screen{Table: "px", Where: slowCondition(36)}
	for range 3 {
		q.Sort = append(q.Sort, protocol.ScreenKey{Of: strings.TrimSuffix(slowCondition(36), " > 0")})
	}
	return q
}

// waysToLeave start a slow query, and return how its client stops waiting.
func (i *isolated) waysToLeave(native, web string) map[string]func(t *testing.T) (leave func()) {
	overHTTP := func(head, more string) func(t *testing.T) func() {
		return func(t *testing.T) func() {
			nc := i.send(t, web, head, fmt.Sprintf(`{"table":"px","where":%q%s}`, slowCondition(36), more))
			return func() { nc.Close() }
		}
	}
	bySDK := func(closes bool, ask func(context.Context, *client.Client)) func(t *testing.T) func() {
		return func(t *testing.T) func() {
			sdk := connectAs(t, native, i.reader)
			ctx, cancel := context.WithCancel(t.Context())
			go ask(ctx, sdk)
			return func() {
				if closes {
					sdk.Close()
				}
				cancel()
			}
		}
	}
	screen := func(ctx context.Context, c *client.Client) { _ = c.Screen(ctx, verySlow(), new(protocol.ScreenResult)) }
	return map[string]func(t *testing.T) func(){
		"context":      bySDK(false, screen),
		"connection":   bySDK(true, screen),
		"prepare":      bySDK(false, func(ctx context.Context, c *client.Client) { _, _ = c.PrepareScreen(ctx, verySlow()) }),
		"HTTP screen":  overHTTP("/api/v2/screen HTTP/1.1", ""),
		"HTTP dates":   overHTTP("/api/v2/screen/dates HTTP/1.1", `,"at":"2023-10..2023-12","known_at":"at"`),
		"HTTP ranking": overHTTP("/kamaitachi/api/data/v1/snapshot HTTP/1.1", `,"ids":"close","field":"close","subjects":"`+strings.Join(generatedKeys(isolatedSubjects), ",")+`"`),
	}
}

func generatedKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("33:%08d", i+1))
	}
	return keys
}

func TestLongQueriesEndOnEveryFront(t *testing.T) {
	c := startIsolated(t)
	for front, addrs := range map[string]map[string]string{"node": {"native": c.Nodes[0].Native, "http": c.Nodes[0].HTTP}, "gateway": c.gateway} {
		for way, start := range c.waysToLeave(addrs["native"], addrs["http"]) {
			t.Run(front+"/"+way, func(t *testing.T) {
				before, leave := c.canceled(t), start(t)
				c.awaitLong(t, "alice")
				leave()
				if c.awaitNoneLong(t); c.canceled(t) < before+2 {
					t.Error("the query or its part has run to its end")
				}
			})
		}
		t.Run(front+"/deadline", func(t *testing.T) {
			before, sdk := c.canceled(t), connectAs(t, addrs["native"], c.reader)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			err := sdk.Screen(ctx, verySlow(), new(protocol.ScreenResult))
			if c.awaitNoneLong(t); err == nil || c.canceled(t) == before {
				t.Errorf("the query has run to its end: %v", err)
			}
		})
		t.Run(front+"/admin", func(t *testing.T) { c.cancelAsAdmin(t, addrs["native"]) })
		t.Run(front+"/watch", func(t *testing.T) {
			ended, sdk := make(chan error), connectAs(t, addrs["native"], c.reader)
			go func() { ended <- firstPage(t.Context(), sdk, verySlow()) }()
			if found, err := c.admin.CancelQuery(t.Context(), c.awaitLong(t, "")); !found || !errors.Is(<-ended, protocol.ErrForbidden) {
				t.Error("the watch was not canceled", err)
			}
			c.awaitNoneLong(t)
		})
		t.Run(front+"/a client that only stops sending", func(t *testing.T) {
			for path, more := range map[string]string{"/api/v2/screen": "", "/api/v2/screen/dates": `,"at":"2023-10..2023-12","known_at":"at"`} {
				nc := c.send(t, addrs["http"], path+" HTTP/1.1", fmt.Sprintf(`{"table":"px","where":%q%s}`, slowCondition(8), more))
				_ = nc.CloseWrite()
				response, err := http.ReadResponse(bufio.NewReader(nc), nil)
				if err != nil {
					t.Fatal(err)
				}
				body, err := io.ReadAll(response.Body)
				if response.Body.Close(); err != nil || !json.Valid(body) || bytes.Count(body, []byte(`"total"`)) != 1+2*min(len(more), 1) {
					t.Errorf("%v: %.300s", err, body)
				}
			}
		})
	}
}

func (i *isolated) cancelAsAdmin(t *testing.T, addr string) {
	ended, sdk := make(chan error), connectAs(t, addr, i.reader)
	go func() { ended <- sdk.Screen(t.Context(), verySlow(), new(protocol.ScreenResult)) }()
	id := i.awaitLong(t, "alice")
	if page := must(t, "top", "-interval", "100ms", "-addr", addr, "-token-file", i.adminFile); !regexp.MustCompile(id + `.* alice +SCREEN`).MatchString(page) {
		t.Errorf("top lacks %s:\n%s", id, page)
	}
	if status, _, errs := run(t, "cancel", "-addr", addr, "-token-file", i.readerFile, id); status != 1 || !strings.Contains(errs, "role admin") {
		t.Errorf("a reader cancels: %d %s", status, errs)
	}
	must(t, "cancel", "-addr", addr, "-token-file", i.adminFile, id)
	if err := <-ended; !strings.Contains(fmt.Sprint(err), "canceled by an administrator") {
		t.Error(err)
	}
	i.awaitNoneLong(t)
	if status, _, errs := run(t, "cancel", "-addr", addr, "-token-file", i.adminFile, id); status != 1 || !strings.Contains(errs, "may have ended") {
		t.Errorf("a second cancel: %d %s", status, errs)
	}
}

// firstPage returns the outcome of opening a watch.
func firstPage(ctx context.Context, sdk *client.Client, q *protocol.Screen) error {
	for _, err := range sdk.Watch(ctx, q) {
		return err
	}
	return ctx.Err()
}

func TestSmallQueriesPassAFullQueueOfLongOnes(t *testing.T) {
	const long = 8
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true, Args: []string{"-set", fmt.Sprint("limits.max_long_queries=", long)}})
	n := c.Nodes[0]
	n.Env = []string{"GOMAXPROCS=2"}
	c.StartAll()
	c.AwaitReady()
	importPrices(t, 300, 600, "-addr", n.Native)
	sdk, ctx := connectAs(t, n.Native, ""), t.Context()
	for i := range long {
		if i%2 == 0 {
			go func() { _ = sdk.Screen(ctx, verySlow(), new(protocol.ScreenResult)) }()
		} else {
			go func() { _ = firstPage(ctx, sdk, verySlow()) }()
		}
		c.Within("it is long", func() bool { return n.Stats()["long_queries"] == float64(i+1) })
	}
	var r protocol.ScreenResult
	if err := sdk.Screen(ctx, verySlow(), &r); !errors.Is(err, protocol.ErrOverloaded) || !strings.Contains(err.Error(), "max_long_queries") {
		t.Errorf("one more long query: %v", err)
	}
	small := &protocol.Screen{Table: "px", Where: "mean(close, 5d) > 10"}
	_, written := sdk.Put(ctx, &protocol.Put{Table: "px", Reports: []protocol.Report{{Subject: "new", Values: []float64{1}}}})
	if err := errors.Join(written, sdk.Screen(ctx, small, &r), firstPage(ctx, sdk, small)); err != nil || r.Total == 0 {
		t.Error(r.Total, err)
	}
	if _, found := n.Get("/api/v2/subjects?q=00000007"); !strings.Contains(found, "33:00000007") || n.Stats()["long_queries"] != float64(long) {
		t.Errorf("beside %v long queries, the search returns %s", n.Stats()["long_queries"], found)
	}
}

// BenchmarkIsolationScreens compares the p99 of a small screen beside four slow ones with that
// beside one, in alternating rounds.
func BenchmarkIsolationScreens(b *testing.B) {
	const floor, aim, rounds, requests = 10, 1.5, 4, 1000
	c := clustertest.Start(b, clustertest.Options{Nodes: 1, Alone: true})
	n := c.Nodes[0]
	importPrices(b, 400, 800, "-addr", n.Native)
	sdk, times := connectAs(b, n.Native, ""), map[int][]time.Duration{}
	for round := range 2 * rounds * b.N {
		slow := 1 + round%2*3
		ctx, cancel := context.WithCancel(b.Context())
		for range slow {
			go func() { _ = sdk.Screen(ctx, verySlow(), new(protocol.ScreenResult)) }()
		}
		c.Within("they run", func() bool { return n.Stats()["long_queries"] == float64(slow) })
		for i := range requests {
			small := fmt.Sprintf(`{"table":"px","where":"close > 10.%09d","limit":1}`, round*requests+i) // misses the reply cache
			time.Sleep(time.Millisecond)
			began := time.Now()
			if status, body := n.Post("/api/v2/screen", small); status != http.StatusOK {
				b.Fatal(body)
			}
			times[slow] = append(times[slow], time.Since(began))
		}
		if n.Stats()["long_queries"] != float64(slow) {
			b.Fatal("a slow screen has ended early")
		}
		cancel()
		c.Within("they end", func() bool { return n.Stats()["long_queries"] == 0.0 })
	}
	p99 := func(of []time.Duration) float64 { return slices.Sorted(slices.Values(of))[len(of)*99/100].Seconds() }
	ratio := p99(times[4]) / p99(times[1])
	b.ReportMetric(1e3*p99(times[4]), "p99-ms")
	if ratio > aim {
		b.Logf("the ratio of %.1f MISSES the aim of %.1f", ratio, aim)
	}
	if b.ReportMetric(ratio, "ratio"); ratio > floor {
		b.Errorf("the ratio is %.1f, the floor %d", ratio, floor)
	}
}
