package generator

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// IsMarket reports whether a file with these indicators and this first subject is a generated
// market. CSV has no place for formulas, so an import recognizes the market to offer them.
func IsMarket(indicators []string, firstSubject string) bool {
	n := len(marketIndicators)
	return firstSubject == subjectKey(1) && len(indicators) >= n && slices.Equal(indicators[:n], marketIndicators)
}

// Formulas returns the formulas of a generated market, in which operating_income is the revenue.
// Their names differ from those of the bundled filings, which may share its table.
func Formulas() []protocol.Formula {
	return []protocol.Formula{
		{ID: "income_ttm", Expression: "ttm(operating_income)", Title: "operating income, twelve months", Unit: "currency"},
		{ID: "profit_ttm", Expression: "ttm(net_profit)", Title: "net profit, twelve months", Unit: "currency"},
		{ID: "profit_margin", Expression: "profit_ttm / income_ttm", Title: "net profit margin, twelve months", Format: "0.0%"},
		{ID: "income_growth", Expression: "yoy(income_ttm)", Title: "growth of operating income, year on year", Format: "0.0%"},
	}
}
