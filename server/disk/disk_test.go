package disk

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

func open(t *testing.T, o Options, log io.Writer) *Disk {
	t.Helper()
	o.Every, o.Logger = time.Millisecond, slog.New(slog.NewTextHandler(log, nil))
	d, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

func TestLowUntilQuarterAboveReserve(t *testing.T) {
	dir := faultfs.Small(t, "100")
	var log testlog.Log
	d := open(t, Options{Dir: dir}, &log)
	if s := d.State(); s.Reserve != 2<<20 || s.Total != 100<<20 {
		t.Fatalf("the reserve of 100 MiB is %d, and the size %d", s.Reserve, s.Total)
	}
	for _, step := range []struct {
		free int64 // KiB
		low  bool
	}{{2_100, false}, {2_000, true}, {2_100, true}, {2_500, true}, {2_600, false}, {2_100, false}, {0, true}, {9_000, false}} {
		faultfs.Fill(t, dir, step.free<<10)
		if step.low {
			wait.Until(t, "low", func() bool { return errors.Is(d.Room(), ErrFull) && d.State().Low })
		} else {
			wait.Until(t, "room", func() bool { return d.Room() == nil && !d.State().Low })
		}
		for range 5 { // the state is stable
			if err := d.look(); err != nil || d.State().Low != step.low {
				t.Fatalf("%d KiB free: low %t, error %v", step.free, d.State().Low, err)
			}
		}
	}
	if n := log.Count("rejecting writes"); n != 2 {
		t.Errorf("it was low twice and said so %d times", n)
	}
	if n := log.Count("accepting writes"); n != 2 {
		t.Errorf("it had space again twice and said so %d times", n)
	}
}

func TestReserveDefaultAndOption(t *testing.T) {
	dir := t.TempDir()
	d := open(t, Options{Dir: filepath.Join(dir, "not", "there", "yet")}, io.Discard)
	s := d.State()
	if want := min(s.Total/50, 1<<30); s.Reserve != want {
		t.Errorf("the reserve is %d, want %d", s.Reserve, want)
	}
	if d := open(t, Options{Dir: dir, Reserve: s.Total}, io.Discard); !errors.Is(d.Room(), ErrFull) {
		t.Errorf("a reserve of the whole disk leaves room")
	}
}

func TestGuardUsesBallastThenWaits(t *testing.T) {
	dir := faultfs.Small(t, "64")
	d := open(t, Options{Dir: dir}, io.Discard)
	d.KeepBallast()
	wait.Until(t, "the ballast", func() bool { return d.State().Ballast == minBallast })
	faultfs.Fill(t, dir, 0)
	fs := d.Guard(vfs.Default)
	log, err := fs.Create(filepath.Join(dir, "1.log"), vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if n, err := log.Write(make([]byte, minBallast/2)); err != nil || n != minBallast/2 {
		t.Fatalf("with the ballast to give: %d, %v", n, err)
	}
	if s := d.State(); s.Ballast != 0 || !s.Low || d.Stuck() != 0 {
		t.Fatalf("after the ballast was given up: %+v, stuck %v", s, d.Stuck())
	}
	written := make(chan error, 1)
	go func() {
		_, err := log.Write(make([]byte, minBallast))
		written <- err
	}()
	wait.Until(t, "a write that waits", func() bool { return d.Stuck() > 0 && d.State().Waiting == 1 })
	sst, err := fs.Create(filepath.Join(dir, "2.sst"), vfs.WriteCategoryUnspecified)
	if err == nil {
		_, err = sst.Write(make([]byte, minBallast))
		defer sst.Close()
	}
	if !IsFull(err) {
		t.Fatalf("a data file that does not fit: %v", err)
	}
	faultfs.Empty(t, dir)
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	if info, err := log.Stat(); err != nil || info.Size() != minBallast*3/2 {
		t.Fatalf("the log has %v bytes: %v", info, err)
	}
	wait.Until(t, "room and the ballast", func() bool { return d.Room() == nil && d.State().Ballast == minBallast })
}

func TestBallastGivenUpIsOwed(t *testing.T) {
	dir := faultfs.Small(t, "64")
	d := open(t, Options{Dir: dir}, io.Discard)
	d.KeepBallast()
	wait.Until(t, "the ballast", func() bool { return d.State().Ballast == minBallast })
	faultfs.Fill(t, dir, 0)
	d.Unload()
	if s := d.State(); s.Free < minBallast || !s.Low {
		t.Fatalf("after the ballast was given up: %+v", s)
	}
	faultfs.Fill(t, dir, d.State().Reserve*5/4+minBallast/2) // enough without the ballast
	if err := d.look(); err != nil || !d.State().Low {
		t.Fatalf("without space for the ballast: %+v, %v", d.State(), err)
	}
	faultfs.Fill(t, dir, d.State().Reserve*5/4+minBallast+64<<10)
	wait.Until(t, "room and the ballast", func() bool { return d.Room() == nil && d.State().Ballast == minBallast })
}

func TestHoldRefusesWritesUntilRelease(t *testing.T) {
	d := open(t, Options{Dir: t.TempDir(), Reserve: 1}, io.Discard)
	release := d.Hold()
	if !errors.Is(d.Room(), ErrFull) || !d.State().Low {
		t.Error("held, it has room")
	}
	stop := make(chan struct{})
	if !d.AwaitRoom(stop) {
		t.Error("who holds it does not learn that there is space")
	}
	release()
	release()
	if err := d.Room(); err != nil {
		t.Error(err)
	}
	close(stop)
}

func TestNilDiskHasRoom(t *testing.T) {
	var d *Disk
	d.KeepBallast()
	d.Unload()
	d.Measure()()
	d.Hold()()
	if d.Room() != nil || d.RoomFor(1<<60) != nil || d.Stuck() != 0 || d.State() != (State{}) || d.Close() != nil ||
		!d.AwaitRoom(nil) || d.Guard(vfs.Default) != vfs.Default || d.Insist(func() error { return nil }) != nil {
		t.Error("it does something")
	}
}

func TestSlowByMedianOfSyncs(t *testing.T) {
	var s syncs
	s.init(100 * time.Millisecond)
	now := time.Now()
	note := func(took ...time.Duration) {
		for _, d := range took {
			s.last[s.next%keptSyncs] = measured{now, d * time.Millisecond}
			s.next++
		}
	}
	judge := func(want bool, why string) {
		t.Helper()
		if slow, median, _ := s.judge(now); slow != want {
			t.Errorf("%s: slow %t at %v", why, slow, median)
		}
	}
	judge(false, "nothing measured")
	note(300, 300, 300)
	judge(false, "too few to judge by")
	note(2, 3)
	judge(true, "most are slow")
	now = now.Add(syncWindow + time.Second)
	judge(true, "nothing to judge by: it is what it was")
	note(70, 70, 70, 70)
	judge(true, "hardly below the limit")
	note(1, 1, 1, 1, 1)
	judge(false, "most are fast")
	note(900)
	judge(false, "one that is slow")
	end := s.begin()
	if slow, _, changed := s.judge(time.Now().Add(999 * time.Millisecond)); slow || changed {
		t.Error("one that runs is slow too early")
	}
	if slow, _, changed := s.judge(time.Now().Add(1_001 * time.Millisecond)); !slow || !changed {
		t.Error("one that does not end is not slow")
	}
	end()
	s.init(-1)
	s.slow = false
	note(9_000, 9_000, 9_000, 9_000)
	judge(false, "it never is")
}

func TestGuardLogByKindOfFile(t *testing.T) {
	dir := faultfs.Small(t, "64")
	d := open(t, Options{Dir: dir}, io.Discard)
	d.KeepBallast()
	wait.Until(t, "the ballast", func() bool { return d.State().Ballast == minBallast })
	snapshots := filepath.Join(dir, "snapshots")
	fs, opened := d.GuardLog(vfs.Default, snapshots)
	opened()
	if err := fs.MkdirAll(snapshots, 0o700); err != nil {
		t.Fatal(err)
	}
	create := func(path ...string) vfs.File {
		f, err := fs.Create(filepath.Join(append([]string{dir}, path...)...), vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		return f
	}
	snapshot, log, votes := create("snapshots", "state"), create("000001.log"), create("votes")
	faultfs.Fill(t, dir, 2<<20)
	wait.Until(t, "low or not, it is looked at", func() bool { return d.State().Free <= 2<<20 })
	if _, err := snapshot.Write(make([]byte, 15<<17)); !errors.Is(err, ErrFull) {
		t.Errorf("a snapshot that leaves less than the floor: %v", err)
	}
	if free := d.State().Free; free < 1<<20 {
		t.Errorf("it has taken the space of others: %d bytes are free", free)
	}
	faultfs.Fill(t, dir, 0)
	if _, err := log.Write(make([]byte, minBallast/2)); err != nil {
		t.Errorf("an entry, with the ballast to give: %v", err)
	}
	if _, err := log.Write(make([]byte, minBallast)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("an entry without: %v", err)
	}
	faultfs.Fill(t, dir, 0)
	voted := make(chan error, 1)
	go func() {
		_, err := votes.WriteAt(make([]byte, 8<<10), 0)
		voted <- err
	}()
	wait.Until(t, "a vote that waits", func() bool { return d.Stuck() > 0 })
	faultfs.Fill(t, dir, 8<<20)
	if err := <-voted; err != nil {
		t.Error(err)
	}
}

// While a log is being opened its writes wait for space instead of failing, and then succeed.
func TestGuardLogWaitsWhileOpening(t *testing.T) {
	dir := faultfs.Small(t, "64")
	d := open(t, Options{Dir: dir}, io.Discard)
	snapshots := filepath.Join(dir, "snapshots")
	fs, opened := d.GuardLog(vfs.Default, snapshots)
	faultfs.Fill(t, dir, 64<<10) // below the floor, and enough for directories
	wait.Until(t, "below the floor", func() bool { return d.RoomFor(0) != nil })
	if err := fs.MkdirAll(snapshots, 0o700); err != nil {
		t.Fatalf("the directory of the snapshots: %v", err)
	}
	faultfs.Fill(t, dir, 0)
	made := make(chan error)
	for _, path := range []string{filepath.Join(snapshots, "META.a"), filepath.Join(dir, "000001.log")} {
		go func() {
			f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
			if err == nil {
				_, err = f.Write(make([]byte, 1<<20))
				err = errors.Join(err, f.Close())
			}
			made <- err
		}()
	}
	wait.Until(t, "both wait", func() bool { return d.State().Waiting == 2 && errors.Is(d.Waits(), ErrFull) })
	faultfs.Empty(t, dir)
	for range 2 {
		if err := <-made; err != nil {
			t.Error(err)
		}
	}
	opened()
	faultfs.Fill(t, dir, 0)
	wait.Until(t, "full", func() bool { return d.RoomFor(0) != nil })
	if _, err := fs.Create(filepath.Join(snapshots, "META.b"), vfs.WriteCategoryUnspecified); !errors.Is(err, ErrFull) {
		t.Errorf("a snapshot after it was opened: %v", err)
	}
}
