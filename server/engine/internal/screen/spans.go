package screen

import (
	"errors"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A screen must not compare the annual revenue of some subjects with the quarterly revenue of
// others. A program lists the flows whose spans affect its result (expr.SpanUses). Whether these
// spans can differ depends on the request's report types and constants, which are not part of the
// program, so each request is checked against that list.

// periodTests says how the expressions of a request narrow the reports that it compares.
type periodTests struct {
	// universe has the tests of the option "among".
	universe expr.PeriodTests
	// matches also has the tests of the condition and the filters.
	matches expr.PeriodTests
}

// addTests notes the attributes that an expression names.
func addTests(tests *expr.PeriodTests, text string) {
	if strings.Contains(text, "period") || strings.Contains(text, "report_type") {
		lex.EachPlainName(text, tests.Add)
	}
}

// testsOf returns the tests of a screen.
func testsOf(q *protocol.Screen) (t periodTests) {
	addTests(&t.universe, q.Among)
	t.matches = t.universe
	addTests(&t.matches, q.Where)
	for i := range q.Filters {
		t.matches.Add(q.Filters[i].Column)
	}
	return t
}

// settle reports whether the tests separate the spans that a use compares.
func (p periodTests) settle(use *expr.SpanUse) bool {
	switch use.Comparison {
	case expr.WithThreshold, expr.InOrder:
		return p.matches.Settles(use.Kind)
	case expr.AcrossSubjects:
		return p.universe.Settles(use.Kind)
	}
	return false
}

// checkSpan rejects a use that compares different spans. types holds the report types of the
// request.
func (s screenCatalog) checkSpan(use *expr.SpanUse, constants []expr.Constant, types []string, tests periodTests) error {
	if !use.Applies(constants) || use.Table.Slot == s.own && tests.settle(use) {
		return nil
	}
	return s.root.CheckSpans(use, s.own, types)
}

// findSpans lists in a program the flows whose spans affect its result. It rejects an expression
// that misreads periods.
func (e *expressions) findSpans(p *screenProgram, names screenCatalog) (err error) {
	items, firstColumn := e.auditedItems()
	p.spans, err = expr.SpanUses(names, items, firstColumn)
	if mistake, ok := errors.AsType[*expr.Error](err); ok {
		return expressionError(e.nameOfAuditedItem(items, mistake.Item), err)
	}
	for _, use := range p.spans {
		p.spanPlaces = append(p.spanPlaces, e.nameOfAuditedItem(items, use.Item))
	}
	return err
}

// nameOfAuditedItem returns the name that messages use for item i of auditedItems.
func (e *expressions) nameOfAuditedItem(items []expr.Item, i int) string {
	if i < e.firstKey()+len(e.sorts) {
		return e.nameOfItem(i)
	}
	return nameOfColumn(&protocol.ScreenColumn{As: items[i].As, Of: items[i].Tree.Text()})
}

// checkSpans rejects a screen that compares flows of different spans. The screen and its options
// must be compiled. by is the grouping of a request for groups.
func (c *compiler) checkSpans(q *protocol.Screen, by string, p *screenProgram, names screenCatalog) error {
	among := &c.narrowing.among
	if len(p.spans) == 0 && among.program == nil {
		return nil
	}
	tests := testsOf(q)
	if among.program != nil {
		// The matches of the option are the universe of the screen.
		uses, own := among.program.spans, periodTests{matches: tests.universe}
		for i := range uses {
			// The option was compiled with the columns of the screen, which are checked below.
			if uses[i].Item > 0 {
				continue
			}
			if err := names.checkSpan(&uses[i], among.shape.Constants, q.ReportTypes, own); err != nil {
				return expressionError("among", err)
			}
		}
	}
	for i := range p.spans {
		own := tests
		if p.spans[i].Comparison == expr.InOrder {
			addTests(&own.matches, by)
		}
		if err := names.checkSpan(&p.spans[i], c.shape.Constants, q.ReportTypes, own); err != nil {
			return expressionError(p.spanPlaces[i], err)
		}
	}
	return nil
}

// comparesSpans reports whether the program of a screen has flows whose spans affect its result, or
// does not compile.
func (c *compiler) comparesSpans(q *protocol.Screen) bool {
	slot, found := c.root.Catalog().Find(q.Table)
	if !found {
		return true
	}
	p, err := c.programs.programFor(q, screenCatalog{c.root, slot}, &c.expressions, kindOf(q))
	return err != nil || len(p.spans) > 0
}

// checkGroupingSpans is checkSpans for the field "by" of a request for groups.
func checkGroupingSpans(q *protocol.Groups, g *groupingProgram, names screenCatalog) error {
	uses, err := expr.SpanUses(names, g.items, len(g.items))
	for i := 0; i < len(uses) && err == nil; i++ {
		err = names.checkSpan(&uses[i], g.constants, q.ReportTypes, testsOf(&q.Screen))
	}
	if err != nil {
		return expressionError("by", err)
	}
	return nil
}

// comparingCatalog is the catalog of a request that compares subjects. If the catalog does not list
// the report types of a table, no rejection can keep a year from being sorted among quarters. The
// program then leaves out the values of the types whose names state another span.
type comparingCatalog struct {
	screenCatalog
	// namesTypes is true if the request has report types.
	namesTypes bool
	// testsPeriods is true if the request instead tells the reports of its table apart by a
	// condition.
	testsPeriods bool
}

// OddTypes implements expr.Catalog.
func (c comparingCatalog) OddTypes(slot int) []expr.OddType {
	if c.namesTypes && slot == c.own {
		return nil
	}
	return c.root.OddTypes(slot)
}

// TestsPeriods implements expr.Catalog.
func (c comparingCatalog) TestsPeriods() bool { return c.testsPeriods }

// shapeNumber distinguishes the catalogs that compile an expression differently.
func (c comparingCatalog) shapeNumber() int {
	return int(boolToInt(c.namesTypes) | boolToInt(c.testsPeriods)<<1)
}

// OddTypes implements expr.Catalog for the analyses of expressions, which compare nothing.
func (screenCatalog) OddTypes(int) []expr.OddType { return nil }

// TestsPeriods implements expr.Catalog.
func (screenCatalog) TestsPeriods() bool { return false }

// comparing returns the catalog with which the expressions of a screen are compiled.
func (s screenCatalog) comparing(q *protocol.Screen) comparingCatalog {
	namesTypes := len(q.ReportTypes) > 0
	return comparingCatalog{s, namesTypes, !namesTypes && testsOf(q).matches != expr.PeriodTests{}}
}

// resolvedTypes stands for the report types of a ranking, which has resolved them itself.
var resolvedTypes = []string{protocol.DefaultReportType}

// rankingCondition returns the screen as which the condition of a ranking is compiled. A ranking
// compares the stored reports of its table whatever their types are.
func rankingCondition(where string) *protocol.Screen {
	return &protocol.Screen{Where: where, ReportTypes: resolvedTypes}
}
