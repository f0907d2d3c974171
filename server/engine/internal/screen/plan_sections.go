package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// sections computes the functions of the universe that stand inside a program's functions over
// time, on all days that the steps of any shard will read and that it lacks.
func (p Plan) sections(u *universe, m *expr.Machine, constants []expr.Constant) error {
	if !u.spend(quickSpare + 1) {
		return u.err
	}
	u.needSweep()
	if err := cmp.Or(m.Demand(u, constants), u.failure()); err != nil {
		return err
	}
	runs := m.Sections()
	err := p.Shards.Share("days", func(f *partial.Fold) {
		for i := range runs {
			f.Counts(&u.sweep.sectionOf(runs[i].ID).lacking)
		}
	})
	for i := 0; err == nil && i < len(runs); i++ {
		err = p.section(u, &runs[i], constants)
	}
	return err
}

// section runs a section as a screen at many dates, in a session of its own.
func (p Plan) section(u *universe, run *expr.SectionRun, constants []expr.Constant) error {
	results := u.sweep.sectionOf(run.ID)
	dates, err := results.takeLacking()
	if len(dates) == 0 || err != nil {
		return err
	}
	p.Session = u.beginSection(run, dates)
	defer u.service.endSection(p.Session)
	var reads model.Reads
	reads.AddInputs(u.Root.Catalog(), run.Inputs())
	for i, date := range dates {
		p.timeline.moveTo(i)
		if err := p.openScope(date, u.table(u.own).filter); err != nil {
			return err
		}
		if i == 0 {
			p.charge((run.SlidingCost() + p.narrowing.slidingCost()) * float64(p.reporting()*len(dates)))
		}
		if err := p.options(); err != nil {
			return err
		}
		if err := p.formulas(&p.universe, &reads); err != nil {
			return err
		}
		p.sameDay = p.table(run.Table)
		if err := p.functions(&p.universe, run.Machine, constants); err != nil {
			return err
		}
		if err := p.storeSection(run.Machine, results.days[sectionDate{date.at, date.known}]); err != nil {
			return err
		}
	}
	u.acrossCost = p.acrossCost
	return nil
}

// localFunctions is Plan.functions for a formula that reads no split table. It has no exchange, so
// a local step may call it.
func localFunctions(u *universe, m *expr.Machine) error { return Plan{}.functions(u, m, nil) }
