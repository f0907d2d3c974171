package clienttest_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/client/internal/hooks"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node that is starting rejects the PREPARE of a hedge. The first node's response still counts.
func TestAHedgeThatCannotPrepareLeavesTheCallAlone(t *testing.T) {
	k := newKeeper()
	var rejected atomic.Bool
	// The first node to receive a PREPARE is healthy. It prepares on all of its connections,
	// because the execution may use another connection of the pool.
	var choose sync.Once
	var healthy int
	nodes, members := several(t, 2, func(i int) func(*peer, request) {
		return func(p *peer, q request) {
			if q.Op == protocol.OpPrepare {
				choose.Do(func() { healthy = i })
				if i != healthy {
					p.refuse(q, protocol.CodeUnavailable, "starting")
					rejected.Store(true)
					return
				}
			}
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
	p, y, b := prepare(t, c), hooks.Client(c).NewForwarder(), newInbox()
	k.forgetAll()
	for range 2 { // with a handle that the node has forgotten, and then without a handle
		y.SendPrepared(&transport.AsyncCall{To: b}, hooks.Prepared(p))
		y.Flush()
		wantError(t, receive(t, "the outcome", b.replies).Err, client.StageNode, protocol.ErrUnknownIndicator)
	}
}
