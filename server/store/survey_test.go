package store

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// harm flips a bit that matters in any state of the store.
func harm(name string, data []byte) []byte {
	data = bytes.Clone(data)
	at := len(data) / 2
	switch kindOf(name) {
	case "log":
		at = 30 // in the first of several records
	case "manifest":
		at = 12
	case "options":
		at = bytes.Index(data, []byte("comparer=")) + len("comparer=") + 1
	case syncedName:
		data[10] ^= 1
		at = slotBlock + 10
	}
	data[at] ^= 1
	return data
}

// problemFiles returns the names of the files with problems.
func problemFiles(t *testing.T, r Report) []string {
	t.Helper()
	var files []string
	for _, p := range r.Problems {
		name, reason, ok := strings.Cut(p, ": ")
		if !ok || reason == "" || strings.Contains(p, "\n") || strings.Contains(name, " ") {
			t.Errorf("not a line that begins with a file: %q", p)
		}
		files = append(files, name)
	}
	slices.Sort(files)
	return files
}

// harmed returns damaged versions of all files of a killed store that are in use.
func harmed(fl files) files {
	out := files{}
	newest := newestLog(fl)
	for name, data := range fl {
		if len(data) > 0 && (kindOf(name) != "log" || name == newest) {
			out[name] = harm(name, data)
		}
	}
	return out
}

func newestLog(fl files) string {
	newest := ""
	for name := range fl {
		if kindOf(name) == "log" {
			newest = max(newest, name)
		}
	}
	return newest
}

// layOut creates a directory with these files.
func layOut(t *testing.T, fs vfs.FS, dir string, fl files) {
	t.Helper()
	must(t, fs.MkdirAll(dir, 0o755))
	for name, data := range fl {
		f, err := fs.Create(fs.PathJoin(dir, name), vfs.WriteCategoryUnspecified)
		must(t, err)
		_, err = f.Write(bytes.Clone(data))
		must(t, err)
		must(t, f.Close())
	}
}

// With one damaged file, any two, or all of them, Verify names exactly these files and changes
// nothing.
func TestVerifyNamesEveryDamagedFile(t *testing.T) {
	fl, _ := killedStore(t)
	bad := harmed(fl)
	names := slices.Sorted(maps.Keys(bad))
	if len(names) < 6 {
		t.Fatalf("only %q can be damaged", names)
	}
	sets := [][]string{names}
	for i, a := range names {
		sets = append(sets, []string{a})
		for _, b := range names[i+1:] {
			sets = append(sets, []string{a, b})
		}
	}
	for _, set := range sets {
		now := maps.Clone(fl)
		for _, name := range set {
			now[name] = bad[name]
		}
		fs := vfs.NewMem()
		layOut(t, fs, "db", now)
		r, err := verify("db", memOptions(fs))
		if !errors.Is(err, ErrDamaged) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q damaged: error is %v", set, err)
		}
		if got := problemFiles(t, r); !slices.Equal(got, set) {
			t.Errorf("%q damaged: %q are named: %q", set, got, r.Problems)
		}
		if after := readFiles(t, fs, "db"); !maps.EqualFunc(now, after, bytes.Equal) {
			t.Errorf("%q damaged: files were changed", set)
		}
	}
}

// The lost end of a manifest may be the record of a compaction that has deleted its input.
func TestVerifyCallsTheLostEndOfAManifestHarmlessOnlyIfTheStoreOpens(t *testing.T) {
	fl, _ := killedStore(t)
	for lost, opens := range map[string]bool{"nothing": true, "data files": false, "log": false} {
		now := files{}
		for name, data := range fl {
			if kindOf(name) == "manifest" {
				data = append(bytes.Clone(data), "the rest of a record"...)
			}
			if lost == "log" && name == newestLog(fl) {
				data = harm(name, data)
			}
			if lost != "data files" || !strings.HasSuffix(name, ".sst") {
				now[name] = data
			}
		}
		fs := vfs.NewMem()
		layOut(t, fs, "db", now)
		r, err := verify("db", memOptions(fs))
		notes := strings.Join(r.Notes, "\n")
		if !strings.Contains(notes, "MANIFEST") || (err == nil) != opens || strings.Contains(notes, "no required data") != opens {
			t.Errorf("%s lost: error %v, notes %q", lost, err, r.Notes)
		}
	}
}

// Verify ignores logs that are not in use.
func TestVerifyIgnoresUnusedLogs(t *testing.T) {
	fl, _ := killedStore(t)
	now := maps.Clone(fl)
	now["000001.log"] = []byte("anything")
	fs := vfs.NewMem()
	layOut(t, fs, "db", now)
	if r, err := verify("db", memOptions(fs)); err != nil {
		t.Errorf("%v: %q", err, r.Problems)
	}
}

