package wire

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestLargeReplyNeedsNoLoop(t *testing.T) {
	s := listenOn(t, Limits{MaxInFlight: 1, MaxInFlightTotal: 1}, 1)
	a, other := connect(t, s), connect(t, s)
	for range 3 {
		a.send(protocol.OpSearch, protocol.Empty{})
		q := <-s.searches
		other.send(protocol.OpPing, protocol.Empty{})
		other.read() // the loop is done with the search
		if s.Pass(q.c, Passed{Token: q.token, Header: protocol.ReplyHeader{ID: q.id}, Payload: make([]byte, 1<<20)}) {
			t.Fatal("the loop is to be woken")
		}
		if h, payload := a.read(); h.ID != q.id || len(payload) != 1<<20 {
			t.Fatalf("%+v with %d bytes", h, len(payload))
		}
		if e := s.Stats(); e.InFlight != 0 {
			t.Fatalf("%d are in flight after the reply", e.InFlight)
		}
	}
}

// TestLargeRepliesMixWithSmallOnes asks on a few connections for replies that loops, workers, and
// both in turn write, while the client reads late. Each is whole and comes once.
func TestLargeRepliesMixWithSmallOnes(t *testing.T) {
	s := listen(t, Limits{MaxQueuedBytes: 1 << 30, MaxQueuedTotal: 1 << 30})
	var workers sync.WaitGroup
	defer workers.Wait()
	defer close(s.searches)
	for range 4 {
		workers.Go(func() {
			for q := range s.searches {
				payload := make([]byte, 1+rand.IntN(6)*rand.IntN(1<<20))
				for i := range payload {
					payload[i] = byte(q.id)
				}
				s.pass(q, payload)
			}
		})
	}
	var clients sync.WaitGroup
	for range 3 {
		a := connect(t, s)
		clients.Go(func() {
			for range 12 {
				open := map[uint64]protocol.Op{}
				for range 1 + rand.IntN(12) {
					op := protocol.OpSearch
					if rand.IntN(2) == 0 {
						op = protocol.OpPing
					}
					open[a.send(op, protocol.Empty{})] = op
				}
				for len(open) > 0 {
					h, payload := a.read()
					op, asked := open[h.ID]
					if !asked || h.Code != protocol.CodeOK || op == protocol.OpSearch && (payload[0] != byte(h.ID) || payload[len(payload)-1] != byte(h.ID)) {
						t.Errorf("reply %+v of %d bytes to %v, asked: %v", h, len(payload), op, asked)
						return
					}
					delete(open, h.ID)
				}
			}
		})
	}
	clients.Wait()
	for until := time.Now().Add(20 * time.Second); s.Stats().Queued > 0 && time.Now().Before(until); {
		time.Sleep(time.Millisecond) // the sweep counts what gnet has written
	}
	if e := s.Stats(); e.InFlight != 0 || e.Queued != 0 || e.Panics != 0 {
		t.Errorf("afterwards %+v", e)
	}
}
