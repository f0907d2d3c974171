package replica_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
)

// free is a pace that does not wait.
func free(int) error { return nil }

// whole reports whether a node finds nothing wrong with its files.
func (n *node) whole() bool {
	n.t.Helper()
	damaged, err := n.Scrub(free)
	return err == nil && len(damaged) == 0
}

// Damage in any file of the log of a running member is found and mended without a restart, and the
// node then starts as if nothing had been.
func TestDamageOfRunningMemberIsMended(t *testing.T) {
	c := three(t, withSnapshot)
	c.fill(40)
	c.same()
	n := c.slaves()[0]
	within(t, "a snapshot", func() bool { return n.Status().Snapshot > 0 })
	within(t, "all is whole before", n.whole)
	for _, h := range append(append([]harm{}, healed...), lost...) {
		if h.name == "log removed" || h.name == "marks removed" || h.name == "block boundary" {
			continue // a file that is open stays until it is closed; a mended log has one block
		}
		within(t, h.name+" is found", func() bool { // marks may be written anew before anybody looks
			if !h.apply(t, n.dir) {
				return false // the node is replacing the file
			}
			damaged, err := n.Scrub(free)
			return err == nil && len(damaged) > 0
		})
		within(t, h.name+" is mended", n.whole)
		c.write(put("after "+h.name, 1))
	}
	c.same()
	n.stop()
	if r, err := replica.Verify(n.dir + "/raft"); err != nil {
		t.Errorf("stopped: %v, %v", err, r.Problems)
	}
	c.nodes = append(c.nodes[:0], c.master(), n.again())
	c.write(put("again", 1))
	c.same()
}

// corrupt writes a row into the store of one node alone.
func (n *node) corrupt() {
	n.t.Helper()
	s := n.state.Store()
	b := s.NewBatch()
	b.PutRow(1, &protocol.Report{Subject: "s1", Type: "0408", ReportDate: 5, Values: []float64{666}})
	if err := b.Commit(s.Applied(), true); err != nil {
		n.t.Fatal(err)
	}
	if err := b.Close(); err != nil {
		n.t.Fatal(err)
	}
}

// A node whose rows differ from those of the other two copies theirs, also if it leads.
func TestDifferentRowsAreReplaced(t *testing.T) {
	c := three(t, func(o *replica.RaftOptions) { o.CompareEvery = 10 * time.Millisecond })
	c.fill(20)
	c.same()
	within(t, "rows are compared", func() bool { return c.master().Compared() > 2 })
	for _, n := range c.nodes {
		if n.Mended() > 0 || n.Differs() != "" {
			t.Fatalf("equal rows are taken for different ones: %s", n.Differs())
		}
	}
	for _, n := range []*node{c.slaves()[0], c.master()} {
		n.corrupt()
		within(t, "the rows are replaced", func() bool { return n.Mended() == 1 && n.Differs() == "" })
		c.write(put("after", 1))
		c.same()
	}
}

// Writes go on while rows are compared, and nothing is taken for a difference.
func TestRowsAreComparedUnderLoad(t *testing.T) {
	c := three(t, func(o *replica.RaftOptions) { o.CompareEvery = time.Millisecond })
	before := c.master().Compared()
	for i := 0; c.master().Compared() < before+10; i++ {
		c.fill(8)
		if i > 500 {
			t.Fatalf("%d pieces were compared in %d rounds", c.master().Compared()-before, i)
		}
	}
	for _, n := range c.nodes {
		if n.Mended() > 0 || n.Mending() != "" || n.Disagree() != "" {
			t.Errorf("%q, %q", n.Mending(), n.Disagree())
		}
	}
	c.same()
}

// Of two nodes with different rows nobody is right: both go on, and the master says so until they
// are equal again.
func TestDifferenceOfTwoNodesIsReported(t *testing.T) {
	o := options()
	o.CompareEvery = 10 * time.Millisecond
	c := lone(t, o)
	c.write(createTable())
	c.grow(o)
	c.voters(2)
	c.fill(5)
	c.same()
	n := c.slaves()[0]
	n.corrupt()
	within(t, "the difference is reported", func() bool { return c.master().Disagree() != "" })
	if n.Differs() != "" || c.master().Differs() != "" {
		t.Error("one of them stops answering")
	}
}

// A node that knows that its rows differ still does after a restart.
func TestDifferenceIsRemembered(t *testing.T) {
	o := options()
	c := lone(t, o)
	n := c.nodes[0]
	n.Differ("for a reason")
	n.stop()
	if n = n.again(); n.Differs() != "for a reason" {
		t.Errorf("started again it says %q", n.Differs())
	}
}

// harmed is a state whose store has found damage, and applies nothing until it is replaced.
type harmed struct {
	*state.State
	now atomic.Bool
}

var errHarmed = errors.New("a block has another checksum than was written")

func (h *harmed) ApplyAll(entries []protocol.Entry) ([][]error, error) {
	if h.now.Load() {
		return nil, errHarmed
	}
	return h.State.ApplyAll(entries)
}

func (h *harmed) Damaged() error {
	if h.now.Load() {
		return errHarmed
	}
	return nil
}

func (h *harmed) Restore(dir string, index uint64) error {
	defer h.now.Store(false)
	return h.State.Restore(dir, index)
}

// A member whose store finds damage while it applies entries copies the data of another node, and
// neither ends nor loses one. A master hands the lead over for that.
func TestMemberOutlivesDamageThatAnEntryMeets(t *testing.T) {
	c := three(t, nil)
	c.fill(10)
	o := options()
	o.ClusterID, o.Prefer = c.nodes[0].ClusterID(), true
	h := &harmed{}
	n, err := openOver(t, t.TempDir(), o, func(s *state.State) replica.Machine { h.State = s; return h })
	if err != nil {
		t.Fatal(err)
	}
	c.join(n)
	c.nodes = append(c.nodes, n)
	c.voters(4)
	within(t, "it leads, as it prefers", func() bool { return c.master() == n })
	h.now.Store(true)
	for i := range 5 {
		c.write(put("harmed", float64(i)))
	}
	within(t, "its data are replaced", func() bool { return n.Mended() > 0 && n.Mending() == "" })
	within(t, "it leads again", func() bool { return c.master() == n })
	c.write(put("after", 1))
	c.same()
	select {
	case err := <-n.fatal:
		t.Errorf("it ends: %v", err)
	default:
	}
}
