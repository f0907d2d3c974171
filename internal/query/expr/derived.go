package expr

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
)

// Functions over time are expensive, and many queries repeat them: close > mean(close, 200d) and
// close < 0.9 * mean(close, 200d) need the same mean. The compiler therefore moves each outermost
// function over time, and each formula, into a separate instruction list, called a derived column.
// A DerivedSource caches the values of that list across queries.
//
// A cache needs two things from this package. The id of a column says which columns are equal. It
// is a hash of the instructions, followed by the values of the constants that they read. The Inputs
// of a column say which writes outdate it.
//
// The first part of this file compiles derived columns. The part from derivedState on reads them
// during a run.

// derivedColumn computes a value for each subject that can be cached across queries. It is either a
// formula, or a function over time that depends only on reports. Its instruction list does not run
// while a DerivedSource has the column in its cache. The list of a formula may read other derived
// columns.
type derivedColumn struct {
	*instructionList
	inputs Inputs
	// id is equal for equal instruction lists in all programs of one catalog.
	id string
	// constants holds the indexes of the constants that the list reads. Their values are appended
	// to id in each run.
	constants []int
	// result is the number register that holds the column.
	result int32
	// uncached is true if the column must be computed in every run, because it depends on something
	// that Inputs cannot describe: the universe, or the attributes of other subjects.
	uncached bool
	// resumption updates the column after a tick. If it is nil, the whole list runs again.
	resumption *resumption
	// shared is the column's index in Machine.sharedValues, or notShared.
	shared int
	// lastIDs memoizes idsOf.
	lastIDs *atomic.Pointer[derivedIDs]
}

// Inputs describes the data from which a derived column is computed, so that a cache can tell when
// the column is outdated.
type Inputs struct {
	// Tables lists all tables that the column reads. If a subject has no reports in the first
	// table, its value is missing or is not needed.
	Tables []int
	// Columns lists the indicators that the column reads.
	Columns []Column
	// Subjects lists the keys of other subjects whose reports in Tables the column may read, such
	// as "us:QQQ" in of("us:QQQ", close).
	Subjects []string
	// Keys is for calls to of() that compute the key of the other subject, as
	// of(tag("fund"), close) does. It lists where those keys come from. If it is not empty,
	// Attributes is true.
	Keys []KeySource
	// Dated is true if the column depends on the day of the query.
	Dated bool
	// Ages lists the reads whose limit of age counts from the newest day of a table. Like the day
	// of the query, that day is the same for all subjects.
	Ages []Age
	// DatedWindows is true if the column has a function over time in a daily table. The meaning of
	// its span may depend on Table.Events.
	DatedWindows bool
	// Ahead is true if the column reads reports after the day of the query.
	Ahead bool
	// Ends lists the tables on whose last day the column depends. A call such as ahead(close, 1m)
	// needs to know whether the data reaches that far. A new report of any subject may move the
	// last day of a table.
	Ends []int
	// Newest lists the tables in which the column may read the subject's newest report. A tick in
	// any other table does not change the column.
	Newest []int
	// Formula is true if the column is a formula. The functions over time inside a formula are
	// separate derived columns, so the remaining work is small, and is worth caching only if the
	// column is read often. A call to of() with a computed key is cached by the same rules, and
	// also sets Formula. If it looks up the exchange rate for a price, for example, a tick of the
	// price then does not repeat the lookup.
	Formula bool
	// Shallow is true if computing the column after a tick takes only the newest reports and other
	// derived columns, so that it is nearly as cheap as reading a cached value.
	Shallow bool
	// Attributes is true if the column reads attributes of the subject. This requires Formula.
	Attributes bool
	// Sections is true if the column reads a Section. The other fields omit the inputs of the
	// Section.
	Sections bool
	// Slides is true if a Sweeper can compute the column for several dates at once.
	Slides bool
	// Summary is true if the column is not a value of the query, but a field of a tickSummary,
	// which covers all steps of a window except step 0. Such a column reads Tables[0] only on days
	// before the subject's newest report, even where it reads other subjects. See Block.Ticking.
	Summary bool
}

