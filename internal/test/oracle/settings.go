package oracle

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// settings sets the default report types, the amendments, the zone and the settings of age of a
// table where by gives them, and reports whether that changes anything.
func (c *check) settings(t, by *protocol.Table) bool {
	before := *t
	for _, typ := range by.ReportTypes {
		c.name("default report type", typ)
	}
	c.badIf(len(by.ReportTypes) > 8 || len(distinct(by.ReportTypes)) < len(by.ReportTypes), "report types %q", by.ReportTypes)
	switch {
	case slices.Contains(by.ReportTypes, "none"):
		c.badIf(len(by.ReportTypes) > 1, "none among report types")
		t.ReportTypes = nil
	case len(by.ReportTypes) > 0:
		t.ReportTypes = cloneAll(by.ReportTypes)
	}
	c.badIf(by.Amendments > 2, "amendments %d", by.Amendments)
	if by.Amendments == 1 { // replace: the same as nothing
		t.Amendments = 0
	} else if by.Amendments > 1 {
		t.Amendments = by.Amendments
	}
	c.zone(t, by)
	c.midnights(t, by)
	c.ageSettings(t, by)
	return putCalendars(t, by) || t.Overdue != before.Overdue || t.Forecasts != before.Forecasts ||
		t.MarketZone != before.MarketZone || t.LocalMidnights != before.LocalMidnights ||
		t.Amendments != before.Amendments || !slices.Equal(t.ReportTypes, before.ReportTypes)
}

// ageSettings sets overdue and forecasts of a table where by gives them.
func (c *check) ageSettings(t, by *protocol.Table) {
	switch by.Overdue {
	case "":
	case "none":
		t.Overdue = ""
	default:
		_, isSpan := screen.DayBefore(0, by.Overdue)
		c.badIf(!isSpan && by.Overdue != "never", "overdue %q", by.Overdue)
		t.Overdue = strings.Clone(by.Overdue)
	}
	c.badIf(by.Forecasts && by.NoForecasts, "forecasts is set and cleared")
	if by.Forecasts || by.NoForecasts {
		t.Forecasts = by.Forecasts
	}
}

// flagged returns an indicator with the flags for splits that it has after a write.
func (c *check) flagged(in protocol.Indicator, by *protocol.Indicator) protocol.Indicator {
	c.badIf(by.PerShare && by.NotPerShare || by.Shares && by.NotShares || by.PerShare && by.Shares, "contradictory flags")
	if by.NotPerShare {
		in.PerShare = false
	}
	if by.NotShares {
		in.Shares = false
	}
	if by.PerShare || by.Shares {
		in.PerShare, in.Shares = by.PerShare, by.Shares
	}
	return in
}

// splits sets the indicator of split ratios that by names, among the tables as the write leaves
// them, and reports whether that changes anything. Names of tables with a dot are not modelled.
func (c *check) splits(tables []protocol.Table, by *protocol.Table) bool {
	after := &Model{tables: tables}
	t := after.tableNamed(by.Name)
	if t == nil || by.Splits == "" {
		return false
	}
	before := t.Splits
	ref, name, qualified := strings.Cut(by.Splits, ".")
	if !qualified {
		ref, name = t.Name, by.Splits
	}
	if t.Splits = ""; by.Splits != "none" {
		c.badIf(ref == "" || name == "", "splits %q", by.Splits)
		from := c.table(after, ref)
		if column := c.column(from, "indicator", name); column >= 0 {
			t.Splits = from.Name + "." + from.Indicators[column].ID
		}
	}
	return t.Splits != before
}

// unused checks that no setting refers to what a remove deletes of a table.
func (c *check) unused(m *Model, t *protocol.Table, r *protocol.Remove) {
	for _, user := range m.tables {
		table, id, _ := strings.Cut(user.Splits, ".")
		whole := r.Kind == protocol.RemoveTable && user.Number != t.Number
		one := r.Kind == protocol.RemoveIndicator && columnNamed(t, id) == columnNamed(t, r.Indicator)
		c.badIf(table == t.Name && (whole || one), "table %q has its split ratios there", user.Name)
	}
}

