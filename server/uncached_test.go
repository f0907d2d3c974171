package server

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/cachetest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// historyNode is a node of a random history, and a client that has all features.
type historyNode struct {
	node *Node
	*peer
}

func openHistoryNode(t *testing.T, history *cachetest.History, disabled caches.Set) historyNode {
	o := memory()
	o.Catalog = nil
	o.Engine.Clock, o.Engine.Disabled = history, disabled
	node, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.Close() })
	n := historyNode{node, dial(t, node)}
	if err := n.conn.SetDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	greeting := hello()
	greeting.Features = protocol.AllFeatures().Names()
	n.ask(protocol.OpHello, greeting).decode(t, new(protocol.Welcome))
	return n
}

func (h historyNode) read(request cachetest.Request, response protocol.Message, _ func() error) error {
	r := h.ask(request.Op, request.Message)
	if r.err != nil {
		return r.err
	}
	return response.Decode(r.payload)
}

// These histories test the reply cache and the routes of an event loop. The engine's
// TestNoCacheChangesAResult has many more, for the caches below them.
func TestNoCachedReplyChangesAResult(t *testing.T) {
	t.Parallel()
	histories := 12
	if testing.Short() {
		histories = 2
	}
	for _, seed := range cachetest.Seeds(histories) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			history := cachetest.New(seed, cachetest.Options{Steps: 16, Scope: cachetest.SingleResponses})
			warm, reference := openHistoryNode(t, history, 0), openHistoryNode(t, history, caches.All)
			write := func(w protocol.WriteMessage) error {
				for _, n := range []historyNode{warm, reference} {
					if r := n.ask(w.Op(), w); r.err != nil {
						return r.err
					}
				}
				return nil
			}
			if err := history.Run(cachetest.Nodes{Write: write, Warm: warm.read, Reference: reference.read}); err != nil {
				t.Fatal(err)
			}
			if value(t, warm.node, "reply_cache_hits") == 0 || value(t, warm.node, "reply_cache_stale") == 0 {
				t.Error("the warm node has never used a cached response, or has never found one outdated")
			}
			if hits := value(t, reference.node, "reply_cache_hits"); hits != 0 {
				t.Errorf("the reference has used %v cached responses", hits)
			}
		})
	}
}
