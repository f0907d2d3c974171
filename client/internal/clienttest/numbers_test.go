package clienttest_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// numbering is a node whose subjects have numbers: "s1" 1, "s2" 2 and so on. It notes how it was
// asked.
type numbering struct {
	*fakeNode
	mu    sync.Mutex
	epoch uint64
	gone  uint32 // a number that it does not know any more; 0 = none
	asked []string
}

func newNumbering(t *testing.T) *numbering {
	n := &numbering{epoch: 7}
	n.fakeNode = &fakeNode{handle: n.answer}
	n.welcome.Epoch = n.epoch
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
