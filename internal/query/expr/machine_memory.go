package expr

import "unsafe"

// A machine is long-lived: its owner loads one program after another into it. Unloading a program
// moves its frames, which hold the registers, and its inner machines to idle lists, from which the
// next program takes them. Switching between many programs therefore allocates little, and no
// program needs working memory of its own. This file also estimates the working memory of a run.

// maxKeptBytes is the maximum working memory that a machine keeps after Trim.
const maxKeptBytes = 8 << 20

// NewMachine returns a machine that has loaded a program.
func NewMachine(p *Program) *Machine { return new(Machine).Load(p) }

// Load makes p the program of the following runs, and returns m.
func (m *Machine) Load(p *Program) *Machine {
	if m.program == p {
		return m
	}
	m.unload()
	m.program = p
	m.derivedStates = zeroed(m.derivedStates, len(p.derived))
	m.sharedValues = resized(m.sharedValues, p.sharedColumns)
	m.aggregateValues = resized(m.aggregateValues, len(p.aggregates))
	m.groups = resized(m.groups, len(p.aggregates))
	m.secondArgs = zeroed(m.secondArgs, len(p.aggregates))
	for _, pass := range p.passes {
		f := m.takeFrame(pass)
		f.ofPass = true
		m.frames = append(m.frames, f)
	}
	for _, s := range p.sections {
		m.sections = append(m.sections, SectionRun{Section: s, Machine: m.takeMachine(s.Program)})
	}
	m.loadUnits()
	return m
}

// unload moves the frames and the inner machines of the current program to the idle lists.
func (m *Machine) unload() {
	for i := range m.derivedStates {
		state := &m.derivedStates[i]
		m.releaseFrame(state.frame)
		if state.argumentMachine != nil {
			m.idleMachines = append(m.idleMachines, state.argumentMachine)
		}
	}
	for _, f := range m.frames {
		m.releaseFrame(f)
	}
	for _, s := range m.sections {
		m.idleMachines = append(m.idleMachines, s.Machine)
	}
	m.frames = m.frames[:0]
	m.sections = m.sections[:0]
	m.sweeps = nil
}

// Trim releases the working memory if the last run, which had the given number of rows, needed more
// than maxKeptBytes.
func (m *Machine) Trim(rows int) {
	if m.program != nil && m.Bytes(rows) > maxKeptBytes {
		*m = Machine{}
	}
}

// Bytes returns the working memory of a run over the given number of rows. It excludes the steps of
// windows.
func (m *Machine) Bytes(rows int) int { return m.program.fixedBytes + rows*m.program.rowBytes }

// measureMemory sets the sizes of the working memory of a compiled program.
func (p *Program) measureMemory() {
	for _, pass := range p.passes {
		p.fixedBytes += pass.registerBytes()
	}
	for i := range p.derived {
		p.fixedBytes += p.derived[i].registerBytes()
		if r := p.derived[i].resumption; r != nil && r.argumentProgram != nil {
			p.fixedBytes += r.argumentProgram.fixedBytes
		}
	}
	p.fixedBytes += p.sharedColumns * int(unsafe.Sizeof(sharedValues{}))
	// For each subject, an aggregate holds its arguments (float64) and its group (int32).
	const valueBytes, groupBytes = 8, 4
	for i := range p.aggregates {
		p.rowBytes += valueBytes + groupBytes
		if p.aggregates[i].second != noAggregateOutput {
			p.rowBytes += valueBytes
		}
	}
}

// registerBytes returns the memory of the frames of a list and of its windows.
func (il *instructionList) registerBytes() int {
	// These are the sizes of one row of a register. The size of a set is an estimate.
	const numberBytes, textBytes, setBytes = 8, 16, 32
	counts := &il.registerCounts
	rowBytes := numberBytes*counts[bankNumbers] + textBytes*counts[bankTexts] + setBytes*counts[bankSets]
	bytes := BlockSize * int(rowBytes)
	for _, w := range il.windows {
		bytes += w.args.registerBytes()
		if w.key != nil {
			bytes += w.key.args.registerBytes()
		}
	}
	return bytes
}

// takeMachine returns an idle or new inner machine that has loaded p. The program p is a part of
// m's program, such as a Section.
func (m *Machine) takeMachine(p *Program) *Machine { return takeLast(&m.idleMachines).Load(p) }

// takeFrame returns an idle or new frame that is sized for an instruction list.
func (m *Machine) takeFrame(il *instructionList) *frame {
	f := takeLast(&m.idleFrames)
	f.storage.numbers = resized(f.storage.numbers, int(il.registerCounts[bankNumbers]))
	f.storage.texts = resized(f.storage.texts, int(il.registerCounts[bankTexts]))
	f.storage.sets = resized(f.storage.sets, int(il.registerCounts[bankSets]))
	f.numbers = zeroed(f.numbers, len(f.storage.numbers))
	f.texts = zeroed(f.texts, len(f.storage.texts))
	f.sets = zeroed(f.sets, len(f.storage.sets))
	f.truths = zeroed(f.truths, int(il.registerCounts[bankTruths]))
	f.windows = zeroed(f.windows, len(il.windows))
	f.itemSets = zeroed(f.itemSets, int(il.itemSetCount))
	f.folded = zeroed(f.folded, len(il.instructions))
	f.columns = zeroed(f.columns, len(il.instructions))
	f.run = 0 // Runs count from 1, so readyFrame computes the uniform registers again.
	f.onSteps, f.ofPass = false, false
	return f
}

// releaseFrame moves a frame, and the frames of its windows, to the idle list. f may be nil.
func (m *Machine) releaseFrame(f *frame) {
	if f == nil {
		return
	}
	for i := range f.windows {
		m.releaseFrame(f.windows[i].frame)
		if key := f.windows[i].key; key != nil {
			m.releaseFrame(key.frame)
		}
	}
	m.idleFrames = append(m.idleFrames, f)
}

// takeLast removes the last element of a list and returns it, or a new value if the list is empty.
func takeLast[T any](list *[]*T) *T {
	last := len(*list) - 1
	if last < 0 {
		return new(T)
	}
	taken := (*list)[last]
	*list = (*list)[:last]
	return taken
}

// zeroed returns a slice of n zero values that reuses the memory of list. It also clears the old
// elements, so that they keep nothing alive.
func zeroed[T any](list []T, n int) []T {
	clear(list)
	list = resized(list, n)
	clear(list)
	return list
}
