package gateway

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// nodeWithFresh starts a node that responds to rankings with no rows, and counts those that have
// the field Fresh, also inside other requests.
func nodeWithFresh(t *testing.T, features []string, withFresh *atomic.Int32) string {
	var reply script
	reply = func(h protocol.RequestHeader, payload []byte) []byte {
		out := protocol.BeginReply(nil, &protocol.ReplyHeader{ID: h.ID})
		var response protocol.Message = new(protocol.Result)
		if h.Flags&protocol.FlagBundle != 0 {
			var requests, replies protocol.Bundle
			if err := requests.Decode(payload); err != nil {
				t.Error(err)
			}
			for body := range requests.Bodies() {
				inner, payload, _ := protocol.DecodeRequest(body)
				replies = append(replies, reply(inner, payload)...)
			}
			return protocol.FinishFrame(replies.AppendTo(out), 0)
		}
		if plain, err := h.Op.WithoutFresh(payload); err != nil || len(plain) < len(payload) {
			withFresh.Add(1)
		}
		switch h.Op {
		case protocol.OpPrepare:
			response = &protocol.Handle{Number: 1}
		case protocol.OpPage:
			response = &protocol.PageResult{Result: (&protocol.Result{With: protocol.WithIDs, IDs: []string{"x"}}).AppendTo(nil)}
		case protocol.OpWatch:
			response = &protocol.WatchEvent{Kind: protocol.WatchPage, Heartbeat: 60_000}
		case protocol.OpForget, protocol.OpUnwatch:
			response = protocol.Empty{}
		}
		return protocol.FinishFrame(response.AppendTo(out), 0)
	}
	return scripted(t, append(features, protocol.FeatureWatch, protocol.FeatureBundles), reply)
}

// A node of release 0.7.0 would close the connection on the field.
func TestOnlyANodeThatKnowsFreshGetsIt(t *testing.T) {
	q := &protocol.Snapshot{View: protocol.View{IDs: []string{"x"}}, Topic: "t"}
	for _, features := range [][]string{nil, {protocol.FeatureRelease08}} {
		var withFresh atomic.Int32
		node := nodeWithFresh(t, features, &withFresh)
		g := before(t, wire.Limits{}, node)
		expect := func(what string, err error) {
			t.Helper()
			if n := withFresh.Swap(0); err != nil || (n > 0) != (len(features) > 0) {
				t.Errorf("%s: a node with the features %v got the field %d times; %v", what, features, n, err)
			}
		}
		for _, addr := range []string{node, g.Addr().String()} {
			c, err := client.Connect(t.Context(), client.Options{Addresses: []string{addr}})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			var r protocol.Result
			expect("snapshot", c.Query(t.Context(), q, &r))
			expect("selection", c.Query(t.Context(), &protocol.SelectSnapshot{View: q.View, Selection: protocol.Selection{Topic: "t", Kind: "k"}}, &r))
			_, err = c.Page(t.Context(), q, "", &r)
			expect("page", err)
			p, err := c.Prepare(t.Context(), q)
			if err == nil {
				err = p.Execute(t.Context(), nil, &r)
			}
			expect("prepared query", err)
			for _, err = range c.Watch(t.Context(), q) {
				break
			}
			expect("watch", err)
		}
		expect("pipeline", pipelineRankings(greetWith(t, g.Addr(), protocol.FeatureRelease08), *q))
	}
	if q.Fresh != "" {
		t.Errorf("the SDK has changed the caller's query to %+v", q)
	}
}

// pipelineRankings sends several rankings in one write, so that a gateway bundles them.
func pipelineRankings(nc net.Conn, q protocol.Snapshot) error {
	const count = 8
	q.Fresh = protocol.FreshCurrent
	var frames []byte
	for id := range uint64(count) {
		start := len(frames)
		frames = protocol.FinishFrame(q.AppendTo(protocol.BeginRequest(frames, &protocol.RequestHeader{ID: id + 2, Op: protocol.OpSnapshot})), start)
	}
	if _, err := nc.Write(frames); err != nil {
		return err
	}
	for range count {
		h, payload, err := hear(nc)
		if err != nil {
			return err
		}
		if h.Code != protocol.CodeOK {
			return protocol.Errorf(h.Code, "%q", payload)
		}
	}
	return nil
}
