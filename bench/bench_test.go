package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// market is a generated one that no server has.
func market() *Market {
	m := &Market{IDs: []string{"a", "b", "c", "d", "e"}, From: 1, To: 1e9}
	for i := range 1_000 {
		m.Keys = append(m.Keys, fmt.Sprintf("33:%08d", i))
	}
	return m
}

// peers starts an echo and a constant body and returns where they are.
func peers(t *testing.T) []Address {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 2)
	addrs := make(chan string, 1)
	listening := func(addr string) { addrs <- addr }
	go func() { ended <- ServeEcho(ctx, "127.0.0.1:0", 200, listening) }()
	echo := <-addrs
	go func() { ended <- ServeNullHTTP(ctx, "127.0.0.1:0", 200, listening) }()
	null := <-addrs
	t.Cleanup(func() {
		cancel()
		for range 2 {
			if err := <-ended; err != nil {
				t.Errorf("a peer ended with %v", err)
			}
		}
	})
	return []Address{{Scheme: "echo", Host: echo}, {Scheme: "http", Host: null}}
}

func TestLoadAnswersEveryRequestOnce(t *testing.T) {
	for _, a := range peers(t) {
		for name, l := range map[string]Load{
			"closed":          {Requests: 1_003, Conns: 3, Pipeline: 7},
			"open":            {Requests: 200, Conns: 2, Rate: 20_000},
			"open, in bursts": {Requests: 203, Conns: 3, Rate: 50_000, Burst: 16, Ready: true},
			"repeated":        {Requests: 500, Repeat: 10},
			"for a while":     {Duration: 250 * time.Millisecond, Conns: 2},
			"one at a time":   {Requests: 50, Conns: 1, Pipeline: 1},
			"fewer than fits": {Requests: 3, Conns: 4, Pipeline: 16},
		} {
			t.Run(a.Scheme+" "+name, func(t *testing.T) {
				l.Scenario, l.Market, l.Addresses = RankingOfMany, market(), []Address{a}
				o, err := Run(context.Background(), l)
				if err != nil {
					t.Fatal(err)
				}
				if l.Requests > 0 && o.Requests != l.Requests || o.Requests == 0 || o.Failed != 0 {
					t.Errorf("%d requests, %d failed, want %d and none", o.Requests, o.Failed, l.Requests)
				}
				if o.Timely > o.Requests || (o.Timely > 0) != (l.Duration > 0) {
					t.Errorf("%d of %d requests were answered within %v", o.Timely, o.Requests, l.Duration)
				}
				if (o.Late > 0) != (l.Rate > 0) {
					t.Errorf("at a rate of %v a second requests were sent %v late", l.Rate, o.Late)
				}
				if o.Latency.TotalCount() != int64(o.Requests) || o.QPS() <= 0 || o.Millis(100) <= 0 {
					t.Errorf("%d latencies of %d requests, %v a second, at most %v ms", o.Latency.TotalCount(), o.Requests, o.QPS(), o.Millis(100))
				}
			})
		}
	}
}

