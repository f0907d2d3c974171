package expr

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// A function of the universe may occur inside a function over time. For example, mean(rank(volume),
// 5d) needs the rank of each subject on each of five days, and each rank needs all subjects on that
// day. One run over one universe cannot compute that, so rank(volume) is compiled as a separate
// program, a Section. The caller then takes three steps:
//
//   - It calls Machine.Demand, which finds the days on which the query will read each section.
//   - It runs each section over the universe of each of those days, and keeps the results.
//   - It runs the query, whose steps read the results through a SectionSource.

// Section is the program of a cross-section: a function of the universe, or a formula that contains
// such a function, inside a function over time.
type Section struct {
	*Program
	// Table is the slot of the clock.
	Table int
	// Hindsight is true if the section is inside ahead(), and so may see reports after the date of
	// the query.
	Hindsight bool
	// Formula is true if the section is a formula, which has its own universe.
	Formula bool

	// id is equal for equal expressions in all programs of one catalog.
	id string
	// constants holds the indexes of the constants that the section reads. Their values are
	// appended to id in each run.
	constants []int
}

// SectionRun is a Section with the constants of a run.
type SectionRun struct {
	*Section
	// ID is the id of the section, followed by the values of its constants.
	ID      string
	Machine *Machine
}

// SectionSource must be implemented by the Source of a block of steps if the program has sections.
type SectionSource interface {
	// Section returns the result for each row's subject on the row's day. If dst is nil, it only
	// records that these results will be read.
	Section(s *SectionRun, dst []float64) []float64
}

// compileSection compiles a node as a Section, and emits the instruction that reads it.
func (c *compiler) compileSection(n *node, ctx evalContext) (compiledValue, error) {
	if slices.Contains(c.enclosingWalks, OtherSubject) {
		return compiledValue{}, c.fail(n, ErrType, "found a function of the universe inside of, expected an expression of one subject")
	}
	s := &Section{Table: ctx.steps.table, Hindsight: slices.Contains(c.enclosingWalks, Ahead), Formula: n.op == opFormula}
	// A formula and a query treat odd types differently, so they share no section that reads any.
	ofFormula := c.definesFormula() && slices.ContainsFunc(c.uses(n).tables, c.hasOddTypes)
	odd := fmt.Sprint(c.catalog.OddTypes(c.ownTable.Slot), c.comparedOddTypes(c.ownTable), ofFormula)
	sum := sha256.Sum256(c.describeTree(fmt.Append(nil, s.Table, s.Hindsight, odd), n, s))
	s.id = string(sum[:])
	// Equal sections of one program are compiled only once.
	i := slices.IndexFunc(c.program.sections, func(have *Section) bool {
		return have.id == s.id && slices.Equal(have.constants, s.constants)
	})
	if i < 0 {
		var err error
		if s.Program, err = c.compileAlone(n); err != nil {
			return compiledValue{}, err
		}
		i = len(c.program.sections)
		c.program.sections = append(c.program.sections, s)
	}
	id := c.emitInstruction(ctx, instruction{code: codeSection, operand: i, text: s.id, section: c.program.sections[i]})
	return compiledValue{typ: Number, varies: true, id: id}, nil
}

// compileAlone compiles a node as the only result of a new program, which takes the same constants
// as the current program.
func (c *compiler) compileAlone(n *node) (_ *Program, err error) {
	inner := *c
	inner.program = &Program{constants: c.program.constants}
	inner.noDerivedColumns = false
	inner.enclosingWalks = nil
	inner.gains = map[*node]float64{}
	// Each level of nested functions of the universe needs a pass, and the last pass gives the
	// result.
	for range inner.measure(n).universeDepth + 1 {
		inner.program.passes = append(inner.program.passes, new(instructionList))
	}
	inner.program.unitCost, err = inner.cost(n, evalContext{}, stepGrid{copies: 1, steps: 1})
	if err != nil {
		return nil, err
	}
	v, err := inner.compileNode(n, evalContext{pass: inner.lastPass()})
	if err != nil {
		return nil, err
	}
	inner.addResult(v, needBoth)
	return inner.finish(), nil
}

