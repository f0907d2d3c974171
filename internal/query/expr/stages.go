package expr

import "errors"

// This file drives a run of a Program. A function of the universe needs its arguments for all
// subjects before any row can use its result, so a run has stages. Stage i runs pass i over all
// blocks to collect arguments, and then computes the functions from them. For example, rank(x -
// mean(x)) has one stage for mean and a second stage for rank. Finish runs the last pass, which
// gives the results of the query.
//
// Machine.Stages runs all stages. If the local universe holds only some of the subjects, as on a
// shard, the caller runs the stages itself and merges the samples of all shards:
//
//	Begin
//	for each stage:
//		Restore
//		if the stage is not cached: Collect, Compute, Store
//	Finish
//
// A linked program (link.go) combines several compiled programs, its units. The caller runs Begin
// and the stages once for each unit (Machine.Unit), and Finish once for the whole program.

// Begin starts a run, and returns the number of its stages. The constants are kept until Finish.
func (m *Machine) Begin(constants []Constant) (stages int) {
	m.constants = constants
	m.stagesBegun = 0
	m.runCount++
	m.interner.reset()
	m.identifyDerived()
	return len(m.program.passes) - 1
}

// Stages calls Begin and runs all stages. The universe must hold all subjects.
func (m *Machine) Stages(u Universe, constants []Constant) error {
	for stage := range m.Begin(constants) {
		_, cached := m.Restore(u, stage)
		if cached {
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

// Restore begins a stage, and completes it from the universe's cache if it can. The result
// cacheable reports whether the stage can be cached at all, which does not depend on the data. The
// result cached reports whether the cache had its values.
func (m *Machine) Restore(u Universe, stage int) (cacheable, cached bool) {
	m.stagesBegun = stage + 1
	m.runUniform(m.frames[stage], m.program.passes[stage])
	cache, cacheable := u.(CachingUniverse)
	size := u.Blocks() * BlockSize
	for k := range m.program.aggregates {
		a := &m.program.aggregates[k]
		if a.pass != stage {
			continue
		}
		m.aggregateValues[k], m.groups[k] = resized(m.aggregateValues[k], size), resized(m.groups[k], size)
		if a.second >= 0 {
			m.secondArgs[k] = resized(m.secondArgs[k], size)
		}
		// An aggregate without an id depends on constants, and is never cached.
		cacheable = cacheable && a.id != ""
	}
	if !cacheable {
		return false, false
	}
	return true, m.restoreAggregates(cache, stage)
}

// Sample holds the arguments of one function of the universe, indexed by subject. No result depends
// on the order of the subjects, so the samples of several shards may be concatenated in any order.
type Sample struct {
	By GroupKey
	// Values holds the first argument. Compute replaces it by the results.
	Values []float64
	// Seconds holds the second argument. It is nil if the function has no second argument.
	Seconds []float64
	// Groups holds the group of each subject. A subject with a negative group does not count, and
	// its result is missing.
	Groups []int32
	// Names holds the name of each group for "by = expression". Each shard numbers these groups in
	// its own way, so the caller matches the groups of different shards by their names.
	Names []string

	function *aggregate
}

// Collect evaluates the arguments of the functions in a stage. The samples share memory with the
// machine.
func (m *Machine) Collect(u Universe, stage int) ([]Sample, error) {
	m.keys = resized(m.keys, len(m.program.aggregates))
	defer clear(m.keys)
	for i := range u.Blocks() {
		b, err := u.Block(i)
		if err != nil {
			return nil, err
		}
		m.runBlock(m.frames[stage], m.program.passes[stage], i, &b)
		for k := range m.program.aggregates {
			if m.program.aggregates[k].pass == stage {
				m.collectBlock(k, i, &b)
			}
		}
	}
	m.samples = m.samples[:0]
	for k := range m.program.aggregates {
		if a := &m.program.aggregates[k]; a.pass == stage {
			m.samples = append(m.samples, Sample{
				By:       a.by,
				Values:   m.aggregateValues[k],
				Seconds:  m.secondArgs[k],
				Groups:   m.groups[k],
				Names:    m.keys[k].names,
				function: a,
			})
		}
	}
	return m.samples, nil
}

// Compute replaces the values of a sample by their results. s may be a copy of a collected sample
// that has other subjects.
func (m *Machine) Compute(s *Sample) { m.sample.compute(s.function, s.Values, s.Seconds, s.Groups) }

// Store offers the results of a stage to the universe's cache.
func (m *Machine) Store(u Universe, stage int) {
	cache, caches := u.(CachingUniverse)
	for k := range m.program.aggregates {
		if a := &m.program.aggregates[k]; caches && a.pass == stage && a.id != "" {
			cache.StoreAggregate(a.id, a.inputs, m.aggregateValues[k])
		}
	}
}

var errUnstaged = errors.New("expr: the stages of the program have not run")

// Finish runs the last pass, after all stages. It calls onBlock with the results of every block, in
// order. It stops at the first error from the universe or from onBlock.
func (m *Machine) Finish(u Universe, onBlock func(block int, r *Results) error) (err error) {
	defer m.endRun()
	for k := range m.Units() {
		unit := m.unit(k)
		last := len(unit.frames) - 1
		if unit.stagesBegun != last {
			return errUnstaged
		}
		unit.runUniform(unit.frames[last], unit.program.passes[last])
		unit.blockResults = Results{Block: &m.block, machine: unit}
	}
	m.blockResults = Results{Block: &m.block, machine: m}
	for i := range u.Blocks() {
		m.block, err = u.Block(i)
		if err != nil {
			return err
		}
		if m.program.conditions > 0 {
			m.blockResults.joined = m.runFiltered(i)
		} else {
			for k := range m.Units() {
				m.unit(k).runLastPass(i, &m.block)
			}
		}
		if err := onBlock(i, &m.blockResults); err != nil {
			return err
		}
	}
	return nil
}

func (m *Machine) runLastPass(blockIndex int, b *Block) {
	last := len(m.frames) - 1
	m.runBlock(m.frames[last], m.program.passes[last], blockIndex, b)
}

// endRun drops the references to the caller's memory that the run has held.
func (m *Machine) endRun() {
	for k := range m.Units() {
		unit := m.unit(k)
		clear(unit.unitConstants)
		unit.constants = nil
		// No program has -1 stages, so another Finish fails until Begin is called again.
		unit.stagesBegun = -1
		unit.interner.reset()
	}
	m.block = Block{}
}
