package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// LiveScreen runs a screen for a watch. If possible, it tests only the subjects that have changed
// since the last run with the same LivePage (livepage.go).
//
// If reused is nil, r has the whole page. Otherwise r has only the new and changed rows, and reused
// has one entry for each row of the page: the row's position on the previous page, or -1 if the row
// is in r.
func (p Plan) LiveScreen(q *protocol.Screen, live *LivePage, journal Journal,
	r *protocol.ScreenResult) (reused []int32, err error) {
	s := p.Session
	u := &s.universe
	remembered := live.valid
	// The page stays invalid if this run fails.
	live.valid = false
	q, group, program, err := p.prepareScreen(q, r)
	if err != nil {
		return nil, err
	}
	m := s.machines.load(program)
	if !p.suitsLivePage(q, program) {
		*live = LivePage{}
		return nil, p.run(q, program, m, group, r)
	}
	s.live.page = live
	shared := sharedInputsOf(u.Root, u.reader.Day)
	known := remembered && shared == live.shared && p.findChanged(journal)
	if err := p.rankLive(q, program, m, known, r); err != nil {
		return nil, err
	}
	if !known {
		// No row is known to be unchanged, so no row may be reused.
		live.leaders = live.leaders[:0]
	}
	s.live.takeLeaders(&s.page)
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
		return nil, nil
	}
	return live.reused, nil
}

// rankLive sets the counts of r, and leaves the first matches in the page's onPage. It tries an
// update first if known says that the changed subjects are known, and otherwise runs the whole
// screen.
func (p Plan) rankLive(q *protocol.Screen, program *screenProgram, m *screenMachines, known bool,
	r *protocol.ScreenResult) error {
	if known && p.listRetested() {
		if decided, err := p.updateLeaders(program, m, r); decided || err != nil {
			return err
		}
		if _, err := p.Session.universe.open(q); err != nil {
			return err
		}
	}
	return p.findLeaders(program, m, r)
}

// suitsLivePage reports whether a screen can be updated incrementally. It must read the present on
// a single node, a row must depend on no other subjects except through the function of(), and the
// page must be a small part of the universe.
func (p Plan) suitsLivePage(q *protocol.Screen, program *screenProgram) bool {
	s := p.Session
	sharded := p.Shards != nil || s.universe.Share != nil
	dated := q.At.Given || q.KnownAt.Given
	if sharded || dated || q.Notices || q.TopPer.By != "" {
		return false
	}
	for _, each := range [...]*screenProgram{program, s.compiler.narrowing.among.program} {
		if each == nil {
			continue
		}
		acrossUniverse := each.picks.AcrossUniverse() || each.shows.AcrossUniverse()
		if acrossUniverse || len(each.reads().Formulas)+len(each.reads().Ends) > 0 {
			return false
		}
	}
	return s.filter == nil && s.page.cut.Offset <= protocol.MaxLimit &&
		p.leaderCount()*s.universe.service.live.listFactor <= s.universe.members.count()
}

// leaderCount returns the maximum number of leaders that a live page keeps.
func (p Plan) leaderCount() int {
	s := p.Session
	return s.page.cut.Offset + s.page.cut.Limit + s.universe.service.live.reserve
}

// findChanged stores the subjects that have changed since the last run in liveWork.changed. It
// returns false if the journal does not know them, or if the function of() may read a changed
// subject.
func (p Plan) findChanged(journal Journal) bool {
	s := p.Session
	work, live := &s.live, s.live.page
	work.changed = work.changed.cleared(s.universe.Root)
	if !journal.Changed(live.draft, s.universe.Root.Draft(), live.reads.Tables, work.changed.addAll) {
		return false
	}
	return !live.reads.HasOthers() || !live.reads.MayRead(s.universe.Root, work.changed.has)
}

// listRetested lists the subjects that an update has to test: the changed members and the leaders.
// It reports whether they are few enough for an update to be worthwhile.
func (p Plan) listRetested() bool {
	s := p.Session
	work, live := &s.live, s.live.page
	work.retest = append(work.retest[:0], work.changed...)
	s.universe.members.keepMembers(work.retest)
	work.retest.addAll(live.leaders)
	work.list = work.list[:0]
	for chunk, rows := range work.retest {
		work.list = pit.AppendRows(work.list, chunk, rows)
	}
	return s.universe.service.live.prefersList(len(work.list), &s.universe.members)
}

// updateLeaders runs the screen on the subjects that listRetested has listed. It leaves in onPage
// the candidates that are certain to be the first matches, and reports whether they cover the whole
// page.
func (p Plan) updateLeaders(program *screenProgram, m *screenMachines,
	r *protocol.ScreenResult) (decided bool, err error) {
	s := p.Session
	work, live := &s.live, s.live.page
	live.universe.remove(work.retest)
	live.matches.remove(work.retest)
	s.universe.members.partitionList(work.list)
	if err := p.rankLeaders(program, m, r); err != nil {
		return false, err
	}
	tested := r.Total
	r.Universe = live.universe.count()
	r.Total = live.matches.count()
	// Some matches were not tested, so the order is exact only up to the last unchanged leader.
	if tested < r.Total {
		last, ok := live.lastUnchanged(work.changed)
		if !ok {
			return false, nil
		}
		isLast := func(at int32) bool { return s.page.list[at].number == last }
		if i := slices.IndexFunc(s.page.onPage, isLast); i >= 0 {
			s.page.onPage = s.page.onPage[:i+1]
		}
		if len(s.page.onPage) < s.page.cut.Offset+s.page.cut.Limit {
			return false, nil
		}
	}
	s.universe.service.liveUpdates.Add(1)
	return true, nil
}

// findLeaders runs the screen on its whole universe, and leaves the first matches in onPage.
func (p Plan) findLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) error {
	s := p.Session
	live := s.live.page
	live.universe = live.universe.cleared(s.universe.Root)
	live.matches = live.matches.cleared(s.universe.Root)
	live.reads = model.Reads{}
	live.reads.AddTables(s.universe.reader.Own)
	live.reads.Add(program.reads())
	if among := &s.compiler.narrowing.among; among.program != nil {
		live.reads.Add(among.program.reads())
		live.reads.AddConstants(among.shape.Constants...)
	}
	live.reads.AddConstants(s.compiler.shape.Constants...)
	return p.rankLeaders(program, m, r)
}

// rankLeaders narrows the current universe and picks its matches. It sets the counts of r, and
// leaves the first matches in onPage.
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
	s.page.rank(rank.Page{Limit: p.leaderCount()}, new(protocol.TopPer), r)
	return nil
}
