package expr

import (
	"slices"
	"unsafe"
)

// The users of a screen combine its columns in countless ways, as filters, sort keys and results.
// So each such use is compiled alone, as a unit, and a program for one combination only lists its
// units. A machine runs them side by side on each block.

// MaxLinkedNodes is the sum of Program.Nodes up to which the items of some units are certain to be
// within the limits of Compile.
const MaxLinkedNodes = maxWork / 2

// Unit is a program from CompileUnit, as a part of a linked program.
type Unit struct {
	Program *Program
	// Constants has the position of each of its constants among those of the linked program.
	Constants []int
}

// CompileUnit is Compile for one item with a result, and the named items that it uses. These need
// not have been checked, even if a ColumnRef refers to them.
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

// Link returns a program with the results of some units, none of which may have sections. If where
// or filters are given, the first result is their condition, as Filtered defines it. where has at
// most one unit.
func Link(where, filters, results []Unit) *Program {
	p := &Program{units: slices.Concat(where, filters, results), conditions: len(where) + len(filters), hasWhere: len(where) > 0}
	if p.conditions > 0 {
		p.types = append(p.types, Condition)
		p.work = float64(p.conditions - 1) // Each "and" between two conditions costs one node.
	}
	for _, u := range results {
		p.types = append(p.types, u.Program.types[0])
	}
	const unitBytes, positionBytes = 40, 8
	for _, u := range p.units {
		p.work += u.Program.work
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

// loadUnits gives each unit of the program a machine. One that has the unit loaded already keeps
// it.
func (m *Machine) loadUnits() {
	limit := max(len(m.program.units), keptUnits)
	for i, u := range m.program.units {
		at := slices.IndexFunc(m.units[i:], func(have *Machine) bool { return have.program == u.Program })
		if at < 0 && len(m.units) < limit {
			m.units = append(m.units, new(Machine))
		}
		if at < 0 {
			at = len(m.units) - 1 - i
		}
		m.units[i], m.units[i+at] = m.units[i+at], m.units[i]
		m.units[i].Load(u.Program)
	}
	m.units = slices.Delete(m.units, min(len(m.units), limit), len(m.units))
}

// keptUnits is how many machines of units stay loaded. It does not depend on the current program,
// or a small program would drop the machines that the next larger program allocates again.
const keptUnits = 24

// Units returns into how many runs Unit divides a run.
func (m *Machine) Units() int {
	if m.program.linked() {
		return len(m.program.units)
	}
	return 1
}

func (p *Program) linked() bool { return len(p.passes) == 0 }

// Unit returns the machine and the constants with which one unit takes its stages. Finish is then
// called on m alone. A program that is not linked is its own unit.
func (m *Machine) Unit(i int, constants []Constant) (*Machine, []Constant) {
	if !m.program.linked() {
		return m, constants
	}
	unit := m.units[i]
	unit.gathered = unit.gathered[:0]
	for _, at := range m.program.units[i].Constants {
		unit.gathered = append(unit.gathered, constants[at])
	}
	return unit, unit.gathered
}

// unit returns the machine of a unit.
func (m *Machine) unit(i int) *Machine {
	if m.program.linked() {
		return m.units[i]
	}
	return m
}

// joinConditions returns the first result of a linked program that has conditions.
func (m *Machine) joinConditions() Truth {
	joined := Truth{True: FirstBits(BlockSize)}
	conditions := m.units[:m.program.conditions]
	for _, filter := range conditions[bit(m.program.hasWhere):] {
		t := filter.shown.Condition(0)
		joined = Truth{joined.True.And(t.True), joined.False.Or(t.False)}
	}
	if !m.program.hasWhere {
		return joined
	}
	where := conditions[0].shown.Condition(0)
	return Truth{where.True.And(joined.True), where.False.Or(where.True.And(joined.False))}
}
