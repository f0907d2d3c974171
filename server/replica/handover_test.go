package replica_test

import (
	"errors"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/server/replica"
)

// failTransfer kills a slave, and lets a transfer of leadership to it time out.
func failTransfer(t *testing.T) (c *cluster, master, dead, alive *node) {
	t.Helper()
	// The long timeouts keep the master in its term on a busy machine.
	c = killable(t, func(o *replica.RaftOptions) {
		o.Heartbeat, o.Election, o.Lease = 2*time.Second, 2*time.Second, 2*time.Second
	})
	master = c.master()
	slaves := c.slaves()
	dead, alive = slaves[0], slaves[1]
	dead.kill()
	c.write(put("missed", 1))
	if err := master.TransferTo(dead.NodeID(), dead.Addr()); err == nil || errors.Is(err, replica.ErrHeirNotReady) {
		t.Fatalf("the first transfer to a dead node: %v", err)
	}
	return c, master, dead, alive
}

// The library would block in the second transfer, and reject writes until that ends.
func TestFailedTransferIsRepeatedOnlyAfterTheHeirReturns(t *testing.T) {
	t.Parallel()
	c, master, dead, _ := failTransfer(t)
	c.write(put("between", 2))
	if err := master.TransferTo(dead.NodeID(), dead.Addr()); !errors.Is(err, replica.ErrHeirNotReady) {
		t.Errorf("the second transfer to a dead node: %v", err)
	}
	if _, err := master.Append(t.Context(), put("after", 3)); err != nil {
		t.Errorf("a write after the second transfer: %v", err)
	}

	back := dead.again()
	c.nodes = append(c.nodes, back)
	within(t, "the returned node gets the leadership", func() bool {
		master.TransferTo(back.NodeID(), back.Addr())
		return back.Status().Role == replica.RoleMaster
	})
	c.write(put("last", 4))
	c.same()
}

func TestHandOverAfterAFailedTransferChoosesALivingNode(t *testing.T) {
	t.Parallel()
	c, master, _, alive := failTransfer(t)
	within(t, "the living slave gets the leadership", func() bool {
		master.HandOver()
		return alive.Status().Role == replica.RoleMaster
	})
	c.write(put("after", 2))
}
