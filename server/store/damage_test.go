package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	iofs "io/fs"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
)

// files has the files of a directory by name.
type files map[string][]byte

func readFiles(t *testing.T, fs vfs.FS, dir string) files {
	t.Helper()
	names, err := fs.List(dir)
	must(t, err)
	out := files{}
	for _, name := range names {
		f, err := fs.Open(fs.PathJoin(dir, name))
		if errors.Is(err, iofs.ErrNotExist) {
			continue // Pebble has just deleted it
		}
		must(t, err)
		out[name], err = io.ReadAll(f)
		must(t, err)
		must(t, f.Close())
	}
	return out
}

// with returns a new file system with the files in directory db. It replaces the content of one
// file; nil removes the file.
func (f files) with(t *testing.T, name string, data []byte) vfs.FS {
	t.Helper()
	fs := vfs.NewMem()
	must(t, fs.MkdirAll("db", 0o755))
	for n, d := range f {
		if n == name {
			if d = data; d == nil {
				continue
			}
		}
		file, err := fs.Create(fs.PathJoin("db", n), vfs.WriteCategoryUnspecified)
		must(t, err)
		_, err = file.Write(bytes.Clone(d)) // under the race detector Pebble overwrites its input
		must(t, err)
		must(t, file.Close())
	}
	return fs
}

// killedStore returns the files of a store after kill -9: data files, a manifest with several
// records, and a log with three commits. states has the content after each commit.
func killedStore(t *testing.T) (fl files, states map[uint64]content) {
	t.Helper()
	fs := vfs.NewMem()
	s := mustOpen(t, "db", memOptions(fs))
	states = map[uint64]content{}
	for i := range 5 {
		commit(t, s, uint64(i+1), func(b *Batch) { market(b, i*8, 8, 3) })
		if i < 2 {
			must(t, s.flush())
		}
		c, err := read(s, 1)
		must(t, err)
		states[c.Applied] = c
	}
	s.stop() // the keeper writes what is pending before the files are copied
	fl = stillAndMarked(t, s, fs, "db")
	s.startKeeper()
	must(t, s.Close())
	return fl, states
}

// settle waits until Pebble has finished compactions and deleted unused files. Damage of an unused
// file would not be detected, and files copied during a compaction would not fit each other.
func settle(t *testing.T, s *Store) {
	t.Helper()
	for limit := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		m := s.db.Metrics()
		left := m.Flush.NumInProgress + m.Compact.NumInProgress + m.Table.ObsoleteCount + m.Table.ZombieCount
		if left == 0 {
			return
		}
		if time.Now().After(limit) {
			t.Fatalf("Pebble does not come to rest: %v", m)
		}
	}
}

// still is readFiles, repeated until Pebble changes nothing meanwhile.
func still(t *testing.T, s *Store, fs vfs.FS, dir string) files {
	t.Helper()
	for before := readFiles(t, fs, dir); ; {
		settle(t, s)
		now := readFiles(t, fs, dir)
		if maps.EqualFunc(before, now, bytes.Equal) {
			return now
		}
		before = now
	}
}

// stillAndMarked is still for a store whose keeper is stopped, with a DURABLE that covers the whole
// manifest. A compaction may begin after Pebble seemed to be at rest, and add to that.
func stillAndMarked(t *testing.T, s *Store, fs vfs.FS, dir string) files {
	t.Helper()
	for {
		must(t, s.advanceMark())
		now := still(t, s, fs, dir)
		got, err := scanManifest(fs, dir)
		if must(t, err); got.manifest == s.marked.manifest {
			return now
		}
	}
}

// kindOf returns the kind of a file.
func kindOf(name string) string {
	switch {
	case strings.HasSuffix(name, ".sst"):
		return "data"
	case strings.HasSuffix(name, ".log"):
		return "log"
	case strings.HasPrefix(name, "MANIFEST-"):
		return "manifest"
	case strings.HasPrefix(name, "OPTIONS-"):
		return "options"
	}
	return name
}

// damages are ways to damage a file at a position.
var damages = map[string]func(data []byte, at int) []byte{
	"bit":  func(d []byte, at int) []byte { d[at] ^= 1 << (at % 8); return d },
	"byte": func(d []byte, at int) []byte { d[at] ^= 0xff; return d },
	"cut":  func(d []byte, at int) []byte { return d[:at] },
}

// Every file of a killed store is damaged at many positions. Damage of data files, the manifest and
// DURABLE is always detected, and the file is named. Other damage is detected or harmless: the
// store then returns everything that was committed.
func TestDamageIsFoundAndNeverServed(t *testing.T) {
	places := 25
	if testing.Short() {
		places = 10
	}
	fl, states := killedStore(t)
	kinds := map[string]int{}
	for name, data := range fl {
		kind := kindOf(name)
		if len(data) > 0 {
			kinds[kind]++
		}
		for at := 0; at < len(data); at += max(1, len(data)/places) {
			for how, damage := range damages {
				fs := fl.with(t, name, damage(bytes.Clone(data), at))
				err := checkDamaged(fs, states)
				where := fmt.Sprintf("%s, %s at byte %d of %d", name, how, at, len(data))
				switch {
				case err == nil && (kind == "data" || kind == "manifest" || kind == durableName):
					t.Errorf("%s: not found", where)
				case err != nil && !errors.Is(err, ErrDamaged):
					t.Errorf("%s: error is not ErrDamaged: %v", where, err)
				case err != nil && strings.Contains(err.Error(), "\n"):
					t.Errorf("%s: error is more than a line: %v", where, err)
				case err != nil && !namesPlace(err, name):
					t.Errorf("%s: error names neither file nor record: %v", where, err)
				}
			}
		}
	}
	for _, kind := range []string{"data", "manifest", "log", "options", durableName, syncedName} {
		if kinds[kind] == 0 {
			t.Errorf("there was no file of kind %q to damage", kind)
		}
	}
}

