package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// computeSections computes the functions of the universe that stand inside a program's functions
// over time, on all days that the steps of any shard will read and that it lacks.
func (p Plan) computeSections(u *universe, m *expr.Machine, constants []expr.Constant) error {
	if !u.budget.Spend(quickSpare + 1) {
		return u.reader.Err()
	}
	u.dates.needSweep()
	if err := cmp.Or(m.Demand(u, constants), u.reader.Failure()); err != nil {
		return err
	}
	runs := m.Sections()
	err := p.Shards.Share("days", func(f *partial.Fold) {
		for i := range runs {
			f.Counts(&u.dates.sweep.sectionOf(runs[i].ID).lacking)
		}
	})
	for _, kind := range sectionKinds {
		if err == nil {
			err = p.sectionScreens(u, runs, kind, constants)
		}
	}
	return err
}

// sectionScreens runs some sections as one screen at many dates, in a session of its own.
func (p Plan) sectionScreens(u *universe, runs []expr.SectionRun, kind sectionKind, constants []expr.Constant) error {
	dates, due, err := u.takeLacking(runs, kind)
	if len(dates) == 0 || err != nil {
		return err
	}
	p.Session = u.beginSections(dates, kind)
	defer u.service.endSections(p.Session)
	programs := make([]*expr.Program, len(runs))
	for i := range runs {
		programs[i] = runs[i].Program
	}
	p.Session.universe.dates.timeline.expect(programs...)
	for i, date := range dates {
		p.Session.universe.dates.timeline.moveTo(i)
		if err := p.Session.universe.openScope(date, u.reader.OwnTable().Filter); err != nil {
			return err
		}
		if i == 0 {
			p.Session.chargeSections(due)
		}
		if err := p.applyOptions(); err != nil {
			return err
		}
		for _, task := range due[date] {
			if err := p.computeSection(task, constants); err != nil {
				return err
			}
		}
	}
	u.budget.charged = p.Session.universe.budget.charged
	return nil
}

// computeSection computes a section on the open date.
func (p Plan) computeSection(task sectionTask, constants []expr.Constant) error {
	s := p.Session
	if err := p.stageFormulas(&s.universe, task.reads); err != nil {
		return err
	}
	s.universe.clock = s.universe.reader.Table(task.Table)
	if task.Table == s.universe.reader.Own && s.compiler.narrowing.fresh.program != nil && s.compiler.narrowing.firstFreshDay(&s.universe.reader) == s.universe.reader.Day {
		s.universe.clock = nil // fresh has kept no other members
	}
	if err := p.computeFunctions(&s.universe, task.Machine, constants); err != nil {
		return err
	}
	return s.universe.storeSection(task.Machine, task.day)
}

// localFunctions is Plan.functions for a formula that reads no split table. It has no exchange, so
// a local step may call it.
func localFunctions(u *universe, m *expr.Machine) error { return Plan{}.computeFunctions(u, m, nil) }
