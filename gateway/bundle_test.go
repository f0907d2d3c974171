package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// frameOf returns the frame of a ranking of a subject that is named after the id, and of others.
func frameOf(h protocol.RequestHeader, others ...string) []byte {
	q := question
	h.Op, q.Subjects = protocol.OpSnapshot, slices.Concat([]string{"s"}, others, []string{fmt.Sprint("of", h.ID)})
	return protocol.FinishFrame(q.AppendTo(protocol.BeginRequest(nil, &h)), 0)
}

// pipeline sends the rankings with the ids 1 to n in one write.
func pipeline(t *testing.T, nc net.Conn, n int, deadline uint32) {
	t.Helper()
	var frames []byte
	for id := range uint64(n) {
		frames = append(frames, frameOf(protocol.RequestHeader{ID: id + 1, Deadline: deadline})...)
	}
	if _, err := nc.Write(frames); err != nil {
		t.Fatal(err)
	}
}

// hearEach returns the codes of n replies by their ids. The payload of a success must be that of
// its request, as echo has it.
func hearEach(t *testing.T, nc net.Conn, n int) map[uint64]protocol.Code {
	t.Helper()
	codes := map[uint64]protocol.Code{}
	for range n {
		h, payload, err := hear(nc)
		if _, twice := codes[h.ID]; err != nil || twice {
			t.Fatalf("after %v: %+v, %v", codes, h, err)
		}
		if codes[h.ID] = h.Code; h.Code == protocol.CodeOK && !bytes.HasSuffix(payload, fmt.Append(nil, "of", h.ID)) {
			t.Errorf("request %d gets the answer %q", h.ID, payload)
		}
	}
	return codes
}

// echo returns the frame of a success whose payload is that of the request.
func echo(h protocol.RequestHeader, payload []byte) []byte {
	return protocol.FinishFrame(append(protocol.BeginReply(nil, &protocol.ReplyHeader{ID: h.ID}), payload...), 0)
}

var withBundles = []string{protocol.FeatureBundles}

// bundling is a node that echoes single queries, and notes how many queries each request has.
type bundling struct {
	// answer returns the code and payload of the reply to a bundle with these echoes.
	// Without a payload there is no reply.
	answer func(echoes [][]byte) (protocol.Code, []byte)
	mu     sync.Mutex
	sizes  []int
}

func (b *bundling) reply(h protocol.RequestHeader, payload []byte) []byte {
	if h.Op == protocol.OpFeeds { // a gateway asks for the delays when it starts
		return echo(h, new(protocol.FeedList).AppendTo(nil))
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var queries protocol.Bundle
	if h.Flags&protocol.FlagBundle == 0 || queries.Decode(payload) != nil {
		b.sizes = append(b.sizes, 1)
		return echo(h, payload)
	}
	var echoes [][]byte
	for body := range queries.Bodies() {
		h, payload, _ := protocol.DecodeRequest(body)
		echoes = append(echoes, echo(h, payload))
	}
	b.sizes = append(b.sizes, len(echoes))
	slices.Reverse(echoes)
	code, payload := b.answer(echoes)
	if payload == nil {
		return nil
	}
	return protocol.FinishFrame(append(protocol.BeginReply(nil, &protocol.ReplyHeader{ID: h.ID, Code: code}), payload...), 0)
}

func (b *bundling) asked() []int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.sizes)
}

func answerAll(echoes [][]byte) (protocol.Code, []byte) {
	return protocol.CodeOK, protocol.Bundle(slices.Concat(echoes...)).AppendTo(nil)
}

func refuseWith(code protocol.Code) func([][]byte) (protocol.Code, []byte) {
	return func([][]byte) (protocol.Code, []byte) { return code, protocol.Errorf(code, "no").AppendTo(nil) }
}

// idle waits until the limits of a gateway count nothing.
func idle(t *testing.T, g *Gateway) {
	t.Helper()
	wait.Until(t, "nothing is in flight", func() bool {
		s := g.front.Server.Stats()
		return s.InFlight == 0 && s.InFlightBytes == 0
	})
}

