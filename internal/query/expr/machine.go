package expr

import "math"

// This file defines the Machine, which holds all working memory of a run, and dispatches each
// instruction to its kernel. stages.go drives a run, fold.go decides which instructions run on each
// block, and machine_memory.go manages the memory. The type Results, at the end, gives the caller
// the values of one block.

// Machine runs the program that it has loaded. It reuses its working memory across runs and across
// programs. The zero value has no program. A Machine is not safe for concurrent use.
type Machine struct {
	program   *Program
	constants []Constant
	// frames holds the registers of each pass.
	frames []*frame
	// derivedStates and sections have an element for each derived column and section of the
	// program.
	derivedStates []derivedState
	sections      []SectionRun
	// sweeps describes the derived columns that can be computed for many dates at once. It is nil
	// until a block has a Sweeper.
	sweeps *sweepPlan
	// The field shared lets windows with equal arguments evaluate them only once. It is set only
	// while SweptColumn.Compute runs, and may be nil even then.
	shared *SharedArguments
	// runCount is the number of runs begun so far. It also identifies the current run.
	runCount uint64

	// sharedValues holds the values of the shared derived columns (derived_shared.go). blockNumber
	// identifies the rows on which the machine is working, and blocksBegun is its highest value.
	sharedValues             []sharedValues
	blockNumber, blocksBegun uint64

	// The next fields serve functions over time.

	// reducer is the working memory for reducing windows.
	reducer reducerState
	// resuming is the working memory for updating a window after a tick. It is nil until it is
	// needed.
	resuming *resumeState
	// values holds the arguments of the window that is being reduced, indexed by step.
	values [2][]float64
	// The field spare holds the unused buffers for the results of nested windows. See
	// Machine.borrow.
	spare [][]float64

	// The next fields serve texts and lists.

	// interner numbers the texts that pass through windows and groups.
	interner textInterner
	// itemSets caches the hash sets of the lists after "in".
	itemSets []*itemSet
	// scratch is a reusable buffer for building ids and lists.
	scratch []byte

	// The next fields serve the stages of a run, and their aggregates.

	// aggregateValues holds a number for each aggregate and subject. Collect stores the first
	// argument there, such as the pe of rank(pe), and Compute overwrites it with the result.
	aggregateValues [][]float64
	// sample is the working memory for computing one aggregate.
	sample sampleState
	// samples holds the arguments of the aggregates of the current stage, as Collect returned them.
	samples []Sample
	// stagesBegun is the number of stages begun in this run, or -1 after the run has ended. Finish
	// checks it.
	stagesBegun int
	// block is the block that Finish is evaluating, and blockResults gives access to its results.
	block        Block
	blockResults Results
	// groups holds, for each aggregate, the group of every subject.
	groups [][]int32
	// secondArgs holds, for each aggregate, the second argument of every subject.
	secondArgs [][]float64
	// keys numbers the groups of each aggregate that is grouped by an expression, as in
	// rank(pe, by = pb > 1). It is valid only during Collect.
	keys []valueGroups

	// A linked program consists of separately compiled programs, its units (link.go). units holds a
	// machine for each unit, in order. The slice may have further elements, which are left over
	// from earlier programs.
	units []*Machine
	// unitConstants holds the constants of a machine that runs a unit.
	unitConstants []Constant
	// idleFrames and idleMachines are left over from earlier programs, and are ready for reuse.
	idleFrames   []*frame
	idleMachines []*Machine
}

// frame holds the registers of one instruction list. A register of numbers, texts or sets refers
// either to memory that the Source returned, or to the frame's storage.
type frame struct {
	numbers [][]float64
	truths  []Truth
	texts   [][]string
	sets    []*Sets
	storage struct {
		numbers [][BlockSize]float64
		texts   [][BlockSize]string
		sets    []Sets
	}
	// windows holds the working memory of each window in instructionList.windows.
	windows []windowState
	// itemSets holds the hash set of each "in" instruction, indexed by instruction.itemSet.
	itemSets []*itemSet
	// folded holds the result of constant folding for each instruction, with the constants of the
	// current run (fold.go).
	folded []foldResult
	// schedule holds the positions of the instructions that the current run executes for each
	// block.
	schedule []int32
	// columns holds, for each instruction, the cached TextColumn that its register refers to in
	// this block, or nil.
	columns []*TextColumn
	// textsHandled counts the texts that were processed one by one. See TextSource.SpendTexts.
	textsHandled int
	// ofPass is true if the frame belongs to a pass, which runs once for each block.
	ofPass bool

	// The remaining fields are used only by the instruction lists of derived columns and windows,
	// which are not passes and run only when they are needed. See readyFrame.

	// run is the number of the run for which the uniform registers were computed.
	run uint64
	// onSteps is true if the rows are steps. Their nested windows are then computed before the list
	// runs.
	onSteps bool
	// block is the current block of steps.
	block Block
}