func namesPlace(err error, name string) bool {
	text := err.Error()
	number, _, _ := strings.Cut(name, ".")
	return strings.Contains(text, name) || strings.Contains(text, number) || strings.Contains(text, "record ")
}

// checkDamaged opens, reads and verifies a store. It returns the first error, or an error if the
// content is not what was committed.
func checkDamaged(fs vfs.FS, states map[uint64]content) error {
	s, err := Open("db", memOptions(fs))
	if err != nil {
		return err
	}
	got, err := read(s, 1)
	if err := errors.Join(err, s.Close()); err != nil {
		return err
	}
	want := states[lastOf(states)]
	if got.Applied != want.Applied {
		return fmt.Errorf("acknowledged commits are missing in silence: applied %d, want %d", got.Applied, want.Applied)
	}
	if d := cmp.Diff(want, got, sameBits); d != "" {
		return fmt.Errorf("contents differ from those after commit %d (-want +got):\n%s", got.Applied, d)
	}
	_, err = verify("db", memOptions(fs))
	return err
}

// lastOf returns the index of the newest commit.
func lastOf(states map[uint64]content) uint64 {
	last := uint64(0)
	for applied := range states {
		last = max(last, applied)
	}
	return last
}

// Damage of an acknowledged commit in the log is not mistaken for an interrupted write, even in the
// last commit.
func TestDamageInTheLogIsFound(t *testing.T) {
	fl, states := killedStore(t)
	var name string // of the newest log
	for n := range fl {
		if kindOf(n) == "log" && n > name {
			name = n
		}
	}
	for at := range len(fl[name]) {
		data := bytes.Clone(fl[name])
		data[at] ^= 0xff
		if err := checkDamaged(fl.with(t, name, data), states); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), name) {
			t.Fatalf("byte %d of %s: error is %v, want ErrDamaged that names the file", at, name, err)
		}
	}
}

func TestMissingFileIsDamage(t *testing.T) {
	fl, states := killedStore(t)
	logs, err := logsFrom(fl.with(t, "", nil), "db", 0)
	must(t, err)
	newest := logs[len(logs)-1].name // older logs are not in use
	for name := range fl {
		err := checkDamaged(fl.with(t, name, nil), states)
		switch kind := kindOf(name); {
		case kind == "data", kind == "manifest", kind == syncedName, strings.HasPrefix(name, "marker."),
			name == newest:
			if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), ".log") && kind == "log" {
				t.Errorf("without %s: error is %v, want ErrDamaged", name, err)
			}
			if kind == "data" && err != nil && !strings.Contains(err.Error(), "MANIFEST") {
				t.Errorf("without %s: %v does not name the manifest, which may be what is damaged", name, err)
			}
		default:
			if err != nil {
				t.Errorf("without %s: %v, want none: it can be made again", name, err)
			}
		}
	}
}

// Without DURABLE, as after a restore, a damaged manifest is still detected and does not lead to an
// empty store.
func TestDamagedManifestIsFoundWithoutAMark(t *testing.T) {
	fl, _ := killedStore(t)
	delete(fl, durableName)
	name := largest(fl, "manifest")
	scan, err := scanChunks(bytes.NewReader(fl[name][:100]), func(chunk) bool { return true }, nil)
	must(t, err)
	if scan.whole == 0 {
		t.Fatal("the first record of the manifest is longer than this test thinks")
	}
	for at := range int(scan.whole) {
		data := bytes.Clone(fl[name])
		data[at] ^= 0xff
		_, err := Open("db", memOptions(fl.with(t, name, data)))
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), name) {
			t.Fatalf("byte %d of %s: error is %v, want ErrDamaged that names the file", at, name, err)
		}
	}
}

// After a clean stop the logs are empty, so losing them loses nothing.
func TestCloseLeavesNothingInTheLog(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, "db", memOptions(fs))
	commit(t, s, 1, func(b *Batch) { market(b, 0, 8, 3) })
	want, err := read(s, 1)
	must(t, err)
	must(t, s.Close())
	names, err := fs.List("db")
	must(t, err)
	for _, name := range names {
		if kindOf(name) == "log" {
			must(t, fs.Remove(fs.PathJoin("db", name)))
		}
	}
	s = mustOpen(t, "db", memOptions(fs))
	got, err := read(s, 1)
	must(t, err)
	must(t, s.Close())
	if d := cmp.Diff(want, got, sameBits); d != "" {
		t.Error(d)
	}
}

// After damage was found by a reader or by Pebble's background work nothing more is written: a
// damaged store must not acknowledge commits.
func TestDamageStopsCommits(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, "db", memOptions(fs))
	commit(t, s, 1, func(b *Batch) { market(b, 0, 300, 20) })
	must(t, s.Close())
	fl := readFiles(t, fs, "db")
	name := largest(fl, "data")
	data := bytes.Clone(fl[name])
	data[len(data)/2] ^= 1
	s = mustOpen(t, "db", memOptions(fl.with(t, name, data)))
	if _, err := read(s, 1); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), name) {
		t.Errorf("read: error is %v, want ErrDamaged that names %s", err, name)
	}
	b := s.NewBatch()
	if err := b.Commit(2, true); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), name) {
		t.Errorf("commit after damage was met: error is %v, want ErrDamaged that names %s", err, name)
	}
	must(t, b.Close())
	must(t, s.Close())
}

// largest returns the name of the largest file of a kind.
func largest(fl files, kind string) string {
	var name string
	for n, data := range fl {
		if kindOf(n) == kind && len(data) > len(fl[name]) {
			name = n
		}
	}
	return name
}
