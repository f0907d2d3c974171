package screen

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// This file computes functions of the universe, such as rank(close), and the formulas that contain
// such functions. Their results depend on all members, so on shards they need a round of three
// parts:
//
//   1. Each shard evaluates the function's arguments for its own members. These values are the
//      shard's sample.
//   2. The coordinator gathers the samples, and computes the function over all of them.
//   3. Each shard receives the results for its own members.
//
// Functions that use each other's results, as in rank(close - mean(close)), take one round each. In
// computeUnit, the variable stage numbers these rounds, as package expr does.
//
// A formula is a column that the catalog defines by an expression. If a formula needs other shards,
// a shard cannot compute it on demand while it reads its own data. The plan therefore evaluates the
// formula in advance, and keeps the values in the query's Share, which is a store for such values.

// computeFunctions computes, over the members of u, the functions of the universe in the program
// that m has loaded. The caller must then call m.Finish, which evaluates the rest of the program.
func (p Plan) computeFunctions(u *universe, m *expr.Machine, constants []expr.Constant) error {
	if err := u.budget.holdMachine(m); err != nil {
		return err
	}
	// A unit is a separately compiled part of a linked program (link.go). Any other program is a
	// single unit.
	for i := range m.Units() {
		unit, unitConstants := m.Unit(i, constants)
		if err := p.computeUnit(u, unit, unitConstants); err != nil {
			return err
		}
	}
	return nil
}

// computeUnit computes the functions of the universe in one unit of a program. On shards, it skips
// a stage only if every shard has that stage's results cached, because a shard that lacks them
// needs the samples of all shards.
func (p Plan) computeUnit(u *universe, m *expr.Machine, constants []expr.Constant) error {
	if len(m.Sections()) > 0 {
		if err := p.computeSections(u, m, constants); err != nil {
			return err
		}
	}
	if p.Shards == nil {
		return m.Stages(u, constants)
	}
	stages := m.Begin(constants)
	for stage := range stages {
		// Restore loads the stage's results from this shard's cache, if they are there.
		cacheable, cached := m.Restore(u, stage)
		if cacheable && u.cachesAggregates() {
			anyShardLacks := !cached
			if err := p.mergeAcrossShards("cached functions", func(f *partial.Fold) { f.Any(&anyShardLacks) }); err != nil {
				return err
			}
			if !anyShardLacks {
				continue
			}
		}
		samples, err := m.Collect(u, stage)
		err = cmp.Or(err, u.reader.Failure())
		if err != nil {
			return err
		}
		if err := p.computeSamples(u, m, samples); err != nil {
			return err
		}
		m.Store(u, stage)
	}
	return nil
}

