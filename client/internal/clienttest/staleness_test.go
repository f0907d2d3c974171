package clienttest_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestReadsUseAStaleNodeOnlyWithoutACurrentOne(t *testing.T) {
	var overloaded atomic.Bool
	nodes, members := several(t, 2, func(i int) func(*peer, request) {
		return func(p *peer, q request) {
			switch applied := uint64(10 + i); {
			case q.Op == protocol.OpPing && i == 0:
				p.reply(q, applied, &protocol.Pong{Stale: protocol.Staleness{Code: protocol.NoticeNodeBehind}})
			case q.Op == protocol.OpPing:
				p.reply(q, applied, &protocol.Pong{})
			case overloaded.Swap(false):
				p.send(replyFrame(q.ID, protocol.CodeOverloaded, applied, &protocol.Error{Message: "busy"}))
			default:
				p.reply(q, applied, one("33:1"))
			}
		}
	})
	c := whole(t, clusterOptions(members), nodes)
	eventually(t, "the state is known", func() bool { return statusOf(t, c, nodes[0]).State == client.NodeLagging })
	readAt := func(want uint64) {
		t.Helper()
		for i := range 20 {
			var r protocol.Result
			if err := c.Recent(background(), recent(fmt.Sprint(i)), &r); err != nil || r.Applied != want {
				t.Fatalf("read at %d, want %d: %v", r.Applied, want, err)
			}
		}
	}
	overloaded.Store(true)
	readAt(11)
	nodes[1].stop()
	readAt(10)
}

func TestWatchReportsASilentConnection(t *testing.T) {
	f := startFakeWatches(t, 1)
	p := watchAll(t, open(t, client.Options{Addresses: f.addrs, Timeouts: client.Timeouts{Stall: 100 * time.Millisecond, Request: time.Minute}}))
	f.next().showEvery(time.Millisecond, 7, "a")
	p.expect("7: a")
	p.expectNext("7: a | disconnected")
	f.next().show(7, "a")
	p.expectNext("7: a |")
}