// Column identifies an indicator by the slot of its table and its column in the Catalog.
type Column struct{ Table, Column int }

// DerivedSource is an optional interface of a Source that caches derived columns.
type DerivedSource interface {
	// Derived looks up a column for the current block, and may use dst to hold its values. There
	// are three outcomes:
	//
	//   - If values is not nil, it holds the cached column.
	//   - If computeFrom is not nil, the caller computes the column from that block, and then calls
	//     StoreDerived. Its Members are the rows to compute. It may have other subjects than the
	//     current block, and another length.
	//   - If both are nil, the caller computes the column from the current block, and stores
	//     nothing.
	Derived(id string, inputs *Inputs, dst []float64) (values []float64, computeFrom *Block)
	// StoreDerived caches values that were computed from the block that Derived last returned. It
	// returns the column for the current block.
	StoreDerived(values []float64) []float64
}

// derive compiles a function over time, and makes it a derived column if possible. Screens that
// differ only in constants outside the function then share its values.
func (c *compiler) derive(n *node, ctx evalContext) (compiledValue, error) {
	// In the program that runs after every tick, a cached result of change() would be outdated at
	// once. compileChange caches only its earlier value, which a tick does not affect.
	if c.ticking && n.fn.id == fnChange {
		return c.compileOverTime(n, ctx)
	}
	return c.derivePart(n, ctx, func() (compiledValue, error) { return c.compileOverTime(n, ctx) })
}

// derivePart makes a derived column of the instructions that the callback compile emits for the
// call n. These may be the whole call or a part of it. Inside another function over time, the
// instructions are emitted in place instead.
func (c *compiler) derivePart(n *node, ctx evalContext, compile func() (compiledValue, error)) (v compiledValue, err error) {
	if c.noDerivedColumns || ctx.steps.active {
		return compile()
	}
	d := derivedColumn{instructionList: new(instructionList), inputs: Inputs{Tables: []int{c.clockOf(n).Slot}}}
	if n.fn.id == fnOf {
		// The subject itself needs no report in the table that of() reads.
		d.inputs.Tables[0] = c.ownTable.Slot
	}
	c.noDerivedColumns = true
	defer func() { c.noDerivedColumns = false }()
	c.emitInto(d.instructionList, ctx.pass, func() { v, err = compile() })
	if err != nil {
		return v, err
	}
	d.addInputs(d.instructionList)
	// A call to of() with a computed key is cached like a formula. See Inputs.Formula.
	keyFromConstant := slices.ContainsFunc(d.inputs.Keys, func(k KeySource) bool { return k.Origin == FromConstant })
	d.inputs.Formula = n.computedKey() != nil && !keyFromConstant
	// A cache holds only numbers, and tracks the attributes of subjects only for formulas.
	numeric := v.typ == Number || v.typ == Date
	if !numeric || d.inputs.Attributes && !d.inputs.Formula {
		// The value cannot be cached, so compile it again into the pass itself.
		return compile()
	}
	d.inputs.Slides = d.slides()
	if d.inputs.Slides && !d.rereads() {
		// The gain already covers all uses of the call, so it must be added only once.
		c.program.slidingGain += c.gains[n]
		c.gains[n] = 0
	}
	if err := c.planTicks(&d, n); err != nil {
		return v, err
	}
	v.id = c.addDerived(d, v.id, ctx)
	return v, nil
}

