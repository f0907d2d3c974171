package clienttest_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A slow master is silent only on its connection for writes.
func TestAWriteLeavesOnlyAMasterThatHangs(t *testing.T) {
	for name, hangs := range map[string]bool{"hung": true, "slow": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var hung atomic.Bool
			master := &fakeNode{handle: func(p *peer, q request) {
				switch {
				case hung.Load():
				case !q.Op.Writes():
					reads(0)(p, q)
				case hangs:
					hung.Store(true)
				default:
					time.Sleep(7 * time.Second)
					p.reply(q, 200, protocol.Empty{})
				}
			}}
			master.greet = func(*peer, *protocol.Hello) bool { return !hung.Load() }
			master.start("127.0.0.1:0")
			t.Cleanup(master.stop)
			next, members := newElectorate(t, 1)
			members = append(members, client.Member{Addr: master.addr(), Role: "master"})
			o := clusterOptions(members)
			o.Timeouts.Stall = time.Second
			c := whole(t, o, []*fakeNode{next.nodes[0], master})
			ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
			defer cancel()
			_, err := c.Delete(ctx, &protocol.Delete{})
			if moved := next.asked()[0] > 0; err != nil || moved != hangs {
				t.Errorf("moved: %v, error: %v", moved, err)
			}
		})
	}
}
