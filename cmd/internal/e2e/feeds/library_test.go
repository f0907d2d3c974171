//go:build unix

package feeds_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// The example's views compute the expected figures in PostgreSQL alone.
func TestInitAndTheLibraryGiveTheTrueFigures(t *testing.T) {
	psql := need.Program(t, "psql")
	example, err := filepath.Abs("../../../../examples/screener")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(example, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	w := postgres(t, read("schema.sql"))
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 60, Days: 300})
	if err != nil {
		t.Fatal(err)
	}
	load := exec.CommandContext(t.Context(), psql, w.url, "-f", filepath.Join(example, "load.sql"))
	load.Dir, load.Env = t.TempDir(), append(os.Environ(), "PGPASSWORD="+dbtest.Password)
	if err := market.WriteFiles(filepath.Join(load.Dir, "market")); err != nil {
		t.Fatal(err)
	}
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	f := w.launch("-config", w.proposedFile())
	for _, feed := range []string{"daily_bar", "financial_statement", "stock_split"} {
		f.says(`"the table equals the source" feed=` + feed)
	}

	out := w.run(0, words("catalog library all -apply"),
		"financial_statement: -splits stock_split.ratio revenue=ytd net_income=ytd eps=ytd,per_share shares=stock,shares",
		"daily_bar: -splits stock_split.ratio close=per_share volume=shares dividend=per_share")
	if strings.Contains(out, "warning") || strings.Contains(out, "do this") {
		t.Errorf("the command leaves something to do:\n%s", out)
	}

	// The first statement of the views is for the example's own role.
	w.db.Exec(strings.Replace(read("test/expected.sql"), "ALTER ROLE app SET jit = off", "ALTER DATABASE "+w.db.Name+" SET jit = off", 1))
	const listed = " FROM stock WHERE status = 'listed'"
	if n := w.db.Exec("SELECT count(*) > 2 FROM stock_split WHERE listing_id IN (SELECT id" + listed + ")"); n[0][0] != "t" {
		t.Fatal("the market has too few splits")
	}
	w.screenEquals(`SELECT key, name, pe, market_cap_usd, pb, dividend_yield, 1 + return_1d, 1 + return_1m, 1 + return_1y`+listed+
		` ORDER BY key COLLATE "C"`, "daily_bar", "pe, market_cap, pb, dividend_yield, d = 1 + return_1d, m = 1 + return_1m, y = 1 + return_1y",
		`status = "listed"`, "-limit", "100")
	w.run(0, words("catalog library all -apply"), "\nno changes\n")
}
