package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// expectRun runs a command line, and checks its status and that it prints the texts. It must print
// no warning unless a text has one.
func expectRun(t *testing.T, line string, status int, texts ...string) {
	t.Helper()
	got, out, errs := run(t, nil, strings.Fields(line)...)
	ok := got == status && strings.Contains(errs, "warning") == strings.Contains(strings.Join(texts, " "), "warning")
	for _, text := range texts {
		ok = ok && strings.Contains(out+errs, text)
	}
	if !ok {
		t.Errorf("%s: status %d, want %d and %q:\n%s%s", line, got, status, texts, out, errs)
	}
}

func TestRestoreLatestAfterTheLossOfADisk(t *testing.T) {
	n := openMarket(t)
	id, before, after := n.ClusterID(), " -addr "+n.Addr().String(), " -addr "+openNode(t, nil).Addr().String()
	t.Chdir(t.TempDir())
	expectRun(t, "restore -latest ."+before, 1, "found no backup")
	expectRun(t, "backup -keep 3 saved"+before, 0)
	expectRun(t, "backup -keep 3 saved"+before, 0)
	expectRun(t, "restore -force -latest saved"+before, 0, "-000002-", "cluster   "+id, "time      20", " bytes")

	expectRun(t, "backup -keep 3 saved"+after, 0, "warning", "is empty", "-cluster "+id[:12])
	expectRun(t, "backup empty/"+after, 0)
	expectRun(t, "restore -force -latest saved"+after, 1, "several clusters", "-cluster "+id[:12])
	expectRun(t, "restore -latest saved -cluster none"+after, 1, "found no backup", id[:12])
	expectRun(t, "restore -latest saved -cluster "+id[:12]+"x"+after, 1, "not of -cluster")
	expectRun(t, "restore -latest empty"+after, 2, "single backup")
	expectRun(t, "restore empty -cluster "+id+after, 2, "requires -latest")
	expectRun(t, "restore empty"+after, 0, "restored into")
	expectRun(t, "restore -latest saved -cluster "+id+after, 0, "-000002-", "another cluster")
	expectRun(t, "restore empty"+after, 1, "holds 3 subjects")

	expectRun(t, "restore -db stopped -latest saved -cluster "+id[:8], 0, "of 3 subjects")
	expectRun(t, "restore -db stopped -force empty", 0, "of 0 subjects")
}

func TestLatestReplacesDataOnlyWithABackupThatFits(t *testing.T) {
	other := openMarket(t)
	addr, fresh := " -addr "+openMarket(t).Addr().String(), " -addr "+openNode(t, nil).Addr().String()
	t.Chdir(t.TempDir())
	expectRun(t, "backup -keep 3 foreign -addr "+other.Addr().String(), 0)
	expectRun(t, "backup own.kama"+addr, 0)
	expectRun(t, "restore -db stopped own.kama", 0)
	expectRun(t, "delete -yes -table finance -all"+addr, 0)
	expectRun(t, "backup -keep 3 emptied"+addr, 0)
	expectRun(t, "restore -force own.kama"+addr, 0)
	emptied, _ := filepath.Glob("emptied/*")
	own := strings.Split(emptied[0], "-")[3]

	for _, to := range []string{addr, " -db stopped"} {
		expectRun(t, "restore -force -latest emptied"+to, 1, "nothing was restored", "is empty", "backup -list emptied")
		expectRun(t, "restore -force -latest emptied -cluster "+own+to, 1, "is empty")
		expectRun(t, "restore -force -latest foreign"+to, 1, "nothing was restored", "add -cluster "+other.ClusterID())
		expectRun(t, "export"+to, 0, "exported 3 reports")
		expectRun(t, "restore -force -latest foreign -cluster "+other.ClusterID()+to, 0, "restored into")
		expectRun(t, "restore -force "+emptied[0]+to, 0, "restored into")
		expectRun(t, "export"+to, 0, "exported 0 reports")
	}

	// A destination without data accepts any backup.
	expectRun(t, "backup -keep 3 nothing"+fresh, 0)
	for _, to := range []string{fresh, " -db new"} {
		expectRun(t, "restore -force -latest nothing"+to, 0, "restored into")
		expectRun(t, "restore -force -latest foreign"+to, 0, "restored into")
	}
}

func TestEmptyBackupsDoNotPushOutData(t *testing.T) {
	addr, empty := " -addr "+openMarket(t).Addr().String(), " -addr "+openNode(t, nil).Addr().String()
	t.Chdir(t.TempDir())
	expectRun(t, "backup -keep 1 fresh"+empty, 0)
	expectRun(t, "backup -keep 1 fresh"+empty, 0, ": removed")
	expectRun(t, "backup -keep 1 saved"+addr, 0)
	fresh, _ := filepath.Glob("fresh/*")
	expectRun(t, "restore -force "+fresh[0]+addr, 0, "restored into")
	for range 3 {
		expectRun(t, "backup -keep 1 saved"+addr, 0, "warning", "is empty", "-000001-")
	}
	if left, _ := filepath.Glob("saved/*"); len(left) != 2 || !strings.Contains(left[0], "-000001-") || !strings.Contains(left[1], "-000004-") {
		t.Errorf("%q remain, want the backup with data and the newest", left)
	}
}

// firstOutput ends a command when it prints.
type firstOutput struct {
	text string
	stop context.CancelFunc
}

func (f *firstOutput) Write(p []byte) (int, error) {
	f.text += string(p)
	f.stop()
	return len(p), nil
}

func TestARestartWaitsForTheBackupOfItsOwnCluster(t *testing.T) {
	a, b := openMarket(t).Addr().String(), openMarket(t).Addr().String()
	dir := filepath.Join(t.TempDir(), "saved")
	for i, start := range []struct{ addr, want string }{{a, "verified backup"}, {a, "is due at"}, {b, "verified backup"}, {a, "is due at"}} {
		ctx, stop := context.WithCancel(t.Context())
		out := &firstOutput{stop: stop}
		schedule := backupSchedule{keep: 1, every: time.Hour}
		err := schedule.run(ctx, &backupOrigin{origin: origin{addr: start.addr}}, dir, Streams{Out: out, Err: out})
		if err != nil || !strings.Contains(out.text, start.want) {
			t.Errorf("start %d: %v, %s", i, err, out.text)
		}
	}
}

func TestADamagedNewestBackupIsNoticed(t *testing.T) {
	addr := openMarket(t).Addr().String()
	t.Chdir(t.TempDir())
	for _, size := range []int64{0, 1000} {
		expectRun(t, "backup -keep 2 saved -addr "+addr, 0)
		expectRun(t, "backup -keep 2 saved -addr "+addr, 0)
		saved, _ := filepath.Glob("saved/*")
		if err := os.Truncate(saved[1], size); err != nil {
			t.Fatal(err)
		}
		expectRun(t, "restore -db restored -latest saved", 1, "damaged", filepath.Base(saved[0]))

		ctx, stop := context.WithCancel(t.Context())
		out, warnings := &firstOutput{stop: stop}, new(strings.Builder)
		schedule := backupSchedule{keep: 2, every: time.Hour}
		err := schedule.run(ctx, &backupOrigin{origin: origin{addr: addr}}, "saved", Streams{Out: out, Err: warnings})
		if err != nil || !strings.Contains(out.text, "verified backup") || !strings.Contains(warnings.String(), "damaged") {
			t.Errorf("a start after a backup of %d bytes: %v, %s%s", size, err, out.text, warnings)
		}
	}
}
