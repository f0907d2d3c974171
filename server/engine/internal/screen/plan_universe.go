package screen

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// computeFunctions computes a program's functions of the universe, such as rank, over u. The caller
// must then call the machine's Finish, which computes the results.
func (p Plan) computeFunctions(u *universe, m *expr.Machine, constants []expr.Constant) error {
	if err := u.budget.holdMachine(m); err != nil {
		return err
	}
	for i := range m.Units() {
		unit, unitConstants := m.Unit(i, constants)
		if err := p.computeUnit(u, unit, unitConstants); err != nil {
			return err
		}
	}
	return nil
}

// computeUnit computes the functions of the universe in one unit of a program. On shards, it skips
// a stage only if every shard has its results cached.
func (p Plan) computeUnit(u *universe, m *expr.Machine, constants []expr.Constant) error {
	if len(m.Sections()) > 0 {
		if err := p.computeSections(u, m, constants); err != nil {
			return err
		}
	}
	if p.Shards == nil {
		return m.Stages(u, constants)
	}
	for stage := range m.Begin(constants) {
		if cacheable, cached := m.Restore(u, stage); cacheable && u.cachesAggregates() {
			lacking := !cached
			if err := p.share("cached functions", func(f *partial.Fold) { f.Any(&lacking) }); err != nil {
				return err
			}
			if !lacking {
				continue
			}
		}
		samples, err := m.Collect(u, stage)
		if err = cmp.Or(err, u.reader.Failure()); err != nil {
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
// the samples of all shards. It replaces the values of the samples with the results. All samples
// share one round trip.
func (p Plan) computeSamples(u *universe, m *expr.Machine, samples []expr.Sample) error {
	results := make([][][]byte, len(samples))
	for i := range samples {
		if !u.reader.Proceed() {
			return u.reader.Err()
		}
		parts, err := p.Shards.Gather("sample", u.groups.encodeSample(&samples[i]))
		if parts != nil {
			results[i], err = computeSample(parts, (1+int(u.Root.SubjectLimit()))*protocol.MaxTags, m, samples[i])
		}
		if err != nil {
			return err
		}
	}
	for i := range samples {
		own, err := p.Shards.Scatter("results", results[i])
		if err == nil {
			err = acceptResults(&samples[i], own)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// stageProgramFormulas calls stageFormulas for the formulas that a program reads in the session's
// universe. It does nothing on a single node.
func (p Plan) stageProgramFormulas(program *screenProgram) error {
	if p.Shards == nil {
		return nil
	}
	return p.stageFormulas(&p.Session.universe, program.reads())
}

// stageFormulas puts into u.Share the formulas of the universe that u will read from split tables.
// The shards agree on the first formula that any shard lacks, evaluate it, and repeat. The formulas
// that a formula reads are evaluated first and stay in the Share, so each formula is evaluated
// once, whatever the caches hold.
func (p Plan) stageFormulas(u *universe, reads *model.Reads) error {
	for list := u.Root.SplitFormulas(reads); len(list) > 0; {
		held := int64(u.across.holdFormulas(u.Share, list))
		if err := p.share("cached formulas", func(f *partial.Fold) { f.Min(&held) }); err != nil || held == int64(len(list)) {
			return err
		}
		if held < 0 {
			return partial.ErrMalformed
		}
		if err := p.evaluateFormula(u, list[held]); err != nil {
			return err
		}
		list = list[held+1:]
	}
	return nil
}

// evaluateFormula evaluates a formula over the formula's own universe on all shards, at the moment
// at which u reads it. It stores the values in u.Share and in the cache.
func (p Plan) evaluateFormula(u *universe, f *model.Formula) error {
	inner := u.openFormula(f, u.Share)
	defer p.Session.universe.service.release(inner)
	if err := inner.reader.Failure(); err != nil {
		return err
	}
	if err := p.stageFormulas(inner, u.Root.Catalog().ReadsOf(f)); err != nil {
		return err
	}
	return f.WithMachine(func(m *expr.Machine) error {
		if err := p.computeFunctions(inner, m, nil); err != nil {
			return err
		}
		values := noValues(inner.Root)
		err := inner.finishFormula(m, func(i int, v float64) { values[inner.block.Number(i)] = v })
		err = cmp.Or(err, inner.reader.Failure())
		if err == nil {
			u.across.holdComputed(u.Share, f, values)
		}
		return err
	})
}

// Formulas evaluates the formulas that need other shards, so that Service.Evaluate finds their
// values in the Share. All shards must pass the same moment.
func (p Plan) Formulas(e *model.Evaluation, reads *model.Reads) error {
	s := p.Session
	u, _ := s.universe.service.openEvaluation(s.universe.ctx, s.universe.View, e)
	defer s.universe.service.release(u)
	if err := u.reader.Failure(); err != nil {
		return err
	}
	return p.stageFormulas(u, reads)
}

// FormulasOfRows is like Formulas, for the moments of a table's reports, which differ between
// shards. All shards evaluate every moment that any shard lacks, but each shard keeps only the
// values that its own rows need.
func (p Plan) FormulasOfRows(slot int, shares model.ShareBasis, own []Rows, reads *model.Reads) error {
	s := p.Session
	lacking := map[string]int{}
	subjects := map[string][]uint32{}
	for i := range own {
		key := encodeMoment(s.universe.Root, &own[i].Evaluation)
		subjects[key] = append(subjects[key], own[i].Subjects...)
		if !s.holdRows(&own[i], new(Share), reads) {
			lacking[key] = 1
		}
	}
	if err := p.share("moments", func(f *partial.Fold) { f.Counts(&lacking) }); err != nil {
		return err
	}
	var moments []Rows
	for _, key := range slices.Sorted(maps.Keys(lacking)) {
		e, err := decodeMoment(s.universe.Root, slot, key)
		if err != nil {
			return err
		}
		e.Shares = shares
		moments = append(moments, Rows{e, subjects[key]})
	}
	slices.SortStableFunc(moments, func(a, b Rows) int { return cmp.Compare(a.At.Seconds, b.At.Seconds) })
	return s.universe.service.eachMoment(s.universe.ctx, s.universe.View, moments, func(u *universe, rows *Rows) error {
		u.Share = new(Share)
		err := p.stageFormulas(u, reads)
		s.holdRows(rows, u.Share, reads)
		return err
	})
}
