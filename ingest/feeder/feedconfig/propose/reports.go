package propose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// reports writes the feed of a table with dates and numbers.
type reports struct {
	*rows
	*roles.Table
	date     field
	declared *field // nil = none
	annual   bool   // Every report type spans a year.
}

// addReports completes the section of a table whose report date was chosen.
func addReports(of *rows, chosen *roles.Table) {
	r := &reports{rows: of, Table: chosen, date: of.fields[chosen.Date.Index]}
	r.Date.Used = true
	if len(r.Questions) > 0 && r.Questions[0].Option == "date" {
		r.ask("%s", r.Questions[0].Text)
		r.Questions = nil
	}
	if r.DateParts == nil {
		r.identify("date", r.date)
	} else {
		r.addJoinedDate()
	}
	r.withdraws = true
	isEvents := r.rates == nil && r.hasEvents()
	for _, source := range slices.Compact([]*query.Source{r.q.Base, cmp.Or(r.header, r.q.Base)}) {
		r.filter(source)
		if isEvents || r.isAction() {
			r.leaveOutCancelled(source)
		}
	}
	if c := retiredColumn(r.table()); c != nil && (!isEvents || !isLiveFlag(c)) {
		r.checkRetired(r.table())
	}
	if isEvents {
		r.actions = r
		return
	}
	if r.rates != nil {
		r.addDailyRates()
		return
	}
	r.addDeclared()
	r.addLayout(roles.Keep(r.fields, func(f field) bool { return r.selects(f.Expr) })...)
	if !r.date.Class.IsTime() && r.declared != nil && r.get("date-layout") != "" {
		r.askForOneLayout(r.date, *r.declared)
	}
	series := r.addType()
	for _, q := range r.Questions {
		r.check("%s", q.Text)
	}
	if !r.addIndicator() {
		r.addValues(valuesOf(r.table()))
	}
	r.prove()
	r.addCadence(len(series) > 0)
	r.set("series", series.String(), "the months that each report type spans")
	r.noteClock()
	if len(series) > 0 {
		r.note("catalog library marks the totals of a period that it reads. For ttm of other columns, run: "+
			"kamaitachi catalog set -table %s INDICATOR=flow (=ytd if they add up over the year).", shellword.Quote(r.name))
	}
	if f, found := r.currencyField(); found {
		r.currency = f.Expr
	}
}

// addDailyRates completes the section of exchange rates that have dates.
func (r *reports) addDailyRates() {
	r.addLayout(r.date)
	r.prove()
	r.rates.day = r.date.Expr
	r.addRate()
	r.set("cadence", "day", "")
	r.noteClock()
}

// addJoinedDate selects the parts of the date as one text, which takes the place of the year.
func (r *reports) addJoinedDate() {
	var parts []query.Expr
	for _, c := range r.DateParts {
		parts = append(parts, query.Format("' '"), r.fields[c.Index].Expr)
		r.identity = append(r.identity, r.fields[c.Index].Expr)
	}
	r.date.Expr, r.date.name = r.q.Concat(parts[1:]...), roles.Join(r.DateParts, "_", roles.NameOf)
	r.date.Class = schema.Date
	r.date.Column = &schema.Column{Class: schema.Date, Dates: &colkind.Dates{Form: colkind.Written, Layouts: r.Date.Layouts}}
	r.fields[r.Date.Index] = r.date
	r.set("date", r.outputAs(r.date.Expr, r.date.name), "")
}

// labelsOf returns the labels of an enum, or else the texts that the source has in the column.
func (r *reports) labelsOf(f field) probe.Values {
	if labels := f.Column.Labels; labels != nil {
		return probe.Values{Texts: labels, Complete: true}
	}
	return r.probes.Values(r.q, f.Expr)
}

// addType selects the report type, if there is one, and returns its series.
func (r *reports) addType() protocol.Series {
	c := r.ReportType()
	if c == nil {
		return r.addSpan()
	}
	f := r.fields[c.Index]
	c.Used = true
	types := r.labelsOf(f)
	r.identify("report-type", f)
	r.annual = types.Complete && roles.AreAnnual(types.Texts)
	series, unknown := roles.Series(types.Texts)
	// An enum lists all types that can occur.
	series = roles.Keep(series, func(s protocol.Span) bool { return f.Column.Labels == nil || slices.Contains(f.Column.Labels, s.Type) })
	if len(series) == 0 || len(unknown) > 0 {
		r.check("add the values of %s that form one time series, as in series = quarter:3m, annual:12m. Not placed: %q", f.name, unknown)
	} else if !types.Complete {
		r.check("the series has the values of %s in the first rows. Add any others.", f.name)
	}
	return series
}

