package e2e_test

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// legacyFile returns a legacy database with these incomes in the periods of a fiscal year that ends
// in June. 0 omits a period.
func legacyFile(t *testing.T, incomes ...int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "finance.db")
	referenceFile(t, path)
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for q, end := range []string{"2022-09-30", "2022-12-31", "2023-03-31", "2023-06-30"} {
		_, err := db.Exec(`insert into finance_data(subject_key, end_date, period, operating_income, parent_holder_net_profit)
			select '33:' || value, ?1, ?2, ?3, -?3 / 10 from json_each('[2, 3]') where ?3 > 0`, end, fmt.Sprint(596004-q), incomes[q])
		if err != nil {
			t.Fatal(err)
		}
	}
	return path
}

// importLegacy checks what an import says about year-to-date values.
func importLegacy(t *testing.T, want string, args ...string) {
	t.Helper()
	if out := wantOutput(t, 0, want, append([]string{"import"}, args...)...); want == "" && strings.Contains(out, "look year to date") {
		t.Fatalf("import %q:\n%s", args, out)
	}
}

// runAdvice runs the command that follows "run: " in the output of another.
func runAdvice(t *testing.T, out string) {
	t.Helper()
	_, command, found := strings.Cut(out, "run: kamaitachi ")
	if !found {
		t.Fatalf("no command is advised:\n%s", out)
	}
	command, _, _ = strings.Cut(command, "\n")
	must(t, strings.Fields(strings.ReplaceAll(command, "'", ""))...)
}

func wantTrailing(t *testing.T, addr, table, want string) {
	t.Helper()
	got := must(t, "screen", "-addr", addr, "-table", table, "-subjects", "33:2", "-o", "csv",
		"-columns", "operating_income, ttm(operating_income), ttm(parent_holder_net_profit)")
	if !strings.HasSuffix(strings.TrimSpace(got), want) {
		t.Errorf("want %s:\n%s", want, got)
	}
}

func TestLegacyImportSetsTheKindOfYearToDateValues(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), legacyFile(t, 100, 230, 310, 400)
	must(t, "import", "-db", dir, fileIn(t, t.TempDir(), "assets.csv", "subject,report_date,assets\n33:2,2023-06-30,9\n"))
	importLegacy(t, "in 6 of 6 steps", "-db", dir, "-dry-run", file)
	importLegacy(t, "would become ytd", "-db", dir, "-dry-run", file)
	importLegacy(t, "is now ytd", "-db", dir, file)
	addr := start(t, dir).addrs["native"]
	wantTrailing(t, addr, "finance", ",400,400,-40")
	importLegacy(t, "", "-addr", addr, file)
	for _, flag := range []string{"mirror", "partial"} {
		importLegacy(t, "is now ytd", "-addr", addr, "-create", "-table", flag, "-"+flag, file)
		wantTrailing(t, addr, flag, ",400,400,-40")
	}
}

func TestLegacyImportLeavesOtherKindsAlone(t *testing.T) {
	t.Parallel()
	addr := start(t, t.TempDir()).addrs["native"]
	importLegacy(t, "", "-addr", addr, "-dry-run", legacyFile(t, 100, 105, 110, 430))
	importLegacy(t, "", "-addr", addr, "-dry-run", legacyFile(t, 100, 300, 50, 550))
	importLegacy(t, "would become ytd", "-addr", addr, "-dry-run", legacyFile(t, 0, 200, 0, 400))
	importLegacy(t, "", "-addr", addr, legacyFile(t, 100, 110, 120, 130))
	wantTrailing(t, addr, "finance", ",130,460,-46")

	totals := legacyFile(t, 100, 200, 300, 400)
	out := wantOutput(t, 1, "nothing was written", "import", "-addr", addr, totals)
	wantTrailing(t, addr, "finance", ",130,460,-46")
	importLegacy(t, "", "-addr", addr, "-keep-kinds", totals)
	wantTrailing(t, addr, "finance", ",400,1000,-100")
	runAdvice(t, out)
	importLegacy(t, "", "-addr", addr, totals)
	wantTrailing(t, addr, "finance", ",400,400,-40")
}
