package replica_test

import (
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// supporting returns the options of a version that has these kinds of writes.
func supporting(prefixes ...string) replica.RaftOptions {
	o := options()
	replica.SupportKinds(&o, prefixes...)
	return o
}

// restartAs restarts a node as a version that has these kinds of writes.
func (c *cluster) restartAs(n *node, prefixes ...string) *node {
	n.stop()
	replica.SupportKinds(&n.o, prefixes...)
	*n = *n.again()
	return n
}

// rejected returns the message with which the master rejects a write as unsupported.
func (c *cluster) rejected(subject string) string {
	c.t.Helper()
	var err error
	within(c.t, "the master decides", func() bool {
		_, err = c.master().Append(c.t.Context(), put(subject, 1))
		return err == nil || errors.Is(err, protocol.ErrUnsupported)
	})
	if err == nil {
		c.t.Fatalf("the write of %s was accepted", subject)
	}
	return err.Error()
}

// storedFormat returns the format of a stopped node's log, which release 0.1.0 checks.
func storedFormat(t *testing.T, n *node) uint64 {
	t.Helper()
	found, err := raftfiles.ReadState(vfs.Default, filepath.Join(n.dir, "raft"))
	if err != nil {
		t.Fatal(err)
	}
	return found.Uint64("kamaitachi/format")
}

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from: %s", part, text)
		}
	}
}

func TestNewKindWaitsForAllMembers(t *testing.T) {
	c := three(t, func(o *replica.RaftOptions) { replica.SupportKinds(o, "a:", "b:") })
	o := supporting()
	o.Learner = true
	old := c.grow(o)

	why := c.rejected("a:1")
	wantAll(t, why, "writing a:", old.NodeID(), "too old")
	if strings.Count(why, "node ") != 1 {
		t.Errorf("other nodes are named too: %s", why)
	}
	c.write(put("plain:1", 1))

	old.stop()
	wantAll(t, c.rejected("a:1"), old.NodeID(), "start it or remove it")

	// A rejected write leaves every node free to go back to release 0.1.0.
	slave := c.slaves()[0]
	slave.stop()
	if format := storedFormat(t, slave); format != 1 {
		t.Errorf("the format is %d before any new kind was written", format)
	}
	c.restartAs(slave, "a:", "b:")

	c.restartAs(old, "a:")
	c.write(put("a:1", 2))
	wantAll(t, c.rejected("b:1"), "writing b:", old.NodeID(), "too old")

	old.stop()
	within(t, "the old node is removed", func() bool { return c.master().Remove(t.Context(), old.NodeID()) == nil })
	c.write(put("b:1", 3))
	c.same()
	if a, b := slave.value("a:1"), slave.value("b:1"); a != 2 || b != 3 {
		t.Errorf("a slave has the values %v and %v, want 2 and 3", a, b)
	}
}

// A member that supported a kind may have been downgraded since, and a new master has heard nothing
// from it.
func TestNewMasterAsksAllMembers(t *testing.T) {
	c := three(t, func(o *replica.RaftOptions) { replica.SupportKinds(o, "a:") })
	o := supporting("a:")
	o.Learner = true
	downgraded := c.restartAs(c.grow(o))
	first := c.master()
	within(t, "another node leads", func() bool {
		first.HandOver()
		return c.master() != first
	})
	wantAll(t, c.rejected("a:1"), downgraded.NodeID(), "too old")
}

func TestEnabledKindOutlivesMasterAndExcludesOldVersions(t *testing.T) {
	c := three(t, func(o *replica.RaftOptions) { replica.SupportKinds(o, "a:") })
	var writers sync.WaitGroup
	for _, w := range []*protocol.Write{put("a:1", 1), put("a:2", 2), put("a:3", 3)} {
		writers.Go(func() { c.write(w) })
	}
	writers.Wait()
	c.restartAs(c.slaves()[0], "a:")
	c.restartAs(c.slaves()[1], "a:")

	gone := c.master()
	gone.stop()
	c.write(put("a:4", 4))

	if format := storedFormat(t, gone); format <= 1 {
		t.Errorf("the format is %d, which release 0.1.0 would open", format)
	}
	if _, err := openNode(t, gone.dir, supporting()); !errors.Is(err, replica.ErrFormat) {
		t.Errorf("a downgraded node opens its directory: %v", err)
	}

	o := supporting()
	o.ClusterID = c.master().ClusterID()
	old := mustNode(t, t.TempDir(), o)
	var err error
	within(t, "the old node is rejected", func() bool {
		err = old.JoinBy(t.Context(), c.master().Addr())
		return err == nil || strings.Contains(err.Error(), "too old")
	})
	if err == nil || len(c.master().Status().Members) != 3 {
		t.Fatalf("an old node has joined: %v", err)
	}
	wantAll(t, err.Error(), "writing a:", old.NodeID())

	// A node that joins later cannot be downgraded either.
	joined := c.grow(supporting("a:"))
	c.same()
	joined.stop()
	if _, err := openNode(t, joined.dir, supporting()); !errors.Is(err, replica.ErrFormat) {
		t.Errorf("a node that joined and was downgraded opens its directory: %v", err)
	}
}
