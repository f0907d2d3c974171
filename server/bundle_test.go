package server

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var bundleHeader = protocol.RequestHeader{Op: protocol.OpSnapshot, Flags: protocol.FlagBundle}

// askBundle sends frames as a bundle, and returns the replies in its answer by their ids.
func (p *peer) askBundle(t *testing.T, frames ...[]byte) map[uint64]reply {
	t.Helper()
	var replies protocol.Bundle
	queries := protocol.Bundle(slices.Concat(frames...))
	r := p.askWith(bundleHeader, &queries)
	r.decode(t, &replies)
	all := map[uint64]reply{}
	for body := range replies.Bodies() {
		h, payload, err := protocol.DecodeReply(body)
		if _, twice := all[h.ID]; err != nil || twice || h.Code != protocol.CodeOK || h.Applied > r.h.Applied {
			t.Fatalf("a bundle of index %d has the reply %+v, twice: %t; %v", r.h.Applied, h, twice, err)
		}
		all[h.ID] = reply{h: h, payload: payload}
	}
	return all
}

func TestQueriesOfABundleAreAnsweredAndCountedAsAloneOrSkipped(t *testing.T) {
	w := startWideNode(t, memory())
	p, succeeded := connect(t, w.Node), uint64(0)
	before := w.listener.Totals().Requests[protocol.OpSnapshot]
	for range 50 {
		var frames [][]byte
		asked := map[uint64]protocol.Query{}
		for range w.rnd.IntN(20) {
			q := w.any()
			frames = append(frames, p.frame(q.Op(), q))
			asked[p.next] = q
		}
		replies := p.askBundle(t, frames...)
		succeeded += uint64(len(replies))
		for id, r := range replies {
			var want, got protocol.Result
			if q := asked[id]; q == nil || q.Op() != protocol.OpSnapshot || w.Query(t.Context(), q, &want) != nil {
				t.Fatalf("request %d, %+v, is answered", id, q)
			}
			r.decode(t, &got)
			sameResult(t, &want, &got)
		}
	}
	counted := w.listener.Totals().Requests[protocol.OpSnapshot] - before
	if failed := value(t, w.Node, "errors"); succeeded < 200 || counted != succeeded || failed != 0 {
		t.Errorf("%d queries were answered, %d counted, and %v errors", succeeded, counted, failed)
	}
}

func TestABundleCarriesOutNothingButPlainQueriesOfItsOperation(t *testing.T) {
	n, _ := startNode(t, memory())
	p, applied := connect(t, n), n.Applied()
	inner := protocol.Bundle(p.frame(protocol.OpSnapshot, top(3)))
	put := &protocol.Put{Reports: []protocol.Report{{Subject: "new", ReportDate: 1}}}
	withBody := func(id uint64, payload ...byte) []byte {
		return protocol.FinishFrame(append(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: id, Op: protocol.OpSnapshot}), payload...), 0)
	}
	for name, frame := range map[string][]byte{
		"a write":     p.frame(protocol.OpPut, put),
		"a greeting":  p.frame(protocol.OpHello, hello()),
		"a bundle":    p.frameWith(bundleHeader, &inner),
		"a flag":      p.frameWith(protocol.RequestHeader{Op: protocol.OpSnapshot, Flags: protocol.FlagAtLeast}, top(3)),
		"a long list": p.frame(protocol.OpSnapshot, top(3_000)),
		"no header":   raw([]byte{0xc1}),
		"no payload":  withBody(9_999, 0xc1),
		"id 0":        withBody(0, top(3).AppendTo(nil)...),
	} {
		good := p.frame(protocol.OpSnapshot, top(4))
		id := p.next
		if replies := p.askBundle(t, frame, good); len(replies) != 1 || replies[id].h.ID != id {
			t.Errorf("%s: the replies are %v, want one to request %d", name, replies, id)
		}
		p.alive()
	}
	writes := protocol.Bundle(p.frame(protocol.OpPut, put))
	p.askWith(protocol.RequestHeader{Op: protocol.OpPut, Flags: protocol.FlagBundle}, &writes).wantCode(t, protocol.CodeUnsupported)
	p.askWith(protocol.RequestHeader{Op: protocol.OpSnapshot, Flags: protocol.FlagBundle | protocol.FlagLinearizable}, &inner).
		wantCode(t, protocol.CodeUnsupported)
	if n.Applied() != applied {
		t.Error("a write was carried out")
	}
	half := inner[:len(inner)-1]
	p.askWith(bundleHeader, &half).wantCode(t, protocol.CodeProtocol)
	p.closed()
}

