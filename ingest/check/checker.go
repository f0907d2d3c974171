package check

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Report is one declaration of a report.
type Report struct {
	protocol.Head
	Subject, Name string
	FiscalYearEnd time.Month // of the subject; 0 = not set
	Values        []float64  // one for each indicator of the Checker's table
}

// Checker applies the ValueRules to reports. It is not safe for concurrent use.
type Checker struct {
	o             Options
	indicators    []protocol.Indicator
	series        protocol.Series
	flows, prices []int // columns for RuleYear and RuleSplit
	splits        int   // the column of split ratios, or -1
	previousClose int   // It is the column of the exchange's previous close, or -1.
	found         []Finding
	forecasts     bool  // It is set if reports are declared before their periods end by design.
	unread        error // It is set once the user was not allowed to read the split ratios.

	// State of the current subject.
	pending []Report                // the latest declaration of each type at the current date
	recent  map[string][]Report     // by series: the reports that may be quarters of the next year
	last    map[track][]observation // the previous value of each column
}

// NewChecker returns a Checker for reports that have a value for each indicator of t.
func NewChecker(t *protocol.Table, o Options) (*Checker, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	series, err := protocol.ParseSeries(t.Series)
	if err != nil {
		return nil, err
	}
	if o.Years == (YearLimits{}) {
		o.Years = defaultYearLimits
	}
	c := &Checker{o: o, indicators: t.Indicators, series: series, recent: map[string][]Report{}, last: map[track][]observation{}}
	c.splits = tableref.RatiosColumn(t, t.Splits)
	c.forecasts = t.Forecasts
	c.previousClose = -1
	if t.Splits == "" { // A table with ratios relies on them, so it must have every split.
		c.previousClose = slices.IndexFunc(t.Indicators, func(in protocol.Indicator) bool { return colkind.Names("previous-close").Has(in.ID) })
	}
	if c.flows, err = flowColumns(t, series, o.NonNegative); err != nil {
		return nil, err
	}
	c.prices, err = selectColumns(t, o.Prices, func(in *protocol.Indicator) bool { return colkind.IsClose(in.ID) })
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Add checks a report, and keeps its Values. Reports must be ordered by subject, report date and
// declare date. Values are checked once the next date begins, when the latest declaration is known.
// The only errors are those of Options.Recorded.
func (c *Checker) Add(r Report) error {
	if len(c.pending) > 0 {
		var err error
		if p := &c.pending[0]; p.Subject != r.Subject {
			err = c.Flush()
		} else if p.ReportDate != r.ReportDate {
			err = c.checkPending()
		}
		if err != nil {
			return err
		}
	}
	if c.o.Applies(RuleEarly) && !c.forecasts && r.DeclareDate.Given && dayOf(r.DeclareDate.Seconds) < dayOf(r.ReportDate) {
		c.found = append(c.found, Finding{Head: r.Head, Subject: r.Subject, Name: r.Name, Value: protocol.Missing, Rule: RuleEarly,
			Reason: "declared on " + times.Format(r.DeclareDate.Seconds) + ", before its period ends"})
	}
	c.pending = append(slices.DeleteFunc(c.pending, func(p Report) bool { return p.Type == r.Type }), r)
	return nil
}

// Flush ends the current subject. Call it after the last report.
func (c *Checker) Flush() error {
	err := c.checkPending()
	clear(c.recent)
	clear(c.last)
	return err
}

// Take returns the findings since its previous call. The caller owns them.
func (c *Checker) Take() []Finding {
	found := c.found
	c.found = nil
	return found
}

func (c *Checker) checkPending() error {
	for i := range c.pending {
		r := &c.pending[i]
		if c.o.Applies(RuleYear) && len(c.flows) > 0 {
			c.checkYear(r)
		}
		if c.o.Applies(RuleScale) || c.o.Applies(RuleSplit) {
			if err := c.checkJumps(r); err != nil {
				return err
			}
		}
	}
	c.pending = c.pending[:0]
	return nil
}

func (c *Checker) flag(r *Report, column int, rule, reason string, quarters ...protocol.Head) {
	c.found = append(c.found, Finding{Head: r.Head, Subject: r.Subject, Name: r.Name, Indicator: c.indicators[column].ID,
		Value: r.Values[column], Rule: rule, Reason: reason, Quarters: quarters})
}

// seriesOf returns "" for a report of the table's series, and otherwise its type.
func (c *Checker) seriesOf(r *Report) string {
	if c.series.Has(r.Type) {
		return ""
	}
	return r.Type
}
