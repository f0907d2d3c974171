package bundled

import "github.com/kamaitachi/kamaitachi/protocol"

// Screens returns example screens for the data set. They use the formulas of its mapping.
func Screens() []protocol.SavedScreen {
	screen := func(name, title, where string, columns ...protocol.ScreenColumn) protocol.SavedScreen {
		key := columns[0].As
		if key == "" {
			key = columns[0].Of
		}
		return protocol.SavedScreen{Name: name, Title: title, Screen: protocol.Screen{Topic: "us_listed", Where: where,
			Columns: columns, Sort: []protocol.ScreenKey{{Of: key}}, Limit: 100}}
	}
	type column = protocol.ScreenColumn
	revenue, earnings := column{Of: "revenue_ttm"}, column{Of: "earnings_ttm"}
	margin, growth := column{Of: "net_margin"}, column{Of: "revenue_growth"}
	return []protocol.SavedScreen{
		screen("large_profitable", "large and profitable", "revenue_ttm > 10e9 and net_margin > 10% and return_on_equity > 15%",
			revenue, earnings, margin, column{Of: "return_on_equity"}, growth),
		screen("fast_growth", "fast growth", "revenue_growth > 20% and revenue_ttm > 1e9 and earnings_ttm > 0",
			growth, revenue, earnings, margin),
		screen("cash_generators", "cash generators", "operating_cash > 1e9 and current_ratio > 1.5",
			column{As: "operating_cash", Of: "ttm(cash_flow_op)"}, earnings, revenue, column{Of: "current_ratio"}),
	}
}
