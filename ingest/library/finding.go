package library

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// namedStocks is the maximum number of stocks in the text of a finding.
const namedStocks = 5

// Finding is the stocks that a check has found.
type Finding struct {
	Check  string
	Stocks []Stock
	Total  int // It counts all stocks that were found, also those that Stocks lacks.

	definition *checkDefinition
	table      string
	universe   int  // It counts the stocks that were checked.
	sampled    bool // These stocks were a sample.
}

// Stock is a stock with doubtful figures.
type Stock struct {
	Subject, Name string
	Day           int64  // It is the date of the report that shows the doubt, in UTC seconds.
	Values        string // It has the values that contradict each other, with their labels.
}

// newFinding returns the stocks of a result whose first column is their day.
func newFinding(c *expandedCheck, result *protocol.ScreenResult, sampled bool) *Finding {
	f := &Finding{Check: c.Name, Total: result.Total, definition: c.checkDefinition, table: c.table.Name, universe: result.Universe, sampled: sampled}
	for i, row := range result.Rows {
		f.Stocks = append(f.Stocks, Stock{Subject: row.Subject, Name: row.Name, Day: int64(result.Columns[0].Numbers[i]) * protocol.SecondsPerDay})
	}
	return f
}

// describeValues returns the values of a row that exist, each after its label.
func describeValues(labels []string, columns []protocol.ScreenValues, row int) string {
	var texts []string
	for i, label := range labels {
		if v := columns[i].Numbers[row]; !protocol.IsMissing(v) {
			texts = append(texts, label+" "+describeNumber(v))
		}
	}
	return strings.Join(texts, ", ")
}

// describeNumber prints a whole number or a short decimal as it is, so that the user finds it in
// the source. It rounds any other number, and says so.
func describeNumber(v float64) string {
	exact := roundToDigits(v, 14) // This drops the noise of floating-point arithmetic.
	if exact == math.Trunc(exact) || exact == roundToDigits(v, 8) {
		return strconv.FormatFloat(exact, 'f', -1, 64)
	}
	return "about " + strconv.FormatFloat(roundToDigits(v, 5), 'f', -1, 64)
}

func roundToDigits(v float64, digits int) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', digits, 64), 64) // Every formatted float parses.
	return rounded
}

// explainedBy reports whether the findings of more specific checks have named all its stocks.
func (f *Finding) explainedBy(earlier []Finding) bool {
	var named []Stock
	for i := range earlier {
		if slices.Contains(f.definition.ExplainedBy, earlier[i].Check) {
			named = append(named, earlier[i].Stocks...)
		}
	}
	isNew := func(s Stock) bool {
		return !slices.ContainsFunc(named, func(n Stock) bool {
			return n.Subject == s.Subject && (n.Day == s.Day || f.definition.OnADay == "")
		})
	}
	return f.Total == len(f.Stocks) && !slices.ContainsFunc(f.Stocks, isNew)
}

// Reason returns what is doubtful about one of the finding's stocks.
func (f *Finding) Reason(s Stock) string { return f.definition.Says + ": " + s.Values }

// String returns the finding as one line, with its first stocks, the likely causes and the remedy.
func (f *Finding) String() string {
	var stocks []string
	for _, s := range f.Stocks[:min(len(f.Stocks), namedStocks)] {
		stocks = append(stocks, fmt.Sprintf("%s on %s: %s", s.Subject, times.Format(s.Day), s.Values))
	}
	if more := f.Total - len(stocks); more > 0 {
		stocks = append(stocks, fmt.Sprintf("and %d more", more))
	}
	noun := "stocks"
	if f.sampled {
		noun = "sampled stocks"
	}
	c := f.definition
	return fmt.Sprintf("check %s: %s, for %d of %d %s in %s (%s). Likely causes: %s. %s",
		c.Name, c.Says, f.Total, f.universe, noun, f.table, strings.Join(stocks, "; "), c.Causes, c.Remedy)
}
