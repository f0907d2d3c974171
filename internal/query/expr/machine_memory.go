package expr

// A machine belongs to a worker, which loads one program after the other into it. Registers pass
// from each program to the next, so the number of programs costs neither memory nor allocations.

// maxKeptBytes is the working memory that Trim leaves to a machine.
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
	m.ofDerived = zeroed(m.ofDerived, len(p.derived))
	m.results = sized(m.results, len(p.aggregates))
	m.groups = sized(m.groups, len(p.aggregates))
	m.seconds = zeroed(m.seconds, len(p.aggregates))
	for _, pass := range p.passes {
		m.frames = append(m.frames, m.takeFrame(pass))
	}
	for _, s := range p.sections {
		m.sections = append(m.sections, SectionRun{Section: s, Machine: m.takeMachine(s.Program)})
	}
	m.loadUnits()
	return m
}

// unload makes the frames and the inner machines of the program idle.
func (m *Machine) unload() {
	for i := range m.ofDerived {
		state := &m.ofDerived[i]
		m.releaseFrame(state.frame)
		if state.current != nil {
			m.idleMachines = append(m.idleMachines, state.current)
		}
	}
	for _, f := range m.frames {
		m.releaseFrame(f)
	}
	for _, s := range m.sections {
		m.idleMachines = append(m.idleMachines, s.Machine)
	}
	m.frames, m.sections, m.sweeps = m.frames[:0], m.sections[:0], nil
}

// Trim drops the working memory if the last run, over so many rows, needed unusually much.
func (m *Machine) Trim(rows int) {
	if m.program != nil && m.Bytes(rows) > maxKeptBytes {
		*m = Machine{}
	}
}

// Bytes returns the working memory of a run over so many rows, without the steps of its windows.
func (m *Machine) Bytes(rows int) int { return m.program.fixedBytes + rows*m.program.rowBytes }

// measureMemory sets the sizes of the working memory of a compiled program.
func (p *Program) measureMemory() {
	for _, pass := range p.passes {
		p.fixedBytes += pass.registerBytes()
	}
	for i := range p.derived {
		p.fixedBytes += p.derived[i].registerBytes()
		if r := p.derived[i].resumption; r != nil && r.current != nil {
			p.fixedBytes += r.current.fixedBytes
		}
	}
	const valueBytes, groupBytes = 8, 4
	for i := range p.aggregates {
		p.rowBytes += valueBytes + groupBytes
		if p.aggregates[i].second >= 0 {
			p.rowBytes += valueBytes
		}
	}
}

// registerBytes returns the memory of the frames of a list and of its windows.
func (c *code) registerBytes() int {
	bytes := BlockSize * int(8*c.size[bankNumbers]+16*c.size[bankTexts]+32*c.size[bankSets])
	for _, w := range c.windows {
		bytes += w.args.registerBytes()
		if w.key != nil {
			bytes += w.key.args.registerBytes()
		}
	}
	return bytes
}

// takeMachine returns a machine for a program that is a part of m's program.
func (m *Machine) takeMachine(p *Program) *Machine { return takeLast(&m.idleMachines).Load(p) }

// takeFrame returns registers for a list of instructions.
func (m *Machine) takeFrame(c *code) *frame {
	f := takeLast(&m.idleFrames)
	f.own.numbers = sized(f.own.numbers, int(c.size[bankNumbers]))
	f.own.texts = sized(f.own.texts, int(c.size[bankTexts]))
	f.own.sets = sized(f.own.sets, int(c.size[bankSets]))
	f.numbers = zeroed(f.numbers, len(f.own.numbers))
	f.texts = zeroed(f.texts, len(f.own.texts))
	f.sets = zeroed(f.sets, len(f.own.sets))
	f.truths = zeroed(f.truths, int(c.size[bankTruths]))
	f.windows = zeroed(f.windows, len(c.windows))
	f.lists = zeroed(f.lists, int(c.lists))
	f.folded = zeroed(f.folded, len(c.list))
	f.columns = zeroed(f.columns, len(c.list))
	f.run, f.stepping = 0, false
	return f
}

// releaseFrame makes a frame idle, and the frames of its windows. f may be nil.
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

// zeroed returns a list of n zero values in the memory of another list.
func zeroed[T any](list []T, n int) []T {
	clear(list)
	list = sized(list, n)
	clear(list)
	return list
}
