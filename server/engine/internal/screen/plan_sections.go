package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// computeSections computes a program's cross-sections: the functions of the universe that are
// nested in functions over time. It first finds the days that the program will read and that any
// shard lacks, and then computes these days on all shards.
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

// sectionScreens computes the cross-sections of one kind, as a screen at many dates. That screen
// runs in a separate session, so that u keeps its members and its date.
func (p Plan) sectionScreens(u *universe, runs []expr.SectionRun, kind sectionKind, constants []expr.Constant) error {
	dates, due, err := u.takeLacking(runs, kind)
	if len(dates) == 0 || err != nil {
		return err
	}
	s := u.beginSections(dates, kind)
	defer u.service.endSections(s)
	// p is a copy, so the caller's plan keeps its session.
	p.Session = s
	programs := make([]*expr.Program, len(runs))
	for i := range runs {
		programs[i] = runs[i].Program
	}
	s.universe.dates.timeline.expect(programs...)
	for i, date := range dates {
		s.universe.dates.timeline.moveTo(i)
		if err := s.universe.openScope(date, u.reader.OwnTable().Filter); err != nil {
			return err
		}
		if i == 0 {
			s.chargeSections(due)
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
	u.budget.charged = s.universe.budget.charged
	return nil
}

// computeSection computes one cross-section at the current date.
func (p Plan) computeSection(task sectionTask, constants []expr.Constant) error {
	s := p.Session
	u := &s.universe
	if err := p.stageFormulas(u, task.reads); err != nil {
		return err
	}
	u.clock = u.reader.Table(task.Table)
	options, reader := &s.compiler.narrowing, &u.reader
	if task.Table == reader.Own && options.fresh.program != nil && options.firstFreshDay(reader) == reader.Day {
		// The option fresh has already removed every member without a report of this day.
		u.clock = nil
	}
	if err := p.computeFunctions(u, task.Machine, constants); err != nil {
		return err
	}
	return u.storeSection(task.Machine, task.day)
}

// localFunctions does the work of Plan.computeFunctions for a formula that reads no split table. It
// talks to no other shard, so a local step may call it.
func localFunctions(u *universe, m *expr.Machine) error { return Plan{}.computeFunctions(u, m, nil) }
