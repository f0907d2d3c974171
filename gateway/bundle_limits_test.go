package gateway

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAGatewayTakesNoBundlesItself(t *testing.T) {
	nc := speak(t, before(t, wire.Limits{}, realNode(t).Addr().String()))
	frame := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 2, Op: protocol.OpSnapshot, Flags: protocol.FlagBundle})
	if _, err := nc.Write(protocol.FinishFrame(protocol.Bundle(frameOf(protocol.RequestHeader{ID: 3})).AppendTo(frame), 0)); err != nil {
		t.Fatal(err)
	}
	if h, _, err := hear(nc); err != nil || h.ID != 2 || h.Code != protocol.CodeUnsupported {
		t.Errorf("the reply is %+v, %v", h, err)
	}
}

func TestQueriesThatANodeSkipsKeepTheirDeadline(t *testing.T) {
	const deadline = 3_000 // ms; less than the gateway's own
	node := &bundling{answer: func([][]byte) (protocol.Code, []byte) { return answerAll(nil) }}
	nc := speak(t, before(t, wire.Limits{}, scripted(t, withBundles, func(h protocol.RequestHeader, payload []byte) []byte {
		if h.Deadline == 0 || h.Deadline > deadline {
			t.Errorf("a request with the flags %#x has a deadline of %d ms", h.Flags, h.Deadline)
		}
		return node.reply(h, payload)
	})))
	pipeline(t, nc, 2, deadline)
	if hearEach(t, nc, 2); !slices.Equal(node.asked(), []int{2, 1, 1}) {
		t.Errorf("the node got requests of %v queries", node.asked())
	}
}

func TestABundleThatIsRetriedAtANodeWithoutBundlesComesAsSingleQueries(t *testing.T) {
	var bundles atomic.Int32
	refusing := &bundling{answer: refuseWith(protocol.CodeOverloaded)}
	g := before(t, wire.Limits{}, scripted(t, withBundles, refusing.reply),
		scripted(t, nil, func(h protocol.RequestHeader, payload []byte) []byte {
			if h.Flags&protocol.FlagBundle != 0 {
				bundles.Add(1)
			}
			return echo(h, payload)
		}))
	nc, succeeded := speak(t, g), map[uint64]protocol.Code{1: 0, 2: 0}
	wait.Until(t, "a refused bundle is answered by the other node", func() bool {
		refused := len(refusing.asked())
		pipeline(t, nc, 2, 0)
		return maps.Equal(hearEach(t, nc, 2), succeeded) && slices.Contains(refusing.asked()[refused:], 2)
	})
	if bundles.Load() > 0 {
		t.Error("the node without the feature got a bundle")
	}
}

func TestEachQueryOfABundleTakesRoomInFlightToANode(t *testing.T) {
	node := &bundling{answer: func([][]byte) (protocol.Code, []byte) { return protocol.CodeOK, nil }}
	g := ready(t, Options{Client: transport.Options{Addresses: []string{scripted(t, withBundles, node.reply)},
		Pool: transport.Pool{Conns: 1, MaxInFlight: bundleQueries}}})
	nc := speak(t, g)
	pipeline(t, nc, 3*bundleQueries, uint32(time.Second.Milliseconds()))
	if hearEach(t, nc, 3*bundleQueries); !slices.Equal(node.asked(), []int{bundleQueries}) {
		t.Errorf("the node got requests of %v queries, want one bundle", node.asked())
	}
}

func TestRepliesOfABundleKeepToTheGatewaysLimitOfAReply(t *testing.T) {
	node := &bundling{answer: func(echoes [][]byte) (protocol.Code, []byte) {
		echoes[0] = echo(protocol.RequestHeader{ID: 2}, make([]byte, protocol.MaxHelloFrame))
		return answerAll(echoes)
	}}
	nc := speak(t, before(t, wire.Limits{MaxReply: protocol.MaxHelloFrame}, scripted(t, withBundles, node.reply)))
	pipeline(t, nc, 2, 0)
	if got, want := hearEach(t, nc, 2), (map[uint64]protocol.Code{1: 0, 2: protocol.CodeTooLarge}); !maps.Equal(got, want) {
		t.Errorf("the replies are %v, want %v", got, want)
	}
}

func TestABundleOfLongQueriesIsFullByItsBytes(t *testing.T) {
	const queries, most, keyBytes = 8, 3, 30
	node := &bundling{answer: answerAll}
	nc := speak(t, before(t, wire.Limits{}, scripted(t, withBundles, node.reply)))
	var frames []byte
	others := slices.Repeat([]string{strings.Repeat("s", keyBytes)}, bundleBytes/most/keyBytes)
	for id := range uint64(queries) {
		frames = append(frames, frameOf(protocol.RequestHeader{ID: id + 1}, others...)...)
	}
	wait.Until(t, "enough queries for a full bundle come in one read", func() bool {
		if _, err := nc.Write(frames); err != nil {
			t.Fatal(err)
		}
		hearEach(t, nc, queries)
		return slices.Max(node.asked()) >= most
	})
	if slices.Max(node.asked()) > most {
		t.Errorf("the node got requests of %v queries, want at most %d in each", node.asked(), most)
	}
}
