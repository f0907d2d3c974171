package replica_test

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

const remedy = "stop all nodes, or upgrade to " + string(upgradehold.Previous) + " first"

// stopAsOld stops all nodes, and leaves their votes as in a cluster that never used the base level.
func (c *cluster) stopAsOld() {
	c.t.Helper()
	c.same()
	for _, n := range c.nodes {
		n.stop()
		dir := filepath.Join(n.dir, "raft")
		found, err := raftfiles.ReadState(vfs.Default, dir)
		if err != nil {
			c.t.Fatal(err)
		}
		s, err := found.Open(vfs.Default, dir, func(err error) { c.t.Error(err) })
		if err != nil {
			c.t.Fatal(err)
		}
		err = errors.Join(s.SetUint64([]byte("kamaitachi/writes-required"), tooOld),
			s.SetUint64([]byte("kamaitachi/writes-enabled"), tooOld), s.Close())
		if err != nil {
			c.t.Fatal(err)
		}
	}
}

// writesOf returns the writes of an entry in the log of a stopped node.
func writesOf(t *testing.T, n *node, index uint64) []*protocol.Write {
	t.Helper()
	log, err := replica.OpenEntryLog(filepath.Join(n.dir, "raft"))
	if err != nil {
		t.Fatal(err)
	}
	var stored raft.Log
	var entry protocol.Entry
	if err := errors.Join(log.GetLog(index, &stored), entry.Decode(stored.Data), log.Close()); err != nil {
		t.Fatal(err)
	}
	return entry.Writes
}

func TestAMemberThatIsTooOldGetsNoEntriesAndStopsNoWrites(t *testing.T) {
	c := three(t, nil)
	c.stopAsOld()
	old := c.nodes[2]
	before := old.state.Applied()
	current := &cluster{t, []*node{c.restartAs(c.nodes[0], replica.BaseLevel), c.restartAs(c.nodes[1], replica.BaseLevel)}}
	stamped := current.write(put("while it is down", 1))

	c.restartAs(old, tooOld)
	within(t, "the master refuses the member", func() bool { return current.master().Refusal() != nil })
	wantAll(t, current.master().Refusal().Error(), old.NodeID(), remedy)
	current.write(put("while it runs", 2))
	if got := old.state.Applied(); got != before || old.Ready() {
		t.Fatalf("the old member went from index %d to %d; it is ready: %t", before, got, old.Ready())
	}

	c.restartAs(old, replica.BaseLevel)
	within(t, "the base level is enabled", func() bool { return c.master().BaseEnabled() && old.BaseEnabled() })
	plain := c.write(put("afterwards", 3))
	c.same()
	if tables := old.state.Tables(); len(tables) != 1 || old.value("while it is down") != 1 {
		t.Errorf("the upgraded member has the tables %+v, and the value %v", tables, old.value("while it is down"))
	}
	old.stop()
	if writes := writesOf(t, old, stamped); len(writes) != 2 || writes[1].Tables.Tables[0].Overdue == "" {
		t.Errorf("an older program can decode the entry %+v", writes)
	}
	if writes := writesOf(t, old, plain); len(writes) != 1 {
		t.Errorf("an entry has %d writes although the base level is enabled", len(writes))
	}
	if _, err := openNode(t, old.dir, supporting(tooOld)); !errors.Is(err, replica.ErrFormat) {
		t.Errorf("an older program opens the directory: %v", err)
	}
}

func TestAMasterThatIsTooOldIsNotFollowed(t *testing.T) {
	c, o := lone(t, options()), options()
	o.Learner = true
	master, slave := c.nodes[0], c.grow(o)
	c.write(createTable())
	c.stopAsOld()
	c.restartAs(slave, replica.BaseLevel)
	c.restartAs(master, tooOld)
	(&cluster{t, []*node{master}}).write(put("a", 1))
	within(t, "the slave refuses its master", func() bool { return slave.Refusal() != nil })
	wantAll(t, slave.Refusal().Error(), master.NodeID(), remedy)
	if slave.Ready() || slave.value("a") == 1 {
		t.Error("the slave follows")
	}

	o.ClusterID = master.ClusterID()
	if err := mustNode(t, t.TempDir(), o).JoinBy(t.Context(), master.Addr()); err == nil {
		t.Error("a new node has joined")
	} else {
		wantAll(t, err.Error(), master.NodeID(), remedy)
	}
	c.restartAs(slave, tooOld) // the refusal has left the way back open
}

func TestANewClusterAdmitsNoNodeThatIsTooOld(t *testing.T) {
	master, o := lone(t, options()).master(), supporting(tooOld)
	o.ClusterID = master.ClusterID()
	err := mustNode(t, t.TempDir(), o).JoinBy(t.Context(), master.Addr())
	if err == nil || !master.BaseEnabled() {
		t.Fatalf("the error is %v; the base level is enabled: %t", err, master.BaseEnabled())
	}
	wantAll(t, err.Error(), remedy)
}
