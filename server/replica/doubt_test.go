package replica_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
)

// TestBackupThatAMajorityLacksIsForgotten has a master take over a backup that it cannot send to
// the others. They go on without it, with entries of the same indexes.
func TestBackupThatAMajorityLacksIsForgotten(t *testing.T) {
	c := grown(t, func(o *replica.RaftOptions) {
		o.Heartbeat, o.Election, o.Lease = 2*time.Second, 2*time.Second, 2*time.Second // in which the master takes it over
	}, behindLink)
	c.write(put("s", 1))
	master := c.master()
	backup := filepath.Join(master.dir, "copy")
	if err := master.state.Checkpoint(backup); err != nil {
		t.Fatal(err)
	}
	c.write(put("s", 2))
	c.same()
	for _, n := range c.slaves() {
		linkOf(n.o).cut()
	}
	if _, err := master.Install(t.Context(), backup); !errors.Is(err, replica.ErrLeadershipLost) {
		t.Errorf("without a majority: %v, want %v", err, replica.ErrLeadershipLost)
	}
	if got := master.value("s"); got != 1 {
		t.Errorf("the master has value %v, not that of the backup: this tests nothing", got)
	}
	select {
	case <-master.fatal:
	case <-time.After(patience):
		t.Fatal("it goes on with data that only it has")
	}
	master.stop()
	for i, n := range c.nodes {
		if n != master {
			n.stop()
			c.nodes[i] = n.again()
		}
	}
	for i := range 10 {
		c.write(put("t", float64(i)))
	}
	for i, n := range c.nodes {
		if n == master {
			c.nodes[i] = n.again()
			master = c.nodes[i]
		}
	}
	within(t, "it is ready", master.Ready)
	if got := master.value("s"); got != 2 {
		t.Errorf("it has value %v, the others 2", got)
	}
	c.same()
	c.write(put("s", 3))
	c.same()
}

// slowRestore is a machine that takes long to read a snapshot, as one with many reports does.
type slowRestore struct {
	*state.State
	takes time.Duration
}

func (s slowRestore) Restore(dir string, index uint64) error {
	time.Sleep(s.takes)
	return s.State.Restore(dir, index)
}

// Slaves answer heartbeats while they take over a backup, or a large one would end the master.
func TestRestoreMayTakeLongerThanTheLease(t *testing.T) {
	t.Parallel()
	o := options()
	o.Heartbeat, o.Election, o.Lease = 2*time.Second, 2*time.Second, 2*time.Second
	c := lone(t, o)
	master := c.master()
	o.ClusterID = master.ClusterID()
	slave, err := openOver(t, t.TempDir(), o, func(s *state.State) replica.Machine { return slowRestore{s, 2 * o.Lease} })
	if err != nil {
		t.Fatal(err)
	}
	c.join(slave)
	c.nodes = append(c.nodes, slave)
	c.voters(2)
	c.write(createTable())
	c.write(put("s", 1))
	backup := filepath.Join(master.dir, "copy")
	if err := master.state.Checkpoint(backup); err != nil {
		t.Fatal(err)
	}
	c.write(put("s", 2))
	if _, err := master.Install(t.Context(), backup); err != nil {
		t.Fatal(err)
	}
	c.same()
	if got := slave.value("s"); got != 1 {
		t.Errorf("the slave has value %v, and the backup 1", got)
	}
	// A linearizable read needs no write after the restore.
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for _, n := range c.nodes {
		if err := n.Barrier(ctx); err != nil {
			t.Error(err)
		}
	}
}
