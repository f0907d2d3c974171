package querytest

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestLibraryFindsTheSettingsOfTheRealisticMarket(t *testing.T) {
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 40, Days: 330, Quarters: 14, Seed: 7})
	must(t, err)
	dir := t.TempDir()
	must(t, market.WriteFiles(dir))
	for name, start := range map[string]func(*testing.T) nodes{
		"short of memory": func(t *testing.T) nodes {
			return nodes{open(t, server.Options{ReplyBytes: -1, BlockBytes: -1, Engine: engine.Options{HistoryBytes: 1, ColumnBytes: 1, OrderBytes: 1}})}
		},
		"on shards": func(t *testing.T) nodes { return openShards(t, 2) },
	} {
		t.Run(name, func(t *testing.T) {
			m, n := asTraded(t, market, dir), start(t)
			m.reports = "filings"
			n.command(t, m.tables["finance"], "import", "-", "-create", "-table", m.reports, "-placement", "split")
			n.command(t, m.tables["px"], "import", "-", "-create", "-table", m.prices, "-placement", "split")
			n.command(t, readFile(t, dir, "companies.csv"), "import", "-", "-table", m.prices)
			n.command(t, readFile(t, dir, "fx.csv"), "import", "-", "-create", "-table", "fx", "-cadence", "day")
			out, messages := n.command(t, "", "catalog", "library", "all", "-apply", "-benchmark", generator.WorldIndex)
			expectSaid(t, out+messages, "!do this", "!warning")
			present := map[string]int{}
			for i := len(market.Days) - 1; i >= 0; i -= 61 {
				m.compare(t, n, market, market.Days[i], present)
			}
			for _, name := range m.columns() {
				if present[name] < 10 {
					t.Errorf("%s has only %d values", name, present[name])
				}
			}
		})
	}
}