// computeSamples sends this shard's samples to the coordinator, which computes the functions over
// the samples of all shards. It replaces the values of the samples with the results. A shard sends
// all of its samples before it waits for any result, so they take only one round trip together.
func (p Plan) computeSamples(u *universe, m *expr.Machine, samples []expr.Sample) error {
	// On the coordinator, results[i][k] holds the encoded results of sample i for shard k.
	results := make([][][]byte, len(samples))
	for i := range samples {
		if !u.reader.Proceed() {
			return u.reader.Err()
		}
		parts, err := p.Shards.Gather("sample", u.groups.encodeSample(&samples[i]))
		// Only the coordinator gets parts.
		if parts != nil {
			// A sample assigns its values to numbered groups, and computeSample rejects numbers
			// beyond groupLimit. No valid sample reaches this limit, even if every subject has the
			// maximum number of tags, and each tag forms its own group.
			groupLimit := (1 + int(u.Root.SubjectLimit())) * protocol.MaxTags
			results[i], err = computeSample(parts, groupLimit, m, samples[i])
		}
		if err != nil {
			return err
		}
	}
	for i := range samples {
		ownResults, err := p.Shards.Scatter("results", results[i])
		if err == nil {
			err = acceptResults(&samples[i], ownResults)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// prepareProgramFormulas calls prepareFormulas for the formulas that a program reads in the
// session's universe. It does nothing on a single node.
func (p Plan) prepareProgramFormulas(program *screenProgram) error {
	if p.Shards == nil {
		return nil
	}
	return p.prepareFormulas(&p.Session.universe, program.reads())
}

// prepareFormulas makes sure that u.Share has the values of every formula in reads that needs other
// shards.
//
// The shards' caches may differ, but all shards must evaluate the same formulas. They therefore
// agree on the first formula that any shard lacks, evaluate it together, and repeat this with the
// rest of the list. The formulas that a formula reads are evaluated first and stay in u.Share, so
// no formula is evaluated twice, whatever the caches contain.
//
// Every program passes through here before it runs, so the shards first agree on its newest days.
func (p Plan) prepareFormulas(u *universe, reads *model.Reads) error {
	if err := p.agreeOnNewestDays(u, reads); err != nil {
		return err
	}
	for remaining := u.Root.SplitFormulas(reads); len(remaining) > 0; {
		// Copy cached formulas into u.Share, up to the first formula that this shard lacks.
		firstLacking := int64(u.across.copyCachedFormulas(u.Share, remaining))
		if err := p.mergeAcrossShards("cached formulas", func(f *partial.Fold) { f.Min(&firstLacking) }); err != nil {
			return err
		}
		if firstLacking == int64(len(remaining)) {
			// Every shard has all remaining formulas.
			return nil
		}
		if firstLacking < 0 {
			return partial.ErrMalformed
		}
		if err := p.evaluateFormula(u, remaining[firstLacking]); err != nil {
			return err
		}
		remaining = remaining[firstLacking+1:]
	}
	return nil
}

// evaluateFormula evaluates a formula together with the other shards, at u's point in time. A
// formula has a universe of its own, which is independent of u's members. evaluateFormula stores
// the values in u.Share and in the cache.
func (p Plan) evaluateFormula(u *universe, f *model.Formula) error {
	inner := u.openFormula(f, u.Share)
	defer p.Session.universe.service.release(inner)
	if err := inner.reader.Failure(); err != nil {
		return err
	}
	if err := p.prepareFormulas(inner, u.Root.Catalog().ReadsOf(f)); err != nil {
		return err
	}
	return inner.withFormula(f, func(m *expr.Machine) error {
		if err := p.computeFunctions(inner, m, nil); err != nil {
			return err
		}
		values := noValues(inner.Root)
		err := inner.finishFormula(m, func(i int, v float64) { values[inner.block.Number(i)] = v })
		err = cmp.Or(err, inner.reader.Failure())
		if err == nil {
			u.across.storeComputed(u.Share, f, values)
		}
		return err
	})
}

// Formulas evaluates the formulas in reads that need other shards, so that a following call of
// Service.Evaluate finds their values in the view's Share. e gives the moment, which must be the
// same on all shards.
func (p Plan) Formulas(e *asof.Evaluation, reads *model.Reads) error {
	s := p.Session
	service := s.universe.service
	u, _ := service.openEvaluation(s.universe.ctx, s.universe.View, e)
	defer service.release(u)
	if err := u.reader.Failure(); err != nil {
		return err
	}
	return p.prepareFormulas(u, reads)
}

// FormulasOfRows is like Formulas, but prepares for Service.EvaluateRows, which computes the
// history of the formulas of one table. slot identifies that table. Each element of ownRows names a
// moment, and this shard's subjects that need values at that moment.
//
// The moments come from the subjects' reports, so they differ between shards. All shards evaluate
// every moment that any shard lacks, but each shard keeps only the values that its own rows need.
func (p Plan) FormulasOfRows(slot int, ownRows []Rows, reads *model.Reads) error {
	s := p.Session
	// Both maps are keyed by the encoded moment. The map named lacking is the set of moments whose
	// values are not cached. Its values are counts only because shards can merge counts.
	lacking := map[string]int{}
	subjects := map[string][]uint32{}
	for i := range ownRows {
		key := ownRows[i].EncodeRow(s.universe.Root)
		subjects[key] = append(subjects[key], ownRows[i].Subjects...)
		// Try to copy the values from the cache into the session's Share. The source Share is
		// empty, so this succeeds only if they are cached.
		cached := s.copyRowValues(&ownRows[i], new(Share), reads)
		if !cached {
			lacking[key] = 1
		}
	}
	if err := p.mergeAcrossShards("moments", func(f *partial.Fold) { f.Counts(&lacking) }); err != nil {
		return err
	}
	var moments []Rows
	for _, key := range slices.Sorted(maps.Keys(lacking)) {
		e, err := asof.DecodeRow(s.universe.Root, slot, key)
		if err != nil {
			return err
		}
		moments = append(moments, Rows{Evaluation: e, Subjects: subjects[key]})
	}
	// eachMoment needs ascending moments. Ties stay in the order of their keys, so that all shards
	// have the same order.
	slices.SortStableFunc(moments, func(a, b Rows) int { return cmp.Compare(a.Moment.At().Seconds, b.Moment.At().Seconds) })
	return s.universe.service.eachMoment(s.universe.ctx, s.universe.View, moments, func(u *universe, rows *Rows) error {
		// Evaluate into a temporary Share, and copy only the values of this shard's rows from there
		// into the session's Share.
		u.Share = new(Share)
		err := p.prepareFormulas(u, reads)
		s.copyRowValues(rows, u.Share, reads)
		return err
	})
}
