package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/store"
)

var destructiveAdvice = regexp.MustCompile(`damage|corrupt|ACCEPT-LOSS|-force|delete |move the directory|restore (it|the directory)`)

// saysNewer runs a command that must fail because a later release wrote its data.
func saysNewer(t *testing.T, args ...string) {
	t.Helper()
	if status, out, errs := run(t, args...); status != 1 || !strings.Contains(out+errs, newer.Err.Error()) || destructiveAdvice.MatchString(out+errs) {
		t.Errorf("%s: status %d:\n%s%s", args[0], status, out, errs)
	}
}

// importedDir returns a data directory with one report, of table 1 and subject x.
func importedDir(t *testing.T) string {
	t.Helper()
	dir, rows := filepath.Join(t.TempDir(), "db"), filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(rows, []byte("subject,report_date,a\nx,2023-12-31,1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, "import", "-create", "-db", dir, rows)
	return dir
}

type quietPebble struct{ pebble.Logger }

func (quietPebble) Infof(string, ...any) {}

// editRecord replaces the first record that has a prefix, or adds a record with that key. It
// returns the previous value.
func editRecord(t *testing.T, dir, prefix string, edit func(value []byte) []byte) (previous []byte) {
	t.Helper()
	db, err := pebble.Open(dir, &pebble.Options{DisableWAL: true, Logger: quietPebble{pebble.DefaultLogger}})
	if err != nil {
		t.Fatal(err)
	}
	it, err := db.NewIter(nil)
	if err != nil {
		t.Fatal(err)
	}
	key := []byte(prefix)
	if it.SeekGE(key) && bytes.HasPrefix(it.Key(), key) {
		key, previous = bytes.Clone(it.Key()), bytes.Clone(it.Value())
	}
	for _, err := range []error{it.Close(), db.Set(key, edit(bytes.Clone(previous)), pebble.NoSync), db.Flush(), db.Close()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return previous
}

// saveAsLater writes a backup of a directory that this program's backup command rejects.
func saveAsLater(t *testing.T, dir string) string {
	t.Helper()
	st, err := store.Open(dir, store.Options{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	files, file := filepath.Join(t.TempDir(), "files"), filepath.Join(t.TempDir(), "later.kama")
	meta, _ := json.Marshal(backup.Meta{Format: 1, Program: "9.0.0", Cluster: st.ClusterID(), Applied: st.Applied()})
	var b bytes.Buffer
	if err := errors.Join(st.Checkpoint(files), os.WriteFile(filepath.Join(files, "BACKUP"), meta, 0o600),
		archive.WriteDir(&b, vfs.Default, files), os.WriteFile(file, b.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestCommandsNameALaterRelease(t *testing.T) {
	t.Parallel()
	version9 := func(value []byte) []byte { return append([]byte{9}, value[1:]...) }
	for name, c := range map[string]struct {
		prefix string
		edit   func([]byte) []byte
	}{
		"format":  {"mformat", func([]byte) []byte { return []byte("kamaitachi/5") }},
		"table":   {"t", version9},
		"subject": {"s", version9},
		"row":     {"r", version9},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := importedDir(t)
			original := editRecord(t, dir, c.prefix, c.edit)
			ports := []string{"-db", dir, "-set", "server.port=0", "-set", "server.native_port=0"}
			saysNewer(t, "verify", "-db", dir)
			saysNewer(t, "backup", "-db", dir, filepath.Join(t.TempDir(), "backup.kama"))
			saysNewer(t, append([]string{"doctor"}, ports...)...)
			saysNewer(t, append([]string{"node"}, ports...)...)
			if name != "format" { // this program cannot open that store to copy it
				file := saveAsLater(t, dir)
				saysNewer(t, "verify", file)
				saysNewer(t, "restore", "-db", filepath.Join(t.TempDir(), "restored"), file)
			}
			if name == "format" || name == "table" { // doctor reads only these of a large directory
				large := filepath.Join(dir, "large")
				if err := errors.Join(os.WriteFile(large, nil, 0o600), os.Truncate(large, 2<<30)); err != nil {
					t.Fatal(err)
				}
				saysNewer(t, append([]string{"doctor"}, ports...)...)
			}
			// A program that can read the record finds everything.
			editRecord(t, dir, c.prefix, func([]byte) []byte { return original })
			if out := must(t, "verify", "-db", dir); !strings.Contains(out, "reports   1\n") {
				t.Errorf("the data has changed:\n%s", out)
			}
		})
	}
}

func TestOlderBackupJobKeepsAllBackups(t *testing.T) {
	t.Parallel()
	dir, backups := importedDir(t), t.TempDir()
	node := start(t, dir)
	must(t, "backup", "-addr", node.addrs["native"], "-keep", "1", backups)
	before := must(t, "backup", "-list", backups)
	node.stop(t)
	editRecord(t, dir, "mlater", func([]byte) []byte { return []byte{1} })
	addr := start(t, dir).addrs["native"]
	saysNewer(t, "backup", "-addr", addr, "-keep", "1", backups)
	if after := must(t, "backup", "-list", backups); after != before {
		t.Errorf("the backups are %q, and were %q", after, before)
	}
	single := filepath.Join(t.TempDir(), "single.kama")
	must(t, "backup", "-addr", addr, single) // it only compares checksums
	saysNewer(t, "restore", "-addr", addr, "-force", single)

	text, err := os.ReadFile(single)
	if err != nil {
		t.Fatal(err)
	}
	text[len("KAMASNAP")] = 2 // the version of the archive
	if err := os.WriteFile(single, text, 0o600); err != nil {
		t.Fatal(err)
	}
	saysNewer(t, "verify", single)
	saysNewer(t, "restore", "-addr", addr, "-force", single)
}
