package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// This file computes cross-sections. A cross-section is a function of the universe inside a
// function over time. In mean(rank(close), 5d), for example, the mean needs the rank that each
// subject had on each of the last 5 days, and the rank of one day needs all subjects on all shards.
// These ranks are therefore computed before the program runs, as a screen at those days.
// sections.go stores the results, and supplies them to the function over time.

// computeSections computes the cross-sections of the program that m has loaded. It first finds the
// days that the program will read and that any shard lacks. All shards then compute those days
// together.
func (p Plan) computeSections(u *universe, m *expr.Machine, constants []expr.Constant) error {
	// Cross-sections are always too expensive for an event loop. Charge more than a quick screen
	// can pay, so that a quick screen stops here.
	if !u.budget.Spend(exceedsQuickSpare) {
		return u.reader.Err()
	}
	u.dates.needSweep()
	// Machine.Demand visits the steps of the functions over time without evaluating anything. Each
	// cross-section records the days of these steps that it has not computed yet.
	if err := cmp.Or(m.Demand(u, constants), u.reader.Failure()); err != nil {
		return err
	}
	// runs has one element for each cross-section of the program.
	runs := m.Sections()
	// Merge the sets of lacking days, so that every shard gets their union. The sets are maps of
	// counts, which is a form that shards can merge.
	err := p.Shards.Share("days", func(f *partial.Fold) {
		for i := range runs {
			section := u.dates.sweep.sectionOf(runs[i].ID)
			f.Counts(&section.lacking)
		}
	})
	// Cross-sections in formulas are computed apart from those of the query, and daily ones apart
	// from monthly or quarterly ones.
	for _, kind := range sectionKinds {
		if err == nil {
			err = p.computeSectionsOfKind(u, runs, kind, constants)
		}
	}
	return err
}

// computeSectionsOfKind computes the cross-sections of one kind on the days that have no results
// yet. It does so as a screen at many dates. That screen runs in a separate session, so that u
// keeps its members and its date.
func (p Plan) computeSectionsOfKind(u *universe, runs []expr.SectionRun, kind sectionKind, constants []expr.Constant) error {
	dates, tasksByDate, err := u.takeLacking(runs, kind)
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
	timeline := s.universe.dates.timeline
	timeline.expect(programs...)
	for i, date := range dates {
		timeline.moveTo(i)
		if err := s.universe.openScope(&u.reader, date); err != nil {
			return err
		}
		// The cost depends on the size of the universe, which is known once the first date is open.
		if i == 0 {
			s.chargeSections(tasksByDate)
		}
		if err := p.applyOptions(); err != nil {
			return err
		}
		for _, task := range tasksByDate[date] {
			if err := p.computeSection(task, constants); err != nil {
				return err
			}
		}
	}
	// The separate session has continued u's count of the cost, so copy the new total back to u.
	u.budget.charged = s.universe.budget.charged
	return nil
}

// computeSection computes one cross-section at the current date, and stores the results in
// task.results.
func (p Plan) computeSection(task sectionTask, constants []expr.Constant) error {
	s := p.Session
	u := &s.universe
	if err := p.prepareFormulas(u, task.reads); err != nil {
		return err
	}
	// The clock is the table whose reports are the steps of the function over time. Only members
	// with a report of this date in the clock take part in the cross-section. Setting u.clock makes
	// the blocks check that.
	u.clock = u.reader.Table(task.Table)
	narrowing, reader := &s.compiler.narrowing, &u.reader
	freshAppliesToClock := task.Table == reader.Own() && narrowing.fresh.program != nil
	if freshAppliesToClock && narrowing.firstFreshDay(reader) == reader.Day() {
		// The option "fresh" has already removed every member without a report of this day, so the
		// blocks need not check again.
		u.clock = nil
	}
	if err := p.computeFunctions(u, task.Machine, constants); err != nil {
		return err
	}
	return u.storeSection(task.Machine, task.results)
}

// localFunctions does the work of Plan.computeFunctions for a formula that reads no split table. It
// talks to no other shard, so the local phases of a plan may call it. The zero Plan suffices: its
// nil Shards makes computeUnit run on this node alone.
func localFunctions(u *universe, m *expr.Machine) error { return Plan{}.computeFunctions(u, m, nil) }
