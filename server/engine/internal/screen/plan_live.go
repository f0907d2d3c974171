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
	remembered := live.valid
	live.valid = false // It stays so if the run fails.
	q, group, program, err := p.prepareScreen(q, r)
	if err != nil {
		return nil, err
	}
	m := p.machines.load(program)
	if !p.suitsLivePage(q, program) {
		*live = LivePage{}
		return nil, p.run(q, program, m, group, r)
	}
	p.live.page = live
	shared := sharedInputsOf(p.Root, p.reader.Day)
	known := remembered && shared == live.shared && p.findChanged(journal)
	if err := p.rankLive(q, program, m, known, r); err != nil {
		return nil, err
	}
	if !known {
		live.leaders = live.leaders[:0] // No row is known to be unchanged.
	}
	p.live.takeLeaders(&p.page)
	r.Kept = r.Total
	if err := p.budget.checkSize(len(live.reused), resultWidth(q)); err != nil {
		return nil, err
	}
	p.page.fillRows(nil, r)
	if err := p.columns(q, program.shows, m.shows, r); err != nil {
		return nil, err
	}
	live.valid, live.draft, live.shared = p.reader.Failure() == nil, p.Root.Draft(), shared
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
		if _, err := p.open(q); err != nil {
			return err
		}
	}
	return p.findLeaders(program, m, r)
}

// suitsLivePage reports whether a screen's row of a subject depends on no other subject than those
// that the function of() reads, and whether its page is a small part of its universe.
func (p Plan) suitsLivePage(q *protocol.Screen, program *screenProgram) bool {
	if p.Shards != nil || p.Share != nil || q.At.Given || q.KnownAt.Given || q.Notices || q.TopPer.By != "" {
		return false
	}
	for _, of := range [...]*screenProgram{program, p.narrowing.among.program} {
		if of != nil && (of.picks.AcrossUniverse() || of.shows.AcrossUniverse() || len(of.reads().Formulas)+len(of.reads().Ends) > 0) {
			return false
		}
	}
	return p.filter == nil && p.page.cut.Offset <= protocol.MaxLimit && p.leaderCount()*p.service.live.listFactor <= p.members.count()
}

// leaderCount returns how many leaders a live page keeps at most.
func (p Plan) leaderCount() int { return p.page.cut.Offset + p.page.cut.Limit + p.service.live.reserve }

// findChanged finds the subjects that have changed since the last run. It reports false if they are
// unknown, or if the function of() may read one of them.
func (p Plan) findChanged(journal Journal) bool {
	w, live := &p.live, p.live.page
	w.changed = w.changed.cleared(p.Root)
	if !journal.Changed(live.draft, p.Root.Draft(), live.reads.Tables, w.changed.addAll) {
		return false
	}
	return !live.reads.HasOthers() || !live.reads.MayRead(p.Root, w.changed.has)
}

// listRetested lists the subjects that an update has to test, and reports whether they are few.
func (p Plan) listRetested() bool {
	w, live := &p.live, p.live.page
	w.retest = append(w.retest[:0], w.changed...)
	p.members.keepMembers(w.retest)
	w.retest.addAll(live.leaders)
	w.list = w.list[:0]
	for chunk, rows := range w.retest {
		w.list = pit.AppendRows(w.list, chunk, rows)
	}
	return p.service.live.pays(len(w.list), &p.members)
}

// updateLeaders runs the screen on the subjects of listRetested. It leaves the candidates that are
// certain to be the first matches in onPage, and reports whether they include the whole page.
func (p Plan) updateLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) (decided bool, err error) {
	w, live := &p.live, p.live.page
	live.universe.remove(w.retest)
	live.matches.remove(w.retest)
	p.members.dealList(w.list)
	if err := p.rankLeaders(program, m, r); err != nil {
		return false, err
	}
	tested := r.Total
	r.Universe, r.Total = live.universe.count(), live.matches.count()
	if tested < r.Total { // Some matches were not tested.
		last, ok := live.lastUnchanged(w.changed)
		if !ok {
			return false, nil
		}
		isLast := func(at int32) bool { return p.page.list[at].number == last }
		if i := slices.IndexFunc(p.page.onPage, isLast); i >= 0 {
			p.page.onPage = p.page.onPage[:i+1]
		}
		if len(p.page.onPage) < p.page.cut.Offset+p.page.cut.Limit {
			return false, nil
		}
	}
	p.service.liveUpdates.Add(1)
	return true, nil
}

// findLeaders runs the screen on its whole universe, and leaves the first matches in onPage.
func (p Plan) findLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) error {
	live := p.live.page
	live.universe, live.matches = live.universe.cleared(p.Root), live.matches.cleared(p.Root)
	live.reads = model.Reads{}
	live.reads.AddTables(p.reader.Own)
	live.reads.Add(program.reads())
	if among := &p.narrowing.among; among.program != nil {
		live.reads.Add(among.program.reads())
		live.reads.AddConstants(among.shape.Constants...)
	}
	live.reads.AddConstants(p.shape.Constants...)
	return p.rankLeaders(program, m, r)
}

// rankLeaders counts the current members, and leaves the first of their matches in onPage.
func (p Plan) rankLeaders(program *screenProgram, m *screenMachines, r *protocol.ScreenResult) error {
	r.Applied, r.Universe, r.Total = p.Root.Applied(), 0, 0
	if err := p.narrow(program); err != nil {
		return err
	}
	p.page.begin(program.picks, p.firstKey(), p.sorts, p.leaderCount())
	if err := p.functions(&p.universe, m.picks, p.picked()); err != nil {
		return err
	}
	if err := p.pick(m.picks, nil, r); err != nil {
		return err
	}
	p.page.rank(rank.Page{Limit: p.leaderCount()}, new(protocol.TopPer), r)
	return nil
}
