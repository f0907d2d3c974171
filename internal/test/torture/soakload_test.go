package torture

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	soakSubjects = 400 // of the generated market, which stay
	soakReaders  = 3   // of each way to reach the cluster
	soakPause    = 40 * time.Millisecond
	// soakPassing is how many subjects exist at a time that appear and are deleted.
	soakPassing = 50
	// soakCorrectedAfter is the time in seconds from a report's date to its correction.
	soakCorrectedAfter = 150 * daySeconds
)

// soak is the load of TestSoak.
type soak struct {
	t       testing.TB
	c       *clustertest.Cluster
	gateway *clustertest.Gateway
	market  string // a file with the reports of the subjects that stay
	wg      sync.WaitGroup

	writes  atomic.Int64
	refused atomic.Int64 // requests of this slice

	mu     sync.Mutex
	took   []time.Duration  // by reads of this slice
	failed map[string]int   // requests, by the beginning of their error
	first  map[string]error // of each
}

// newSoak imports the market.
func newSoak(t testing.TB, c *clustertest.Cluster, g *clustertest.Gateway) *soak {
	t.Helper()
	s := &soak{t: t, c: c, gateway: g, failed: map[string]int{}, first: map[string]error{}, market: filepath.Join(t.TempDir(), "market.csv")}
	text, err := exec.Command(clustertest.Program(t), "generate", "-subjects", fmt.Sprint(soakSubjects)).Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.market, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.load(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// load imports the market, which changes nothing after the first time.
func (s *soak) load(ctx context.Context) error {
	out, err := exec.CommandContext(ctx, clustertest.Program(s.t), "import", "-addr", s.gateway.Native, s.market).CombinedOutput()
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// begin starts all clients. They end with ctx.
func (s *soak) begin(ctx context.Context) {
	every := func(pause time.Duration, do func(i int) error) {
		s.wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				if err := do(i); err != nil && ctx.Err() == nil {
					s.fail(err)
				}
				select {
				case <-ctx.Done():
				case <-time.After(pause):
				}
			}
		})
	}
	direct, through := s.c.Client(), s.connect([]string{s.gateway.Native})
	s.t.Cleanup(func() { through.Close() })
	for i := range soakReaders {
		rng := rand.New(rand.NewPCG(uint64(i), 1))
		every(soakPause, func(int) error { return s.read(ctx, direct, rng) })
		every(soakPause, func(int) error { return s.read(ctx, through, rng2(i)) })
		every(soakPause, func(n int) error { return s.readJSON(ctx, n) })
	}
	every(3*soakPause, func(i int) error { return s.write(ctx, direct, i) })
	every(3*soakPause, func(i int) error { return s.pass(ctx, through, i) })
	every(4*soakPause, func(i int) error { return s.visit(ctx, i) })
	every(5*time.Second, func(int) error { return s.load(ctx) })
}

func rng2(i int) *rand.Rand { return rand.New(rand.NewPCG(rand.Uint64(), uint64(i))) }

func (s *soak) connect(addresses []string) *client.Client {
	sdk, err := client.Connect(context.Background(), client.Options{Addresses: addresses})
	if err != nil {
		s.t.Error(err)
	}
	return sdk
}

// fail notes that a request failed, unless it was refused and can be sent again: other programs may
// need the machine.
func (s *soak) fail(err error) {
	if expected(err) {
		s.refused.Add(1)
		return
	}
	kind, _, _ := strings.Cut(err.Error(), " ")
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed[kind]++; s.failed[kind] == 1 {
		s.first[kind] = err
	}
}

// key returns the key of a generated subject.
func key(i int) string { return fmt.Sprintf("33:%08d", 1+i%soakSubjects) }

const soakPool = "stock_a_listing_pool" // of all generated subjects

// read sends a random query of all kinds.
func (s *soak) read(ctx context.Context, sdk *client.Client, rng *rand.Rand) error {
	view := protocol.View{IDs: []string{"1001", "net_profit"}}
	subjects := []string{key(rng.IntN(soakSubjects)), key(rng.IntN(soakSubjects)), key(rng.IntN(soakSubjects))}
	slices.Sort(subjects)
	subjects = slices.Compact(subjects)
	bound := float64(rng.IntN(1000))
	screen := protocol.Screen{Topic: soakPool, Where: fmt.Sprintf("net_profit > %v and yoy(operating_income) > 0.1", bound),
		Columns: []protocol.ScreenColumn{{Of: "net_profit"}}, Sort: []protocol.ScreenKey{{Of: "net_profit", Order: protocol.Descending}}, Limit: 10}
	var r protocol.Result
	began := time.Now()
	var err error
	switch rng.IntN(9) {
	case 0:
		err = sdk.Period(ctx, &protocol.Period{View: view, Subjects: subjects}, &r)
	case 1:
		err = sdk.Recent(ctx, &protocol.Recent{View: view, Subjects: subjects, Limit: 3}, &r)
	case 2:
		err = sdk.Snapshot(ctx, &protocol.Snapshot{View: view, Subjects: subjects}, &r)
	case 3:
		err = sdk.Snapshot(ctx, &protocol.Snapshot{View: view, Topic: soakPool, Ranking: protocol.Ranking{Field: "net_profit", Limit: 20, Offset: rng.IntN(200)}}, &r)
	case 4:
		q := &protocol.SelectSnapshot{View: view, Selection: protocol.Selection{Kind: "concept", Topic: soakPool, Keyword: string(rune('a' + rng.IntN(26)))}}
		err = sdk.SelectSnapshot(ctx, q, &r)
	case 5:
		err = sdk.Screen(ctx, &screen, &protocol.ScreenResult{})
	case 6:
		screen.Sort, screen.Columns = nil, []protocol.ScreenColumn{{As: "profit", Of: "median(net_profit)"}}
		err = sdk.Groups(ctx, &protocol.Groups{Screen: screen, By: `tag("concept")`}, &protocol.GroupList{})
	case 7:
		err = sdk.Subjects(ctx, &protocol.ListSubjects{Topic: soakPool, Limit: 50, After: key(rng.IntN(soakSubjects))}, &protocol.SubjectList{})
	case 8:
		for _, failed := range sdk.ScreenAtDates(ctx, &protocol.Backtest{Screen: screen, Dates: days[:3], Known: protocol.KnownAtDate}) {
			err = failed
		}
	}
	s.note(began)
	return err
}

