package expr

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
)

// derived is a derived column: the value for each subject of a function over time that depends on
// reports alone, or of a formula. It has a list of instructions of its own, which need not run
// while a DerivedSource has the column. The list of a formula may read other derived columns.
type derived struct {
	*code
	inputs     Inputs
	id         string      // equal for equal lists, in all programs of one catalog
	constants  []int       // that it reads; their values complete the id
	result     int32       // a register of numbers
	uncached   bool        // it depends on the universe, or on attributes of other subjects
	resumption *resumption // nil = a tick makes the whole list run
	lastIDs    *atomic.Pointer[derivedIDs]
}

// Inputs is what a derived column is computed from.
type Inputs struct {
	// Tables are all tables that it reads. The value of a subject without reports in the first one
	// is missing, or is not needed.
	Tables   []int
	Columns  []Column
	Subjects []string    // other subjects, whose reports in these tables it may read
	Keys     []KeySource // of further such subjects; they imply Attributes
	Dated    bool        // it depends on the day of the query
	Ahead    bool        // it reads reports after that day
	// Ends are the tables on whose last day it depends, which a report of any subject may move.
	Ends []int
	// Newest are the tables in which it may read values of the subject's newest report. A tick in
	// any other table does not change it.
	Newest []int
	// Formula says that its functions over time are derived columns of their own, so that the rest
	// is worth caching only if it is read often. A call to of() with a computed key is
	// cached in the same way, so that a tick of a price does not look up its rate again.
	Formula bool
	// Attributes says that it reads attributes of the subject, which requires Formula.
	Attributes bool
	Sections   bool // it reads a Section, whose inputs the other fields leave out
	Slides     bool // see Sweeper
	// Summary says that it reads the first table only on the days before the subject's newest
	// report, also for other subjects. See Block.Ticking.
	Summary bool
}

// Column is an indicator, by the numbers of the Catalog.
type Column struct{ Table, Column int }

// DerivedSource is a Source that caches derived columns. A Source need not be one.
type DerivedSource interface {
	// Derived returns a derived column; dst is for its use. Where values is nil the column is to be
	// computed from a block: this one if from is nil, else another one, and then StoreDerived is
	// called with it. That block has the same rows, and other members.
	Derived(id string, inputs *Inputs, dst []float64) (values []float64, from *Block)
	// StoreDerived takes a derived column that was computed from the block that Derived returned
	// last, and returns that of this block.
	StoreDerived(values []float64) []float64
}

// derive compiles a function over time, as a derived column if it can be one. Screens that differ
// only in constants outside the function then share its values.
func (c *compiler) derive(n *node, at context) (value, error) {
	if c.ticking && n.fn.id == fnChange { // it derives only its earlier value, which outlives ticks
		return c.overPeriods(n, at)
	}
	return c.derivePart(n, at, func() (value, error) { return c.overPeriods(n, at) })
}

// derivePart is derive for the part of a function that compile emits.
func (c *compiler) derivePart(n *node, at context, compile func() (value, error)) (v value, err error) {
	if c.deriving || at.steps.active {
		return compile()
	}
	d := derived{code: new(code), inputs: Inputs{Tables: []int{c.clockOf(n).Slot}}}
	if n.fn.id == fnOf {
		d.inputs.Tables[0] = c.own.Slot
	}
	c.deriving = true
	defer func() { c.deriving = false }()
	if c.into(d.code, at.pass, func() { v, err = compile() }); err != nil {
		return v, err
	}
	d.addInputs(d.code)
	d.inputs.Formula = n.key() != nil && !slices.ContainsFunc(d.inputs.Keys, func(k KeySource) bool { return k.Origin == FromConstant })
	if v.typ != Number && v.typ != Date || d.inputs.Attributes && !d.inputs.Formula {
		return compile()
	}
	if d.inputs.Slides = d.slides(); d.inputs.Slides && !d.rereads() {
		c.program.slidingGain, c.gains[n] = c.program.slidingGain+c.gains[n], 0
	}
	if err := c.planTicks(&d, n); err != nil {
		return v, err
	}
	v.id = c.addDerived(d, v.id, at)
	return v, nil
}

// deriveFormula compiles the tree of a formula as a number. Outside functions over time that is a
// derived column, which is the same in the formula's own program and in all queries of its table.
func (c *compiler) deriveFormula(tree *node, at context) (v value, err error) {
	compile := func() {
		if v, err = c.node(tree, at); err == nil {
			v.id = c.asNumber(v, at)
		}
	}
	if c.deriving || at.steps.active || c.measure(tree).universe > 0 {
		compile()
		return v, err
	}
	d := derived{code: new(code), inputs: Inputs{Tables: []int{c.own.Slot}, Formula: true}}
	if c.into(d.code, at.pass, compile); err != nil {
		return v, err
	}
	d.addInputs(d.code)
	d.uncached = d.uncached || d.inputs.Attributes && len(d.inputs.Subjects) > 0 && len(d.inputs.Keys) == 0
	for i := range d.list {
		if in := &d.list[i]; in.code == codeDerived {
			d.include(&c.program.derived[in.operand])
		}
	}
	v.id = c.addDerived(d, v.id, at)
	return v, nil
}

