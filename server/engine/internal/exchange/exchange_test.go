package exchange

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// network has two nodes, a and b, for every shard.
type network struct {
	sessions Sessions
	part     func(node string, e *Exchange, request []byte) error
	down     func(node string, q *protocol.ShardCall) bool
	calls    atomic.Int32
}

func (n *network) Readers(shard int) []string {
	return []string{fmt.Sprint(shard, "a"), fmt.Sprint(shard, "b")}
}

func (n *network) Call(ctx context.Context, node string, q *protocol.ShardCall, r *protocol.ShardReply) error {
	if n.calls.Add(1); n.down != nil && n.down(node, q) {
		return errors.New(node + " is down")
	}
	if len(q.Data) > protocol.MaxShardData {
		return protocol.ErrTooLarge
	}
	return n.sessions.Serve(ctx, q, r, func(_ context.Context, e *Exchange, request []byte) error { return n.part(node, e, request) })
}

// Start declines for shard 1, so that every test has both kinds of first call.
func (n *network) Start(node string, q *protocol.ShardCall, done func(protocol.ShardReply, error)) bool {
	if node[0] == '1' {
		return false
	}
	go func(q protocol.ShardCall) {
		var r protocol.ShardReply
		err := n.Call(context.Background(), node, &q, &r)
		done(r, err)
	}(*q)
	return true
}

// lead runs a test as the coordinator of shards 1 and 2, and checks that no session is left.
func (n *network) lead(t *testing.T, request []byte, test func(e *Exchange)) {
	t.Helper()
	defer n.sessions.Close()
	e := n.sessions.Open(t.Context(), n, []int{1, 2}, func(int) []byte { return request })
	test(e)
	e.Close()
	if synctest.Wait(); n.down != nil {
		time.Sleep(idleTimeout + time.Second)
	}
	if open := n.sessions.Len(); open > 0 {
		t.Errorf("%d sessions are left", open)
	}
}

func sendName(node string, e *Exchange, _ []byte) error {
	_, err := e.Gather("name", []byte(node))
	return err
}

func union(e *Exchange, stage Step, texts []string) ([]string, error) {
	counts := map[string]int{}
	for _, text := range texts {
		counts[text]++
	}
	err := e.Share(stage, func(f *partial.Fold) { f.Counts(&counts) })
	return slices.Sorted(maps.Keys(counts)), err
}

func TestSharedValuesReachEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		part := func(node string, e *Exchange) ([][]byte, error) {
			sums := []int{1, -int(node[0] - '0')}
			if err := e.Share("sum", func(f *partial.Fold) { f.Sum(&sums[0], &sums[1]) }); err != nil {
				return nil, err
			}
			names, err := union(e, "names", []string{node, "all"})
			if err != nil {
				return nil, err
			}
			return e.Gather("seen", fmt.Append(nil, sums, names))
		}
		n := &network{part: func(node string, e *Exchange, _ []byte) error { _, err := part(node, e); return err }}
		n.lead(t, nil, func(e *Exchange) {
			seen, err := part("0a", e)
			if want := slices.Repeat([][]byte{[]byte("[3 -3] [0a 1a 2a all]")}, 3); err != nil || !slices.EqualFunc(seen, want, bytes.Equal) {
				t.Errorf("the nodes saw %q, %v", seen, err)
			}
		})
	})
}

func TestMessagesLargerThanACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		large := bytes.Repeat([]byte("0123456"), 200_000)
		n := &network{part: func(_ string, e *Exchange, request []byte) error {
			echo := string(request)
			err := e.Share("echo", func(f *partial.Fold) { f.Least(&echo) })
			if err == nil {
				_, err = e.Gather("again", []byte(echo))
			}
			return err
		}}
		n.lead(t, large, func(e *Exchange) {
			echo := string(large[:len(large)-1]) // less than theirs, which it replaces
			if err := e.Share("echo", func(f *partial.Fold) { f.Least(&echo) }); err != nil {
				t.Fatal(err)
			}
			if parts, err := e.Gather("again", nil); err != nil || !bytes.Equal(parts[1], large[:len(large)-1]) {
				t.Errorf("the message has changed: %v", err)
			}
		})
	})
}

func TestOneWayMessagesShareACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const dates = 500
		n := &network{part: func(_ string, e *Exchange, _ []byte) error {
			for i := range dates {
				if _, err := e.Gather("date", fmt.Append(nil, i)); err != nil {
					return err
				}
			}
			return protocol.Errorf(protocol.CodeBadRequest, "the last date is wrong")
		}}
		n.lead(t, nil, func(e *Exchange) {
			for i := range dates {
				if parts, err := e.Gather("date", nil); err != nil || string(parts[2]) != fmt.Sprint(i) {
					t.Fatalf("date %d: %q, %v", i, parts, err)
				}
			}
			if _, err := e.Gather("date", nil); !errors.Is(err, protocol.ErrBadRequest) || err.Error() != "the last date is wrong" {
				t.Errorf("the shard's error became %v", err)
			}
		})
		if calls := n.calls.Load(); calls != 2 {
			t.Errorf("%d calls to two shards", calls)
		}
	})
}

func TestAnotherNodeTakesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{down: func(node string, _ *protocol.ShardCall) bool { return node == "1a" }}
		n.part = func(node string, e *Exchange, _ []byte) error {
			if time.Sleep(2*idleTimeout + heartbeat/2); node == "2a" { // heartbeats keep the session
				return fmt.Errorf("%w: it is behind", ErrDeclined)
			}
			return sendName(node, e, nil)
		}
		n.lead(t, nil, func(e *Exchange) {
			if parts, err := e.Gather("name", nil); err != nil || string(bytes.Join(parts, nil)) != "1b2b" {
				t.Errorf("got %q, %v", parts, err)
			}
		})
	})
}

func TestCancelingEndsTheWaitAndTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{part: func(_ string, e *Exchange, _ []byte) error {
			time.Sleep(heartbeat / 2)
			_, err := union(e, "names", nil)
			return err
		}}
		defer n.sessions.Close()
		ctx, cancel := context.WithTimeout(t.Context(), heartbeat/4)
		defer cancel()
		began, e := time.Now(), n.sessions.Open(ctx, n, []int{2}, func(int) []byte { return nil })
		defer e.Close()
		if _, err := union(e, "names", nil); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != heartbeat/4 {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
		if time.Sleep(heartbeat); n.sessions.Len() > 0 {
			t.Error("the session is left")
		}
	})
}

func TestFailures(t *testing.T) {
	twoRounds := func(_ string, e *Exchange, _ []byte) error {
		if _, err := union(e, "first", nil); err != nil {
			return err
		}
		return sendName("", e, nil)
	}
	for name, c := range map[string]struct {
		n    *network
		code error
		text string
	}{
		"no node": {&network{part: twoRounds, down: func(node string, _ *protocol.ShardCall) bool { return node[0] == '2' }},
			protocol.ErrUnavailable, "shard 2 is unavailable: 2a is down; 2b is down"},
		"lost on the way": {&network{part: twoRounds, down: func(node string, q *protocol.ShardCall) bool { return node == "2a" && q.Sequence > 0 }},
			protocol.ErrUnavailable, "shard 2 is unavailable: 2a is down"},
		"another step": {&network{part: sendName}, protocol.ErrInternal, `expected "first", received "name"`},
		"early end":    {&network{part: func(string, *Exchange, []byte) error { return nil }}, protocol.ErrInternal, "ended its part early"},
		"panic":        {&network{part: func(string, *Exchange, []byte) error { panic("a bug") }}, protocol.ErrInternal, "a bug"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.n.lead(t, nil, func(e *Exchange) {
					if err := twoRounds("", e, nil); !errors.Is(err, c.code) || !strings.HasSuffix(err.Error(), c.text) {
						t.Errorf("got %v, want %q", err, c.text)
					}
				})
			})
		})
	}
}

func TestASessionOutlastsASlowCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sum := func(e *Exchange) (int, error) {
			n := 1
			err := cmp.Or(e.Share("first", func(f *partial.Fold) { f.Sum(&n) }), e.Collect("second", func(f *partial.Fold) { f.Sum(&n) }))
			return n, err
		}
		n := &network{part: func(_ string, e *Exchange, _ []byte) error { _, err := sum(e); return err }}
		n.lead(t, nil, func(e *Exchange) {
			time.Sleep(3 * idleTimeout)
			if got, err := sum(e); got != 9 || err != nil {
				t.Errorf("got %d, %v", got, err)
			}
		})
	})
}
