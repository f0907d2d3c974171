package querytest

import (
	"encoding/csv"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/server"
)

// rowsBySubject returns the last cells of each row of a CSV result.
func rowsBySubject(t *testing.T, text string, cells int) map[string][]string {
	t.Helper()
	all, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	must(t, err)
	subject := slices.Index(all[0], "subject")
	rows := map[string][]string{}
	for _, row := range all[1:] {
		rows[row[subject]] = row[len(row)-cells:]
	}
	return rows
}

func TestAScreenWithOnlyADateEqualsThePanelOfTheRealisticMarket(t *testing.T) {
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 120, Days: 330, Quarters: 14, Seed: 7})
	must(t, err)
	dir := t.TempDir()
	must(t, market.WriteFiles(dir))
	n := nodes{open(t, server.Options{})}
	n.command(t, readFile(t, dir, "catalog.yaml"), "catalog", "apply", "-")
	n.command(t, readFile(t, dir, "companies.csv"), "import", "-")
	for _, table := range []string{"finance", "px"} {
		n.command(t, readFile(t, dir, table+".csv"), "import", "-", "-create", "-table", table)
	}
	query := []string{"-table", "px", "-columns", "close, pe = close / ttm(finance.eps), place = rank(pe)"}
	panel, _ := n.command(t, "", append([]string{"panel", "-from", dayText(market.Days[0]), "-to", dayText(market.LastDay())}, query...)...)
	header, _, _ := strings.Cut(panel, "\n")

	delisted, priced := 0, 0
	for i := len(market.Days) - 1; i >= 0; i -= 23 {
		day := market.Days[i]
		ofDay := header + "\n"
		for line := range strings.Lines(panel) {
			if strings.Contains(line, dayText(day)) {
				ofDay += line
			}
		}
		out, _ := n.command(t, "", append([]string{"screen", "-at", dayText(day), "-o", "csv"}, query...)...)
		screen, want := rowsBySubject(t, out, 3), rowsBySubject(t, ofDay, 3)
		if !maps.EqualFunc(screen, want, slices.Equal) {
			t.Errorf("%s: the screen is\n%v\nbut the panel has\n%v", dayText(day), screen, want)
		}
		for c := range market.Companies() {
			row, shown := screen[c.Key]
			if c.Delisted.Given && c.Delisted.Seconds <= day {
				delisted++
				if shown {
					t.Errorf("%s: the screen has %s, which was delisted on %s", dayText(day), c.Key, dayText(c.Delisted.Seconds))
				}
			} else if shown && row[1] != "" {
				priced++
			}
		}
	}
	if delisted < 10 || priced < 1000 {
		t.Errorf("only %d delisted stocks and %d P/Es were checked", delisted, priced)
	}
}
