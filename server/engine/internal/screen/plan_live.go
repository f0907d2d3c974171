package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// LiveScreen is Screen for a watch. It tests only what has changed since the last run with the same
// LivePage, if that decides the result (livepage.go). If reused is not nil, the result lacks the
// rows that the last run had too: reused has the earlier position of each row of the page, or -1.
func (p Plan) LiveScreen(q *protocol.Screen, live *LivePage, journal Journal, r *protocol.ScreenResult) (reused []int32, err error) {
	s := p.Session
	remembered := live.valid
	live.valid = false // It stays so if the run fails.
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
	shared := sharedInputsOf(s.universe.Root, s.universe.reader.Day)
	known := remembered && shared == live.shared && p.findChanged(journal)
	if err := p.rankLive(q, program, m, known, r); err != nil {
		return nil, err
	}
	if !known {
		live.leaders = live.leaders[:0] // No row is known to be unchanged.
	}
	s.live.takeLeaders(&s.page)
	r.Kept = r.Total
	if err := s.universe.budget.checkSize(len(live.reused), resultWidth(q)); err != nil {
		return nil, err
	}
	s.page.fillRows(nil, r)
	if err := p.computeColumns(q, program.shows, m.shows, r); err != nil {
		return nil, err
	}
	live.valid = s.universe.reader.Failure() == nil
	live.draft = s.universe.Root.Draft()
	live.shared = shared
	if len(r.Rows) == len(live.reused) {
		return nil, nil
	}
	return live.reused, nil
}

// rankLive sets the counts, and leaves the first matches in onPage. known is the result of
// findChanged.
func (p Plan) rankLive(q *protocol.Screen, program *screenProgram, m *screenMachines, known bool, r *protocol.ScreenResult) error {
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

// suitsLivePage reports whether a screen's row of a subject depends on no other subject than those
// that the function of() reads, and whether its page is a small part of its universe.
func (p Plan) suitsLivePage(q *protocol.Screen, program *screenProgram) bool {
	s := p.Session
	if p.Shards != nil || s.universe.Share != nil || q.At.Given || q.KnownAt.Given || q.Notices || q.TopPer.By != "" {
		return false
	}
	for _, of := range [...]*screenProgram{program, s.compiler.narrowing.among.program} {
		if of != nil && (of.picks.AcrossUniverse() || of.shows.AcrossUniverse() || len(of.reads().Formulas)+len(of.reads().Ends) > 0) {
			return false
		}
	}
	return s.filter == nil && s.page.cut.Offset <= protocol.MaxLimit && p.leaderCount()*s.universe.service.live.listFactor <= s.universe.members.count()
}

// leaderCount returns how many leaders a live page keeps at most.
func (p Plan) leaderCount() int {
	s := p.Session
	return s.page.cut.Offset + s.page.cut.Limit + s.universe.service.live.reserve
}

// findChanged finds the subjects that have changed since the last run. It reports false if they are
// unknown, or if the function of() may read one of them.
func (p Plan) findChanged(journal Journal) bool {
	s := p.Session
	w, live := &s.live, s.live.page
	w.changed = w.changed.cleared(s.universe.Root)
	if !journal.Changed(live.draft, s.universe.Root.Draft(), live.reads.Tables, w.changed.addAll) {
		return false
	}
	return !live.reads.HasOthers() || !live.reads.MayRead(s.universe.Root, w.changed.has)
}

// listRetested lists the subjects that an update has to test, and reports whether they are few.
func (p Plan) listRetested() bool {
	s := p.Session
	w, live := &s.live, s.live.page
	w.retest = append(w.retest[:0], w.changed...)
	s.universe.members.keepMembers(w.retest)
	w.retest.addAll(live.leaders)
	w.list = w.list[:0]
	for chunk, rows := range w.retest {
		w.list = pit.AppendRows(w.list, chunk, rows)
	}
	return s.universe.service.live.prefersList(len(w.list), &s.universe.members)
}

// updateLeaders runs the screen on the subjects of listRetested. It leaves the candidates that are
// certain to be the first matches in onPage, and reports whether they include the whole page.
func (p Plan) updateLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) (decided bool, err error) {
	s := p.Session
	w, live := &s.live, s.live.page
	live.universe.remove(w.retest)
	live.matches.remove(w.retest)
	s.universe.members.partitionList(w.list)
	if err := p.rankLeaders(program, m, r); err != nil {
		return false, err
	}
	tested := r.Total
	r.Universe = live.universe.count()
	r.Total = live.matches.count()
	if tested < r.Total { // Some matches were not tested.
		last, ok := live.lastUnchanged(w.changed)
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

// rankLeaders counts the current members, and leaves the first of their matches in onPage.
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
