package notices

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Formulas has the universes of formulas at the point of a query.
type Formulas interface {
	// AppendOlder appends this node's members of a formula's universe whose current report in the
	// table of a slot is from before a day.
	AppendOlder(dst []ReportDay, f *model.Formula, slot int, day int64) []ReportDay
}

// universeFindings is the findings of an expr.UniverseUsage.
type universeFindings struct {
	newestDay int64 // of the whole table
	stale     int   // of the second round
	current   int   // the members that the fresh of a formula keeps, if it may keep none
}

// ageCheck is the test of the reports that one universe has in one table.
type ageCheck struct {
	*expr.UniverseUsage
	formula *model.Formula // nil = the universe is the query's
	own     bool           // the table is that of the universe, so fresh applies to it
	age     expr.Span
	day     int64 // on which the age is measured
	ended   bool  // the whole table is older than that age, so day is its end
	empties bool  // age is the fresh of the formula, and the fault is that it keeps no subject
}

// checkOf returns the test of a usage, and whether the query needs it.
func checkOf(a *Audit, use *expr.UniverseUsage, newestDay int64) (c ageCheck, needed bool) {
	c = ageCheck{UniverseUsage: use, own: use.Table == a.reader.Own, age: expr.Span{N: int(maxAge(a, use.Table)), Unit: 'd'}, day: a.reader.Day}
	bounded := a.Bounded
	if use.OfFormula {
		c.formula = a.reader.Root.Catalog().Formula(use.Formula.Table, use.Formula.Column)
		c.own, bounded = use.Table == c.formula.Slot, c.formula.Fresh != expr.Span{}
		if c.own && bounded {
			c.age, c.empties = c.formula.Fresh, true
			return c, c.mayBeEmpty(a, newestDay)
		}
	}
	if a.Fresh != (expr.Span{}) && c.own && use.Table == a.reader.Own {
		c.age = a.Fresh // a formula should agree with its text in this query
	}
	if newestDay < c.age.Start(c.day) {
		c.ended, c.day = true, newestDay
	}
	return c, !(c.own && bounded) && a.reader.Root.UndatedBefore(use.Table) == 0 // undated values hold until they change
}

// mayBeEmpty reports whether the fresh of a formula may keep no subject although the query keeps
// some, as 0d does on a Sunday.
func (a *ageCheck) mayBeEmpty(query *Audit, newestDay int64) bool {
	first := a.age.Start(a.day)
	if query.Fresh != (expr.Span{}) && a.Table == query.reader.Own && query.Fresh.Start(a.day) >= first {
		return false
	}
	return newestDay < first || newestDay > a.day
}

// findUniverseEnds finds the days on which countStaleMembers depends.
func findUniverseEnds(a *Audit, use *expr.Usage, t *tableFindings) {
	for i := range use.Universes {
		t.universes = append(t.universes, universeFindings{newestDay: a.Cache.NewestDay(use.Universes[i].Table)})
	}
}

// countStaleMembers counts the subjects with old reports that functions of the universe include.
func countStaleMembers(a *Audit, use *expr.Usage, t *tableFindings) {
	for i := range use.Universes {
		c, needed := checkOf(a, &use.Universes[i], t.universes[i].newestDay)
		if !needed {
			continue
		}
		if c.empties {
			c.countKept(a, &t.universes[i])
			continue
		}
		if first := c.age.Start(c.day); c.formula != nil {
			a.old = a.Formulas.AppendOlder(a.old[:0], c.formula, c.Table, first)
		} else {
			a.old = a.older(c.Table, c.Scope, first)
		}
		for _, report := range a.old {
			if c.counts(a.reader.Root.Table(c.Table), report) {
				t.universes[i].stale++
			}
		}
	}
}

// countKept counts the members of a formula with fresh, and if there are none, the subjects of the
// query that it leaves out.
func (a *ageCheck) countKept(query *Audit, found *universeFindings) {
	query.old = query.Formulas.AppendOlder(query.old[:0], a.formula, a.Table, a.day+1)
	found.current = len(query.old)
	if found.current == 0 {
		found.stale = len(query.older(a.Table, expr.WholeUniverse, a.age.Start(a.day)))
	}
}

