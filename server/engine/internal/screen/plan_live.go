package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// This file runs the screen of a watch incrementally. The watch remembers its leaders, which are
// the first matches in sort order, up to a few rows beyond its page. An update tests only the
// leaders and the subjects that have changed. If that does not determine the page, a full run tests
// the whole universe. livepage.go explains why the result is exact.

// LiveScreen runs a screen for a watch. If possible, it tests only the subjects that have changed
// since the last run with the same LivePage.
//
// The result reused says how the new page is assembled. If it is nil, r has the whole page.
// Otherwise r has only the new and changed rows, and reused has one entry for each row of the page:
// the row's position on the previous page, or -1 if the row is in r. For example, [1, -1] means
// that the old second row comes first, followed by the only row of r.
func (p Plan) LiveScreen(q *protocol.Screen, live *LivePage, journal Journal,
	r *protocol.ScreenResult) (reused []int32, err error) {
	s := p.Session
	u := &s.universe
	hasPreviousRun := live.valid
	// The page stays invalid if this run fails.
	live.valid = false
	if q.TopPerFirst {
		*live = LivePage{}
		return nil, p.Screen(q, r)
	}
	q, group, program, err := p.prepareScreen(q, r)
	if err != nil {
		return nil, err
	}
	m := s.machines.load(program)
	if !p.suitsLivePage(q, program) || !u.service.switches.On(caches.LivePages) {
		*live = LivePage{}
		return nil, p.run(q, program, m, group, r)
	}
	s.live.page = live
	// A change to an input that all subjects share, such as the day, may change every row.
	shared := s.sharedInputs(program)
	changesKnown := false
	if hasPreviousRun && shared == live.shared {
		changesKnown = p.collectChanged(journal)
	}
	if err := p.rankLive(q, program, m, changesKnown, r); err != nil {
		return nil, err
	}
	if !changesKnown {
		// No row is known to be unchanged, so no row may be reused.
		live.leaders = live.leaders[:0]
	}
	s.live.takeLeaders(&s.page)
	// A live page has no top_per, so all matches are kept and the rows have no groups.
	r.Kept = r.Total
	if err := u.budget.checkSize(len(live.reused), resultWidth(q)); err != nil {
		return nil, err
	}
	s.page.fillRows(nil, r)
	if err := p.computeColumns(q, program.shows, m.shows, r); err != nil {
		return nil, err
	}
	live.valid = u.reader.Failure() == nil
	live.draft = u.Root.Draft()
	live.shared = shared
	if len(r.Rows) == len(live.reused) {
		// No row was reused, so r has the whole page.
		return nil, nil
	}
	return live.reused, nil
}

// rankLive sets the counts of r, and leaves the new leaders in screenPage.onPage. changesKnown is
// true if liveWork.changed holds all changed subjects. rankLive then tries an update, unless too
// many subjects have changed. In all other cases it falls back to a full run.
func (p Plan) rankLive(q *protocol.Screen, program *screenProgram, m *screenMachines, changesKnown bool,
	r *protocol.ScreenResult) error {
	if !changesKnown {
		return p.findLeaders(program, m, r)
	}
	u := &p.Session.universe
	retested := p.buildRetestList()
	policy := u.service.live
	if policy.prefersList(len(retested), &u.members) {
		decided, err := p.updateLeaders(program, m, r)
		if decided || err != nil {
			return err
		}
		// The update has reduced the universe to the retested subjects. Opening the universe again
		// restores all members for the full run.
		if _, err := u.open(q); err != nil {
			return err
		}
	}
	return p.findLeaders(program, m, r)
}

// suitsLivePage reports whether a screen can be updated incrementally. All of these must hold:
//
//   - The screen reads the present, on a single node.
//   - It requests neither notices nor all rows, and has neither top_per nor a row filter
//     (rowfilter.go).
//   - Its rows are independent of each other.
//   - The offset is at most protocol.MaxLimit, and the leaders are a small part of the universe.
func (p Plan) suitsLivePage(q *protocol.Screen, program *screenProgram) bool {
	s := p.Session
	sharded := p.Shards != nil || s.universe.Share != nil
	if sharded || !s.universe.reader.IsPresent() || q.Notices || q.TopPer.By != "" {
		return false
	}
	if among := s.compiler.narrowing.among.program; !program.rowsAreIndependent() || among != nil && !among.rowsAreIndependent() {
		return false
	}
	if s.filter != nil || s.page.whole || s.page.cut.Offset > protocol.MaxLimit {
		return false
	}
	policy := s.universe.service.live
	return p.leaderCount()*policy.listFactor <= s.universe.members.count()
}

// leaderCount returns the maximum number of leaders that a live page keeps.
func (p Plan) leaderCount() int {
	s := p.Session
	policy := s.universe.service.live
	return s.page.cut.Offset + s.page.cut.Limit + policy.reserve
}