// TestLongRepliesAreCountedByTheirBeginning loads a peer whose replies are mostly skipped.
func TestLongRepliesAreCountedByTheirBeginning(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	ended, addr := make(chan error, 1), make(chan string, 1)
	go func() { ended <- ServeNullHTTP(ctx, "127.0.0.1:0", 2<<20, func(a string) { addr <- a }) }()
	l := Load{Scenario: RankingOfMany, Market: market(), Addresses: []Address{{Scheme: "http", Host: <-addr}}, Requests: 50, Conns: 3, Pipeline: 2}
	o, err := Run(ctx, l)
	if err != nil {
		t.Fatal(err)
	}
	if o.Requests != 50 || o.Failed != 0 || o.ReplySize < 2<<20 || o.ReplySize > 2<<20+1024 {
		t.Errorf("%d requests, %d failed, %v bytes each", o.Requests, o.Failed, o.ReplySize)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// bodies returns the n requests of each run of a load on three connections, without their ids.
func bodies(l Load, runs, n int) (all []string) {
	memory := new(Memory).of(3)
	for range runs {
		for conn := range memory {
			s := newSource(&l, &kamaDialect{})
			if l.Ready {
				s.prepare(n/2, &memory[conn])
			}
			for range n {
				frame := s.batch(1)
				all = append(all, string(frame[native.IDOffset+5:]))
			}
		}
	}
	return all
}

func TestLoadRepeatsRequestsOnlyOnDemand(t *testing.T) {
	m := market()
	m.Topic = "all"
	for s := OneSubject; s <= TopicAtDate; s++ {
		for _, ready := range []bool{false, true} {
			l := Load{Scenario: s, Market: m, Seed: 7, Deck: &Deck{}, Ready: ready}
			seen := map[string]bool{}
			all := bodies(l, 4, 5_000)
			for _, body := range all {
				seen[body] = true
			}
			if len(seen) != len(all) {
				t.Errorf("scenario %s: %d distinct requests of %d, want all", s, len(seen), len(all))
			}
			l.Repeat = 10
			clear(seen)
			for _, body := range bodies(l, 4, 300) {
				seen[body] = true
			}
			if len(seen) != 10 {
				t.Errorf("scenario %s: %d distinct requests, want 10", s, len(seen))
			}
		}
	}
}

func TestDeckDealsEachNumberOnceBeforeItBeginsAgain(t *testing.T) {
	for _, n := range []uint64{1, 2, 7, 1_000, 6 * 4_980} {
		var d Deck
		dealt := map[uint64]int{}
		for range 2 * n {
			dealt[d.deal(n)]++
		}
		for number, times := range dealt {
			if number >= n || times != 2 {
				t.Fatalf("of %d: %d was dealt %d times, want each number twice", n, number, times)
			}
		}
		if len(dealt) != int(n) {
			t.Errorf("%d numbers dealt of %d", len(dealt), n)
		}
	}
}

func TestSourcePreparesTheSameRequests(t *testing.T) {
	l := Load{Scenario: RankingOfMany, Market: market(), Deck: &Deck{}}
	want := bodies(l, 1, 40)
	l.Ready, l.Deck = true, &Deck{}
	if diff := cmp.Diff(want, bodies(l, 1, 40)); diff != "" {
		t.Error(diff)
	}
}

func TestSourceNumbersRequestsInOrder(t *testing.T) {
	s := newSource(&Load{Scenario: RankingOfMany, Market: market(), Deck: &Deck{}}, &kamaDialect{})
	s.prepare(3, new(encoded))
	want := uint64(native.FirstID)
	for range 3 {
		for frames := s.batch(2); len(frames) > 0; want++ {
			size, err := protocol.FrameSize(frames, protocol.DefaultMaxRequest)
			if err != nil {
				t.Fatal(err)
			}
			h, _, err := protocol.DecodeRequest(frames[protocol.FramePrefix:][:size])
			if err != nil || h.ID != want {
				t.Fatalf("a request with id %d, %v; want %d", h.ID, err, want)
			}
			frames = frames[protocol.FramePrefix+size:]
		}
	}
}

func TestConnectionsShareRepeatedRequests(t *testing.T) {
	l := Load{Scenario: RankingOfMany, Market: market(), Repeat: 2}
	first := newSource(&l, &kamaDialect{})
	second := &source{dialect: &kamaDialect{}, repeat: first.repeat}
	want := string(first.batch(2))
	second.batch(5)
	if got := string(second.batch(1)); got == want[:len(got)] {
		t.Error("the sixth request has the id of the first")
	}
	if got := string(newSource(&l, &kamaDialect{}).batch(2)); got != want {
		t.Errorf("the first requests are %q, want %q", got, want)
	}
	if again := (&source{dialect: &kamaDialect{}, repeat: first.repeat}); string(again.batch(2)) != want {
		t.Error("another connection has changed the requests")
	}
}

// An open loop that decoded a reply of a megabyte would send and time all others late.
func TestOpenLoopsDoNotDecodeLongReplies(t *testing.T) {
	reply := protocol.BeginReply(nil, &protocol.ReplyHeader{ID: native.FirstID + 7})
	reply = protocol.FinishFrame(append(reply, make([]byte, 1<<20)...), 0)
	for _, rate := range []float64{0, 100} {
		l := Load{Rate: rate}
		size, id, ok := l.dialect(Address{Scheme: "kama"}).(peeker).Peek(reply[:peeked])
		if skipped := size == len(reply) && id == 7 && ok; skipped != (rate > 0) {
			t.Errorf("at a rate of %v the first long reply is skipped: %v", rate, skipped)
		}
	}
}

func TestAddressesSayTheirTransport(t *testing.T) {
	for text, want := range map[string]Address{
		"kama://localhost:7080":       {Scheme: "kama", Host: "localhost:7080"},
		"127.0.0.1:7080":              {Scheme: "kama", Host: "127.0.0.1:7080"},
		"kamas://localhost:7080":      {Scheme: "kamas", Host: "localhost:7080"},
		"http://localhost:9000/data/": {Scheme: "http", Host: "localhost:9000", Path: "/data"},
	} {
		if got, err := ParseAddress(text); err != nil || got != want {
			t.Errorf("%s is %+v, %v; want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "localhost", "ftp://localhost:1", "http://localhost"} {
		if a, err := ParseAddress(text); err == nil {
			t.Errorf("%q is taken for %+v", text, a)
		}
	}
}

func TestOutcomeIsPrintedAsDocumented(t *testing.T) {
	o := &Outcome{Scenario: RankingOfMany, Transport: "http", Requests: 4, Failed: 1, Elapsed: time.Second, Latency: newRecord().latency}
	for range 4 {
		o.Latency.RecordValue(1500)
	}
	var text, file bytes.Buffer
	if err := WriteManual(&text, o, 2); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"QPS: 3.00\n", "Target QPS: 2 - PASSED (1.5x)\n", "Success rate: 75.00%\n", "Latency P99: 1.500 ms\n"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("no line %q in\n%s", want, &text)
		}
	}
	if err := WriteJSON(&file, []*Outcome{o}); err != nil {
		t.Fatal(err)
	}
	var got []map[string]any
	if err := json.Unmarshal(file.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"scenario": 3.0, "transport": "http", "requests": 4.0, "qps": 3.0, "success_rate": 75.0, "p50_ms": 1.5,
		"p99_ms": 1.5, "p999_ms": 1.5, "max_ms": 1.5, "server_cpu_us": 0.0}
	if diff := cmp.Diff(want, got[0]); diff != "" {
		t.Error(diff)
	}
}

func TestLoadThatCannotRunIsRefused(t *testing.T) {
	good := Load{Scenario: RankingOfMany, Market: market(), Addresses: []Address{{Scheme: "kama", Host: "127.0.0.1:1"}}}
	for name, spoil := range map[string]func(*Load){
		"scenario": func(l *Load) { l.Scenario = 9 }, "market": func(l *Load) { l.Market = &Market{} },
		"addresses": func(l *Load) { l.Addresses = nil }, "connections": func(l *Load) { l.Conns = -1 },
		"topic":    func(l *Load) { l.Scenario = TopicRanking },
		"pipeline": func(l *Load) { l.Pipeline = 1 << 20 }, "rate": func(l *Load) { l.Rate = -1 },
	} {
		l := good
		spoil(&l)
		if err := l.Validate(); err == nil {
			t.Errorf("%s: not refused", name)
		}
	}
	if _, err := Run(context.Background(), good); err == nil {
		t.Error("a load of nobody succeeded")
	}
	if err := (Load{Scenario: 3, Market: &Market{}}).Validate(); !errors.Is(err, ErrEmptyMarket) {
		t.Errorf("an empty market gives %v", err)
	}
}
