package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/detect"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var (
	periodWords = wordsOf("period per prd quarter qtr q fq fp fiscal statement stmt")
	quarterRole = roleOf("fiscalquarter fiscalqtr fq fqtr quarter qtr quarterno quarternum quarternumber")
)

// endsPeriod reports whether a field is named as the last day of the period that a row describes.
func (f field) endsPeriod() bool {
	rest := slices.DeleteFunc(split(f.name), wordsOf("date dt day on at of").has)
	if wordsOf("end ending ended").in(f.name) {
		return dateRole.Rank(f.name) >= 0 || periodWords.in(f.name) && !wordsOf("year next").in(f.name)
	}
	return f.isDate() && len(rest) == 1 && periodWords.has(rest[0])
}

// addDeclared selects the date of publication, or names a date that may have been misread.
func (r *reports) addDeclared() {
	declared := r.matching(func(f field) bool { return f.isDate() && isDeclared(f) })
	if len(declared) == 0 {
		declared = r.matching(r.followsPeriod)
	}
	if declared = preferRole(prefer(declared, field.isKeyed), detect.DeclareDate); len(declared) > 0 {
		r.declared = &declared[0]
		r.identify("declare-date", declared[0])
		return
	}
	others := r.matching(func(f field) bool { return f.isDate() && !startWords.in(f.name) })
	ends := keep(others, func(f field) bool { return f.endsPeriod() || endWords.in(f.name) })
	if len(ends) > 0 && !r.date.endsPeriod() && !startWords.in(r.date.name) {
		r.check("if a row describes the period up to %s, make that the date, and %s the declare-date.", ends[0].name, r.date.name)
	} else if others = keep(others, func(f field) bool { return !endWords.in(f.name) }); len(others) > 0 {
		r.check("a report counts as known on its %s. If %s says when it was published, make that the declare-date.", r.date.name, others[0].name)
	}
}

// followsPeriod reports whether a field such as report_date is the day of publication. The name can
// also mean the end of the period, so the field must be later than that in every row that has it.
func (r *reports) followsPeriod(f field) bool {
	if !f.isDate() || f.endsPeriod() || !r.date.isDate() || !r.date.endsPeriod() ||
		!wordsOf("report reportdate reporting rpt earning result").in(f.name) || wordsOf("next expected").in(f.name) {
		return false
	}
	q := r.q.Select()
	q.Where = append(q.Where, query.Format("%s IS NOT NULL", f.Expr))
	return r.probes.Nulls(q, query.Format("CASE WHEN %s > %s THEN 1 END", query.Day(f.Expr), r.date.Expr)).RuledOut()
}

// addQuarter derives the report type from the number of a quarter, and returns its series. It
// returns nil unless every row has a number from 1 to 4, since others often stand for a year.
func (r *reports) addQuarter() protocol.Series {
	numbers := r.matching(func(f field) bool { return f.Class == schema.Integer && quarterRole.Rank(f.name) >= 0 })
	if len(numbers) == 0 || !r.date.endsPeriod() {
		return nil
	}
	f := preferRole(numbers, quarterRole)[0]
	if !r.probes.Nulls(r.q, query.Format("CASE WHEN %s BETWEEN 1 AND 4 THEN 1 END", f.Expr)).RuledOut() {
		return nil
	}
	r.set("report-type", r.outputAs(r.q.Concat(query.Format("'Q'"), f.Expr), "fiscal_period"), "")
	r.identity = append(r.identity, f.Expr)
	r.check("each %s counts as three months. If the fourth has the totals of the year, write Q4:12m.", f.name)
	series, _ := seriesOf(strings.Fields("Q1 Q2 Q3 Q4"))
	return series
}
