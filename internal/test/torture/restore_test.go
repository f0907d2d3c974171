package torture

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// goBack takes a backup, changes what every query is about, and restores the backup into the
// running cluster. Everybody must see what was there at the index of the backup, and nothing of
// what came after it.
func (r *round) goBack() {
	r.load.end()
	r.Level()
	r.ledger.judge(r.t)
	r.bank.judge(r.t)
	backup := filepath.Join(r.t.TempDir(), "b.kama")
	r.command("backup", "-addr", r.slave().Native, backup)
	for i := range writers {
		w := newWriter(i, r.users, newLedger(), r.rng)
		w.origin.Client[2] = 1 // another one than that of the writer who owns the subjects
		for range 25 {
			w.write(r.t, w.draw())
		}
	}
	for i := range registers {
		r.bank.write(r.t, clerks, i)
	}
	r.sweepInVain()
	r.command("restore", "-force", "-addr", r.Master().Native, backup)
	r.bank.round = nil
	r.ledger.restored(r.Level())
	for _, w := range r.writers {
		w.done = nil // nodes recognize no write from before a restore
	}
	r.load = r.rig.load(r.rng)
	time.Sleep(calm)
}

// sweepInVain sends all queries to every node, so that their caches have answers, and judges none.
func (r *round) sweepInVain() {
	kept := r.ledger
	r.ledger = newLedger()
	r.sweep()
	r.sweep()
	r.ledger = kept
}

// pointsOfBackups are the steps at which a master takes over a backup, the last one when a majority
// has it.
var pointsOfBackups = []crashpoint.Point{crashpoint.SnapshotNamed, crashpoint.StoreMoved, crashpoint.StoreSwitched,
	crashpoint.SnapshotTaken, crashpoint.BackupTaken}

// TestMasterCrashesWhileItRestoresABackup ends the master at each step at which it takes over a
// backup. Unless a majority has it by then the others go on without it, and the node must get their
// data when it comes back.
func TestMasterCrashesWhileItRestoresABackup(t *testing.T) {
	c := clustertest.New(t, clustertest.Options{Program: clustertest.Tagged(t, "crashpoints")})
	for _, n := range c.Nodes {
		n.Env = []string{crashpoint.EnvFile + "=" + crashFile(n)}
	}
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	sdk := c.Client()
	put := func(subject string, value float64) {
		t.Helper()
		if _, err := sdk.Put(t.Context(), &protocol.Put{IDs: []string{"1001"}, Reports: []protocol.Report{
			{Subject: subject, ReportDate: days[0], Values: []float64{value}}}}); err != nil {
			t.Fatal(err)
		}
	}
	const old = -1
	put("33:1", old)
	backup := filepath.Join(t.TempDir(), "b.kama")
	if out, err := exec.Command(clustertest.Program(t), "backup", "-addr", c.Nodes[0].Native, backup).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	archive, err := os.ReadFile(backup)
	if err != nil {
		t.Fatal(err)
	}
	points := pointsOfBackups
	if hasty() {
		points = points[len(points)-2:]
	}
	for i, p := range points {
		want := float64(i + 1)
		put("33:1", want)
		if p == crashpoint.BackupTaken {
			want = old
		}
		master := c.Master()
		arm(t, master, p)
		// Unlike the command, the SDK does not repeat the restore, which would hide a wrong copy.
		if _, err := sdk.Restore(t.Context(), bytes.NewReader(archive), true, nil); !errors.Is(err, protocol.ErrUnknownOutcome) {
			t.Fatalf("a restore whose master ends when it has %q: %v", p, err)
		}
		c.Within("the master ends when it has "+string(p), func() bool { return !master.Running() })
		for j := range 5 {
			put("33:2", float64(j))
		}
		master.Start()
		c.AwaitReady()
		c.Level()
		for _, n := range c.Nodes {
			var r protocol.Result
			q := &protocol.Snapshot{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{"33:1"}}
			if err := sdk.Snapshot(t.Context(), q, &r, client.Via(n.Native)); err != nil || r.Rows() != 1 || r.Value(0, 0) != want {
				t.Errorf("after %s, the master, ended when it had %q, %s says %v, %v; want %v", master.Name, p, n.Name, r.Values, err, want)
			}
		}
	}

	// The command finds the next master by itself, and succeeds only when the data is back.
	put("33:1", 100)
	master := c.Master()
	arm(t, master, crashpoint.SnapshotTaken)
	out, err := exec.Command(clustertest.Program(t), "restore", "-force", "-addr", master.Native, backup).CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("is sent again")) {
		t.Fatalf("a restore during an election: %v: %s", err, out)
	}
	c.Within("the master ends", func() bool { return !master.Running() })
	var r protocol.Result
	q := &protocol.Snapshot{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{"33:1"}}
	if err := sdk.Snapshot(t.Context(), q, &r, client.Linearizable()); err != nil || r.Rows() != 1 || r.Value(0, 0) != old {
		t.Errorf("after a restore during an election the value is %v, %v; want %v", r.Values, err, old)
	}
	master.Start()
	c.AwaitReady()
	c.Level()

	hashes := map[string]string{}
	for _, n := range c.Nodes {
		n.Stop()
		report, err := store.Verify(n.Dir)
		if err != nil {
			t.Error(err)
		}
		hashes[report.RowHash] = n.Name
	}
	if len(hashes) != 1 {
		t.Errorf("the rows of the nodes differ: %v", hashes)
	}
}