// include adds the inputs of a column that d reads.
func (d *derived) include(part *derived) {
	to, from := &d.inputs, &part.inputs
	to.Tables, to.Newest = appendNew(to.Tables, from.Tables...), appendNew(to.Newest, from.Newest...)
	to.Columns, to.Subjects = appendNew(to.Columns, from.Columns...), appendNew(to.Subjects, from.Subjects...)
	to.Keys, to.Ends = appendNew(to.Keys, from.Keys...), appendNew(to.Ends, from.Ends...)
	to.Ahead = to.Ahead || from.Ahead
	to.Dated, to.Attributes, d.uncached = to.Dated || from.Dated, to.Attributes || from.Attributes, d.uncached || part.uncached
}

// addDerived completes a derived column, and emits the instruction that reads it.
func (c *compiler) addDerived(d derived, result int32, at context) int32 {
	d.kept = []int32{result}
	d.assign()
	sum := sha256.Sum256(d.describe([]byte{byte(bit(d.inputs.Formula))}, d.code))
	d.id, d.result = string(sum[:]), d.kept[0]
	d.lastIDs = new(atomic.Pointer[derivedIDs])
	i := slices.IndexFunc(c.program.derived, func(have derived) bool { return have.id == d.id && slices.Equal(have.constants, d.constants) })
	if i < 0 {
		i, c.program.derived = len(c.program.derived), append(c.program.derived, d)
	}
	return c.add(at, instruction{code: codeDerived, operand: i, text: d.id})
}

// addInputs records what a list reads.
func (d *derived) addInputs(c *code) {
	c.each(func(in *instruction) {
		switch in.code {
		case codeConstant, codeConstantText:
			d.constants = appendNew(d.constants, in.operand)
		case codeSection:
			d.constants, d.inputs.Sections, d.uncached = appendNew(d.constants, in.section.constants...), true, true
		case codeSet:
			d.inputs.Attributes = true
		case codeValue, codeText:
			if a := Attribute(in.operand); a.OfReport() {
				d.inputs.Tables = appendNew(d.inputs.Tables, in.place.Table)
			} else if d.inputs.Dated = true; a != At {
				d.inputs.Attributes = true
			}
		case codeColumn:
			d.uncached = d.uncached || in.place.Formula
			d.inputs.Newest = appendNew(d.inputs.Newest, in.place.Table)
			d.inputs.Tables = appendNew(d.inputs.Tables, in.place.Table)
			d.inputs.Columns = appendNew(d.inputs.Columns, Column{in.place.Table, in.operand})
			d.inputs.Dated = d.inputs.Dated || in.place.Within.N > 0
		case codePosition:
			d.inputs.Tables = appendNew(d.inputs.Tables, in.place.Table)
			d.inputs.Dated = d.inputs.Dated || in.place.Within.N > 0
		case codeWindow:
			d.inputs.Dated = d.inputs.Dated || in.window.walk.Last.N > 0
			d.inputs.Ahead = d.inputs.Ahead || in.window.walk.Kind == Ahead
			if walk := &in.window.walk; walk.Table != NoTable {
				d.inputs.Tables = appendNew(d.inputs.Tables, walk.Table)
			}
			if w := in.window; w.walk.Kind == Ahead && w.daily && w.walk.Reports == 0 {
				d.inputs.Ends = appendNew(d.inputs.Ends, w.walk.Table)
			}
			if key := in.window.key; key != nil {
				d.inputs.Keys, d.inputs.Attributes = appendNew(d.inputs.Keys, key.sources...), true
			} else if walk := &in.window.walk; walk.Kind == OtherSubject {
				d.inputs.Subjects = appendNew(d.inputs.Subjects, walk.Subject)
			}
		}
	})
}

func appendNew[T comparable](list []T, more ...T) []T {
	for _, x := range more {
		if !slices.Contains(list, x) {
			list = append(list, x)
		}
	}
	return list
}

// describe appends a text of a list that does not depend on the rest of the program.
func (d *derived) describe(text []byte, c *code) []byte {
	for _, in := range c.list {
		switch in.code {
		case codeConstant, codeConstantText:
			in.operand = slices.Index(d.constants, in.operand)
		case codeSection:
			in.operand = 0
			for _, i := range in.section.constants {
				text = binary.AppendVarint(text, int64(slices.Index(d.constants, i)))
			}
		case codeDerived:
			in.operand = 0 // its text identifies it, since formulas have no constants
		case codeWindow:
			text, in.text = d.describe(in.window.describe(text), in.window.args), ""
			if key := in.window.key; key != nil {
				text = d.describe(text, key.args)
			}
		}
		text = binary.AppendVarint(in.key(text), int64(in.dst))
	}
	return fmt.Append(text, c.kept)
}

