package disktest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
)

// startSmall returns a running cluster of three nodes, each on a small disk of its own, with some
// data.
func startSmall(t *testing.T, l *ledger) (c *clustertest.Cluster, roots []string, sdk *client.Client) {
	t.Helper()
	c, roots = onSmallDisks(t, clustertest.Options{Nodes: 3})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	sdk = c.Client()
	for i := range 20 {
		if err := put(t.Context(), sdk, l, fmt.Sprint("s", i), float64(i)); err != nil {
			t.Fatal(err)
		}
	}
	c.Level()
	return c, roots, sdk
}

// rootOf returns the file system of a node.
func rootOf(c *clustertest.Cluster, roots []string, n *clustertest.Node) string {
	return roots[slices.Index(c.Nodes, n)]
}

// readers read from every node until end is called. end returns the number of reads and the first
// error.
func readers(t *testing.T, nodes []*clustertest.Node, subject string) (end func() (reads uint64, failed error)) {
	ctx, stop := context.WithCancel(t.Context())
	var (
		wg    sync.WaitGroup
		count atomic.Uint64
		first atomic.Pointer[error]
	)
	for _, n := range nodes {
		wg.Go(func() {
			for ctx.Err() == nil {
				if status, body := read(n, subject); status != 200 {
					err := fmt.Errorf("a read of %s: %d %s", n.Name, status, body)
					first.CompareAndSwap(nil, &err)
				}
				count.Add(1)
				time.Sleep(10 * time.Millisecond)
			}
		})
	}
	return func() (uint64, error) {
		stop()
		wg.Wait()
		if err := first.Load(); err != nil {
			return count.Load(), *err
		}
		return count.Load(), nil
	}
}

func TestFullDiskOfMasterMovesLeadership(t *testing.T) {
	t.Parallel()
	var l ledger
	c, roots, sdk := startSmall(t, &l)
	end := readers(t, c.Nodes, "s7")
	master := c.Master()
	faultfs.Fill(t, rootOf(c, roots, master), 0)
	c.Within("another node leads", func() bool {
		leader := c.Leader()
		return leader != nil && leader != master
	})
	for i := range 20 {
		if err := put(t.Context(), sdk, &l, fmt.Sprint("after", i), float64(i)); err != nil {
			t.Fatal(err)
		}
	}
	c.Within("the node on the full disk says so", func() bool { return full(master) })
	if c.Leader() == master {
		t.Error("it leads again")
	}
	faultfs.Empty(t, rootOf(c, roots, master))
	c.Level()
	if reads, err := end(); err != nil || reads == 0 {
		t.Errorf("of %d reads: %v", reads, err)
	}
	for _, n := range c.Nodes {
		l.holds(t, n)
	}
}

func TestFullDisksOfTwoNodes(t *testing.T) {
	t.Parallel()
	var l ledger
	c, roots, sdk := startSmall(t, &l)
	end := readers(t, c.Nodes, "s7")
	master := c.Master()
	before := l.copy() // a node on a full disk may lack what the others acknowledge later
	crowded := append(c.Slaves()[:1:1], master)
	for _, n := range crowded {
		faultfs.Fill(t, rootOf(c, roots, n), 0)
	}
	refused := func() bool { return refusesForSpace(t.Context(), sdk, &l, "refused") == nil }
	c.Within("writes are refused with the code of a full disk", refused)
	c.Within("both nodes say so", func() bool { return full(crowded[0]) && full(crowded[1]) })
	for _, n := range c.Nodes {
		if !n.Running() {
			t.Fatalf("%s has ended", n.Name)
		}
		before.holds(t, n)
	}
	c.Within("the node with space leads, or nobody can", func() bool {
		leader := c.Leader()
		return leader == nil || !slices.Contains(crowded, leader)
	})
	if reads, err := end(); err != nil || reads == 0 {
		t.Errorf("of %d reads: %v", reads, err)
	}

	for _, n := range c.Nodes { // as after a loss of power
		n.Kill()
	}
	for _, n := range crowded {
		faultfs.Fill(t, rootOf(c, roots, n), 0)
	}
	c.StartAll()
	c.AwaitReady() // for reads
	for _, n := range c.Nodes {
		before.holds(t, n)
	}
	for _, n := range crowded { // the start has freed the space of old logs
		faultfs.Fill(t, rootOf(c, roots, n), 0)
	}
	c.Within("writes are refused again", refused)
	terminate(t, crowded[0], 0)
	crowded[0].Start()
	c.Within("it is ready for reads", crowded[0].Ready)

	faultfs.Empty(t, rootOf(c, roots, crowded[0]))
	if err := untilTaken(t, sdk, &l, "again"); err != nil {
		t.Fatalf("with space on two of three: %v", err)
	}
	faultfs.Empty(t, rootOf(c, roots, crowded[1]))
	c.Within("all have space", func() bool { return roomy(crowded[0]) && roomy(crowded[1]) })
	if err := untilTaken(t, sdk, &l, "all"); err != nil {
		t.Fatal(err)
	}
	c.Level()
	for _, n := range c.Nodes {
		l.holds(t, n)
		terminate(t, n, 0)
	}
}