// inheriting returns the reports of a subject with the values that they inherit (rule 29).
func inheriting(t *protocol.Table, filed []protocol.Report) []protocol.Report {
	if t.Amendments != protocol.AmendmentsMerge {
		return filed
	}
	reports := slices.Clone(filed)
	for i := range reports {
		r := &reports[i]
		r.Values = make([]float64, len(t.Indicators))
		for column := range r.Values {
			r.Values[column] = value(origin(filed, r, column), column)
		}
	}
	return reports
}

// origin returns the filed report that gives r its value of a column where amendments merge: the
// latest declaration up to r that has one, or else r as it was filed (rule 29).
func origin(filed []protocol.Report, r *protocol.Report, column int) *protocol.Report {
	var declarations []*protocol.Report
	for i := range filed {
		o := &filed[i]
		if o.ReportDate == r.ReportDate && o.Type == r.Type && compareDeclared(o.DeclareDate, r.DeclareDate) <= 0 && known(o, r.DeclareDate) {
			declarations = append(declarations, o)
		}
	}
	newestFirst(declarations)
	has := slices.IndexFunc(declarations, func(o *protocol.Report) bool { return !protocol.IsMissing(value(o, column)) })
	return declarations[max(has, 0)]
}

// filedIn returns the declaration in which a value of a subject's report was filed.
func (m *Model) filedIn(t *protocol.Table, subject string, r *protocol.Report, column int) *protocol.Report {
	if t.Amendments != protocol.AmendmentsMerge {
		return r
	}
	return origin(m.series[seriesKey{t.Number, subject}].reports, r, column)
}

// withoutInherited returns a report without the per-share values and share counts that it inherits,
// or without all such values.
func (m *Model) withoutInherited(t *protocol.Table, subject string, r *protocol.Report, all bool) *protocol.Report {
	own := *r
	own.Values = slices.Clone(r.Values)
	for column := range own.Values {
		if in := &t.Indicators[column]; (all || in.PerShare || in.Shares) && m.filedIn(t, subject, r, column).DeclareDate != r.DeclareDate {
			own.Values[column] = protocol.Missing
		}
	}
	return &own
}

// counting returns the reports of a subject that count in a query (rules 4 and 28), in no order.
func (m *Model) counting(t *protocol.Table, subject string, types []string, at protocol.Instant) []*protocol.Report {
	return countingAmong(t, m.reportsOf(t, subject), types, at)
}

// countingAmong is counting for some reports of one subject.
func countingAmong(t *protocol.Table, reports []protocol.Report, types []string, at protocol.Instant) []*protocol.Report {
	if len(types) > 0 || len(t.ReportTypes) == 0 {
		return visible(reports, types, at)
	}
	listed := visible(reports, t.ReportTypes, at)
	return slices.DeleteFunc(slices.Clone(listed), func(r *protocol.Report) bool {
		return slices.ContainsFunc(listed, func(o *protocol.Report) bool {
			return o.ReportDate == r.ReportDate && slices.Index(t.ReportTypes, o.Type) < slices.Index(t.ReportTypes, r.Type)
		})
	})
}

// rowsOf returns the reports of a subject in GET and SEARCH: one for each date, that of the default
// report types if there is one (rules 20 and 28).
func (m *Model) rowsOf(t *protocol.Table, subject string) []*protocol.Report {
	rows := onePerDate(m.reportsOf(t, subject))
	if len(t.ReportTypes) > 0 {
		for _, r := range m.counting(t, subject, nil, protocol.Instant{}) {
			rows[slices.IndexFunc(rows, func(o *protocol.Report) bool { return o.ReportDate == r.ReportDate })] = r
		}
	}
	return rows
}
