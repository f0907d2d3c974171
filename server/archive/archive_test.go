package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
)

// files are what an archive of tests holds.
var files = map[string]string{"a.sst": strings.Repeat("x", 3_000_000), "MANIFEST-1": "m", "empty": ""}

func archiveOf(t testing.TB, files map[string]string) []byte {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var out bytes.Buffer
	if err := WriteDir(&out, vfs.Default, dir); err != nil {
		t.Fatal(err)
	}
	if size, err := DirSize(vfs.Default, dir); err != nil || size != int64(out.Len()) {
		t.Fatalf("DirSize is %d, %v; the archive has %d bytes", size, err, out.Len())
	}
	return out.Bytes()
}

func TestArchiveHoldsTheFilesOfADirectory(t *testing.T) {
	dir := t.TempDir()
	if err := ReadDir(bytes.NewReader(archiveOf(t, files)), vfs.Default, dir); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	names, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name.Name()))
		if err != nil {
			t.Fatal(err)
		}
		got[name.Name()] = string(text)
	}
	if d := cmp.Diff(files, got); d != "" {
		t.Errorf("files (-written +read):\n%s", d)
	}
}

func TestArchiveThatIsDamagedIsRefused(t *testing.T) {
	whole := archiveOf(t, map[string]string{"a": "some bytes", "b": "others"})
	for i := range whole {
		damaged := bytes.Clone(whole)
		damaged[i] ^= 1
		if err := ReadDir(bytes.NewReader(damaged), vfs.Default, t.TempDir()); !errors.Is(err, ErrDamaged) {
			t.Fatalf("byte %d flipped: %v", i, err)
		}
		if err := ReadDir(bytes.NewReader(whole[:i]), vfs.Default, t.TempDir()); !errors.Is(err, ErrDamaged) {
			t.Fatalf("cut at %d: %v", i, err)
		}
	}
	if err := ReadDir(bytes.NewReader(append(whole, 0)), vfs.Default, t.TempDir()); !errors.Is(err, ErrDamaged) {
		t.Errorf("a byte too many: %v", err)
	}
}

func TestArchiveFilesStayInTheirDirectory(t *testing.T) {
	for _, name := range []string{"../a", "/a", "a/b", ".", "..", "a\x00", `a\b`} {
		head := append([]byte(magic), version, byte(len(name)))
		bad := binary.BigEndian.AppendUint64(append(head, name...), 0)
		if err := ReadDir(bytes.NewReader(append(bad, 0, 0, 0, 0)), vfs.Default, t.TempDir()); !errors.Is(err, ErrDamaged) ||
			!strings.Contains(err.Error(), "invalid entry ") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(archiveOf(f, map[string]string{"a": "some bytes", "b": ""}))
	f.Add([]byte(magic + "\x01\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		err := ReadDir(bytes.NewReader(data), vfs.Default, t.TempDir())
		if err != nil && !errors.Is(err, ErrDamaged) {
			t.Fatalf("it fails with %v", err)
		}
	})
}
