package client_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node that is starting rejects the PREPARE of a hedge. The first node's response still counts.
func TestAHedgeThatCannotPrepareLeavesTheCallAlone(t *testing.T) {
	k := newKeeper()
	var rejected atomic.Bool
	k.hold = func(n int64) error {
		if n == 1 {
			return nil
		}
		rejected.Store(true)
		return protocol.Errorf(protocol.CodeUnavailable, "starting")
	}
	nodes, members := several(t, 2, func(int) func(*peer, request) {
		return func(p *peer, q request) {
			for late := false; q.Op == protocol.OpExecute && !late && t.Context().Err() == nil; {
				late = rejected.Load()
				time.Sleep(50 * time.Millisecond) // lets the client read the rejection first
			}
			k.handle(p, q)
		}
	})
	o := clusterOptions(members)
	o.Timeouts.Try, o.Timeouts.Stall = time.Minute, time.Minute
	execute(t, prepare(t, whole(t, o, nodes)))
}

func TestAForwardedExecutionFailsWithTheErrorOfItsPrepare(t *testing.T) {
	k := newKeeper()
	k.hold = func(n int64) error {
		if n == 1 {
			return nil
		}
		return protocol.Errorf(protocol.CodeUnknownIndicator, "it was deleted")
	}
	c := open(t, node(t, k.handle).options())
	p, y, b := prepare(t, c), c.Transport().NewForwarder(), newInbox()
	k.forgetAll()
	for range 2 { // with a handle that the node has forgotten, and then without a handle
		y.SendPrepared(&transport.AsyncCall{To: b}, p.Transport())
		y.Flush()
		wantError(t, receive(t, "the outcome", b.replies).Err, client.StageNode, protocol.ErrUnknownIndicator)
	}
}