func (s *soak) note(began time.Time) {
	took := time.Since(began)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.took = append(s.took, took)
}

// soakJSON are requests of the JSON endpoints.
var soakJSON = []struct{ path, body string }{
	{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","topic":"` + soakPool + `","limit":%d}`},
	{"/kamaitachi/api/data/v1/period", `{"ids":"1001","subjects":"33:00000%03d"}`},
	{"/api/v1/snapshot/recent", `{"ids":"1001","subjects":"33:00000%03d"}`},
	{"/api/v2/screen", `{"where":"net_profit > %d","columns":["net_profit"],"limit":5}`},
	{"/data/v1/search", `{"tableId":1,"subjectIds":["33:00000%03d"]}`},
}

// readJSON asks the gateway or a node that stays up, each time over a connection of its own or one
// that was used before.
func (s *soak) readJSON(ctx context.Context, n int) error {
	q := soakJSON[n%len(soakJSON)]
	host := []string{s.gateway.HTTP, s.c.Nodes[0].HTTP}[n/len(soakJSON)%2]
	body := fmt.Sprintf(q.body, 100+rand.IntN(soakSubjects-100))
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+host+q.path, strings.NewReader(body))
	if err != nil {
		return err
	}
	r.Close = n%16 == 0
	began := time.Now()
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	s.note(began)
	if answer.StatusCode == http.StatusServiceUnavailable && bytes.Contains(text, []byte("too many requests")) {
		return protocol.ErrOverloaded // It counts as refused, as it does over the native protocol.
	}
	if err == nil && (answer.StatusCode != http.StatusOK || bytes.Contains(text, []byte(`"status_code":4`))) {
		err = fmt.Errorf("%s %s: %s: %.200s", q.path, body, answer.Status, text)
	}
	return err
}

// write changes reports of subjects that stay. Their reports have declare dates, so a correction
// needs one too. It is the same in every write, so that versions do not pile up.
func (s *soak) write(ctx context.Context, sdk *client.Client, i int) error {
	put := &protocol.Put{IDs: []string{"1001"}}
	day := days[i%len(days)]
	declared := protocol.At(day + soakCorrectedAfter)
	for j := range 5 {
		put.Reports = append(put.Reports, protocol.Report{Subject: key(i*5 + j), ReportDate: day, DeclareDate: declared, Values: []float64{float64(i)}})
	}
	_, err := sdk.Put(ctx, put)
	s.writes.Add(1)
	return err
}

// pass creates a subject, and deletes the one that was created soakPassing writes before.
func (s *soak) pass(ctx context.Context, sdk *client.Client, i int) error {
	name := func(i int) string { return fmt.Sprintf("pass:%d", i) }
	u := protocol.SubjectUpdate{Subject: protocol.NewSubject(name(i)), Set: protocol.FieldTopics | protocol.FieldName}
	u.Name, u.Topics = "passing "+name(i), []string{"passing"}
	if _, err := sdk.PutSubjects(ctx, &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}); err != nil {
		return err
	}
	if _, err := sdk.Put(ctx, &protocol.Put{IDs: []string{"1001"},
		Reports: []protocol.Report{{Subject: name(i), ReportDate: days[0], Values: []float64{1}}}}); err != nil {
		return err
	}
	s.writes.Add(2)
	if i < soakPassing {
		return nil
	}
	s.writes.Add(1)
	_, err := sdk.Remove(ctx, &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: []string{name(i - soakPassing)}})
	return err
}

// visit is a client that comes, asks a few times and goes.
func (s *soak) visit(ctx context.Context, i int) error {
	sdk := s.connect([]string{[]string{s.gateway.Native, s.c.Nodes[0].Native}[i%2]})
	if sdk == nil {
		return nil
	}
	defer sdk.Close()
	rng := rng2(i)
	for range 3 {
		if err := s.read(ctx, sdk, rng); err != nil {
			return err
		}
	}
	return nil
}

// restart restarts a slave other than the first node.
func (s *soak) restart() string {
	for _, n := range s.c.Slaves() {
		if n == s.c.Nodes[0] {
			continue
		}
		if status := n.Stop(); status != 0 {
			s.t.Errorf("%s ends with status %d", n.Name, status)
		}
		n.Start()
		s.c.Within(n.Name+" is ready", n.Ready)
		return n.Name
	}
	return ""
}

// sample ends a slice.
func (s *soak) sample() sample {
	s.mu.Lock()
	took := s.took
	s.took = nil
	s.mu.Unlock()
	one := sample{reads: len(took), writes: int(s.writes.Swap(0)), refused: int(s.refused.Swap(0)), held: map[string]usage{}}
	slices.Sort(took)
	if len(took) > 0 {
		one.p50, one.p99 = took[len(took)/2], took[len(took)*99/100]
	}
	for _, n := range s.c.Nodes {
		if u, ok := usageOf(n); ok {
			one.held[n.Name] = u
		}
	}
	_, metrics := clustertest.Ask(s.gateway.HTTP, http.MethodGet, "/metrics", "")
	if u, ok := heldBy(s.gateway.PID(), metrics); ok {
		one.held["gateway"] = u
	}
	return one
}
