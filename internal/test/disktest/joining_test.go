package disktest

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
)

// startingAt matches the log line with the HTTP address of a node that is opening.
var startingAt = regexp.MustCompile(`the node is starting.*"http":"([^"]+)"`)

// launchNew starts a node for the first time, and waits until its HTTP port answers, which is
// before the node is open.
func launchNew(t *testing.T, c *clustertest.Cluster, n *clustertest.Node) {
	t.Helper()
	n.Launch()
	c.Within("it answers at its HTTP port", func() bool {
		text, err := os.ReadFile(n.Log)
		found := startingAt.FindSubmatch(text)
		if err != nil || found == nil {
			return false
		}
		n.HTTP = string(found[1])
		status, _ := n.Get("/livez")
		return status == 200
	})
}

// TestFullDiskAtFirstStartOfMember starts a new member on a disk without free space, and then
// on one with less than a quarter of its reserve. The node must say what it waits for, stop when it
// is told to, and get all data once there is space. The other nodes must accept writes meanwhile.
func TestFullDiskAtFirstStartOfMember(t *testing.T) {
	t.Parallel()
	c, roots := onSmallDisks(t, clustertest.Options{Nodes: 3, Expect: 2})
	late := c.Nodes[2]
	c.StartEtcd()
	for _, n := range c.Nodes[:2] {
		n.Launch()
	}
	for _, n := range c.Nodes[:2] {
		n.AwaitListening()
	}
	c.AwaitReady()
	sdk := c.Client()
	var l ledger
	for i := range 20 {
		if err := put(t.Context(), sdk, &l, fmt.Sprint("s", i), float64(i)); err != nil {
			t.Fatal(err)
		}
	}

	faultfs.Fill(t, roots[2], 0)
	launchNew(t, c, late)
	c.Within("it says that it waiting for disk space", func() bool {
		status, body := late.Get("/readyz?verbose")
		return status == 503 && strings.Contains(body, "waiting for disk space: the disk is full: ")
	})
	terminate(t, late, 0)

	late.Args = []string{"-set", "disk.reserve=48MiB"}
	faultfs.Fill(t, roots[2], 8<<20)
	late.Start()
	c.Within("it is open and says that its disk is full", func() bool {
		_, body := late.Get("/readyz?verbose")
		return strings.Contains(body, "[!]disk warns: ")
	})
	if err := put(t.Context(), sdk, &l, "meanwhile", 1); err != nil {
		t.Errorf("the others take no write: %v", err)
	}
	faultfs.Empty(t, roots[2])
	c.AwaitReady()
	c.Level()
	l.holds(t, late)
}
