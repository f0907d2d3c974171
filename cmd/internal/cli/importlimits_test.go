package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// csvOf writes a file with a header and one line for each number from first to before end.
func csvOf(t *testing.T, header, format string, first, end int) string {
	t.Helper()
	text := []byte(header + "\n")
	for i := first; i < end; i++ {
		text = fmt.Appendf(text, format+"\n", i)
	}
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func longSeries(t *testing.T, first, end int) string {
	return csvOf(t, "subject,report_date,x", "long,15%08d,1", first, end)
}

// importTarget imports into the table t of one destination.
type importTarget struct {
	t     *testing.T
	flags []string
}

func nodeTarget(t *testing.T, o server.Options) (importTarget, *server.Node) {
	t.Helper()
	o.Dir, o.Listen = t.TempDir(), "127.0.0.1:0"
	n, err := server.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return importTarget{t, []string{"-addr", n.Addr().String()}}, n
}

func (i importTarget) pipe(stdin string, args ...string) (status int, output string) {
	var out bytes.Buffer
	args = append(append([]string{"import", "-table", "t", "-create"}, i.flags...), args...)
	status = Main(args, Streams{In: strings.NewReader(stdin), Out: &out, Err: &out, Program: "kamaitachi"})
	return status, out.String()
}

// completes checks that both the dry run and the import succeed.
func (i importTarget) completes(path, want string) {
	i.t.Helper()
	for _, dry := range []string{"-dry-run=true", "-dry-run=false"} {
		if status, out := i.pipe("", path, dry); status != 0 || !strings.Contains(out, want) {
			i.t.Errorf("%s: status %d, want %q in: %s", dry, status, want, out)
		}
	}
}

// rejects checks that both the dry run and the import fail before they write.
func (i importTarget) rejects(path, want string) {
	i.t.Helper()
	for _, dry := range []string{"-dry-run=true", "-dry-run=false"} {
		if status, out := i.pipe("", path, dry); status != 1 || !strings.Contains(out, want) || !strings.Contains(out, "the check stopped") {
			i.t.Errorf("%s: status %d, want %q from the check in: %s", dry, status, want, out)
		}
	}
}

func onlineAndOffline(t *testing.T, test func(*testing.T, importTarget)) {
	t.Run("online", func(t *testing.T) {
		target, _ := nodeTarget(t, server.Options{})
		test(t, target)
	})
	t.Run("offline", func(t *testing.T) { test(t, importTarget{t, []string{"-db", filepath.Join(t.TempDir(), "db")}}) })
}

func TestImportChecksReportsPerSubjectFirst(t *testing.T) {
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		target.rejects(longSeries(t, 0, 100_001), `"long" would have 100001 reports in table "t" (0 are stored)`)
		target.completes(longSeries(t, 0, 99_000), "(99000 new")
		target.rejects(longSeries(t, 98_000, 100_001), "would have 100001 reports in table \"t\" (99000 are stored)")
		target.completes(longSeries(t, 90_000, 99_500), "(500 new, 0 changed, 9000 unchanged")
		if status, out := target.pipe("", "-dry-run", longSeries(t, 99_500, 99_800), longSeries(t, 99_700, 100_001)); status != 1 ||
			!strings.Contains(out, "would have 100001 reports") {
			t.Errorf("two files that exceed the limit together: status %d, %s", status, out)
		}
		target.completes(longSeries(t, 99_500, 100_000), "(500 new")
		target.rejects(longSeries(t, 0, 1), "leaves no room")
	})
}

func TestImportChecksVersionsAndTagsFirst(t *testing.T) {
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		versions := func(first, end int) string {
			return csvOf(t, "subject,effective,name", "é,%[1]d-01-01,n%[1]d", first, end)
		}
		target.rejects(versions(1000, 2025), "would have 1025 dated versions")
		target.completes(versions(1000, 1900), "900 rows with only attributes")
		target.completes(versions(1000, 2000), "1000 rows with only attributes")
		target.rejects(versions(2000, 2025), "would have 1025 dated versions (1000 are stored)")

		tags := func(kind string) string {
			texts := "t%d"
			for i := range 599 {
				texts += fmt.Sprint(";", i)
			}
			return csvOf(t, "subject,tag."+kind, "tagged,"+texts, 0, 1)
		}
		target.completes(tags("a"), "1 rows with only attributes")
		target.completes(tags("a"), "1 rows with only attributes")
		target.rejects(tags("b"), "would have 1200 tags")
	})
}

