package expr

import "math"

// Machine runs the program that it has loaded, with working memory that it uses again for the next
// run and for the next program. The zero value has no program. It is for one goroutine at a time.
type Machine struct {
	program   *Program
	constants []Constant
	frames    []*frame // by pass
	ofDerived []derivedState
	sections  []SectionRun
	sweeps    *sweeps          // nil until a block has a Sweeper
	shared    *SharedArguments // of the SweptColumn that is being computed; may be nil
	runs      uint64           // begun so far
	reducer   reducer
	resuming  *resumeState // nil until it is needed
	values    [2][]float64 // of the arguments of the window that is reduced, by step
	spare     [][]float64  // see borrow
	packed    packed
	lists     []*itemSet
	scratch   []byte
	results   [][]float64
	sample    sample
	samples   []Sample // of the current stage
	staged    int      // stages begun in this run
	block     Block    // that is evaluated
	shown     Results
	groups    [][]int32
	seconds   [][]float64   // by aggregate: the values of its second argument
	keys      []valueGroups // by aggregate, during Collect

	units        []*Machine // The first ones run the units of a linked program, in their order.
	gathered     []Constant // A machine that runs a unit has its constants here.
	idleFrames   []*frame
	idleMachines []*Machine
}

// frame is the registers of a pass. A register of numbers, texts or sets is what its
// Source returned, or memory of its own.
type frame struct {
	numbers []([]float64)
	truths  []Truth
	texts   [][]string
	sets    []*Sets
	own     struct {
		numbers [][BlockSize]float64
		texts   [][BlockSize]string
		sets    []Sets
	}
	windows  []windowState
	lists    []*itemSet
	folded   []folded      // by instruction
	schedule []int32       // the instructions that the current run executes for each block
	columns  []*TextColumn // by instruction: the column that its register has in this block, or nil
	handled  int           // see TextSource.SpendTexts
	// The rest is of lists that run on demand.
	run      uint64 // whose constants the uniform registers have
	stepping bool   // the rows are steps, whose windows are computed beforehand
	block    Block  // of steps
}

// step carries out an instruction over n subjects.
func (m *Machine) step(f *frame, in *instruction, number int, b *Block, n int) {
	switch {
	case in.code <= codeDerived:
		m.load(f, in, number, b, n)
	case in.code <= codeMax:
		f.numbers[in.dst] = f.own.numbers[in.dst][:n]
		f.arithmetic(in, f.numbers[in.dst])
	case in.code < codeSelect:
		f.truths[in.dst] = Truth{}
		f.condition(in, &f.truths[in.dst], n)
	case in.code == codeDate:
		f.numbers[in.dst] = f.sets[in.args[0]].earliestDays(f.own.numbers[in.dst][:n])
	case in.code == codeLower && in.bank == bankSets:
		f.sets[in.dst] = f.sets[in.args[0]].lower(&f.own.sets[in.dst], n)
	case in.code == codeLower:
		f.lower(in, n)
	case in.code == codeLeast:
		f.texts[in.dst] = f.sets[in.args[0]].firsts(f.own.texts[in.dst][:n])
	case in.code == codePack:
		m.packed.pack(f, in, n)
	case in.code == codeUnpack:
		m.packed.unpack(f, in, n)
	default:
		f.choose(in, n)
	}
}

// load fills a register from the constants, the block or the results of an earlier pass.
func (m *Machine) load(f *frame, in *instruction, number int, b *Block, n int) {
	switch in.code {
	case codeConstant:
		f.numbers[in.dst] = append(f.own.numbers[in.dst][:0], m.constants[in.operand].Number)
	case codeImmediate:
		f.numbers[in.dst] = append(f.own.numbers[in.dst][:0], in.number)
	case codeConstantText:
		f.texts[in.dst] = append(f.own.texts[in.dst][:0], m.constants[in.operand].Text)
	case codeImmediateText:
		f.texts[in.dst] = append(f.own.texts[in.dst][:0], in.text)
	case codeColumn:
		f.numbers[in.dst] = b.Numbers(in.place, in.operand, f.own.numbers[in.dst][:n])
	case codeValue:
		f.numbers[in.dst] = b.Values(Attribute(in.operand), f.own.numbers[in.dst][:n])
	case codeText:
		f.texts[in.dst] = b.Texts(Attribute(in.operand), f.own.texts[in.dst][:n])
	case codeSet:
		f.own.sets[in.dst].Reset()
		f.sets[in.dst] = b.Sets(in.text, &f.own.sets[in.dst])
	case codePosition:
		f.numbers[in.dst] = b.Positions(in.place, f.own.numbers[in.dst][:n])
	case codeWindow:
		if state := &f.windows[in.operand]; f.stepping {
			f.numbers[in.dst] = state.results[number*BlockSize:][:n]
		} else {
			f.numbers[in.dst] = m.windowOfBlock(in.window, state, number, b, f.own.numbers[in.dst][:n])
		}
	case codeUniverse:
		f.numbers[in.dst] = m.results[in.operand][number*BlockSize:][:n]
	case codeSection:
		f.numbers[in.dst] = b.Source.(SectionSource).Section(&m.sections[in.operand], f.own.numbers[in.dst][:n])
	case codeDerived:
		f.numbers[in.dst] = m.derived(in.operand, number, b, f.own.numbers[in.dst][:n])
	}
}

// fill makes a register the same number for all subjects.
func (f *frame) fill(dst int32, number float64) {
	to := f.own.numbers[dst][:]
	same := batchOf(number)
	for i := 0; i < BlockSize; i += batch {
		*(*[batch]float64)(to[i:]) = same
	}
	f.numbers[dst] = to
}

// Results are what a block came to. They are borrowed until each returns.
type Results struct {
	*Block
	machine *Machine
	joined  Truth // It is the first result of a linked program that has conditions.
}

// register returns where the values of an item are.
func (r *Results) register(item int) (*frame, int32) {
	m := r.machine
	if m.program.linked() {
		m, item = m.units[item+max(m.program.conditions-1, 0)], 0
	}
	last := len(m.frames) - 1
	return m.frames[last], m.program.passes[last].kept[item]
}

// Numbers returns the values of an item of type Number or Date, a date in days since 1970-01-01;
// NaN = missing.
func (r *Results) Numbers(item int) []float64 {
	f, register := r.register(item)
	return f.numbers[register][:r.Len]
}

// Texts returns the values of an item of type Text; "" = missing.
func (r *Results) Texts(item int) []string {
	f, register := r.register(item)
	return f.texts[register][:r.Len]
}

// Sets returns the values of an item of type Set.
func (r *Results) Sets(item int) *Sets {
	f, register := r.register(item)
	return f.sets[register]
}

// Condition returns for which subjects an item of type Condition is true and for which it is false.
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

// missing is how a missing number is stored.
var missing = math.NaN()
