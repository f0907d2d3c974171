package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

func TestOneHeldNodeBlocksTheFirstUseOfALevel(t *testing.T) {
	t.Parallel()
	t.Run("standalone", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
		checkHold(t, c, c.AwaitReady)
	})
	t.Run("raft", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{})
		c.StartEtcd()
		checkHold(t, c, c.AwaitReady)
	})
	t.Run("shards", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{Nodes: 2})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		checkHold(t, c, func() { c.AwaitShards(1) })
	})
}

// checkHold uses a market zone and a computed key, which release 0.4.0 has and 0.3.0 lacks.
func checkHold(t *testing.T, c *clustertest.Cluster, awaitReady func()) {
	const ignored = "hold_release = 0.3.0 has no effect"
	held := c.Nodes[len(c.Nodes)-1]
	held.Args = append(held.Args, "-set", "cluster.hold_release=0.3.0")
	c.StartAll()
	awaitReady()
	holdAt := func(release string) {
		held.Stop()
		held.Args[len(held.Args)-1] = "cluster.hold_release=" + release
		held.Start()
		awaitReady()
	}
	want := func(status int, command, text string) {
		t.Helper()
		got, out, errs := run(t, append(strings.Fields(command), "-addr", c.Nodes[0].Native)...)
		if got != status || !strings.Contains(out+errs, text) {
			t.Fatalf("%s: status %d, want %d and %q:\n%s%s", command, got, status, text, out, errs)
		}
	}
	zone, formula := "catalog set -table finance -market-zone Asia/Shanghai", `catalog define -table finance peer=of(tag("peer"),assets)`
	other, backup := start(t, t.TempDir()).addrs["native"], filepath.Join(t.TempDir(), "zone.kama")
	must(t, append(strings.Fields(zone), "-addr", other)...)
	must(t, "backup", "-addr", other, backup)

	want(0, "catalog define -table finance size=log(assets)", "")
	for _, command := range []string{zone, formula, "restore " + backup} {
		want(1, command, "is held at release 0.3.0")
	}
	want(0, "status", "is held at release 0.3.0")

	holdAt("0.4.0")
	want(0, zone, "")
	want(0, "status", "is held at release 0.4.0")
	if held.Said("has no effect") != 0 {
		t.Error("a hold that works is logged as having no effect")
	}

	c.Level()
	holdAt("0.3.0")
	want(0, formula, "")
	want(0, "status", ignored)
	if n := held.Said(ignored); n != 1 {
		t.Errorf("%d warnings about the late hold, want 1", n)
	}
}
