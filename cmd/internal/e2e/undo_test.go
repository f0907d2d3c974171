package e2e_test

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

const (
	undoFirst  = "subject,report_date,name,revenue,profit\nA,2023-12-31,Alpha,100,10\nB,2023-12-31,Beta,200,20\n"
	undoSecond = "subject,report_date,name,revenue\nA,2023-12-31,Wrong,111\nB,2023-12-31,Beta,222\nC,2023-12-31,Gamma,300\n"
	undoneText = "restored 2 reports and 1 subjects, removed 1 reports and 1 subjects, and left 0 reports and 0 subjects"
)

var undoHint = regexp.MustCompile(`; kamaitachi import -undo ([0-9a-f]{32}) undoes it\n`)

// importRows imports rows into the table t, and returns the id that undoes it.
func importRows(t *testing.T, rows string, flags ...string) string {
	t.Helper()
	said := must(t, append([]string{"import", "-create", "-table", "t", writeRows(t, rows)}, flags...)...)
	found := undoHint.FindStringSubmatch(said)
	if found == nil {
		t.Fatalf("the import names no undo: %s", said)
	}
	return found[1]
}

func TestUndoOfAStoppedNode(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	export := func() string { return must(t, "export", "-db", dir, "-table", "t") }
	first := importRows(t, undoFirst, "-db", dir)
	before := export()
	id := importRows(t, undoSecond, "-db", dir, "-replace")
	imported := export()
	if said := must(t, "import", "-db", dir, "-list"); !strings.Contains(said, id+"  ") || strings.Contains(said, "no undo") {
		t.Errorf("the imports are\n%s", said)
	}
	if said := must(t, "import", "-db", dir, "-undo", id, "-dry-run"); !strings.HasPrefix(said, "would restore 2 reports and 1 subjects") {
		t.Errorf("the dry run says %q", said)
	}
	for want, args := range map[string][]string{"confirm with -yes": {"-db", dir, "-undo", id}, "32 hexadecimal": {"-db", dir, "-undo", "1d"},
		"take no file": {"-db", dir, "-undo", id, "a.csv"}, "unknown import": {"-db", dir, "-undo", strings.Repeat("1", 32)},
		"data-missing": {"-db", dir + "-missing", "-undo", id}, "the newer import " + id: {"-db", dir, "-undo", first, "-dry-run"}} {
		if status, _, errs := run(t, append([]string{"import"}, args...)...); status == 0 || !strings.Contains(errs, want) {
			t.Errorf("%q: status %d, want %q in %q", args, status, want, errs)
		}
	}
	if got := export(); got != imported || got == before {
		t.Fatalf("before the undo the table is\n%s", got)
	}
	if said := must(t, "import", "-db", dir, "-undo", id, "-yes"); !strings.Contains(said, undoneText) {
		t.Errorf("the undo says %q", said)
	}
	if got := export(); got != before {
		t.Errorf("after the undo the table is\n%s\nwant\n%s", got, before)
	}
	must(t, "verify", "-db", dir)
}

// What an import replaced is restored with a backup, reaches all nodes in its snapshot, and leaves
// the value that a later write changed.
func TestUndoInAClusterAfterARestore(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	gateway, master := c.StartGateway(), c.Master()
	c.Within("the gateway is ready", gateway.Ready)
	importRows(t, undoFirst, "-addr", gateway.Native)
	id := importRows(t, undoSecond, "-addr", gateway.Native, "-replace")
	const correction = `{"table":"t","rows":[{"subject":"B","report_date":"2023-12-31","revenue":250}]}`
	if status, body := master.Post("/api/v2/rows", correction); status != http.StatusOK {
		t.Fatalf("the later write: %d %s", status, body)
	}
	backup := filepath.Join(t.TempDir(), "backup.kama")
	must(t, "backup", "-addr", master.Native, backup)
	const counts = "restored 2 reports and 1 subjects, removed 1 reports and 1 subjects, and left 1 reports and 0 subjects"
	if said := must(t, "import", "-addr", gateway.Native, "-undo", id, "-yes"); !strings.Contains(said, counts) {
		t.Errorf("the undo says %q", said)
	}
	must(t, "restore", "-addr", master.Native, "-force", backup)
	c.Level()
	if _, got := clustertest.Ask(gateway.HTTP, http.MethodGet, "/api/v2/imports", ""); strings.Count(got, `"undo":"available"`) != 2 {
		t.Errorf("after the restore the imports are %s", got)
	}
	_, got := c.Slaves()[0].Post("/api/v2/imports/undo", `{"import":"`+id+`"}`)
	if !strings.Contains(got, `"restored":2,"removed":1,"left":1,"restored_subjects":1,"removed_subjects":1,"left_subjects":0`) {
		t.Errorf("the undo after the restore: %s", got)
	}
	c.Level()
	for _, n := range c.Nodes {
		got := must(t, "export", "-addr", n.Native, "-table", "t")
		if !strings.Contains(got, ",100,10\n") || !strings.Contains(got, ",250,20\n") || !strings.Contains(got, "Alpha") || strings.Contains(got, "\nC,") {
			t.Errorf("node %s has\n%s", n.Native, got)
		}
	}
}

// The imports of a backup come from a longer log than that of the node that restores it.
func TestAnImportAfterARestoreIsTheNewest(t *testing.T) {
	t.Parallel()
	dir, backup := filepath.Join(t.TempDir(), "db"), filepath.Join(t.TempDir(), "backup.kama")
	for range 24 { // more than are kept
		importRows(t, undoFirst, "-db", dir)
	}
	must(t, "backup", "-db", dir, backup)
	node := start(t, filepath.Join(t.TempDir(), "db"))
	must(t, "restore", "-addr", node.addrs["native"], backup)
	id := importRows(t, undoSecond, "-addr", node.addrs["native"], "-replace")
	if said := must(t, "import", "-addr", node.addrs["native"], "-undo", id, "-yes"); !strings.Contains(said, undoneText) {
		t.Errorf("the undo says %q", said)
	}
}

func TestStoredJournalsOpen(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "undo")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	for _, node := range []*process{killed, restored} {
		addr := node.addrs["native"]
		imports := strings.Split(strings.TrimSpace(must(t, "import", "-addr", addr, "-list")), "\n")
		must(t, "import", "-addr", addr, "-yes", "-undo", strings.Fields(imports[len(imports)-1])[0])
		if got, want := must(t, "export", "-addr", addr, "-table", "t"), string(read(t, filepath.Join(formats, "rows.csv"))); got != want {
			t.Errorf("after the undo the table is\n%s\nwant\n%s", got, want)
		}
	}
}
