package cli

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestEveryShippedDefinitionIsKnownAsSuch(t *testing.T) {
	mapping, err := dataset.LoadMapping(bundled.Name)
	if err != nil {
		t.Fatal(err)
	}
	table := &protocol.Table{Name: "t", Formulas: append(generator.Formulas(), mapping.Formulas()...), Screens: bundled.Screens()}
	if known := shipped.Lost([]*protocol.Table{table}, nil); len(known) != len(table.Formulas)+len(table.Screens) {
		t.Errorf("internal/query/shipped knows only these: %v", known)
	}
}

func TestShippedFormulasGiveWay(t *testing.T) {
	_, market, _ := run(t, nil, "generate", "-subjects", "2", "-quarters", "8")
	const own = "subject,report_date,income_ttm\n33:00000001,2030-12-31,7\n"
	const lost = "conflicts with it: formula income_ttm, formula profit_margin, formula income_growth\n"
	withMarket := func() script {
		s := newScript(t)
		s.pipe(market, 0, "import - -create -table m")
		s.ok("catalog set -table m operating_income=flow net_profit=flow", "!conflicts")
		s.pipe(market, 0, "import - -table m", "new formulas")
		return s
	}
	for _, line := range []string{"import - -table m -create", "import - -table m -create -check", "import - -table m -create -mirror -yes",
		"catalog set -table m operating_income=stock", "delete -table m -indicator operating_income -yes"} {
		s := withMarket()
		s.pipe(own, 0, line+" -dry-run", lost)
		s.ok("catalog formulas", "income_growth")
		s.pipe(own, 0, line, lost)
		s.ok("catalog formulas", "profit_ttm", "!income_growth", "!profit_margin")
	}
	withMarket().ok("catalog set -table m -cadence day", "formula profit_ttm")

	for _, adopt := range []string{"catalog define -table m mine=2*profit_margin", "catalog save mine income_ttm>0 -table m",
		"catalog set -table m income_ttm -title mine"} {
		s := withMarket()
		s.ok(adopt)
		s.pipe(own, 1, "import - -table m -create", "income_ttm", "!conflicts")
		s.pipe("", 1, "delete -table m -indicator operating_income -yes", "needs indicator", "!conflicts")
		s.ok("catalog formulas", "income_growth")
	}
	s := withMarket()
	s.ok("catalog define -table m mine=2*profit_ttm")
	s.pipe("", 1, "catalog set -table m -cadence day", "profit_ttm", "!income_ttm")

	offline, db := script{t: t}, " -db "+t.TempDir()
	offline.pipe(market, 0, "import -"+db, "new formulas")
	offline.pipe(own, 0, "import - -create"+db, lost)
}
