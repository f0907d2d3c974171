package clienttest_test

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/client/internal/hooks"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// numbering is a node whose subjects have numbers: "s1" 1, "s2" 2 and so on. It notes how it was
// asked.
type numbering struct {
	*fakeNode
	mu    sync.Mutex
	epoch uint64
	gone  uint32 // a number that it does not know any more; 0 = none
	older bool   // it is a gateway, and the node behind it knows no numbers
	asked []string
}

func newNumbering(t *testing.T) *numbering {
	n := &numbering{epoch: 7}
	n.fakeNode = &fakeNode{handle: n.answer}
	n.welcome.Features, n.welcome.Epoch = []string{protocol.FeatureNumbers}, n.epoch
	n.start("127.0.0.1:0")
	t.Cleanup(n.stop)
	return n
}

func (n *numbering) answer(p *peer, q request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var m protocol.Snapshot
	if err := m.Decode(q.payload); err != nil {
		panic(err)
	}
	r := one("s1")
	switch {
	case n.older && (len(m.Numbers) > 0 || m.With&protocol.WithNumbers != 0):
		n.asked = append(n.asked, "in vain")
		p.send(replyFrame(q.ID, protocol.CodeUnknownNumber, 1, &protocol.Error{}))
	case len(m.Numbers) > 0:
		n.asked = append(n.asked, fmt.Sprintf("%d numbers of %d", m.Numbers.Len(), m.Numbers.Epoch()))
		for i := range m.Numbers.Len() {
			if m.Numbers.Epoch() != n.epoch || m.Numbers.At(i) == n.gone {
				p.send(replyFrame(q.ID, protocol.CodeUnknownNumber, 1, &protocol.Error{Detail: protocol.EpochText(n.epoch)}))
				return
			}
		}
	case m.With&protocol.WithNumbers != 0:
		n.asked = append(n.asked, fmt.Sprintf("%d keys and their numbers", len(m.Subjects)))
		r.With, r.Numbers = protocol.WithNumbers, protocol.AppendEpoch(nil, n.epoch)
		for _, key := range m.Subjects {
			number := uint32(key[1] - '0')
			if number == n.gone {
				number = 0
			}
			r.Numbers = protocol.AppendNumber(r.Numbers, number)
		}
	default:
		n.asked = append(n.asked, fmt.Sprintf("%d keys", len(m.Subjects)))
	}
	p.reply(q, 1, r)
}

// after asks for subjects and returns how the node was asked.
func (n *numbering) after(t *testing.T, c *client.Client, keys ...string) []string {
	t.Helper()
	n.mu.Lock()
	n.asked = nil
	n.mu.Unlock()
	q := protocol.Snapshot{View: protocol.View{IDs: []string{"x"}}, Subjects: slices.Clone(keys)}
	var r protocol.Result
	if err := c.Snapshot(background(), &q, &r); err != nil || r.With != 0 || r.Rows() != 1 {
		t.Errorf("%v: %v, %+v", keys, err, r)
	}
	if q.With != 0 || !slices.Equal(q.Subjects, keys) || q.Numbers != nil {
		t.Errorf("the caller's query is changed: %+v", q)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.asked
}

func TestQueriesSendNumbersOnceTheyAreKnown(t *testing.T) {
	n := newNumbering(t)
	o := n.options()
	o.Pool.Conns = 1
	c := open(t, o)
	for i, step := range []struct {
		before func()
		keys   []string
		want   []string
	}{
		{keys: []string{"s1", "s2"}, want: []string{"2 keys"}}, // shorter by name
		{keys: []string{"s1", "s2", "s3"}, want: []string{"3 keys and their numbers"}},
		{keys: []string{"s3", "s2", "s1", "s1"}, want: []string{"4 numbers of 7"}},
		{keys: []string{"s3", "s2", "s4"}, want: []string{"3 keys and their numbers"}},
		{keys: []string{"s4", "s2", "s1"}, want: []string{"3 numbers of 7"}},
		{func() { n.gone = 2 }, []string{"s1", "s2", "s3"}, []string{"3 numbers of 7", "3 keys and their numbers"}},
		{keys: []string{"s1", "s2", "s3"}, want: []string{"3 keys and their numbers"}}, // it may exist again
		{keys: []string{"s1", "s4", "s3"}, want: []string{"3 numbers of 7"}},
		{func() { n.epoch = 8 }, []string{"s1", "s4", "s3"}, []string{"3 numbers of 7", "3 keys and their numbers"}},
		{keys: []string{"s1", "s4", "s3"}, want: []string{"3 numbers of 8"}},
		{func() { n.epoch = 0 }, []string{"s1", "s4", "s3"}, []string{"3 numbers of 8", "3 keys"}},
		{keys: []string{"s1", "s4", "s3"}, want: []string{"3 keys"}},
	} {
		if step.before != nil {
			n.mu.Lock()
			step.before()
			n.mu.Unlock()
		}
		if got := n.after(t, c, step.keys...); !slices.Equal(got, step.want) {
			t.Errorf("step %d, %v: the node was asked %q, want %q", i, step.keys, got, step.want)
		}
	}
}

// While a cluster is upgraded, a gateway may pass one query to a node that knows numbers and the
// next one to a node that refuses even the question for them.
func TestQueriesNameSubjectsWhereAGatewayHasOlderNodesToo(t *testing.T) {
	n := newNumbering(t)
	n.older = true
	c := open(t, n.options())
	if got := n.after(t, c, "s1", "s2", "s3"); !slices.Equal(got, []string{"in vain", "3 keys"}) {
		t.Errorf("the node was asked %q", got)
	}
}

// A node that knows no numbers would close the connection, with the requests of others on it.
func TestNumbersAreNotPassedOnToANodeThatKnowsNone(t *testing.T) {
	n := node(t, func(p *peer, q request) {
		t.Errorf("it is asked %s", q.Op)
		p.reply(q, 1, protocol.Empty{})
	})
	c := hooks.Client(open(t, n.options()))
	numbers := protocol.AppendNumber(protocol.AppendEpoch(nil, 7), 1)
	for _, v := range []protocol.View{{IDs: []string{"x"}, Numbers: numbers}, {IDs: []string{"x"}, With: protocol.WithNumbers}} {
		raw := transport.RawRequest{Op: protocol.OpSnapshot, Payload: (&protocol.Snapshot{View: v}).AppendTo(nil)}
		var r transport.RawReply
		if err := c.Forward(background(), &raw, &r); !errors.Is(err, protocol.ErrUnknownNumber) {
			t.Errorf("%+v: %v, %+v", v, err, r)
		}
		to := make(refusals, 1)
		f := c.NewForwarder()
		if err := f.Send(&transport.AsyncCall{RawRequest: raw, To: to}); err != nil {
			t.Fatal(err)
		}
		f.Flush()
		if err := receive(t, "an answer", to); !errors.Is(err, protocol.ErrUnknownNumber) {
			t.Errorf("%+v, without waiting: %v", v, err)
		}
	}
}

// refusals takes the errors of asynchronous calls.
type refusals chan error

func (r refusals) Replied(calls []*transport.AsyncCall) transport.Waker {
	for _, c := range calls {
		r <- c.Err
	}
	return nil
}
