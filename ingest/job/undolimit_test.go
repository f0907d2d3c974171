package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// undoWatcher is a data directory, and a Reporter that notes the warnings about the undo's limit.
type undoWatcher struct {
	destination.Target
	t        *testing.T
	dir      string
	shards   int
	unlisted bool
	warned   []string // Each has the name of the file, and the reports that the import had written.
	before   int      // The number of imports before the current one.
}

func newUndoWatcher(t *testing.T) *undoWatcher {
	local, err := destination.OpenLocal(filepath.Join(t.TempDir(), "db"), false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { local.Close() })
	return &undoWatcher{Target: local, t: t, dir: t.TempDir(), shards: 1}
}

func (u *undoWatcher) Shards(context.Context) int { return u.shards }

func (u *undoWatcher) Imports(ctx context.Context) ([]protocol.Import, error) {
	if u.unlisted {
		return nil, protocol.ErrForbidden
	}
	return u.Target.Imports(ctx)
}

func (u *undoWatcher) Warnf(path, format string, _ ...any) {
	if strings.Contains(format, "kept for its undo") {
		u.warned = append(u.warned, fmt.Sprint(filepath.Base(path), " after ", u.current().Reports))
	}
}

func (*undoWatcher) Infof(string, string, ...any)                              {}
func (*undoWatcher) Meter(label string) *progress.Meter                        { return progress.NewMeter(io.Discard, label) }
func (*undoWatcher) Reject(*dataset.RowError)                                  {}
func (*undoWatcher) EndRejects(string)                                         {}
func (*undoWatcher) Summary(string, *protocol.Table, *importer.Summary, error) {}
func (*undoWatcher) Mirrored(string, *importer.MirrorSummary)                  {}

// current returns the record of the last import, which is zero until it has written something.
func (u *undoWatcher) current() protocol.Import {
	list, _ := u.Target.Imports(u.t.Context())
	if len(list) == u.before {
		return protocol.Import{}
	}
	return list[len(list)-1]
}

// file writes 5,000 reports, which take more than one batch, of ten subjects with the file's name.
func (u *undoWatcher) file(name, columns, values string) string {
	text := []byte("subject,report_date," + columns + "\n")
	for n := range 5_000 {
		text = fmt.Appendf(text, "%s%d,%s,%s\n", name[:1], n/500, protocol.AppendDay(nil, int64(19_000+n%500)*protocol.SecondsPerDay), values)
	}
	path := filepath.Join(u.dir, name)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		u.t.Fatal(err)
	}
	return path
}

func (u *undoWatcher) files(values string) []string {
	return []string{u.file("a", "x,y", values), u.file("b", "x,y", values), u.file("c", "x,y", values)}
}

// load imports files under a limit that only the forecast knows, and returns the warnings and
// the refusal.
func (u *undoWatcher) load(o Options, limit int, paths ...string) string {
	u.t.Helper()
	list, _ := u.Target.Imports(u.t.Context())
	o.Table, o.Create, o.Yes, u.warned, u.before = "t", true, true, nil, len(list)
	job := New(o, paths, &Sources{}, u, u)
	job.undoLimit.own = limit
	if err := job.Load(u.t.Context(), nil); errors.Is(err, ErrUndoLimit) {
		u.warned = append(u.warned, fmt.Sprint("refused ", filepath.Base(paths[job.done]), " after ", u.current().Reports))
	} else if err != nil {
		u.t.Fatal(err)
	}
	return strings.Join(u.warned, ", ")
}

func TestTheUndoLimitStopsBeforeItsFile(t *testing.T) {
	u := newUndoWatcher(t)
	u.load(Options{Layout: Layout{Placement: "split"}}, protocol.MaxUndoBytes, u.files("1,1")...)
	u.load(Options{}, protocol.MaxUndoBytes, u.files("2,2")...)
	size := u.current().UndoBytes
	for n, c := range []struct {
		name          string
		o             Options
		limit, shards int
		unlisted      bool
		want          string
	}{
		{name: "enough room", limit: size * 106 / 100},
		{name: "the last file", limit: size * 99 / 100, want: "refused c after 10000"},
		{name: "the middle file", limit: size / 2, want: "refused b after 5000"},
		{name: "a restricted user", limit: size / 2, unlisted: true, want: "refused b after 5000"},
		{name: "a dry run", o: Options{DryRun: true}, limit: size / 2, want: "refused b after 0"},
		{name: "a dry run with enough room", o: Options{DryRun: true}, limit: size * 106 / 100},
		{name: "three shards", o: Options{DryRun: true}, limit: size / 2, shards: 3},
		{name: "without undo", o: Options{NoUndo: true}, limit: size / 100},
		{name: "no check", o: Options{Partial: true}, limit: size / 100, want: "a after 0"},
	} {
		u.shards, u.unlisted = max(c.shards, 1), c.unlisted
		if got := u.load(c.o, c.limit, u.files(fmt.Sprint(n+3, ",", n+3))...); got != c.want {
			t.Errorf("%s: warned of %q, want %q", c.name, got, c.want)
		}
	}
}

func TestReportsThatNeedNoUndoRecordAreNoWarning(t *testing.T) {
	const limit = 10_000
	u := newUndoWatcher(t)
	for _, c := range []struct {
		name  string
		paths []string
	}{
		{"a new table", []string{u.file("a1", "x", "1"), u.file("a2", "y", "2")}},
		{"the same reports", []string{u.file("a1", "x", "1"), u.file("a2", "y", "2")}},
		{"reports that an earlier file has created", []string{u.file("b1", "x", "1"), u.file("b2", "y", "2")}},
	} {
		if got := u.load(Options{}, limit, c.paths...); got != "" || u.current().UndoBytes > limit {
			t.Errorf("%s: warned of %q, with %d bytes", c.name, got, u.current().UndoBytes)
		}
	}
}

func TestAnImportThatOverwritesNothingPassesTheUndoLimit(t *testing.T) {
	u := newUndoWatcher(t)
	if got := u.load(Options{}, 100, u.file("a", "x,name", "1,Alder")); got != "a after 0" {
		t.Errorf("a first load with names: %q", got)
	}
	if got := u.load(Options{}, 10_000, u.file("a", "y", "2")); got != "a after 0" {
		t.Errorf("a new column: %q", got)
	}
}

func TestAMirrorStopsAtTheUndoLimitBeforeItWrites(t *testing.T) {
	u := newUndoWatcher(t)
	mirror := func(limit int) string {
		u.load(Options{}, protocol.MaxUndoBytes, u.files("1,1")...)
		return u.load(Options{Mirror: true}, limit, u.file("a", "x,y", "2,"))
	}
	mirror(protocol.MaxUndoBytes)
	size := u.current().UndoBytes
	if fits, exceeds := mirror(size*106/100), mirror(size*99/100); fits != "" || exceeds != "refused a after 0" {
		t.Errorf("with enough room, warned of %q; without, of %q", fits, exceeds)
	}
}