// addSpan derives the report type from a number of months or a flag, and returns its series.
func (r *reports) addSpan() protocol.Series {
	c := r.Span()
	if c == nil {
		return r.addQuarter()
	}
	f := r.fields[c.Index]
	e := r.q.Concat(f.Expr, query.Format("'m'"))
	if c.IsAnnualFlag() {
		e = query.Format("CASE WHEN %s IN ('1', 'true') THEN '12m' ELSE '3m' END", r.q.Concat(r.q.Text(f.Expr)))
	}
	r.set("report-type", r.outputAs(e, "span"), "")
	r.identity = append(r.identity, f.Expr)
	series, _ := roles.Series(strings.Fields("3m 6m 9m 12m"))
	return series
}

// addQuarter derives the report type from the number of a quarter, if every row has one, and
// returns its series. Otherwise it warns if periods may differ in length.
func (r *reports) addQuarter() protocol.Series {
	if c := r.Quarter(); c != nil {
		f := r.fields[c.Index]
		if r.probes.Nulls(r.q, query.Format("CASE WHEN %s BETWEEN 1 AND 4 THEN 1 END", f.Expr)).RuledOut() {
			r.set("report-type", r.outputAs(r.q.Concat(query.Format("'Q'"), f.Expr), "fiscal_period"), "")
			r.identity = append(r.identity, f.Expr)
			return r.QuarterSeries(c, "Q")
		}
	}
	hints := r.matching(func(f field) bool {
		return colkind.Names("period-part").Has(f.name) || f.isDate() && colkind.Words("start").In(f.name)
	})
	if len(hints) > 0 && r.DateParts == nil {
		r.check("no column names a report type, so all rows count as equally long periods. If years and quarters are mixed, select a report-type.")
	}
	return nil
}

// addIndicator selects the name and the value of a table in long format, if it is one.
func (r *reports) addIndicator() bool {
	indicator, number := r.Long()
	if indicator == nil || number == nil {
		return false
	}
	label, value := r.fields[indicator.Index], r.fields[number.Index]
	if label.link != nil && label.Source.Table == label.link.To {
		r.filter(label.Source)
	}
	r.identify("indicator", label)
	r.set("value", r.outputAs(query.Number(value.Expr), value.name), "each row is one value")
	for _, name := range r.probes.Values(r.q, label.Expr).Texts {
		if err := protocol.CheckIndicator(name); err != nil {
			r.ask("%s has %q, which cannot name an indicator (%v). What should it be called?", label.name, name, err)
		}
	}
	return true
}

// addCadence judges a sample of the dates.
func (r *reports) addCadence(hasSeries bool) {
	var sample []protocol.Report
	times, days := map[[2]string]string{}, map[int64]bool{}
	for _, row := range r.probes.Dates(r.q, r.q.Outputs[0].Expr, r.date.Expr) {
		day, err := colkind.Day(row[1], r.date.role().Layouts...)
		if err != nil {
			r.ask("%s has the value %q. How does it become a date?", r.date.name, row[1])
			continue
		}
		at := [2]string{row[0], cells.Day(day)}
		if cmp.Or(times[at], row[1]) != row[1] {
			r.ask("a subject has several times of %s in a day, and a table keeps one report a day. Should market-zone keep the latest?", r.date.name)
		}
		times[at], days[day] = row[1], true
		sample = append(sample, protocol.Report{Subject: row[0], ReportDate: day})
	}
	r.sampledDays = len(days)
	switch cadence := importer.CadenceOf(sample); {
	case hasSeries:
		r.set("cadence", "quarter", "")
	case cadence != protocol.CadenceUnknown:
		r.set("cadence", cadence.String(), "")
	case colkind.Words("daily").In(r.date.name+" "+r.table().Bare) || closeOf(r.table()) != nil || !r.enabled() && r.declared == nil:
		r.set("cadence", "day", checkMark+"too few rows to tell: quarter, month or day")
	default:
		r.set("cadence", "quarter", checkMark+"too few rows to tell: quarter, month or day")
	}
}

// addDeclared selects the date of publication, if there is one.
func (r *reports) addDeclared() {
	r.ChooseDeclared()
	if c := r.FirstDeclared(); c != nil {
		r.declared = &r.fields[c.Index]
		r.identify("declare-date", *r.declared)
	}
}