// deriveFormula compiles the tree of a formula as a number. Outside functions over time, the result
// is a derived column. The formula's own program and all queries of its table share that column.
func (c *compiler) deriveFormula(tree *node, ctx evalContext) (v compiledValue, err error) {
	compile := func() {
		v, err = c.compileNode(tree, ctx)
		if err == nil {
			v.id = c.asNumber(v, ctx)
		}
	}
	if c.noDerivedColumns || ctx.steps.active || c.measure(tree).universeDepth > 0 {
		compile()
		return v, err
	}
	d := derivedColumn{instructionList: new(instructionList), inputs: Inputs{Tables: []int{c.ownTable.Slot}, Formula: true, Shallow: true}}
	c.emitInto(d.instructionList, ctx.pass, compile)
	if err != nil {
		return v, err
	}
	d.addInputs(d.instructionList)
	// A cache does not track the attributes of a subject that of() names by a literal key, as in
	// of("us:QQQ", category). Inputs does not say whose attributes are read, so assume the worst.
	mayReadOthersAttributes := d.inputs.Attributes && len(d.inputs.Subjects) > 0 && len(d.inputs.Keys) == 0
	d.uncached = d.uncached || mayReadOthersAttributes
	for i := range d.instructions {
		if in := &d.instructions[i]; in.code == codeDerived {
			d.include(&c.program.derived[in.operand])
		}
	}
	v.id = c.addDerived(d, v.id, ctx)
	return v, nil
}

// include adds the inputs of another derived column, which d reads, to the inputs of d.
func (d *derivedColumn) include(part *derivedColumn) {
	own, added := &d.inputs, &part.inputs
	own.Tables = appendNew(own.Tables, added.Tables...)
	own.Newest = appendNew(own.Newest, added.Newest...)
	own.Columns = appendNew(own.Columns, added.Columns...)
	own.Subjects = appendNew(own.Subjects, added.Subjects...)
	own.Keys = appendNew(own.Keys, added.Keys...)
	own.Ends = appendNew(own.Ends, added.Ends...)
	own.Ages = appendNew(own.Ages, added.Ages...)
	own.DatedWindows = own.DatedWindows || added.DatedWindows
	own.Ahead = own.Ahead || added.Ahead
	own.Dated = own.Dated || added.Dated
	own.Attributes = own.Attributes || added.Attributes
	d.uncached = d.uncached || part.uncached
}

// addDerived adds a derived column to the program, unless the program has an equal column. It emits
// the instruction that reads the column.
func (c *compiler) addDerived(d derivedColumn, result int32, ctx evalContext) int32 {
	d.outputs = []int32{result}
	d.assignRegisters()
	// A formula is cached by other rules, so it must not share an id with an equal function.
	formulaFlag := []byte{byte(bit(d.inputs.Formula))}
	sum := sha256.Sum256(d.describe(formulaFlag, d.instructionList))
	d.id = string(sum[:])
	d.result = d.outputs[0]
	d.lastIDs = new(atomic.Pointer[derivedIDs])
	i := slices.IndexFunc(c.program.derived, func(existing derivedColumn) bool {
		return existing.id == d.id && slices.Equal(existing.constants, d.constants)
	})
	if i < 0 {
		i = len(c.program.derived)
		c.program.derived = append(c.program.derived, d)
	}
	return c.emitInstruction(ctx, instruction{code: codeDerived, operand: i, text: d.id})
}

