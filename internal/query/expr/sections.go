package expr

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// Section is a cross-section: a function of the universe, or a formula with one, inside a function
// over time. It is a program of its own. Before a run, the caller finds the days of its steps with
// Machine.Demand, and runs it over the universe of each. The steps then read the results.
type Section struct {
	*Program
	Table     int  // the clock
	Hindsight bool // it stands inside ahead
	Formula   bool // it has a universe of its own

	id        string // equal for equal trees, in all programs of one catalog
	constants []int  // that it reads; their values complete the id
}

// SectionRun is a Section with the constants of a run.
type SectionRun struct {
	*Section
	ID      string
	Machine *Machine
}

// SectionSource is what the Source of a block of steps must be, if a program has sections.
type SectionSource interface {
	// Section returns the result of each row's subject on the row's day. With a nil dst it only
	// notes that they will be read.
	Section(s *SectionRun, dst []float64) []float64
}

// section compiles a node as a Section, and emits the instruction that reads it.
func (c *compiler) section(n *node, at context) (value, error) {
	if slices.Contains(c.walks, OtherSubject) {
		return value{}, c.fail(n, ErrType, "found a function of the universe inside of, expected an expression of one subject")
	}
	s := &Section{Table: at.steps.table, Hindsight: slices.Contains(c.walks, Ahead), Formula: n.op == opFormula}
	sum := sha256.Sum256(c.describeTree(fmt.Append(nil, s.Table, s.Hindsight), n, s))
	s.id = string(sum[:])
	i := slices.IndexFunc(c.program.sections, func(have *Section) bool { return have.id == s.id && slices.Equal(have.constants, s.constants) })
	if i < 0 {
		var err error
		if s.Program, err = c.alone(n); err != nil {
			return value{}, err
		}
		i, c.program.sections = len(c.program.sections), append(c.program.sections, s)
	}
	return value{typ: Number, varies: true, id: c.add(at, instruction{code: codeSection, operand: i, text: s.id, section: c.program.sections[i]})}, nil
}

// alone compiles a node as the only result of a program that takes the same constants.
func (c *compiler) alone(n *node) (_ *Program, err error) {
	own := *c
	own.program, own.deriving, own.walks, own.gains = &Program{constants: c.program.constants}, false, nil, map[*node]float64{}
	for range own.measure(n).universe + 1 {
		own.program.passes = append(own.program.passes, new(code))
	}
	if own.program.work, err = own.cost(n, context{}, grid{copies: 1, steps: 1}); err != nil {
		return nil, err
	}
	v, err := own.node(n, context{pass: own.last()})
	if err != nil {
		return nil, err
	}
	own.show(v, needBoth)
	return own.end(), nil
}

// describeTree appends a text of a node with its named columns, and lists its constants in s.
func (c *compiler) describeTree(text []byte, n *node, s *Section) []byte {
	if n.op == opName {
		if i := c.named(n); i >= 0 {
			defer func(item int) { c.item = item }(c.item)
			c.item = i
			return c.describeTree(text, c.items[i].Tree.root, s)
		}
	}
	if n.op <= opList && n.op != opMissing && n.home == nil {
		s.constants = append(s.constants, c.offsets[c.item]+n.constant)
		return fmt.Appendf(text, "$%d;", n.op)
	}
	bare := *n
	bare.pos, bare.constant, bare.args, bare.by, bare.bound, bare.formula, bare.home = 0, 0, nil, nil, nil, nil, nil
	text = fmt.Appendf(text, "%#v %d(", bare, c.ownOf(n).Slot)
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

// Sections returns those of the program. Demand sets their IDs.
func (m *Machine) Sections() []SectionRun { return m.sections }

// Demand takes the walks that a run would take, and tells their steps which sections they read.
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
			if d.inputs.Sections && b.Sweep != nil && d.inputs.Slides {
				b.Sweep.Sweep(SweptColumn{WalkOnly: true, machine: m, index: k}, nil)
			} else if d.inputs.Sections {
				m.demand(d.code, b.Source, b.Len)
			}
		}
	}
	return nil
}

// demand is Demand for the windows of a list that runs on n rows.
func (m *Machine) demand(list *code, rows Walker, n int) {
	for _, w := range list.windows {
		reads, walk := false, w.walk
		w.args.each(func(in *instruction) { reads = reads || in.code == codeSection })
		if w.fn == fnStreak { // its length depends on the results
			walk.Count = maxSteps
		}
		for first := 0; reads && first < n; {
			var steps Steps
			if steps, first = rows.Walk(&walk, first, nil); len(steps.Windows()) == 0 {
				continue
			}
			m.demand(w.args, steps, steps.Len())
			for i := range w.args.list {
				in := &w.args.list[i]
				for number := 0; in.code == codeSection && number*BlockSize < steps.Len(); number++ {
					steps.Block(number).Source.(SectionSource).Section(&m.sections[in.operand], nil)
				}
			}
		}
	}
}
