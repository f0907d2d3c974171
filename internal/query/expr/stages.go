package expr

import "errors"

// The functions of the universe of a program are computed in stages, each of which needs the
// results of those before it. Stages computes them all. If the universe is only a part of all
// subjects, its caller takes the steps, and joins the samples of all parts:
//
//	Begin; for each stage { Restore; if that is not enough { Collect; Compute; Store } }; Finish
//
// A linked program takes all steps before Finish for each of its units (Machine.Unit).

// Begin starts a run, and returns the number of its stages. The constants are kept until Finish.
func (m *Machine) Begin(constants []Constant) (stages int) {
	m.constants, m.staged = constants, 0
	m.runs++
	m.packed.reset()
	m.identifyDerived()
	return len(m.program.passes) - 1
}

// Stages is Begin and all stages, for a universe that has all subjects.
func (m *Machine) Stages(u Universe, constants []Constant) error {
	for stage := range m.Begin(constants) {
		if _, cached := m.Restore(u, stage); cached {
			continue
		}
		samples, err := m.Collect(u, stage)
		if err != nil {
			return err
		}
		for i := range samples {
			if err := u.Check(); err != nil {
				return err
			}
			m.Compute(&samples[i])
		}
		m.Store(u, stage)
	}
	return nil
}

// Restore begins a stage, and completes it if the universe has cached its results. cacheable
// depends only on the program.
func (m *Machine) Restore(u Universe, stage int) (cacheable, cached bool) {
	m.staged = stage + 1
	m.uniform(m.frames[stage], m.program.passes[stage])
	cache, cacheable := u.(CachingUniverse)
	size := u.Blocks() * BlockSize
	for k := range m.program.aggregates {
		a := &m.program.aggregates[k]
		if a.pass != stage {
			continue
		}
		m.results[k], m.groups[k] = sized(m.results[k], size), sized(m.groups[k], size)
		if a.second >= 0 {
			m.seconds[k] = sized(m.seconds[k], size)
		}
		cacheable = cacheable && a.id != ""
	}
	return cacheable, cacheable && m.cached(cache, stage)
}

// Sample is the arguments of a function of the universe, by subject. No result depends on the order
// of the subjects, so the samples of several parts may be joined in any order.
type Sample struct {
	By      GroupKey
	Values  []float64 // the results replace them
	Seconds []float64 // nil = the function has no second argument
	Groups  []int32   // negative = the subject does not count, and its result is missing
	Names   []string  // of the groups of "by = expression", by which those of several parts are matched

	function *aggregate
}

// Collect evaluates the arguments of a stage's functions. The samples are the machine's memory.
func (m *Machine) Collect(u Universe, stage int) ([]Sample, error) {
	m.keys = sized(m.keys, len(m.program.aggregates))
	defer clear(m.keys)
	for i := range u.Blocks() {
		b, err := u.Block(i)
		if err != nil {
			return nil, err
		}
		m.vary(m.frames[stage], m.program.passes[stage], i, &b)
		for k := range m.program.aggregates {
			if m.program.aggregates[k].pass == stage {
				m.keep(k, i, &b)
			}
		}
	}
	m.samples = m.samples[:0]
	for k := range m.program.aggregates {
		if a := &m.program.aggregates[k]; a.pass == stage {
			m.samples = append(m.samples, Sample{a.by, m.results[k], m.seconds[k], m.groups[k], m.keys[k].names, a})
		}
	}
	return m.samples, nil
}

// Compute replaces the values of a sample, or of a copy with other subjects, by their results.
func (m *Machine) Compute(s *Sample) { m.sample.compute(s.function, s.Values, s.Seconds, s.Groups) }

// Store offers the results of a stage to the universe's cache.
func (m *Machine) Store(u Universe, stage int) {
	cache, caches := u.(CachingUniverse)
	for k := range m.program.aggregates {
		if a := &m.program.aggregates[k]; caches && a.pass == stage && a.id != "" {
			cache.StoreAggregate(a.id, a.inputs, m.results[k])
		}
	}
}

var errUnstaged = errors.New("expr: the stages of the program have not run")

// Finish evaluates the rest of the program after its stages, and calls each with the results of
// every block, in order. It ends with the first error of the universe or of each.
func (m *Machine) Finish(u Universe, each func(block int, r *Results) error) (err error) {
	defer m.endRun()
	for k := range m.Units() {
		unit := m.unit(k)
		last := len(unit.frames) - 1
		if unit.staged != last {
			return errUnstaged
		}
		unit.uniform(unit.frames[last], unit.program.passes[last])
		unit.shown = Results{Block: &m.block, machine: unit}
	}
	m.shown = Results{Block: &m.block, machine: m}
	for i := range u.Blocks() {
		if m.block, err = u.Block(i); err != nil {
			return err
		}
		for k := range m.Units() {
			unit := m.unit(k)
			last := len(unit.frames) - 1
			unit.vary(unit.frames[last], unit.program.passes[last], i, &m.block)
		}
		if m.program.conditions > 0 {
			m.shown.joined = m.joinConditions()
		}
		if err := each(i, &m.shown); err != nil {
			return err
		}
	}
	return nil
}

// endRun lets go of what a run has borrowed.
func (m *Machine) endRun() {
	for k := range m.Units() {
		unit := m.unit(k)
		clear(unit.gathered)
		unit.constants, unit.staged = nil, -1
		unit.packed.reset()
	}
	m.block = Block{}
}
