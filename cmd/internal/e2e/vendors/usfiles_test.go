package vendors_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
)

// This file writes a realistic market as Yahoo and the SEC would publish it. The currencies of its
// exchanges are ignored: all amounts count as dollars.

func usTicker(c *generator.Company) string {
	_, ticker, _ := strings.Cut(c.Key, ":")
	return ticker
}

func usDate(day int64) time.Time { return time.Unix(day, 0).UTC() }

func usDay(day int64) string { return usDate(day).Format(time.DateOnly) }

// yahooFile returns a company's bars, adjusted up to the last bar. It is the file of
// Ticker.history, or with stacked that of download.
func yahooFile(c *generator.Company, stacked bool) string {
	const columns = "Open,High,Low,Close,Adj Close,Volume,Dividends,Stock Splits\n"
	var text strings.Builder
	if stacked {
		text.WriteString("Price," + columns + "Ticker" + strings.Repeat(","+usTicker(c), 8) + "\nDate,,,,,,,,\n")
	} else {
		text.WriteString("Date," + columns)
	}
	last := &c.Bars[len(c.Bars)-1]
	for _, b := range c.Bars {
		date, f := usDay(b.Day), b.SplitFactor/last.SplitFactor
		if year, month, day := usDate(b.Day).Date(); !stacked {
			date = time.Date(year, month, day, 0, 0, 0, 0, c.Exchange.Zone).Format("2006-01-02 15:04:05-07:00")
		}
		fmt.Fprintf(&text, "%s,%v,%v,%v,%v,%v,%.0f,%v,%v\n", date, b.Open*f, b.High*f, b.Low*f, b.Close*f, b.TotalReturnClose(last), b.Volume/f,
			b.Dividend*f, b.Split)
	}
	return text.String()
}

// yahooIndexFile returns the index as the website writes it.
func yahooIndexFile(m *generator.Realistic) string {
	var text strings.Builder
	text.WriteString("Date,Open,High,Low,Close,Adj Close,Volume\n")
	for i, day := range m.Days {
		fmt.Fprintf(&text, "%s%s,0\n", usDay(day), strings.Repeat(fmt.Sprintf(",%.6f", m.Index[i]), 5))
	}
	return text.String()
}

// factsWriter collects the facts of one company, by taxonomy, concept and unit.
type factsWriter struct {
	*generator.Company
	facts  map[string]map[string]map[string]map[string][]map[string]any
	filing generator.Statement

	renamed  int64 // from this day on, revenue has another concept
	quarters bool  // revenue is filed for single quarters too, and not only for the year to date
}

// secFile returns the company facts. Each original filing repeats the figures of a year earlier, in
// the shares of its own day.
func secFile(c *generator.Company, cik int, renamed int64) (string, error) {
	f := factsWriter{Company: c, renamed: renamed, quarters: cik%2 == 0,
		facts: map[string]map[string]map[string]map[string][]map[string]any{"dei": {}, "us-gaap": {}}}
	for _, f.filing = range c.Statements {
		s := f.filing
		f.add("dei", "EntityCommonStockSharesOutstanding", "shares", "", s.Declared, s.Shares)
		f.add("us-gaap", "StockholdersEquity", "USD", "", s.End, s.Equity)
		f.add("us-gaap", "StockholdersEquityIncludingPortionAttributableToNoncontrollingInterest", "USD", "", s.End, s.Equity+1e6)
		f.add("us-gaap", "Assets", "USD", "", s.End, s.Assets)
		f.addIncome(s.Year, s.Quarter)
		if !s.Restated {
			f.addIncome(s.Year-1, s.Quarter)
		}
	}
	text, err := json.Marshal(map[string]any{"cik": cik, "entityName": c.Name, "facts": f.facts})
	return string(text), err
}

// known returns a statement as it stands on the day of the current filing, in the shares of that
// day.
func (f *factsWriter) known(year, quarter int) (known generator.Statement, ok bool) {
	for _, s := range f.Statements {
		if s.Year == year && s.Quarter == quarter && s.Declared <= f.filing.Declared {
			known, ok = s, true
		}
	}
	known.EPS *= f.SplitFactor(known.Declared) / f.SplitFactor(f.filing.Declared)
	return known, ok
}

// addIncome adds the flows of the year to date and, except in a 10-K, those of the quarter.
func (f *factsWriter) addIncome(year, quarter int) {
	s, ok := f.known(year, quarter)
	if !ok {
		return
	}
	revenue := "SalesRevenueNet"
	if f.filing.Declared >= f.renamed {
		revenue = "RevenueFromContractWithCustomerExcludingAssessedTax"
	}
	add := func(months int, flows generator.Flows, withRevenue bool) {
		start := usDate(s.End).AddDate(0, 0, 1).AddDate(0, -months, 0).Format(time.DateOnly)
		if withRevenue {
			f.add("us-gaap", revenue, "USD", start, s.End, flows.Revenue)
		}
		f.add("us-gaap", "NetIncomeLoss", "USD", start, s.End, flows.Profit)
		f.add("us-gaap", "EarningsPerShareDiluted", "USD/shares", start, s.End, flows.EPS)
	}
	add(3*quarter, s.Flows, true)
	if before, ok := f.known(year, quarter-1); ok && quarter < 4 {
		add(3, generator.Flows{Revenue: s.Revenue - before.Revenue, Profit: s.Profit - before.Profit, EPS: s.EPS - before.EPS}, f.quarters)
	}
}

// add adds a fact to the current filing. start is "" for a balance.
func (f *factsWriter) add(taxonomy, concept, unit, start string, end int64, value float64) {
	s := f.filing
	form, period := "10-Q", fmt.Sprint("Q", s.Quarter)
	if s.Quarter == 4 {
		form, period = "10-K", "FY"
	}
	if s.Restated {
		form += "/A"
	}
	fact := map[string]any{"end": usDay(end), "val": value, "accn": fmt.Sprint(s.End, "-", s.Declared), "fy": s.Year, "fp": period, "form": form,
		"filed": usDay(s.Declared)}
	if start != "" {
		fact["start"] = start
	}
	if f.facts[taxonomy][concept] == nil {
		f.facts[taxonomy][concept] = map[string]map[string][]map[string]any{"units": {}}
	}
	units := f.facts[taxonomy][concept]["units"]
	units[unit] = append(units[unit], fact)
}
