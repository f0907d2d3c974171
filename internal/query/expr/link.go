package expr

import (
	"cmp"
	"slices"
	"unsafe"
)

// Users combine the columns of a screen in very many ways, as filters, sort keys and results. To
// avoid compiling each combination, each such use is compiled separately, to a small program with
// one result, called a unit. The linked program for a combination only lists its units. A machine
// that loads it keeps an inner machine for each unit, and runs them all on each block in turn.

// MaxLinkedNodes bounds the sum of Program.Nodes over the units of a linked program. Up to this
// sum, the same items are certain to be within the limits of Compile.
const MaxLinkedNodes = maxNodes / 2

// Unit is a program from CompileUnit, as a part of a linked program.
type Unit struct {
	Program *Program
	// Constants maps each constant of the unit to its index among the constants of the linked
	// program.
	Constants []int
}

// CompileUnit is like Compile, for one item with a result and the named items that it uses. It also
// checks the named items to which a ColumnRef refers, so the caller need not have checked them.
func CompileUnit(catalog Catalog, items []Item) (*Program, error) {
	c := newCompiler(catalog, items)
	c.countsColumns = true
	p, err := c.compile()
	if err == nil {
		p.unitInputs = new(p.inputsByPhase())
	}
	return p, err
}

// Nodes returns how many nodes count towards the limits of Compile.
func (p *Program) Nodes() int { return p.nodes }

// Link returns a program that runs the given units. whereUnits holds the query's condition, if it
// has one. filterUnits holds the filters of the request, which each test one column (filter.go). If
// there are any of either, the first result of the program is their combined condition, as Filtered
// defines it. One result for each of resultUnits follows. No unit may have sections.
func Link(whereUnits, filterUnits, resultUnits []Unit) *Program {
	p := &Program{
		units:      slices.Concat(whereUnits, filterUnits, resultUnits),
		conditions: len(whereUnits) + len(filterUnits),
		hasWhere:   len(whereUnits) > 0,
	}
	if p.conditions > 0 {
		p.types = append(p.types, Condition)
		p.unitCost = float64(p.conditions - 1) // Each "and" between two conditions costs one node.
	}
	for i := len(whereUnits); i < p.conditions; i++ {
		p.filterOrder = append(p.filterOrder, i)
	}
	slices.SortStableFunc(p.filterOrder, func(a, b int) int {
		return cmp.Compare(p.units[a].Program.unitCost, p.units[b].Program.unitCost)
	})
	for _, u := range resultUnits {
		p.types = append(p.types, u.Program.types[0])
	}
	// The programs of the units are shared, so only each Unit and its Constants count as memory of
	// the linked program.
	const unitBytes, positionBytes = 40, 8
	for _, u := range p.units {
		p.unitCost += u.Program.unitCost
		p.slidingGain += u.Program.slidingGain
		p.slow += u.Program.slow
		p.texts += u.Program.texts
		p.fixedBytes += u.Program.fixedBytes + int(unsafe.Sizeof(Machine{}))
		p.rowBytes += u.Program.rowBytes
		p.bytes += unitBytes + positionBytes*len(u.Constants)
	}
	return p
}

// UnitsAcrossUniverse returns how many units of a linked program have functions of the universe.
func (p *Program) UnitsAcrossUniverse() (n int) {
	for _, u := range p.units {
		n += int(bit(u.Program.AcrossUniverse()))
	}
	return n
}

// loadUnits arranges that m.units[i] has loaded unit i of the program. It prefers a machine that
// still has that unit from an earlier program, and swaps it into place. Otherwise it adds a new
// machine or, at the limit, reuses the last machine. m.units[i:] are the machines that are not
// assigned yet.
func (m *Machine) loadUnits() {
	limit := max(len(m.program.units), keptUnits)
	for i, u := range m.program.units {
		offset := slices.IndexFunc(m.units[i:], func(other *Machine) bool { return other.program == u.Program })
		chosen := i + offset
		if offset < 0 {
			if len(m.units) < limit {
				m.units = append(m.units, new(Machine))
			}
			chosen = len(m.units) - 1
		}
		m.units[i], m.units[chosen] = m.units[chosen], m.units[i]
		m.units[i].Load(u.Program)
	}
	// Drop the machines beyond the limit, which a larger program has left.
	m.units = slices.Delete(m.units, min(len(m.units), limit), len(m.units))
}

// keptUnits is the number of unit machines that stay loaded. It does not depend on the current
// program, because a small program would otherwise drop machines that the next large program must
// allocate again.
const keptUnits = 24

// Units returns the number of units in the loaded program, which bounds the index of Machine.Unit.
// A program that is not linked counts as one unit.
func (m *Machine) Units() int {
	if m.program.linked() {
		return len(m.program.units)
	}
	return 1
}

// linked reports whether the program comes from Link. A compiled program has at least one pass.
func (p *Program) linked() bool { return len(p.passes) == 0 }

// Unit returns the machine and the constants with which the caller runs the stages of unit i. After
// the stages of all units, the caller calls Finish only on m. A program that is not linked is its
// own unit.
func (m *Machine) Unit(i int, constants []Constant) (*Machine, []Constant) {
	if !m.program.linked() {
		return m, constants
	}
	unit := m.units[i]
	unit.unitConstants = unit.unitConstants[:0]
	for _, position := range m.program.units[i].Constants {
		unit.unitConstants = append(unit.unitConstants, constants[position])
	}
	return unit, unit.unitConstants
}

// unit returns the machine of a unit.
func (m *Machine) unit(i int) *Machine {
	if m.program.linked() {
		return m.units[i]
	}
	return m
}

// PartialSource is an optional interface of a Source that can save work on the members that a
// filter has rejected.
type PartialSource interface {
	// Need says that the following reads may return any number in all other rows.
	Need(rows Bits)
}

// runFiltered runs the units of a linked program with conditions on the current block, and returns
// their combined condition (see Filtered). Each unit needs only the rows that are still undecided,
// and the results need only the rows that pass.
func (m *Machine) runFiltered(blockIndex int) Truth {
	all := FirstBits(BlockSize)
	source, isPartial := m.block.Source.(PartialSource)
	run := func(unit *Machine, needed Bits) {
		if isPartial {
			source.Need(needed)
		}
		unit.runLastPass(blockIndex, &m.block)
	}
	where, filters := Truth{True: all}, Truth{True: all}
	if m.program.hasWhere {
		run(m.units[0], all)
		where = *m.units[0].blockResults.Condition(0)
	}
	for _, i := range m.program.filterOrder {
		run(m.units[i], where.True.AndNot(filters.False))
		t := m.units[i].blockResults.Condition(0)
		filters = Truth{True: filters.True.And(t.True), False: filters.False.Or(t.False)}
	}
	// The filters count only in the rows in which the query's condition is true.
	joined := Truth{True: where.True.And(filters.True), False: where.False.Or(where.True.And(filters.False))}
	for _, unit := range m.units[m.program.conditions:len(m.program.units)] {
		run(unit, joined.True)
	}
	if isPartial {
		source.Need(all)
	}
	return joined
}