// collectChanged stores the subjects that have changed since the last run in liveWork.changed. It
// reports whether only the rows of these subjects can have changed. That is not so if the journal
// does not know the changes, or if the function of() may read a changed subject.
func (p Plan) collectChanged(journal Journal) (complete bool) {
	s := p.Session
	work := &s.live
	live := work.page
	work.changed = work.changed.cleared(s.universe.Root)
	if !journal.Changed(live.draft, s.universe.Root.Draft(), live.reads.Tables, work.changed.addAll) {
		return false
	}
	return !live.reads.HasOthers() || !live.reads.MayRead(s.universe.Root, work.changed.has)
}

// buildRetestList returns the subjects that an update has to test: the changed members and the
// leaders. It also stores them as a set in liveWork.retest, and as a list in liveWork.list.
func (p Plan) buildRetestList() []uint32 {
	s := p.Session
	work := &s.live
	live := work.page
	work.retest = append(work.retest[:0], work.changed...)
	s.universe.members.keepMembers(work.retest)
	work.retest.addAll(live.leaders)
	work.list = work.list[:0]
	for chunk, rows := range work.retest {
		work.list = pit.AppendRows(work.list, chunk, rows)
	}
	return work.list
}

// updateLeaders runs the screen on the subjects that buildRetestList has stored. It leaves in
// screenPage.onPage the candidates that are certain to be the first matches. The result decided is
// true if these candidates cover the whole page.
func (p Plan) updateLeaders(program *screenProgram, m *screenMachines,
	r *protocol.ScreenResult) (decided bool, err error) {
	s := p.Session
	work := &s.live
	live := work.page
	// The live page keeps the sets of members, matches and subjects left out, in order to count
	// them. Remove the retested subjects from these sets. The run adds back those that still
	// belong.
	live.universe.remove(work.retest)
	live.matches.remove(work.retest)
	live.leftOut.remove(work.retest)
	s.universe.members.partitionList(work.list)
	if err := p.rankLeaders(program, m, r); err != nil {
		return false, err
	}
	// The run has counted only the retested subjects, but the result counts all subjects.
	testedMatches := r.Total
	r.Universe = live.universe.count()
	r.Total = live.matches.count()
	r.LeftOut = live.leftOut.count()
	if testedMatches < r.Total {
		// Some matches were not tested. They are unchanged and were no leaders, so they all follow
		// the last unchanged leader, and the order is exact up to that leader. If that leader is
		// not in onPage, all candidates in onPage precede it.
		last, ok := live.lastUnchanged(work.changed)
		if !ok {
			return false, nil
		}
		isLast := func(index int32) bool { return s.page.list[index].number == last }
		if i := slices.IndexFunc(s.page.onPage, isLast); i >= 0 {
			s.page.onPage = s.page.onPage[:i+1]
		}
		if len(s.page.onPage) < s.page.cut.Offset+s.page.cut.Limit {
			return false, nil
		}
	}
	s.universe.service.liveUpdates.Add(1)
	s.universe.service.switches.NoteUse(caches.LivePages)
	return true, nil
}

// findLeaders runs the screen on its whole universe, and leaves the leaders in screenPage.onPage.
// It also records what the screen reads, so that the next run can tell which writes matter.
func (p Plan) findLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) error {
	s := p.Session
	live := s.live.page
	live.universe = live.universe.cleared(s.universe.Root)
	live.matches = live.matches.cleared(s.universe.Root)
	live.leftOut = live.leftOut.cleared(s.universe.Root)
	live.reads = model.Reads{}
	live.reads.AddTables(s.universe.reader.Own())
	live.reads.Add(program.reads())
	if among := &s.compiler.narrowing.among; among.program != nil {
		live.reads.Add(among.program.reads())
		live.reads.AddConstants(among.shape.Constants...)
	}
	// A text constant may be the key of a subject that of() reads.
	live.reads.AddConstants(s.compiler.shape.Constants...)
	return p.rankLeaders(program, m, r)
}

// rankLeaders narrows the current universe and picks its matches. It sets the counts of r, and
// leaves the first leaderCount matches in screenPage.onPage.
func (p Plan) rankLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) error {
	s := p.Session
	r.Applied = s.universe.Root.Applied()
	r.Universe = 0
	r.Total = 0
	if err := p.narrow(program); err != nil {
		return err
	}
	s.page.begin(program.picks, s.compiler.firstKey(), s.compiler.sorts, p.leaderCount())
	if err := p.computeFunctions(&s.universe, m.picks, s.compiler.pickConstants()); err != nil {
		return err
	}
	if err := s.pick(m.picks, nil, r); err != nil {
		return err
	}
	s.live.page.leftOut.addSet(s.universe.leftOut)
	s.page.rank(rank.Page{Limit: p.leaderCount()}, new(protocol.TopPer), r)
	return nil
}