// describeTree appends a description of a node, from which the id of s is hashed. It expands named
// columns, and adds the constants that it meets to s.constants.
func (c *compiler) describeTree(text []byte, n *node, s *Section) []byte {
	if n.op == opName {
		if i := c.namedItem(n); i >= 0 {
			defer func(item int) { c.item = item }(c.item)
			c.item = i
			return c.describeTree(text, c.items[i].Tree.root, s)
		}
	}
	// The ops up to opList are the literals. A literal of the query is a constant, whose value is
	// not part of the description. A literal of a formula is fixed, and is described like any node.
	isConstant := n.op <= opList && n.op != opMissing && n.formulaTable == nil
	if isConstant {
		s.constants = append(s.constants, c.constantOffsets[c.item]+n.constant)
		return fmt.Appendf(text, "$%d;", n.op)
	}
	// Clear the fields that depend on the rest of the query, or that are described separately.
	bare := *n
	bare.pos, bare.constant = 0, 0
	bare.args, bare.by = nil, nil
	bare.fromParameter, bare.formula, bare.formulaTable = nil, nil, nil
	text = fmt.Appendf(text, "%#v %d(", bare, c.ownTableAt(n).Slot)
	for _, arg := range n.args {
		text = c.describeTree(text, arg, s)
	}
	if n.by != nil {
		text = c.describeTree(append(text, "by"...), n.by, s)
	}
	return append(text, ')')
}

// HasSections reports whether a function over time contains a function of the universe.
func (p *Program) HasSections() bool { return len(p.sections) > 0 }

// Sections returns the sections of the loaded program. Their IDs are valid after Demand.
func (m *Machine) Sections() []SectionRun { return m.sections }

// Demand finds the days on which a run will read each section. It performs the walks of the run
// without evaluating anything, and announces each read by calling SectionSource.Section with a nil
// dst.
func (m *Machine) Demand(u Universe, constants []Constant) error {
	m.Begin(constants)
	for i := range u.Blocks() {
		b, err := u.Block(i)
		if err != nil {
			return err
		}
		for _, list := range m.program.passes {
			m.demand(list, b.Source, b.Len)
		}
		for k := range m.program.derived {
			d := &m.program.derived[k]
			if !d.inputs.Sections {
				continue
			}
			if b.Sweep != nil && d.inputs.Slides {
				// The Sweeper computes this column for several dates, so it must choose the steps.
				b.Sweep.Sweep(SweptColumn{WalkOnly: true, machine: m, index: k}, nil)
			} else {
				m.demand(d.instructionList, b.Source, b.Len)
			}
		}
	}
	return nil
}

// demand does the work of Demand for the windows of one instruction list, which runs on n rows.
func (m *Machine) demand(list *instructionList, rows Walker, n int) {
	for _, w := range list.windows {
		readsSection := false
		w.args.eachInstruction(func(in *instruction) { readsSection = readsSection || in.code == codeSection })
		walk := w.walk
		if w.fn == fnStreak {
			// The length of a streak depends on results that are not known yet, so assume the
			// maximum.
			walk.Count = maxSteps
		}
		// A window that reads no section needs no walk.
		for first := 0; readsSection && first < n; {
			var steps Steps
			steps, first = rows.Walk(&walk, first, nil)
			if len(steps.Windows()) == 0 {
				continue
			}
			// Visit the nested windows, and then announce the sections that these steps read
			// themselves.
			m.demand(w.args, steps, steps.Len())
			for i := range w.args.instructions {
				in := &w.args.instructions[i]
				for blockIndex := 0; in.code == codeSection && blockIndex*BlockSize < steps.Len(); blockIndex++ {
					source := steps.Block(blockIndex).Source.(SectionSource)
					source.Section(&m.sections[in.operand], nil)
				}
			}
		}
	}
}
