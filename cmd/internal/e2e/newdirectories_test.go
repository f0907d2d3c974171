package e2e_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// The legacy server's manual starts the nodes with other data directories than the scripts do.
func TestAStartWithNewDirectoriesOnAUsedEtcdNamesItsRemedies(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Nodes: 2})
	stopAll := func() {
		for _, n := range c.Nodes {
			n.Stop()
		}
	}
	stopAll()
	if c.Nodes[0].Said("forget-cluster") != 0 {
		t.Error("an ordinary start is advised to forget its cluster")
	}
	for _, n := range c.Nodes {
		n.Dir += ".db"
	}
	c.StartAll()
	c.Within("the master names the cause", func() bool { return c.Nodes[0].Said("the data directory is new") > 0 })
	stopAll()
	master := c.Nodes[0]
	master.Dir += ".imported"
	must(t, "import", "-db", master.Dir, legacyFile(t, 100, 200, 300, 400))
	master.Launch()
	c.Within("the master rejects its directory", func() bool { return !master.Running() && master.Said("It cannot bootstrap") == 1 })

	must(t, "member", "forget-cluster", "-yes", "-set", "etcd.endpoints="+c.Etcd())
	c.StartAll()
	c.AwaitReady()
	wantTrailing(t, c.Nodes[1].Native, "finance", ",400,400,-40")
}