// TestFullDiskAtStartOfMember starts a node on a disk that other
// programs have filled, without a ballast. The node cannot create the files of its log, so it
// waits. It must say so, and must stop when it is told to.
func TestFullDiskAtStartOfMember(t *testing.T) {
	var l ledger
	c, roots, sdk := startSmall(t, &l)
	n := c.Slaves()[0]
	n.Kill()
	if err := os.Remove(filepath.Join(n.Dir, "BALLAST")); err != nil {
		t.Fatal(err)
	}
	faultfs.Fill(t, rootOf(c, roots, n), 0)
	for _, end := range []string{"told to", "given space"} {
		n.Launch()
		c.Within("it says what it waits for", func() bool {
			if status, body := n.Get("/livez"); status != 200 || body != "ok\n" {
				return false
			}
			status, body := n.Get("/readyz?verbose")
			return status == 503 && strings.Contains(body, "[-]data failed: the node is opening its data and waiting for disk space: the disk is full: ") &&
				strings.Contains(body, n.Dir+" has 0 B free")
		})
		if status, body := read(n, "s7"); status != 503 || !strings.Contains(body, "waiting for disk space") {
			t.Errorf("a read of a node that waits: %d %s", status, body)
		}
		// It answers that it waits a moment before it logs that.
		c.Within("its log says that it waits", func() bool { return n.Said("the node is waiting") > 0 })
		if end == "told to" {
			terminate(t, n, 0)
		}
	}
	if err := put(t.Context(), sdk, &l, "without it", 1); err != nil {
		t.Errorf("the others take no write: %v", err)
	}
	faultfs.Empty(t, rootOf(c, roots, n))
	n.AwaitListening()
	c.AwaitReady()
	c.Level()
	l.holds(t, n)
}

// untilTaken writes until a write succeeds. It returns the last error if none does.
func untilTaken(t *testing.T, sdk *client.Client, l *ledger, subject string) (err error) {
	t.Helper()
	for deadline := time.Now().Add(clustertest.Timeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if err = put(t.Context(), sdk, l, subject, 7); err == nil {
			return nil
		}
	}
	return err
}

func TestSlowDiskOfMasterMovesLeadership(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 3})
	f := onFaults(t, c, 0) // the node that prefers to lead
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	sdk := c.Client()
	var l ledger
	preferred := c.Nodes[0]
	if leader := c.Master(); leader != preferred {
		t.Fatalf("%s leads", leader.Name)
	}
	var stopped atomic.Bool
	var writing sync.WaitGroup
	var failed atomic.Pointer[error]
	writing.Go(func() {
		for i := 0; !stopped.Load(); i++ {
			if err := put(t.Context(), sdk, &l, "busy", float64(i)); err != nil {
				failed.CompareAndSwap(nil, &err)
			}
		}
	})
	f.Set(faultfs.Faults{SyncDelay: 300 * time.Millisecond})
	c.Within("a node with a faster disk leads", func() bool {
		leader := c.Leader()
		return leader != nil && leader != preferred
	})
	if figure, _ := preferred.Stats()["disk_slow"].(float64); figure != 1 {
		t.Errorf("disk_slow is %v", figure)
	}
	for range 50 { // not back and forth
		if c.Leader() == preferred {
			t.Fatal("it leads again, with its disk as slow")
		}
		time.Sleep(100 * time.Millisecond)
	}
	f.Set(faultfs.Faults{})
	c.Within("the disk is no longer slow", func() bool {
		figure, ok := preferred.Stats()["disk_slow"].(float64)
		return ok && figure == 0
	})
	stopped.Store(true)
	writing.Wait()
	if err := failed.Load(); err != nil {
		t.Errorf("a write failed: %v", *err)
	}
	c.Level()
	for _, n := range c.Nodes {
		l.holds(t, n)
	}
}

func TestFullDiskFailsWritesOfLog(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 3})
	var mounts []*faultfs.FS
	for i := range c.Nodes {
		mounts = append(mounts, onFaults(t, c, i))
	}
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	sdk := c.Client()
	var l ledger
	if err := put(t.Context(), sdk, &l, "s", 1); err != nil {
		t.Fatal(err)
	}
	c.Level()
	// The file system reports free space, but writes fail: first on a slave, then on the master,
	// which another node then replaces.
	for _, n := range []*clustertest.Node{c.Slaves()[0], c.Master()} {
		f := mounts[slices.Index(c.Nodes, n)]
		before := f.Counts().Failed
		f.Set(faultfs.Faults{WriteError: syscall.ENOSPC, Match: faultfs.Below("data/raft")})
		for i := range 10 {
			if err := untilTaken(t, sdk, &l, fmt.Sprint(n.Name, i)); err != nil {
				t.Fatalf("with %s without space: %v", n.Name, err)
			}
		}
		if f.Counts().Failed == before {
			t.Errorf("no write of %s failed", n.Name)
		}
		for _, other := range c.Nodes {
			if !other.Running() {
				t.Fatalf("%s has ended", other.Name)
			}
		}
		if status, body := read(n, "s"); status != 200 {
			t.Errorf("a read of %s: %d %s", n.Name, status, body)
		}
		f.Set(faultfs.Faults{})
		c.Level()
	}
	for _, n := range c.Nodes {
		l.holds(t, n)
		terminate(t, n, 0)
	}
}
