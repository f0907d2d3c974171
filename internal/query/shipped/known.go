package shipped

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// signature identifies a definition. A catalog does not record who wrote one, so it counts as
// shipped while its name, its expression or condition, and its title are unchanged.
type signature struct{ name, text, title string }

// known lists what any release has shipped, each after the formulas that it reads. Stores keep
// these, so no entry may be changed or removed.
var known = []signature{
	{"income_ttm", "ttm(operating_income)", "operating income, twelve months"},
	{"profit_ttm", "ttm(net_profit)", "net profit, twelve months"},
	{"profit_margin", "profit_ttm / income_ttm", "net profit margin, twelve months"},
	{"income_growth", "yoy(income_ttm)", "growth of operating income, year on year"},

	{"revenue_ttm", "ttm(operating_revenue)", "revenue, twelve months"},
	{"earnings_ttm", "ttm(parent_holder_net_profit)", "net income, twelve months"},
	{"net_margin", "earnings_ttm / revenue_ttm", "net margin, twelve months"},
	{"operating_margin", "ttm(operating_income) / revenue_ttm", "operating margin, twelve months"},
	{"revenue_growth", "yoy(revenue_ttm)", "revenue growth, year on year"},
	{"return_on_equity", "if(equity > 0, earnings_ttm / equity, missing)", "return on equity, twelve months"},
	{"current_ratio", "cur_assets / cur_liab", "current ratio"},

	{"large_profitable", "revenue_ttm > 10e9 and net_margin > 10% and return_on_equity > 15%", "large and profitable"},
	{"fast_growth", "revenue_growth > 20% and revenue_ttm > 1e9 and earnings_ttm > 0", "fast growth"},
	{"cash_generators", "operating_cash > 1e9 and current_ratio > 1.5", "cash generators"},
}

// definitionsOf returns the definitions of a table that are as they were shipped, and the others.
func definitionsOf(t *protocol.Table) (unchanged, others Definitions) {
	unchanged = make(Definitions, len(known))
	add := func(s signature, screen bool, texts ...string) {
		d := Definition{Table: t.Name, Name: s.name, screen: screen, words: wordsOf(append(texts, s.text)...)}
		if i := slices.Index(known, s); i >= 0 {
			unchanged[i] = d
		} else {
			others = append(others, d)
		}
	}
	for _, f := range t.Formulas {
		add(signature{f.ID, f.Expression, f.Title}, false)
	}
	for i := range t.Screens {
		s := &t.Screens[i]
		texts := slices.Collect(screenoption.Expressions(&s.Screen))
		for _, column := range s.Screen.Columns {
			texts = append(texts, column.Of)
		}
		for _, key := range s.Screen.Sort {
			texts = append(texts, key.Of)
		}
		add(signature{s.Name, s.Screen.Where, s.Title}, true, texts...)
	}
	return slices.DeleteFunc(unchanged, func(d Definition) bool { return d.Name == "" }), others
}
