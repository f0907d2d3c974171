package generator

import (
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The tables of a Live market.
const (
	LivePrices  = "prices"
	LiveFilings = "filings"
)

const liveTopic = "fictional_market"

// Parts of the names of a Live market. Each pair of syllables names one company.
var (
	nameStarts = [...]string{"Ambr", "Brel", "Corv", "Drav", "Elsk", "Fenn", "Grov", "Halv", "Isk", "Jorv", "Kelm", "Lorn", "Murv", "Nesk", "Orl",
		"Pelv", "Quor", "Rusk", "Tarv", "Vosk"}
	nameEnds = [LiveCompanies / len(nameStarts)]string{"adine", "amere", "anthe", "avane", "edale", "ellon", "enwick", "ethra", "ionne", "ivale",
		"olith", "omar", "orra", "undel", "yria"}
	sectors = [...]struct {
		name   string
		trades [3]string
	}{
		{"Technology", [...]string{"Software", "Systems", "Optics"}}, {"Health care", [...]string{"Pharma", "Medical", "Labs"}},
		{"Financials", [...]string{"Bank", "Insurance", "Capital"}}, {"Industrials", [...]string{"Machinery", "Logistics", "Rail"}},
		{"Consumer", [...]string{"Foods", "Stores", "Motors"}}, {"Energy", [...]string{"Petroleum", "Solar", "Power"}},
		{"Materials", [...]string{"Steel", "Chemicals", "Paper"}},
	}
)

// fictionalCompany returns company n, from 0. Its key labels it as fictional wherever it is shown.
func fictionalCompany(n int) protocol.SubjectUpdate {
	start, end, sector := nameStarts[n%len(nameStarts)], n/len(nameStarts), sectors[n%len(sectors)]
	return protocol.SubjectUpdate{Set: protocol.FieldName | protocol.FieldTopics | protocol.FieldTags, Subject: protocol.Subject{
		Key:    fmt.Sprintf("fictional:%s%02d", strings.ToUpper(start[:3]), end+1),
		Name:   start + nameEnds[end] + " " + sector.trades[n%len(sector.trades)],
		Topics: []string{liveTopic}, Tags: []protocol.Tag{{Kind: "sector", Text: sector.name}},
	}}
}

// LiveTables returns the tables of a Live market with their formulas and saved screens. Write the
// subjects first: the screens name their topic and tag.
func LiveTables() *protocol.PutTables {
	price := func(id string) protocol.Indicator {
		return protocol.Indicator{ID: id, Title: id, Unit: "USD", Kind: protocol.MeasureStock, Format: "#,##0.00"}
	}
	return &protocol.PutTables{Tables: []protocol.Table{{
		Name: LiveFilings, Cadence: protocol.CadenceQuarter, DefaultReportType: "quarter",
		Indicators: []protocol.Indicator{
			{ID: "revenue", Title: "revenue", Unit: "USD", Kind: protocol.MeasureFlow},
			{ID: "net_profit", Title: "net profit", Unit: "USD", Kind: protocol.MeasureFlow},
			{ID: "eps", Title: "earnings per share", Unit: "USD/share", Kind: protocol.MeasureFlow, Format: "0.00"},
			{ID: "shares", Title: "shares outstanding", Kind: protocol.MeasureStock},
		},
		Formulas: []protocol.Formula{
			{ID: "revenue_ttm", Expression: "ttm(revenue)", Title: "revenue, twelve months", Unit: "USD"},
			{ID: "earnings_ttm", Expression: "ttm(net_profit)", Title: "net profit, twelve months", Unit: "USD"},
			{ID: "net_margin", Expression: "earnings_ttm / revenue_ttm", Title: "net margin, twelve months", Format: "0.0%"},
			{ID: "revenue_growth", Expression: "yoy(revenue_ttm)", Title: "revenue growth, year on year", Format: "0.0%"},
		},
	}, {
		Name: LivePrices, Cadence: protocol.CadenceDay,
		Indicators: []protocol.Indicator{price("open"), price("high"), price("low"), price("close"), {ID: "volume", Title: "volume"}},
		Formulas: []protocol.Formula{ // the console opens with these columns, sorted by the first
			{ID: "market_cap", Expression: "close * filings.shares", Title: "market cap", Unit: "USD"},
			{ID: "price", Expression: "close", Title: "price", Unit: "USD", Format: "#,##0.00"},
			{ID: "change", Expression: "close / ago(close, 1d) - 1", Title: "change", Format: "0.00%"},
			{ID: "pe", Expression: "if(filings.earnings_ttm > 0, market_cap / filings.earnings_ttm, missing)", Title: "P/E", Format: "0.0"},
			{ID: "return_1y", Expression: "close / ago(close, 1y) - 1", Title: "return, one year", Format: "0.0%"},
		},
		Screens: []protocol.SavedScreen{
			liveScreen("value", "cheap and growing", "pe < 15 and filings.revenue_growth > 0", protocol.ScreenKey{Of: "pe", Order: protocol.Ascending},
				"price", "change", "market_cap", "filings.revenue_growth"),
			liveScreen("gainers", "top gainers", "", protocol.ScreenKey{Of: "change"}, "price", "volume", "pe", "market_cap"),
		},
	}}}
}

func liveScreen(name, title, where string, sort protocol.ScreenKey, more ...string) protocol.SavedScreen {
	s := protocol.Screen{Topic: liveTopic, Where: where, Sort: []protocol.ScreenKey{sort}, Limit: 50}
	for _, of := range append([]string{sort.Of}, more...) {
		s.Columns = append(s.Columns, protocol.ScreenColumn{Of: of})
	}
	s.Columns = append(s.Columns, protocol.ScreenColumn{As: "sector", Of: `tag("sector")`})
	return protocol.SavedScreen{Name: name, Title: title, Screen: s}
}