// derivedState is the working memory of a derived column.
type derivedState struct {
	frame   *frame
	ids     *derivedIDs
	current *Machine // It runs resumption.current, and is nil until it is needed.
	run     uint64   // for which current has begun
}

// derivedIDs identifies a derived column and the fields of its summary, with the constants of a
// run.
type derivedIDs struct {
	column string
	fields [len(olderSteps{})]string
}

// idsOf returns the ids that begin with a completed id. Machines share the last ones, so loading a
// program allocates none.
func (d *derived) idsOf(id []byte) *derivedIDs {
	if last := d.lastIDs.Load(); last != nil && last.column == string(id) {
		return last
	}
	ids := &derivedIDs{column: string(id)}
	for i := 0; d.resumption != nil && i < d.resumption.fields; i++ {
		ids.fields[i] = ids.column + string(rune(i))
	}
	d.lastIDs.Store(ids)
	return ids
}

// completeID puts an id and the values of some constants into m.scratch.
func (m *Machine) completeID(id string, constants []int) {
	m.scratch = append(m.scratch[:0], id...)
	for _, i := range constants {
		m.scratch = binary.LittleEndian.AppendUint64(m.scratch, math.Float64bits(m.constants[i].Number))
		m.scratch = appendTextKey(m.scratch, m.constants[i].Text)
	}
}

// identifyDerived completes the ids of derived columns and sections with the constants of a run.
func (m *Machine) identifyDerived() {
	for k := range m.sections {
		s := &m.sections[k]
		m.completeID(s.id, s.constants)
		s.ID = string(m.scratch)
	}
	for k := range m.program.derived {
		d := &m.program.derived[k]
		m.completeID(d.id, d.constants)
		if state := &m.ofDerived[k]; state.ids == nil || state.ids.column != string(m.scratch) {
			state.ids = d.idsOf(m.scratch)
		}
	}
}

// derived returns a derived column of a block: from its Source, or computed.
func (m *Machine) derived(k, number int, b *Block, dst []float64) []float64 {
	d, state := &m.program.derived[k], &m.ofDerived[k]
	if b.Sweep != nil && !d.inputs.Formula && (d.uncached || b.Uncached && d.inputs.Slides) {
		return b.Sweep.Sweep(SweptColumn{machine: m, index: k}, dst)
	}
	compute := func(from *Block) []float64 {
		switch {
		case from.Sweep != nil && !d.inputs.Formula:
			return from.Sweep.Sweep(SweptColumn{machine: m, index: k}, m.ready(&state.frame, d.code).own.numbers[d.result][:from.Len])
		case d.resumption != nil && from != b && from.Ticking:
			return m.resume(d, state, from)
		}
		return m.evaluate(d, state, number, from)
	}
	if d.uncached {
		copy(dst, compute(b))
		return dst
	}
	return throughCache(b, state.ids.column, &d.inputs, dst, compute)
}

// evaluate runs the list of a derived column on a block.
func (m *Machine) evaluate(d *derived, state *derivedState, number int, b *Block) []float64 {
	f := m.ready(&state.frame, d.code)
	m.vary(f, d.code, number, b)
	return f.numbers[d.result][:b.Len]
}

// throughCache returns a derived column of a block, and computes the rows that its Source lacks.
// The result is never the memory of compute, which another formula may run again.
func throughCache(b *Block, id string, inputs *Inputs, dst []float64, compute func(from *Block) []float64) []float64 {
	if source, caches := b.Source.(DerivedSource); caches {
		values, from := source.Derived(id, inputs, dst)
		if from != nil {
			values = source.StoreDerived(compute(from))
		}
		if values != nil {
			return values[:len(dst)]
		}
	}
	copy(dst, compute(b))
	return dst
}

// outerLists returns the lists that run on subjects if only functions over time are cached.
func (p *Program) outerLists() []*code {
	lists := slices.Clone(p.passes)
	for i := range p.derived {
		if p.derived[i].inputs.Formula {
			lists = append(lists, p.derived[i].code)
		}
	}
	return lists
}

// appendTextKey appends what tells a constant from others. A long list is hashed.
func appendTextKey(dst []byte, text string) []byte {
	if dst = binary.AppendUvarint(dst, uint64(len(text))); len(text) <= MaxBytes {
		return append(dst, text...)
	}
	sum := sha256.Sum256([]byte(text))
	return append(dst, sum[:]...)
}