// Verify counts the readable records, also if the store does not open.
func TestVerifyReadsAroundDamage(t *testing.T) {
	fl, _ := killedStore(t)
	for name, least := range map[string]int{durableName: 120, syncedName: 120, newestLog(fl): 48} {
		r, err := verify("db", memOptions(fl.with(t, name, harm(name, fl[name]))))
		if !errors.Is(err, ErrDamaged) || r.Reports < least || r.NodeID == "" {
			t.Errorf("%s damaged: %d reports are read, want %d: %v", name, r.Reports, least, err)
		}
	}
}

// Verify names missing files, each in a line of its own.
func TestVerifyNamesMissingFiles(t *testing.T) {
	fl, _ := killedStore(t)
	var tables []string
	for name := range fl {
		if kindOf(name) == "data" {
			tables = append(tables, name)
		}
	}
	slices.Sort(tables)
	for want, missing := range map[string][]string{
		strings.Join(tables, " "): tables, syncedName: {syncedName}, "marker.manifest.*": {"marker.manifest."},
		"marker.format-version.*": {"marker.format-version."},
	} {
		now := maps.Clone(fl)
		maps.DeleteFunc(now, func(name string, _ []byte) bool {
			return slices.ContainsFunc(missing, func(m string) bool { return strings.HasPrefix(name, m) })
		})
		fs := vfs.NewMem()
		layOut(t, fs, "db", now)
		r, err := verify("db", memOptions(fs))
		if got := strings.Join(problemFiles(t, r), " "); got != want || !errors.Is(err, ErrDamaged) {
			t.Errorf("%q missing: %q are named, want %q: %v", missing, got, want, err)
		}
	}
}

// Verify checks the database that ACTIVE names, or all databases if ACTIVE is damaged.
func TestVerifyLooksIntoSubdirectories(t *testing.T) {
	fl, _ := killedStore(t)
	bad := maps.Clone(fl)
	bad["MANIFEST-000001"] = harm("MANIFEST-000001", fl["MANIFEST-000001"])
	if fl["MANIFEST-000001"] == nil {
		t.Fatal("no MANIFEST-000001")
	}
	for _, c := range []struct {
		name, active string
		two, three   files
		want         []string
		notes        []string
	}{
		{"whole", "store-3\n", nil, fl, nil, nil},
		{"an older one is left", "store-3\n", bad, fl, nil, []string{"store-2: "}},
		{"the one that counts is damaged", "store-3\n", fl, bad, []string{"store-3/MANIFEST-000001"}, []string{"store-2: "}},
		{"ACTIVE is damaged", "store)3\n", fl, fl, []string{"ACTIVE"}, nil},
		{"ACTIVE is cut", "store-", fl, bad, []string{"ACTIVE", "store-3/MANIFEST-000001"}, nil},
		{"ACTIVE names what is missing", "store-7\n", nil, fl, []string{"ACTIVE"}, nil},
	} {
		fs := vfs.NewMem()
		layOut(t, fs, "db", files{activeName: []byte(c.active)})
		if c.two != nil {
			layOut(t, fs, "db/store-2", c.two)
		}
		layOut(t, fs, "db/store-3", c.three)
		r, err := verify("db", memOptions(fs))
		if got := problemFiles(t, r); !slices.Equal(got, c.want) || errors.Is(err, ErrDamaged) != (len(c.want) > 0) {
			t.Errorf("%s: %q are named, want %q: %v", c.name, got, c.want, err)
		}
		if len(r.Notes) != len(c.notes) || len(r.Notes) > 0 && !strings.HasPrefix(r.Notes[0], c.notes[0]) {
			t.Errorf("%s: notes %q, want %q", c.name, r.Notes, c.notes)
		}
	}
}

// Verify lists unexpected files as notes, except those that the caller names.
func TestVerifyNotesStrangeFiles(t *testing.T) {
	fl, _ := killedStore(t)
	now := maps.Clone(fl)
	now["notes.txt"], now["BALLAST"] = []byte("x"), []byte("x")
	fs := vfs.NewMem()
	layOut(t, fs, "db", now)
	r, err := verify("db", memOptions(fs), "BALLAST")
	must(t, err)
	if len(r.Notes) != 1 || !strings.HasPrefix(r.Notes[0], "notes.txt: ") || r.ProblemCount != 0 {
		t.Errorf("notes %q, problems %q", r.Notes, r.Problems)
	}
}

// Verify returns an error for a directory that is in use, missing or empty.
func TestVerifyErrorsOfDirectory(t *testing.T) {
	fl, _ := killedStore(t)
	fs := vfs.NewMem()
	layOut(t, fs, "db", fl)
	s := mustOpen(t, "db", memOptions(fs))
	layOut(t, fs, "db", files{durableName: []byte("x")})
	if _, err := verify("db", memOptions(fs)); !errors.Is(err, ErrLocked) {
		t.Errorf("in use: %v", err)
	}
	must(t, s.Close())
	must(t, fs.MkdirAll("empty", 0o755))
	for _, dir := range []string{"empty", "missing"} {
		if _, err := verify(dir, memOptions(fs)); !errors.Is(err, ErrNotStore) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", dir, err)
		}
	}
}
