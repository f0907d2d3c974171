package replica_test

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// The levels of the releases that the tests imitate, besides replica.BaseLevel.
const (
	tooOld   = replica.BaseLevel - 1
	newLevel = replica.BaseLevel + 1
)

// releaseOf returns a release with a level. Its new kind of write is a Put of a subject "new:...".
func releaseOf(level uint64) replica.Release {
	return replica.Release{Level: level, IsNewKind: func(w *protocol.Write) bool {
		return level == newLevel && w.Put != nil && strings.HasPrefix(w.Put.Reports[0].Subject, "new:")
	}}
}

func withNewKind(o *replica.RaftOptions) { o.Log.Release = releaseOf(newLevel) }

// supporting returns the options of a release with a level.
func supporting(level uint64) replica.RaftOptions {
	o := options()
	o.Log.Release = releaseOf(level)
	return o
}

// restartAs restarts a node as a release with a level.
func (c *cluster) restartAs(n *node, level uint64) *node {
	n.stop()
	n.o.Log.Release = releaseOf(level)
	*n = *n.again()
	return n
}

// upgradedBut returns three voters that were upgraded from the previous release, and a learner that
// keeps its options.
func upgradedBut(t *testing.T, o replica.RaftOptions) (*cluster, *node) {
	c := three(t, func(o *replica.RaftOptions) { o.Log.Release = releaseOf(replica.BaseLevel) })
	o.Learner = true
	learner := c.grow(o)
	for _, n := range c.nodes[:3] {
		c.restartAs(n, newLevel)
	}
	return c, learner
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

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from: %s", part, text)
		}
	}
}

func TestNewKindWaitsForAllMembers(t *testing.T) {
	c, old := upgradedBut(t, supporting(replica.BaseLevel))
	c.write(put("plain:0", 1))

	why := c.rejected("new:1")
	wantAll(t, why, old.NodeID(), "too old: upgrade it")
	if strings.Count(why, "node ") != 1 {
		t.Errorf("other nodes are named too: %s", why)
	}
	old.stop()
	wantAll(t, c.rejected("new:1"), old.NodeID(), "start it or remove it")
	c.write(put("plain:1", 1))

	// A rejected write leaves every node free to go back.
	slave := c.restartAs(c.restartAs(c.slaves()[0], replica.BaseLevel), newLevel)

	within(t, "the old node is removed", func() bool { return c.master().Remove(t.Context(), old.NodeID()) == nil })
	c.write(put("new:1", 2))
	c.same()
	if got := slave.value("new:1"); got != 2 {
		t.Errorf("a slave has the value %v, want 2", got)
	}
}

func TestANewClusterHasItsLevelBeforeTheFirstWrite(t *testing.T) {
	c := lone(t, supporting(newLevel))
	for _, n := range []*node{c.master(), c.grow(supporting(newLevel))} {
		if n.EnabledLevel() != newLevel {
			t.Errorf("a node has level %d", n.EnabledLevel())
		}
	}
	held := supporting(newLevel)
	held.HoldRelease = string(upgradehold.Previous)
	if level := lone(t, held).master().EnabledLevel(); level != replica.BaseLevel {
		t.Errorf("a held cluster has level %d", level)
	}
}

func TestTheLevelIsEnabledOnceAllMembersAreUpgraded(t *testing.T) {
	c, old := upgradedBut(t, supporting(replica.BaseLevel))
	c.rejected("new:1")
	if level := c.master().EnabledLevel(); level != replica.BaseLevel {
		t.Fatalf("a mixed cluster has level %d", level)
	}
	c.restartAs(old, newLevel)
	for _, n := range c.nodes {
		within(t, "the level is enabled", func() bool { return n.EnabledLevel() == newLevel })
	}
}

// A member that supported a kind may have been downgraded since, and a new master has heard nothing
// from it.
func TestNewMasterAsksAllMembers(t *testing.T) {
	held := supporting(newLevel)
	held.HoldRelease = string(upgradehold.Previous)
	c, downgraded := upgradedBut(t, held)
	downgraded.o.HoldRelease = ""
	c.restartAs(downgraded, replica.BaseLevel)
	first := c.master()
	within(t, "another node leads", func() bool {
		first.HandOver()
		return c.master() != first
	})
	wantAll(t, c.rejected("new:1"), downgraded.NodeID(), "too old")
}

func TestEnabledKindOutlivesMasterAndExcludesOldVersions(t *testing.T) {
	c := three(t, withNewKind)
	var writers sync.WaitGroup
	for _, w := range []*protocol.Write{put("new:1", 1), put("new:2", 2), put("new:3", 3)} {
		writers.Go(func() { c.write(w) })
	}
	writers.Wait()
	c.restartAs(c.slaves()[0], newLevel)
	c.restartAs(c.slaves()[1], newLevel)

	gone := c.master()
	gone.stop()
	c.write(put("new:4", 4))

	if _, err := openNode(t, gone.dir, supporting(replica.BaseLevel)); !errors.Is(err, replica.ErrFormat) {
		t.Errorf("a downgraded node opens its directory: %v", err)
	}

	o := supporting(replica.BaseLevel)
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
	wantAll(t, err.Error(), "requires write level", old.NodeID())

	// A node that joins later cannot be downgraded either.
	joined := c.grow(supporting(newLevel))
	c.same()
	joined.stop()
	if _, err := openNode(t, joined.dir, supporting(replica.BaseLevel)); !errors.Is(err, replica.ErrFormat) {
		t.Errorf("a node that joined and was downgraded opens its directory: %v", err)
	}
}
