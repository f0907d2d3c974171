package expr

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// The span of a flow is the number of months that its report covers. This file finds the places
// where an expression would compare or combine values of different spans, such as a sort by a
// revenue that is annual for some subjects and quarterly for others. It reads no data.
//
// The method is dimensional analysis. A flow has the dimension "span" to the power 1. Products add
// the powers, and quotients subtract them. A comparison depends on spans if its sides differ in
// dimension. For example, profit / equity > 10% depends on them, but profit / revenue > 10% and
// profit > 0 do not.
//
// None of this is part of Compile or Define. Nodes compile formulas when they apply the log, so a
// formula that an earlier release has stored must still compile.

// Comparison says between which values a span matters.
type Comparison uint8

// These are the comparisons.
const (
	// WithThreshold is an operator such as ">", which holds all subjects to one standard.
	WithThreshold Comparison = iota
	// InOrder is a sort key, or a function of the subjects in a group.
	InOrder
	// AcrossSubjects is a function of the query's universe.
	AcrossSubjects
	// AcrossFormulaSubjects is a function of a formula's own universe.
	AcrossFormulaSubjects
	// AcrossSteps is a function over time whose clock is finer than the table of the flow.
	AcrossSteps
)

// SpanUse is a flow whose span changes the outcome of a comparison.
type SpanUse struct {
	Table      Table
	Kind       Kind
	Comparison Comparison
	// Name is the spelling of the indicator, or of the formula that reads it if InFormula is true.
	Name      string
	InFormula bool
	// Item is the index of the item that contains the comparison.
	Item int
	// unlessZero holds the indexes of the constants of a comparison such as profit > 0.
	unlessZero []int
}

// Applies reports whether the span matters with the given constants. A comparison with 0 tests only
// the sign, which does not depend on a span.
func (s *SpanUse) Applies(constants []Constant) bool {
	return !slices.ContainsFunc(s.unlessZero, func(i int) bool { return constants[i].Number == 0 })
}

// SpanUses returns the flows whose spans affect the result of a query. The items must compile, and
// those from index firstColumn on are output columns. It returns an *Error for an expression that
// misreads periods whatever the report types are (mistakes.go).
func SpanUses(catalog Catalog, items []Item, firstColumn int) (uses []SpanUse, err error) {
	c := newCompiler(catalog, items)
	c.inSeries = true
	offset := 0
	for i := range items {
		c.constantOffsets = append(c.constantOffsets, offset)
		offset += len(items[i].Tree.constants)
	}
	for i := range items {
		c.item = i
		facts := c.spansOfItem(i)
		if facts.mistake != nil {
			return nil, facts.mistake
		}
		isOutput := i >= firstColumn
		if !isOutput {
			facts.compare(facts.dimension, InOrder)
		}
		for _, use := range facts.uses {
			if use.Comparison == AcrossSubjects && items[i].Grouped {
				use.Comparison = InOrder
			}
			if !isOutput || use.Comparison != WithThreshold {
				use.Item = i
				uses = append(uses, use)
			}
		}
	}
	return uses, nil
}

// SpanUses is the function SpanUses for a formula as an output column.
func (f *Formula) SpanUses() (uses []SpanUse, err error) {
	if f.spans.mistake != nil {
		return nil, f.spans.mistake
	}
	return slices.DeleteFunc(slices.Clone(f.spans.uses), func(use SpanUse) bool { return use.Comparison == WithThreshold }), nil
}

// spanFacts is what the analysis has found in an expression.
type spanFacts struct {
	dimension dimension
	uses      []SpanUse
	// mistake is the first misreading of periods.
	mistake *Error
	// shifts is true if the expression calls ago.
	shifts bool
}

// dimension says how a value scales with the spans of reports, as a product of powers of spans. An
// empty dimension means that the value does not depend on spans.
type dimension []spanPower

// spanPower is a power of the span of one kind of indicator in one table.
type spanPower struct {
	table Table
	kind  Kind
	// shift is how many months before the current report a YTD value is read, modulo one year.
	shift int
	power int
	// name is the spelling of one such indicator, or of its formula if inFormula is true.
	name      string
	inFormula bool
}

// times returns the dimension of a product if sign is 1, or of a quotient if sign is -1. Flows of
// one kind cancel even if they are in different tables, as the statements of one report often are.
func (d dimension) times(other dimension, sign int) dimension {
	d = slices.Clone(d)
	for _, p := range other {
		p.power *= sign
		i := d.find(p)
		if i < 0 {
			i = slices.IndexFunc(d, func(have spanPower) bool {
				return have.kind == p.kind && have.shift == p.shift && have.power == -p.power && have.table.fineness() == p.table.fineness()
			})
		}
		if i < 0 {
			d = append(d, p)
		} else {
			d[i].power += p.power
		}
	}
	return slices.DeleteFunc(d, func(p spanPower) bool { return p.power == 0 })
}