func TestABundleShowsNoMoreThanItsUserMayRead(t *testing.T) {
	o := memory()
	var tokens map[string]string
	o.Guard, _, tokens = users(t, "writer write", "narrow read finance", "other read prices", "peer peer")
	n, _ := startNode(t, o)
	named := top(3)
	named.Table = "finance"
	for name, want := range map[string]int{"writer": 0, "other": 0, "narrow": 2, "peer": 2} {
		p, _ := as(t, n, tokens[name])
		if replies := p.askBundle(t, p.frame(protocol.OpSnapshot, top(3)), p.frame(protocol.OpSnapshot, named)); len(replies) != want {
			t.Errorf("%s gets %d answers, want %d", name, len(replies), want)
		}
	}
}

func TestRepliesOfABundleKeepToTheLimitOfOneReply(t *testing.T) {
	o := memory()
	o.Limits.MaxReply = protocol.MaxHelloFrame
	n, _ := startNode(t, o)
	p, q := connect(t, n), top(50)
	q.Limit = 50
	queries := protocol.Bundle(bytes.Repeat(p.frame(protocol.OpSnapshot, q), protocol.MaxBundled))
	p.askWith(bundleHeader, &queries).wantCode(t, protocol.CodeTooLarge)
	if counted := n.listener.Totals().Requests[protocol.OpSnapshot]; counted != 1 {
		t.Errorf("%d requests are counted, want the bundle alone", counted)
	}
	p.alive()
}

func TestErrorsAreAnsweredAfterAPanicInABundle(t *testing.T) {
	o := memory()
	o.EventLoops = 1
	n, engine := startNode(t, o)
	fail := func() { panic("test: the engine fails") }
	engine.snapshot.Store(&fail)
	p, other, decoded := connect(t, n), connect(t, n), top(3)
	decoded.With = protocol.WithReports
	queries := protocol.Bundle(p.frame(protocol.OpSnapshot, decoded))
	p.send(p.frameWith(bundleHeader, &queries))
	for _, err := p.tryRead(); err == nil; _, err = p.tryRead() {
	}
	other.ask(protocol.OpAdmin, protocol.Empty{}).wantCode(t, protocol.CodeUnsupported)
}

func TestAStartingNodeRefusesABundleAsAWhole(t *testing.T) {
	n, _ := startNode(t, memory())
	p := connect(t, n)
	n.unready.Store(true)
	queries := protocol.Bundle(p.frame(protocol.OpSnapshot, top(3)))
	p.askWith(bundleHeader, &queries).wantCode(t, protocol.CodeUnavailable)
}

func TestABundleOfARemovedUserEndsTheConnection(t *testing.T) {
	o := memory()
	guard, file, tokens := users(t, "reader read", "other read")
	o.Guard = guard
	n, _ := startNode(t, o)
	p, _ := as(t, n, tokens["reader"])
	if err := errors.Join(auth.Remove(file, "reader"), guard.Reload()); err != nil {
		t.Fatal(err)
	}
	queries := protocol.Bundle(p.frame(protocol.OpSnapshot, top(3)))
	p.askWith(bundleHeader, &queries).wantCode(t, protocol.CodeUnauthenticated)
	p.closed()
}