func TestImportChecksTablesFirst(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	var w protocol.PutTables
	for i := range protocol.MaxTables {
		w.Tables = append(w.Tables, protocol.Table{Name: fmt.Sprint("t", i)})
	}
	if _, err := n.PutTables(t.Context(), &w); err != nil {
		t.Fatal(err)
	}
	target.rejects(longSeries(t, 0, 1), "1024 tables already exist")
}

func TestImportFitsTheRequestSizeOfTheNode(t *testing.T) {
	var o server.Options
	o.Limits.MaxRequest = 16 << 10
	target, _ := nodeTarget(t, o)
	target.completes(csvOf(t, "subject,name,report_date,x", "subject-%d,a name,2023,1", 0, 5_000), "(5000 new")
	long := strings.Repeat("x", protocol.MaxTextLen)
	target.rejects(csvOf(t, "subject,name,status,category,tag.a", "s%d"+strings.Repeat(","+long, 4), 0, 1), "limits.max_request")
}

func TestImportChecksMemoryFirst(t *testing.T) {
	var o server.Options
	o.Engine.HeapBytes = 1 << 20
	target, _ := nodeTarget(t, o)
	subjects := func(n int) string { return csvOf(t, "subject,report_date,x", "s%d,2023,1", 0, n) }
	target.rejects(subjects(5_000), "raise memory.limit")
	target.completes(subjects(2_000), "(2000 new")
	target.completes(subjects(2_000), "2000 unchanged")
}

func TestCheckReadsAPipeTwice(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	good, err := os.ReadFile(longSeries(t, 0, 10_000))
	if err != nil {
		t.Fatal(err)
	}
	bad, temporary := string(good)+"long,2023,many\n", t.TempDir()
	t.Setenv("TMPDIR", temporary)
	var c protocol.Catalog
	if status, out := target.pipe(bad, "-", "-check"); status != 1 || n.Catalog(t.Context(), &c) != nil || len(c.Tables) != 0 {
		t.Errorf("-check of a bad pipe: status %d, %d tables: %s", status, len(c.Tables), out)
	}
	if status, out := target.pipe(string(good), "-", "-check"); status != 0 || !strings.Contains(out, "(10000 new") {
		t.Errorf("-check of a good pipe: status %d: %s", status, out)
	}
	if status, out := target.pipe(bad, "-"); status != 1 || !strings.Contains(out, "-check checks all of it") {
		t.Errorf("a bad pipe: status %d: %s", status, out)
	}
	if status, out := target.pipe("", "-", "-check", "-partial"); status != 2 {
		t.Errorf("-check -partial: status %d: %s", status, out)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) != 0 {
		t.Errorf("temporary files are left: %v, %v", left, err)
	}
}

func TestSubjectRenameJoinsAChangedCode(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	if status, out := target.pipe("subject,report_date,revenue\n830932.BJ,2023,100\n920932.BJ,2024,120\n", "-"); status != 0 {
		t.Fatal(out)
	}
	const rename = "subject rename 830932.BJ 920932.BJ "
	for _, step := range []struct {
		args   string
		status int
		want   string
	}{
		{rename + "-yes", 1, "(-join)"},
		{rename + "-join -dry-run", 0, "would join 1 reports with 1 values"},
		{rename + "-join", 2, "confirm with -yes"},
		{rename + "-join -yes", 0, "joined 1 reports"},
		{rename + "-join -yes", 1, `"830932.BJ" was renamed to "920932.BJ"`},
		{"screen -table t -columns growth=yoy(revenue)", 0, "0.2"},
	} {
		status, out, errs := run(t, nil, append(strings.Fields(step.args), target.flags...)...)
		if status != step.status || !strings.Contains(out+errs, step.want) {
			t.Errorf("%s: status %d, want %d and %q in: %s%s", step.args, status, step.status, step.want, out, errs)
		}
	}
}