// find returns the index of the power of the same span as p, or -1.
func (d dimension) find(p spanPower) int {
	return slices.IndexFunc(d, func(have spanPower) bool {
		return have.table == p.table && have.kind == p.kind && have.shift == p.shift
	})
}

// union returns the dimension of a sum or a choice, which depends on every span on which either
// side depends.
func (d dimension) union(other dimension) dimension {
	for _, p := range other {
		if d.find(p) < 0 {
			d = append(slices.Clip(d), p)
		}
	}
	return d
}

// addUse records a use, unless an equal one is known.
func (s *spanFacts) addUse(use SpanUse) {
	isEqual := func(have SpanUse) bool {
		return have.Table == use.Table && have.Kind == use.Kind && have.Comparison == use.Comparison && slices.Equal(have.unlessZero, use.unlessZero)
	}
	if !slices.ContainsFunc(s.uses, isEqual) {
		s.uses = append(slices.Clip(s.uses), use)
	}
}

// compare records that values of the dimension d are compared.
func (s *spanFacts) compare(d dimension, how Comparison, unlessZero ...int) {
	for _, p := range d {
		s.addUse(SpanUse{Table: p.table, Kind: p.kind, Comparison: how, Name: p.name, InFormula: p.inFormula, unlessZero: unlessZero})
	}
}

// include adds the facts of an operand.
func (s *spanFacts) include(operand spanFacts) {
	s.dimension = s.dimension.union(operand.dimension)
	for _, use := range operand.uses {
		s.addUse(use)
	}
	s.mistake = cmp.Or(s.mistake, operand.mistake)
	s.shifts = s.shifts || operand.shifts
}

// settle records that some flows have equal spans here, so that neither the value nor its
// comparisons with thresholds depend on them.
func (s *spanFacts) settle(isEqual func(Table, Kind) bool) {
	s.dimension = slices.DeleteFunc(slices.Clone(s.dimension), func(p spanPower) bool { return isEqual(p.table, p.kind) })
	s.uses = slices.DeleteFunc(slices.Clone(s.uses), func(use SpanUse) bool {
		return use.Comparison == WithThreshold && isEqual(use.Table, use.Kind)
	})
}

// spansOfItem analyzes an item, and memoizes the result, because items may use each other many
// times.
func (c *compiler) spansOfItem(i int) spanFacts {
	facts, ok := c.itemSpans[i]
	if !ok {
		outerItem := c.item
		c.item = i
		facts = c.spansOf(c.items[i].Tree.root)
		c.item = outerItem
		if c.itemSpans == nil {
			c.itemSpans = map[int]spanFacts{}
		}
		c.itemSpans[i] = facts
	}
	return facts
}

// spansOf analyzes a node of the current item. Its formulas may be expanded or not.
func (c *compiler) spansOf(n *node) (facts spanFacts) {
	switch n.op {
	case opFormula:
		return c.spansOfFormula(n, n.formula.Formula)
	case opName:
		return c.spansOfName(n)
	}
	operands := make([]dimension, len(n.args))
	for i, arg := range n.args {
		operand := c.spansOf(arg)
		operands[i] = operand.dimension
		facts.include(operand)
	}
	switch n.op {
	case opCall:
		c.applyCall(n, &facts)
	case opIsMissing:
		facts.dimension = nil
	case opAdd, opSubtract:
		c.checkShifts(n, operands[0], operands[1], &facts)
	case opMultiply:
		facts.dimension = operands[0].times(operands[1], 1)
	case opDivide:
		c.checkShifts(n, operands[0], operands[1], &facts)
		facts.dimension = operands[0].times(operands[1], -1)
	case opEqual, opUnequal, opLess, opAtMost, opGreater, opAtLeast, opIn, opBetween:
		for i := 1; i < len(n.args); i++ {
			c.checkShifts(n, operands[0], operands[i], &facts)
			c.compareOperands(&facts, operands[0].times(operands[i], -1), n.args[0], n.args[i])
		}
		facts.dimension = nil
	}
	return facts
}

// compareOperands records the comparison of two operands whose quotient has the dimension d.
func (c *compiler) compareOperands(facts *spanFacts, d dimension, operands ...*node) {
	var constants []int
	for _, n := range operands {
		switch {
		case n.op != opNumber:
		case n.formulaTable == nil:
			constants = append(constants, c.constantOffsets[c.item]+n.constant)
		case n.value == 0: // A literal of a formula is not a constant of the query.
			return
		}
	}
	facts.compare(d, WithThreshold, constants...)
}

// spansOfName analyzes the name of an attribute, a column, a formula or an indicator.
func (c *compiler) spansOfName(n *node) (facts spanFacts) {
	if isAttribute(n) {
		return facts
	}
	if i := c.namedItem(n); i >= 0 {
		return c.spansOfItem(i)
	}
	table, _ := c.catalog.Table(n.table)
	switch indicator, _ := c.catalog.Indicator(table.Slot, n.name); {
	case indicator.Formula != nil:
		return c.spansOfFormula(n, indicator.Formula)
	case indicator.Kind == Flow, indicator.Kind == YTD && !table.Daily:
		facts.dimension = dimension{{table: table, kind: indicator.Kind, power: 1, name: plainName(n)}}
	}
	return facts
}