func TestEachQueryOfABundleIsAnsweredOnceWhateverANodeDoes(t *testing.T) {
	const queries = 4
	for name, c := range map[string]struct {
		answer    func(echoes [][]byte) (protocol.Code, []byte)
		noBundles bool
		deadline  uint32
		want      protocol.Code
		asked     []int
	}{
		"it answers all":       {answer: answerAll, asked: []int{4}},
		"it skips some":        {answer: func(e [][]byte) (protocol.Code, []byte) { return answerAll(e[1:3]) }, asked: []int{4, 1, 1}},
		"it skips all":         {answer: func([][]byte) (protocol.Code, []byte) { return answerAll(nil) }, asked: []int{4, 1, 1, 1, 1}},
		"it lacks the feature": {noBundles: true, asked: []int{1, 1, 1, 1}},
		"it takes none":        {answer: refuseWith(protocol.CodeUnsupported), asked: []int{4, 1, 1, 1, 1}},
		"it is too large":      {answer: refuseWith(protocol.CodeTooLarge), asked: []int{4, 1, 1, 1, 1}},
		"it is overloaded":     {answer: refuseWith(protocol.CodeOverloaded), want: protocol.CodeOverloaded, asked: []int{4}},
		"it hangs": {answer: func([][]byte) (protocol.Code, []byte) { return protocol.CodeOK, nil }, deadline: 1_000,
			want: protocol.CodeDeadline, asked: []int{4}},
		"it sends half a frame": {answer: func(e [][]byte) (protocol.Code, []byte) { return answerAll(append(e[:3], e[3][:9])) },
			want: protocol.CodeInternal, asked: []int{4}},
	} {
		t.Run(name, func(t *testing.T) {
			node, features := &bundling{answer: c.answer}, withBundles
			if c.noBundles {
				features = nil
			}
			g := before(t, wire.Limits{}, scripted(t, features, node.reply))
			nc := speak(t, g)
			pipeline(t, nc, queries, c.deadline)
			got, want := hearEach(t, nc, queries), map[uint64]protocol.Code{1: c.want, 2: c.want, 3: c.want, 4: c.want}
			if !maps.Equal(got, want) || !slices.Equal(node.asked(), c.asked) {
				t.Errorf("the replies are %v, want %v; the node got requests of %v queries, want %v", got, want, node.asked(), c.asked)
			}
			idle(t, g)
			if timed := g.front.Timed(); !slices.ContainsFunc(timed, func(m metric.Timed) bool { return m.Operation == "snapshot" && m.Count() == queries }) {
				t.Errorf("timed were %+v, want %d rankings", timed, queries)
			}
		})
	}
}

func TestABundleHasLikeQueriesThatFollowEachOther(t *testing.T) {
	node := &bundling{answer: answerAll}
	nc := speak(t, before(t, wire.Limits{}, scripted(t, withBundles, node.reply)))
	var frames []byte
	id := uint64(0)
	add := func(n int, h protocol.RequestHeader) {
		for range n {
			id++
			h.ID = id
			frames = append(frames, frameOf(h)...)
		}
	}
	add(bundleQueries+2, protocol.RequestHeader{})
	add(3, protocol.RequestHeader{Deadline: 20_000})
	add(2, protocol.RequestHeader{Deadline: 20_000, Flags: protocol.FlagAtLeast})
	add(1, protocol.RequestHeader{Deadline: 20_000})
	if _, err := nc.Write(frames); err != nil {
		t.Fatal(err)
	}
	hearEach(t, nc, int(id))
	if got, want := slices.Sorted(slices.Values(node.asked())), []int{1, 2, 2, 3, bundleQueries}; !slices.Equal(got, want) {
		t.Errorf("the node got requests of %v queries, want %v", got, want)
	}
}

func TestQueriesOfABundleCountForTheLimitOfTheirConnection(t *testing.T) {
	node := &bundling{answer: answerAll}
	g := before(t, wire.Limits{MaxInFlight: 3}, scripted(t, withBundles, node.reply))
	nc := speak(t, g)
	pipeline(t, nc, 5, 0)
	got := hearEach(t, nc, 5)
	if want := (map[uint64]protocol.Code{1: 0, 2: 0, 3: 0, 4: protocol.CodeOverloaded, 5: protocol.CodeOverloaded}); !maps.Equal(got, want) {
		t.Errorf("the replies are %v, want %v", got, want)
	}
	idle(t, g)
}

func TestSlowQueriesOfABundleAreLoggedEachWithItsOwnWords(t *testing.T) {
	var log testlog.Log
	node := &bundling{answer: answerAll}
	nc := speak(t, ready(t, Options{Observe: reqtrace.New(reqtrace.Options{Logger: log.Logger(), Limits: reqtrace.Limits{Slow: 1}}),
		Client: transport.Options{Addresses: []string{scripted(t, withBundles, node.reply)}}}))
	pipeline(t, nc, 2, 0)
	hearEach(t, nc, 2)
	if text := log.String(); !strings.Contains(text, "slow request") || !strings.Contains(text, "of2") || !slices.Equal(node.asked(), []int{2}) {
		t.Errorf("the node got requests of %v queries, and the log says:\n%s", node.asked(), text)
	}
}

func TestPipelinesOfSeveralClientsGetWhatANodeAnswersToEachQuery(t *testing.T) {
	n := realNode(t)
	g := before(t, wire.Limits{}, n.Addr().String())
	var clients sync.WaitGroup
	for range 3 {
		sdk := sdkOf(t, g)
		for caller := range 20 {
			clients.Go(func() {
				q, want := question, float64(1+caller%2)
				q.IDs = []string{[]string{"a", "b"}[caller%2]}
				if caller%7 == 0 {
					q.IDs = []string{"nonsense"}
				}
				for range 50 {
					var r protocol.Result
					err := sdk.Snapshot(t.Context(), &q, &r)
					if caller%7 == 0 && !errors.Is(err, protocol.ErrUnknownIndicator) || caller%7 != 0 && (err != nil || r.Value(0, 0) != want) {
						t.Errorf("%v: %v, %v", q.IDs, r.Values, err)
						return
					}
				}
			})
		}
	}
	clients.Wait()
	idle(t, g)
}