// counts reports whether some call may have its arguments for an old report. It knows only the
// values of a subject's last report, which take no search.
func (a *ageCheck) counts(t *model.Table, report ReportDay) bool {
	chunk, row := t.Chunk(int(report.Number>>model.ChunkBits)), int(report.Number&model.ChunkMask)
	if chunk == nil || pit.DayOf(chunk.Date(row)) != report.Day {
		return true
	}
	return slices.ContainsFunc(a.Required, func(columns []int) bool {
		return !slices.ContainsFunc(columns, func(column int) bool { return protocol.IsMissing(chunk.Value(row, column)) })
	})
}

// maxUniverses is how many universes one notice describes.
const maxUniverses = 4

// staleUniverses finds functions of the universe that count subjects with old reports, such as
// delisted stocks, and formulas whose fresh keeps no subject.
func staleUniverses(a *Audit) protocol.Notice {
	if a.Fresh != (expr.Span{}) && a.findings.kept == 0 { // the result is empty
		return protocol.Notice{}
	}
	var faults []string
	most := 0
	for i := range a.findings.tables {
		for k, found := range a.findings.tables[i].universes {
			if found.stale == 0 || found.current > 0 || len(faults) == maxUniverses {
				continue
			}
			c, _ := checkOf(a, &a.Usages[i].Universes[k], found.newestDay)
			if fault := c.describe(a, found.stale); !c.covered(a) && !slices.Contains(faults, fault) {
				faults, most = append(faults, fault), max(most, found.stale)
			}
		}
	}
	return notice(protocol.NoticeStaleUniverse, most, "%s", strings.Join(faults, "; also, "))
}

// covered reports whether the remedy of the notice stale or old_window also removes the fault.
func (a *ageCheck) covered(query *Audit) bool {
	if a.formula != nil || a.own && (query.Ranking || a.Scope == BeforeAmong && a.ended) {
		return false
	}
	for i := range query.findings.tables {
		if t := &query.findings.tables[i]; query.Usages[i].Table == a.Table && (t.stale > 0 || !a.own && t.rare > t.frequent) {
			return true
		}
	}
	return false
}

// describe returns the fault of so many subjects, with its remedy.
func (a *ageCheck) describe(query *Audit, stale int) string {
	catalog := query.reader.Root.Catalog()
	what, table, remedy := "the function "+a.Function, catalog.Table(a.Table).Name, "set fresh to "+a.age.String()
	if a.formula != nil {
		id := catalog.ColumnID(a.formula.Slot, a.formula.Column)
		what = "the formula " + id
		if a.empties {
			return fmt.Sprintf("%s has no value on %s, since all its reports are older than its fresh of %s; use a day with reports, "+
				"or widen it (kamaitachi catalog set -table %s -fresh SPAN %s)", what, pit.DayText(a.day), a.age, shellword.Quote(table), shellword.Operands(id))
		}
		remedy = fmt.Sprintf("give it a fresh of its own (kamaitachi catalog set -table %s -fresh %s %s)", shellword.Quote(table), shellword.Quote(a.age.String()), shellword.Operands(id))
	}
	switch {
	case !a.own, query.Ranking && a.formula == nil && a.Name != "":
		remedy = fmt.Sprintf("write %s within %s in it", expr.Qualified(table, a.Name), a.age)
	case query.Ranking && a.formula == nil:
		remedy = "use a screen, and " + remedy
	}
	if a.ended {
		remedy = "the table ends on " + pit.DayText(a.day) + ", so " + goBackRemedy(query) + ", and " + remedy
	}
	return fmt.Sprintf("%s counts %s whose reports%s are older than %s on %s; %s", what, subjects(stale), query.inTable(a.Table), a.age, pit.DayText(a.day), remedy)
}
