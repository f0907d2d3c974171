package e2e_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestBackupUnderLoadIsRestoredIntoAnEmptyCluster takes backups of every node of a cluster while it
// is written to, and restores one into a cluster that has an index of its own: its nodes are equal
// then, and equal to the backup, also after a restart.
func TestBackupUnderLoadIsRestoredIntoAnEmptyCluster(t *testing.T) {
	t.Parallel()
	from := clustertest.Start(t, clustertest.Options{})
	sdk := from.Client()
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	var acknowledged atomic.Int64
	writers.Go(func() {
		for i := 1; ctx.Err() == nil; i++ {
			if write(ctx, sdk, "33:1", float64(i)) == nil {
				acknowledged.Store(int64(i))
			}
		}
	})
	from.Within("some writes", func() bool { return acknowledged.Load() > 20 })
	var path string
	for i, n := range from.Nodes {
		before := acknowledged.Load()
		path = filepath.Join(t.TempDir(), "b.kama")
		if i == 1 {
			path = t.TempDir() // a directory
		}
		if n == from.Leader() { // where what was acknowledged before it must be in it
			must(t, "backup", "-addr", n.Native, path)
			to := filepath.Join(t.TempDir(), "one")
			must(t, "restore", "-db", to, path)
			if got := valueIn(t, to, "33:1"); got < float64(before) {
				t.Errorf("the backup has value %v, before it %d was acknowledged", got, before)
			}
			continue
		}
		must(t, "backup", "-addr", n.Native, path)
	}
	must(t, "backup", "-addr", from.Slaves()[0].Native, "-keep", "1", t.TempDir())
	stop()
	writers.Wait()
	said := must(t, "verify", path)
	want := line(t, said, "row hash")

	to := clustertest.Start(t, clustertest.Options{})
	must(t, "restore", "-addr", to.Slaves()[0].Native, path)
	if code, _, errs := run(t, "restore", "-addr", to.Nodes[0].Native, path); code != 1 || !strings.Contains(errs, "force it") {
		t.Errorf("restoring over data: status %d, %s", code, errs)
	}
	must(t, "restore", "-force", "-addr", to.Nodes[0].Native, path)
	if err := write(t.Context(), to.Client(), "33:after", 1); err != nil {
		t.Fatal(err)
	}
	to.Level()
	for _, n := range to.Nodes {
		n.Stop()
	}
	to.StartAll()
	to.AwaitReady()
	if _, err := to.Client().Delete(t.Context(), &protocol.Delete{Subjects: []string{"33:after"}}); err != nil {
		t.Fatal(err)
	}
	to.Level()
	for _, n := range to.Nodes {
		n.Stop()
		if got := line(t, must(t, "verify", "-db", n.Dir), "row hash"); got != want {
			t.Errorf("the rows of %s are %s, those of the backup %s", n.Dir, got, want)
		}
	}
}

// valueIn starts a node over a directory and returns the newest value of a subject.
func valueIn(t *testing.T, dir, subject string) float64 {
	t.Helper()
	p := start(t, dir)
	defer p.kill()
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{p.addrs["native"]}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var r protocol.Result
	q := protocol.Snapshot{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{subject}}
	if err := c.Snapshot(t.Context(), &q, &r); err != nil {
		t.Fatal(err)
	}
	return r.Value(0, 0)
}

// TestRestoredDirectoryIsTheFirstOfACluster holds that the others get everything from a node that
// was restored offline.
func TestRestoredDirectoryIsTheFirstOfACluster(t *testing.T) {
	t.Parallel()
	alone := start(t, t.TempDir())
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{alone.addrs["native"]}})
	if err != nil {
		t.Fatal(err)
	}
	defer sdk.Close()
	for range 30 { // indexes that a new cluster does not reach by itself
		if err := write(t.Context(), sdk, "33:1", 1); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "b.kama")
	must(t, "backup", "-addr", alone.addrs["native"], path)
	want := line(t, must(t, "verify", path), "row hash")

	c := clustertest.New(t, clustertest.Options{})
	must(t, "restore", "-db", c.Nodes[0].Dir, path)
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	c.Level()
	for _, n := range c.Nodes {
		n.Stop()
		if got := line(t, must(t, "verify", "-db", n.Dir), "row hash"); got != want {
			t.Errorf("the rows of %s are %s, those of the backup %s", n.Dir, got, want)
		}
	}
}

