package replica_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/server/replica"
)

// firewall is a dialer whose connections to some addresses can be blocked.
type firewall struct {
	mu      sync.Mutex
	blocked []string
	conns   map[net.Conn]string
}

func (f *firewall) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	nc, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Contains(f.blocked, address) {
		return nil, errors.Join(errors.New("blocked"), nc.Close())
	}
	if f.conns == nil {
		f.conns = map[net.Conn]string{}
	}
	f.conns[nc] = address
	return nc, nil
}

// block blocks these addresses and no others.
func (f *firewall) block(addresses ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.blocked = addresses
	for nc, address := range f.conns {
		if slices.Contains(addresses, address) {
			nc.Close()
		}
	}
}

// copySlave copies the directory of a slave while it is stopped, and starts the slave again. It
// returns the slave, and directory and options for a copy at another address.
func (c *cluster) copySlave() (original *node, dir string, o replica.RaftOptions) {
	c.t.Helper()
	c.same()
	i := slices.Index(c.nodes, c.slaves()[0])
	c.nodes[i].stop()
	dir = c.t.TempDir()
	copyTree(c.t, c.nodes[i].dir, dir)
	c.nodes[i] = c.nodes[i].again()
	o = c.nodes[i].o
	o.Listen, o.Bootstrap = anyPort, false
	return c.nodes[i], dir, o
}

// addressOf returns the address that the master has for a member.
func (c *cluster) addressOf(n *node) string {
	for _, m := range c.master().Status().Members {
		if m.Node == n.NodeID() {
			return m.Address
		}
	}
	return ""
}

// stopsAsDuplicate waits until a node has reported ErrDuplicate as fatal.
func (n *node) stopsAsDuplicate() {
	n.t.Helper()
	select {
	case err := <-n.fatal:
		if !errors.Is(err, replica.ErrDuplicate) || n.Ready() {
			n.t.Errorf("the second holder of the id stops with %v; ready: %v", err, n.Ready())
		}
	case <-time.After(patience):
		n.t.Fatal("the second holder of the id does not stop")
	}
	n.stop()
}

func TestCopyOfRunningMemberIsRejectedUntilThatStops(t *testing.T) {
	c := three(t, nil)
	original, dir, o := c.copySlave()
	if _, err := openNode(t, dir, o); !errors.Is(err, replica.ErrDuplicate) || !strings.Contains(err.Error(), original.Addr()) {
		t.Fatalf("opening the copy: %v", err)
	}
	c.write(put("s", 1))
	c.same()

	original.stop()
	moved := mustNode(t, dir, o)
	if moved.Repairing() == "" {
		t.Error("the copy may vote although it lacks entries that the original acknowledged")
	}
	c.nodes[slices.Index(c.nodes, original)] = moved
	c.join(moved)
	within(t, "the copy has taken the place of the original", func() bool { return moved.Ready() && moved.Repairing() == "" })
	c.voters(3)
	c.write(put("s", 2))
	c.same()
}

func TestMasterRejectsCopyThatCannotReachTheOriginal(t *testing.T) {
	c := three(t, nil)
	original, dir, o := c.copySlave()
	f := &firewall{}
	f.block(original.Addr())
	o.Dialer = f
	mustNode(t, dir, o).stopsAsDuplicate() // it hears no master, and asks to join
	if got := c.addressOf(original); got != original.Addr() {
		t.Errorf("the member is at %s, want %s", got, original.Addr())
	}
	c.write(put("s", 1))
	c.same()
}

func TestCopyThatAdvertisesTheSameAddressStops(t *testing.T) {
	c := three(t, nil)
	original, dir, o := c.copySlave()
	o.Advertise = original.Addr()
	mustNode(t, dir, o).stopsAsDuplicate()
	c.write(put("s", 1))
	c.same()
}

func TestMemberThatReturnsAfterItWasReplacedStops(t *testing.T) {
	c := three(t, nil)
	original, dir, o := c.copySlave()
	original.stop()
	moved := mustNode(t, dir, o)
	c.nodes[slices.Index(c.nodes, original)] = moved
	c.join(moved)
	original.again().stopsAsDuplicate()
	c.write(put("s", 1))
	c.same()
}

func TestMemberMovesToAnotherNameOfItsAddress(t *testing.T) {
	c := three(t, nil)
	i := slices.Index(c.nodes, c.slaves()[0])
	slave := c.nodes[i]
	slave.stop()
	slave.o.Advertise = strings.Replace(slave.Addr(), "127.0.0.1", "localhost", 1)
	c.nodes[i] = slave.again()
	c.join(c.nodes[i])
	if got := c.addressOf(c.nodes[i]); got != slave.o.Advertise {
		t.Errorf("the member is at %s, want %s", got, slave.o.Advertise)
	}
	c.write(put("s", 1))
	c.same()
}

func TestNodeThatGetsNoEntriesIsNotReady(t *testing.T) {
	f, o := &firewall{}, options()
	o.Dialer = f
	c := lone(t, o)
	c.write(createTable())
	o = options()
	o.Learner, o.Heartbeat, o.Lease = true, 50*time.Millisecond, 50*time.Millisecond
	left := c.grow(o)
	within(t, "the node is ready", left.Ready)
	f.block(left.Addr())
	if _, err := c.nodes[0].Append(t.Context(), put("s", 1)); err != nil {
		t.Fatal(err)
	}
	within(t, "the node is no longer ready", func() bool { return !left.Ready() })
	f.block()
	within(t, "the node is ready again", left.Ready)
	if got := left.value("s"); got != 1 {
		t.Errorf("it is ready with the value %v, want 1", got)
	}

	c.nodes[0].stop()
	if soon(40*o.Heartbeat, func() bool { return !left.Ready() }) {
		t.Error("the node stops being ready when the cluster has no master")
	}
}

func TestNodeThatNeverJoinedChangesItsCluster(t *testing.T) {
	c, wrong := lone(t, options()), lone(t, options())
	c.write(createTable())
	o, dir := options(), t.TempDir()
	o.ClusterID = wrong.nodes[0].ClusterID()
	mustNode(t, dir, o).stop()
	o.ClusterID = c.nodes[0].ClusterID()
	n := mustNode(t, dir, o)
	c.join(n)
	c.nodes = append(c.nodes, n)
	c.same()
	n.stop()
	o.ClusterID = wrong.nodes[0].ClusterID()
	if _, err := openNode(t, dir, o); err == nil {
		t.Error("a node that has joined changes its cluster")
	}
}