// execute runs one instruction on the first n rows of a block. A uniform instruction runs with a
// nil block and n = 1. The first three cases are ranges of opcodes: loads, arithmetic and
// conditions.
func (m *Machine) execute(f *frame, in *instruction, blockIndex int, b *Block, n int) {
	switch {
	case in.code.loadsRegister():
		m.load(f, in, blockIndex, b, n)
	case in.code <= codeMax:
		// codeMax, the opcode of max(), is the last of the arithmetic opcodes.
		f.numbers[in.dst] = f.storage.numbers[in.dst][:n]
		f.arithmetic(in, f.numbers[in.dst])
	case in.code < codeSelect:
		// The opcodes between codeMax and codeSelect compute conditions.
		f.truths[in.dst] = Truth{}
		f.condition(in, &f.truths[in.dst], n)
	case in.code == codeDate:
		f.numbers[in.dst] = f.sets[in.args[0]].earliestDays(f.storage.numbers[in.dst][:n])
	case in.code == codeLower && in.bank == bankSets:
		f.sets[in.dst] = f.sets[in.args[0]].lower(&f.storage.sets[in.dst], n)
	case in.code == codeLower:
		f.lower(in, n)
	case in.code == codeFirstText:
		f.texts[in.dst] = f.sets[in.args[0]].firsts(f.storage.texts[in.dst][:n])
	case in.code == codePack:
		m.interner.pack(f, in, n)
	case in.code == codeUnpack:
		m.interner.unpack(f, in, n)
	default:
		f.selectValues(in, n)
	}
}

// load fills a register from the constants, the block or the results of an earlier pass. A constant
// or an immediate fills only row 0. frame.broadcast copies it to the other rows if they are read.
func (m *Machine) load(f *frame, in *instruction, blockIndex int, b *Block, n int) {
	switch in.code {
	case codeConstant:
		f.numbers[in.dst] = append(f.storage.numbers[in.dst][:0], m.constants[in.operand].Number)
	case codeImmediate:
		f.numbers[in.dst] = append(f.storage.numbers[in.dst][:0], in.number)
	case codeConstantText:
		f.texts[in.dst] = append(f.storage.texts[in.dst][:0], m.constants[in.operand].Text)
	case codeImmediateText:
		f.texts[in.dst] = append(f.storage.texts[in.dst][:0], in.text)
	case codeColumn:
		f.numbers[in.dst] = b.Numbers(in.place, in.operand, f.storage.numbers[in.dst][:n])
	case codeValue:
		f.numbers[in.dst] = b.Values(Attribute(in.operand), f.storage.numbers[in.dst][:n])
	case codeText:
		f.texts[in.dst] = b.Texts(Attribute(in.operand), f.storage.texts[in.dst][:n])
	case codeSet:
		f.storage.sets[in.dst].Reset()
		f.sets[in.dst] = b.Sets(in.text, &f.storage.sets[in.dst])
	case codePosition:
		f.numbers[in.dst] = b.Positions(in.place, f.storage.numbers[in.dst][:n])
	case codeWindow:
		state := &f.windows[in.operand]
		if f.onSteps {
			// evaluateArguments has already computed the window for all steps.
			f.numbers[in.dst] = state.results[blockIndex*BlockSize:][:n]
		} else {
			f.numbers[in.dst] = m.windowOfBlock(in.window, state, blockIndex, b, f.storage.numbers[in.dst][:n])
		}
	case codeUniverse:
		f.numbers[in.dst] = m.aggregateValues[in.operand][blockIndex*BlockSize:][:n]
	case codeSection:
		f.numbers[in.dst] = b.Source.(SectionSource).Section(&m.sections[in.operand], f.storage.numbers[in.dst][:n])
	case codeDerived:
		f.numbers[in.dst] = m.readShared(in.operand, blockIndex, b, f.storage.numbers[in.dst][:n])
	}
}

// fill sets all rows of a register to the same number.
func (f *frame) fill(dst int32, number float64) {
	rows := f.storage.numbers[dst][:]
	batch := batchOf(number)
	for i := 0; i < BlockSize; i += batchSize {
		*(*[batchSize]float64)(rows[i:]) = batch
	}
	f.numbers[dst] = rows
}

// Results gives access to the results for one block. It is valid only until the callback of Finish
// returns.
type Results struct {
	*Block
	machine *Machine
	// joined holds item 0 of a linked program that selects subjects. The query's condition and each
	// filter are separate units there, and Machine.runFiltered combines their results.
	joined Truth
}

// register returns the frame and the register that hold the values of an item.
func (r *Results) register(item int) (*frame, int32) {
	m := r.machine
	if m.program.linked() {
		// Each unit has a single result, but all conditions together make up item 0. With three
		// conditions, for example, item 0 takes units 0 to 2, and item 1 is unit 3.
		conditionsAfterFirst := max(m.program.conditions-1, 0)
		m = m.units[item+conditionsAfterFirst]
		item = 0
	}
	last := len(m.frames) - 1
	return m.frames[last], m.program.passes[last].outputs[item]
}

// Numbers returns the values of an item of type Number or Date. A date is in days since 1970-01-01.
// A missing value is NaN.
func (r *Results) Numbers(item int) []float64 {
	f, register := r.register(item)
	return f.numbers[register][:r.Len]
}

// Texts returns the values of an item of type Text. A missing value is "".
func (r *Results) Texts(item int) []string {
	f, register := r.register(item)
	return f.texts[register][:r.Len]
}

// Sets returns the values of an item of type Set.
func (r *Results) Sets(item int) *Sets {
	f, register := r.register(item)
	return f.sets[register]
}

// Condition returns the rows in which an item of type Condition is true, and the rows in which it
// is false.
func (r *Results) Condition(item int) *Truth {
	if item == 0 && r.machine.program.conditions > 0 {
		return &r.joined
	}
	f, register := r.register(item)
	return &f.truths[register]
}

// Passed returns the subjects of the universe for which an item of type Condition is true.
func (r *Results) Passed(item int) Bits {
	passed := r.Condition(item).True
	for i := range passed {
		passed[i] &= r.Members[i]
	}
	return passed
}

// missing is the representation of a missing number or date.
var missing = math.NaN()