// TestRestoreIntoARunningNodeAnswersFromTheBackup holds that no answer of before is served after
// it.
func TestRestoreIntoARunningNodeAnswersFromTheBackup(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "n")
	p := start(t, dir)
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{p.addrs["native"]}})
	if err != nil {
		t.Fatal(err)
	}
	defer sdk.Close()
	ask := func(want float64) {
		t.Helper()
		for range 4 { // so that the reply is kept
			var r protocol.Result
			q := protocol.Snapshot{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{"33:1"}}
			if err := sdk.Snapshot(t.Context(), &q, &r); err != nil || r.Value(0, 0) != want {
				t.Fatalf("value %v, %v, want %v", r.Values, err, want)
			}
		}
	}
	put := func(v float64) {
		t.Helper()
		if err := write(t.Context(), sdk, "33:1", v); err != nil {
			t.Fatal(err)
		}
		ask(v)
	}
	put(1)
	path := filepath.Join(t.TempDir(), "b.kama")
	must(t, "backup", "-addr", p.addrs["native"], path)
	put(2)
	put(3)
	must(t, "restore", "-force", "-addr", p.addrs["native"], path)
	ask(1)
	put(4)
	p.kill()
	p = start(t, dir)
	if sdk, err = client.Connect(t.Context(), client.Options{Addresses: []string{p.addrs["native"]}}); err != nil {
		t.Fatal(err)
	}
	ask(4)
	if left, err := os.ReadDir(filepath.Join(dir, "backup")); err == nil && len(left) > 0 {
		t.Errorf("%d files of backups were left behind", len(left))
	}
	if code, _, errs := run(t, "restore", "-db", dir, "-force", path); code != 1 || !strings.Contains(errs, "it is in use by a running node") {
		t.Errorf("restoring under a running node: status %d, %s", code, errs)
	}
}

func TestScheduledBackupsWhileNodesFail(t *testing.T) {
	t.Parallel()
	c, dir := clustertest.Start(t, clustertest.Options{}), t.TempDir()
	first, second, last := c.Slaves()[0], c.Slaves()[1], c.Master()
	addr := first.Native + "," + second.Native + "," + last.Native
	keep := []string{"backup", "-addr", addr, "-keep", "1", dir}
	must(t, keep...)
	recorded := first.Stats()["backup_time"]
	first.Kill()
	put(t, c.Client(), "33:1", 7)
	if code, out, errs := run(t, keep...); code != 0 || !strings.Contains(out, ": removed") || !strings.Contains(errs, first.Native) {
		t.Fatalf("without the first node: status %d, %s%s", code, out, errs)
	}
	kept, before := must(t, "backup", "-list", dir), second.Stats()["backup_time"]

	last.Kill()
	if code, _, errs := run(t, keep...); code != 1 || !strings.Contains(errs, "may be stale") || second.Stats()["backup_time"] != before {
		t.Errorf("of a minority: status %d, %s", code, errs)
	}
	single := []string{"backup", "-addr", addr, dir + "/rescued.kama"}
	if code, _, errs := run(t, single...); code != 1 || !strings.Contains(errs, "-allow-missing-writes") {
		t.Errorf("a single backup of a minority: status %d, %s", code, errs)
	}
	if code, _, errs := run(t, append(single, "-allow-missing-writes")...); code != 0 || !strings.Contains(errs, "may be stale") {
		t.Errorf("a backup of a minority that was asked for: status %d, %s", code, errs)
	}
	restored := filepath.Join(t.TempDir(), "data")
	must(t, "restore", "-db", restored, strings.TrimSpace(kept))
	if got := valueIn(t, restored, "33:1"); got != 7 {
		t.Errorf("the backup has %v, want 7", got)
	}

	if said := must(t, "verify", "-db", first.Dir); strings.Contains(said, "LAST-BACKUP") {
		t.Errorf("verify does not know the file:\n%s", said)
	}
	first.Start()
	c.Within("the time survives a restart", func() bool { return first.Stats()["backup_time"] == recorded && recorded != 0.0 })
}