// addInputs adds everything that an instruction list reads to the inputs and constants of d.
func (d *derivedColumn) addInputs(il *instructionList) {
	il.eachInstruction(func(in *instruction) {
		switch in.code {
		case codeConstant, codeConstantText:
			d.constants = appendNew(d.constants, in.operand)
		case codeSection:
			d.constants = appendNew(d.constants, in.section.constants...)
			d.inputs.Sections = true
			d.uncached = true
		case codeSet:
			d.inputs.Attributes = true
		case codeValue, codeText:
			if a := Attribute(in.operand); a.OfReport() {
				d.inputs.Tables = appendNew(d.inputs.Tables, in.place.Table)
			} else {
				// Both "at" and the attributes of a subject depend on the day of the query.
				d.inputs.Dated = true
				d.inputs.Attributes = d.inputs.Attributes || a != At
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
			d.inputs.addAge(in.place.Age)
			if age := in.place.Age; age.Limited && age.Own != NoTable {
				// The age also counts from the subject's current report in that table.
				d.inputs.Tables = appendNew(d.inputs.Tables, age.Own)
			}
		case codeWindow:
			d.addWindowInputs(in.window)
		}
	})
}

// addWindowInputs adds what the walk of a window reads to the inputs of d.
func (d *derivedColumn) addWindowInputs(w *window) {
	d.inputs.Dated = d.inputs.Dated || w.walk.Last.N > 0
	d.inputs.addAge(w.walk.Age)
	d.inputs.DatedWindows = d.inputs.DatedWindows || w.daily && w.walk.Kind != OtherSubject
	d.inputs.Ahead = d.inputs.Ahead || w.walk.Kind == Ahead
	if w.walk.Table != NoTable {
		d.inputs.Tables = appendNew(d.inputs.Tables, w.walk.Table)
	}
	// A step in months or weeks aims at a calendar day, which the table may not have reached yet.
	stepsByCalendar := w.walk.Reports == 0
	if w.walk.Kind == Ahead && w.daily && stepsByCalendar {
		d.inputs.Ends = appendNew(d.inputs.Ends, w.walk.Table)
	}
	if w.key != nil {
		d.inputs.Keys = appendNew(d.inputs.Keys, w.key.sources...)
		d.inputs.Attributes = true
	} else if w.walk.Kind == OtherSubject {
		d.inputs.Subjects = appendNew(d.inputs.Subjects, w.walk.Subject)
	}
}

// appendNew appends the elements of more that list does not contain yet.
func appendNew[T comparable](list []T, more ...T) []T {
	for _, x := range more {
		if !slices.Contains(list, x) {
			list = append(list, x)
		}
	}
	return list
}

// describe appends a description of an instruction list, from which an id is hashed. Equal lists in
// different programs must have equal descriptions, so it replaces the indexes that depend on the
// rest of the program. For example, it numbers the constants by their order in d.constants.
func (d *derivedColumn) describe(text []byte, il *instructionList) []byte {
	// Each iteration changes a copy of the instruction.
	for _, in := range il.instructions {
		switch in.code {
		case codeConstant, codeConstantText:
			in.operand = slices.Index(d.constants, in.operand)
		case codeSection:
			in.operand = 0
			for _, i := range in.section.constants {
				text = binary.AppendVarint(text, int64(slices.Index(d.constants, i)))
			}
		case codeDerived:
			in.operand = 0 // The id in in.text suffices, because formulas have no constants.
		case codeWindow:
			text = d.describe(in.window.describe(text), in.window.args)
			in.text = "" // The identity of a window is valid only within one program.
			if key := in.window.key; key != nil {
				text = d.describe(text, key.args)
			}
		}
		text = binary.AppendVarint(in.appendKey(text), int64(in.dst))
	}
	return fmt.Append(text, il.outputs)
}

// derivedState is the working memory of a derived column.
type derivedState struct {
	frame *frame
	ids   *derivedIDs
	// argumentMachine runs resumption.argumentProgram, which computes the arguments of the window
	// at step 0 after a tick. It is nil until it is needed.
	argumentMachine *Machine
	// run is the number of the run for which argumentMachine.Begin was last called.
	run uint64
}

// derivedIDs holds the cache keys of a derived column. The keys include the constants of a run.
type derivedIDs struct {
	// column is the key of the values themselves.
	column string
	// fields holds a key for each field of the column's tickSummary, because each field is cached
	// as a separate column.
	fields [len(tickSummary{})]string
}

// idsOf returns the cache keys for an id that includes the constants of a run. All machines share
// the most recent result, so that loading a program does not allocate keys.
func (d *derivedColumn) idsOf(id []byte) *derivedIDs {
	if last := d.lastIDs.Load(); last != nil && last.column == string(id) {
		return last
	}
	ids := &derivedIDs{column: string(id)}
	if d.resumption != nil {
		for i := range d.resumption.fields {
			ids.fields[i] = ids.column + string(rune(i))
		}
	}
	d.lastIDs.Store(ids)
	return ids
}

// completeID writes an id, followed by the values of the given constants, to m.scratch.
func (m *Machine) completeID(id string, constants []int) {
	m.scratch = append(m.scratch[:0], id...)
	for _, i := range constants {
		m.scratch = binary.LittleEndian.AppendUint64(m.scratch, math.Float64bits(m.constants[i].Number))
		m.scratch = appendTextKey(m.scratch, m.constants[i].Text)
	}
}

// identifyDerived computes the cache keys of the derived columns and sections, by appending the
// constants of the run to their ids.
func (m *Machine) identifyDerived() {
	for k := range m.sections {
		s := &m.sections[k]
		m.completeID(s.id, s.constants)
		s.ID = string(m.scratch)
	}
	for k := range m.program.derived {
		d := &m.program.derived[k]
		m.completeID(d.id, d.constants)
		if state := &m.derivedStates[k]; state.ids == nil || state.ids.column != string(m.scratch) {
			state.ids = d.idsOf(m.scratch)
		}
	}
}

// readDerived returns the values of the derived column with index k for a block. It takes the
// values from the cache if it can. Otherwise it gets them from the Sweeper of a query at many
// dates, updates them after a tick, or runs the whole list of the column.
func (m *Machine) readDerived(k, blockIndex int, b *Block, dst []float64) []float64 {
	d, state := &m.program.derived[k], &m.derivedStates[k]
	bypassesCache := d.uncached || b.Uncached && d.inputs.Slides
	if b.Sweep != nil && !d.inputs.Formula && bypassesCache {
		return b.Sweep.Sweep(SweptColumn{machine: m, index: k}, dst)
	}
	compute := func(input *Block) []float64 {
		if input != b && d.inputs.Formula {
			// The cache has chosen other rows, for which the shared columns have other values.
			outer := m.beginBlock()
			defer func() { m.blockNumber = outer }()
		}
		switch {
		case input.Sweep != nil && !d.inputs.Formula:
			// The register of the result serves as the buffer.
			f := m.readyFrame(&state.frame, d.instructionList)
			result := f.storage.numbers[d.result][:input.Len]
			return input.Sweep.Sweep(SweptColumn{machine: m, index: k}, result)
		case d.resumption != nil && input != b && input.Ticking:
			// A block other than b comes from the cache. The cache can then also keep the summary
			// of the older steps, so that only step 0 needs to be read after a tick.
			return m.resumeBlock(d, state, input)
		}
		return m.evaluate(d, state, blockIndex, input)
	}
	if d.uncached {
		copy(dst, compute(b))
		return dst
	}
	return throughCache(b, state.ids.column, &d.inputs, dst, compute)
}

// evaluate runs the list of a derived column on a block.
func (m *Machine) evaluate(d *derivedColumn, state *derivedState, blockIndex int, b *Block) []float64 {
	f := m.readyFrame(&state.frame, d.instructionList)
	m.runBlock(f, d.instructionList, blockIndex, b)
	return f.numbers[d.result][:b.Len]
}

// throughCache returns a derived column for a block, and calls compute for the rows that the cache
// lacks. The result never aliases the slice that compute returns, because another formula may run
// the same list again and overwrite it.
func throughCache(b *Block, id string, inputs *Inputs, dst []float64, compute func(input *Block) []float64) []float64 {
	if source, caches := b.Source.(DerivedSource); caches {
		values, computeFrom := source.Derived(id, inputs, dst)
		if computeFrom != nil {
			values = source.StoreDerived(compute(computeFrom))
		}
		if values != nil {
			return values[:len(dst)]
		}
	}
	copy(dst, compute(b))
	return dst
}

// outerLists returns the instruction lists that still run on subjects when only functions over time
// are cached: the passes and the formulas.
func (p *Program) outerLists() []*instructionList {
	lists := slices.Clone(p.passes)
	for i := range p.derived {
		if p.derived[i].inputs.Formula {
			lists = append(lists, p.derived[i].instructionList)
		}
	}
	return lists
}

// appendTextKey appends bytes that identify a text constant. Only a packedList can be longer than
// MaxBytes. Such a text is hashed, so that the key stays short.
func appendTextKey(dst []byte, text string) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(text)))
	if len(text) <= MaxBytes {
		return append(dst, text...)
	}
	sum := sha256.Sum256([]byte(text))
	return append(dst, sum[:]...)
}
