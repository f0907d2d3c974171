//go:build unix

package feeds_test

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// After feeds, a renamed ticker and imports under a hold, nodes and feeder return to the old
// release, which continues from the stored cursors.
func TestHeldUpgradeReturns(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("make upgrade runs it")
	}
	t.Run("standalone", func(t *testing.T) {
		c := clustertest.New(t, oneNode)
		checkReturn(t, c, c.AwaitReady)
	})
	t.Run("raft", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.StartEtcd()
		checkReturn(t, c, c.AwaitReady)
	})
	t.Run("shards", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 2})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		checkReturn(t, c, func() { c.AwaitShards(1) })
	})
}

func checkReturn(t *testing.T, c *clustertest.Cluster, awaitReady func()) {
	own := map[*clustertest.Node][]string{}
	for _, n := range c.Nodes {
		n.Program = *oldProgram
		own[n] = n.Args
	}
	c.StartAll()
	awaitReady()
	w := worldOf(t, dbtest.Postgres(t), c)
	w.db.Exec(hidingSchema)
	w.program = *oldProgram
	config := w.hidingConfig("", "")
	f := w.launch("-config", config).says("streaming")
	w.screensOnly("a b c d listing~9")
	switchTo := func(program string, args ...string) {
		w.shows("listing", protocol.FeedOK)
		w.shows("px", protocol.FeedOK)
		f.stop()
		for _, n := range c.Nodes {
			if status := n.Stop(); status != 0 {
				t.Fatalf("%s exits with status %d", n.Name, status)
			}
			n.Program, n.Args = program, slices.Concat(own[n], args)
			n.Start()
			awaitReady()
		}
		w.program = program
		f = w.launch("-config", config).says("streaming")
	}

	switchTo("", "-set", "cluster.hold_release="+string(upgradehold.Previous))
	w.db.Exec("UPDATE listing SET ticker = 'y' WHERE id = 1; INSERT INTO listing VALUES (9, 'e', 'E')")
	w.screensOnly("b c d e y")
	w.run(0, words("import -create -table fin -format csv "+w.file("subject,report_date,v\ny,2024-03-31,4711\n")))
	w.run(0, words("import -members -format csv "+w.file("subject,topic,from\ny,index,2020-01-01\n")))
	w.run(0, words("status"), "is held at release "+string(upgradehold.Previous))

	switchTo(*oldProgram)
	w.db.Exec("UPDATE listing SET ticker = 'z' WHERE id = 2")
	w.screensOnly("c d e y z")
	w.run(0, words("screen -table fin -topic index -columns v"), "4711")
	if f.copies() != 0 {
		t.Errorf("the old feeder has copied the source again:\n%s", f.log())
	}
}