// plainName returns the spelling of a name, without its limit on the age.
func plainName(n *node) string { return canonicalText(&node{op: opName, table: n.table, name: n.name}) }

// spansOfFormula returns the facts that Define has found in a formula. They carry the name of the
// formula, since a user may be allowed to read a formula but not its inputs.
func (c *compiler) spansOfFormula(n *node, f *Formula) spanFacts {
	found := &f.oddSpans
	if c.inSeries {
		found = &f.spans
	}
	facts := spanFacts{dimension: slices.Clone(found.dimension), uses: slices.Clone(found.uses), shifts: found.shifts}
	if len(facts.dimension)+len(facts.uses) == 0 && f.spans.mistake == nil {
		return facts
	}
	name := plainName(n)
	for i := range facts.dimension {
		facts.dimension[i].name, facts.dimension[i].inFormula = name, true
	}
	for i := range facts.uses {
		use := &facts.uses[i]
		use.Name, use.InFormula = name, true
		if use.Comparison == AcrossSubjects {
			use.Comparison = AcrossFormulaSubjects
		}
	}
	if f.spans.mistake != nil {
		c.noteMistake(&facts, n, "formula %s: %s", name, f.spans.mistake.Message)
	}
	return facts
}

// applyCall turns the combined facts of the arguments of a call into the facts of the call.
func (c *compiler) applyCall(n *node, facts *spanFacts) {
	switch {
	case n.fn.id == fnFY, n.fn.id == fnOf, n.callsSQOrTTM():
		facts.settle(func(Table, Kind) bool { return true })
	case n.fn.Family == syntax.OfPeriods:
		c.applyOverTime(n, facts)
	case n.fn.Family == syntax.OfUniverse:
		if n.keyed {
			facts.settle(c.testedSpans(n.grouping()))
		}
		for i, use := range facts.uses {
			if use.Comparison == WithThreshold {
				facts.uses[i].Comparison = AcrossSubjects
			}
		}
		if n.fn.id != fnCount {
			facts.compare(facts.dimension, AcrossSubjects)
		}
		facts.dimension = nil
	case n.fn.Name == "if":
		facts.settle(c.testedSpans(n.args[0]))
	}
	if n.fn.scaleFree {
		facts.dimension = nil
	}
}

// applyOverTime is applyCall for a function that steps through reports.
func (c *compiler) applyOverTime(n *node, facts *spanFacts) {
	clock := c.clockOf(n)
	c.checkSteps(n, clock, facts)
	switch {
	case n.fn.id == fnAgo, n.fn.id == fnAhead:
		months := n.span.Months() % yearMonths
		if n.fn.id == fnAhead {
			months = yearMonths - months
		}
		facts.shifts = facts.shifts || n.fn.id == fnAgo
		facts.dimension = slices.Clone(facts.dimension)
		for i, p := range facts.dimension {
			if p.kind == YTD {
				facts.dimension[i].shift = (p.shift + months) % yearMonths
			}
		}
	case !clock.Monthly:
		reading := ownQuarters(n, clock)
		facts.settle(func(table Table, kind Kind) bool { return reading.covers(table, kind) && (c.inSeries || kind != Flow) })
	case combinesWithinYears(n, clock):
		quarterly := slices.DeleteFunc(slices.Clone(facts.dimension), func(p spanPower) bool { return p.table.Monthly })
		facts.compare(quarterly, AcrossSteps)
	}
}

// PeriodTests says which attributes of reports an expression tests. Such an expression tells the
// periods of its table apart by itself.
type PeriodTests struct{ ReportType, Period bool }

// Settles reports whether the tests separate the spans of a kind of indicator. A report type does
// not show how much of the year a year-to-date value covers.
func (p PeriodTests) Settles(kind Kind) bool { return p.Period || p.ReportType && kind == Flow }

// Add notes a name of an expression.
func (p *PeriodTests) Add(name string) {
	p.ReportType = p.ReportType || name == attributes[ReportType].name
	p.Period = p.Period || name == attributes[Period].name
}

// addNames notes the attributes that a node and its descendants name.
func (p *PeriodTests) addNames(n *node) {
	if n.op == opName && isAttribute(n) {
		p.Add(n.name)
	}
	if n.op != opFormula {
		for _, arg := range n.args {
			p.addNames(arg)
		}
	}
}

// testedSpans returns a function that reports whether a condition or a grouping separates the spans
// of a flow.
func (c *compiler) testedSpans(n *node) func(Table, Kind) bool {
	var tests PeriodTests
	tests.addNames(n)
	own := c.ownTableAt(n)
	return func(table Table, kind Kind) bool { return table == own && tests.Settles(kind) }
}
