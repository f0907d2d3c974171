package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// This file runs screens: at one date (Screen), at many dates (Backtest), and in prepared form
// (Execute). All three end in Plan.run, which produces the result of one date.
//
// A screen compiles to two programs. The program "picks" evaluates the condition and the sort keys
// for all members, and the matches become candidates for the page (rank.go). The page is the part
// of the sorted matches that the request's offset and limit select. The program "shows" then
// computes the output columns, usually for the page alone.

// Screen runs a screen at one date, and stores the result in r.
func (p Plan) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	if q.TopPerFirst {
		return p.screenTopFirst(q, r)
	}
	q, group, program, err := p.prepareScreen(q, r)
	if err != nil {
		return err
	}
	return p.run(q, program, p.Session.machines.load(program), group, r)
}

// prepareScreen resets r, opens the universe of a screen, and compiles the screen. It returns:
//
//   - The screen to run. This is q, unless q has the field Only, which is translated into ordinary
//     fields (rowfilter.go).
//   - The key by which top_per groups the matches, or nil without top_per.
//   - The compiled program.
func (p Plan) prepareScreen(q *protocol.Screen, r *protocol.ScreenResult) (
	_ *protocol.Screen, _ *expr.GroupKey, _ *screenProgram, err error,
) {
	s := p.Session
	r.Reset()
	if err := s.setRequestedPage(q.Offset, q.Limit, q.Named()); err != nil {
		return nil, nil, nil, err
	}
	if len(q.Only) > 0 {
		if q, err = s.withoutOnly(q); err != nil {
			return nil, nil, nil, err
		}
	}
	names, err := s.universe.open(q)
	if err != nil {
		return nil, nil, nil, err
	}
	group, program, err := s.compile(q, names, nil)
	return q, group, program, err
}

// checkBacktest rejects a screen at many dates that has the field "at", or that lacks its dates.
func checkBacktest(q *protocol.Backtest) error {
	switch {
	case q.At.Given:
		return validate.BadRequest("at: not allowed in a screen at many dates; use dates")
	case len(q.Dates) == 0:
		return validate.BadRequest("dates: at least one is required")
	}
	return checkKnowledge(q)
}

// checkKnowledge rejects a screen at many dates whose known_at is invalid or out of range. known_at
// limits the declare dates of the reports that each date sees. q.Known says which kind of limit the
// request gives, and q.Lag holds the number of days in a limit such as "at+30d".
func checkKnowledge(q *protocol.Backtest) error {
	lacksDay := q.Known == protocol.KnownByDay && !q.KnownAt.Given
	invalidForm := q.Known > protocol.KnownLatest
	switch {
	case invalidForm || lacksDay:
		return validate.BadRequest(`known_at: expected "at", "at+30d", a day, or "latest", which looks ahead`)
	case q.Lag < -protocol.MaxLag || q.Lag > protocol.MaxLag:
		return validate.BadRequest("known_at: found %d days after the date, expected %d to %d",
			q.Lag, -protocol.MaxLag, protocol.MaxLag)
	}
	return nil
}

// ListMatches asks the next call of Backtest for an additional output. At each date, Backtest then
// fills batch with one row for every match, on the page or not. The only column of these rows is
// the first sort key. The backtest must have a sort key. batch.Keys is kept from one date to the
// next.
//
// On shards, batch stays untouched, because shards exchange only the candidates for the page.
func (p Plan) ListMatches(batch *protocol.PanelBatch) {
	s := p.Session
	if p.Shards == nil {
		s.matchKeys = &matchKeys{ordinals: ordinalsOf(s.universe.Root), out: batchWriter{batch: batch}}
		s.matchKeys.out.begin(s.universe.Root, s.matchKeys.frame[:])
	}
}

// HoldRows declares that the rows of the following Backtest become the holdings of a portfolio,
// which changes the notices of the backtest. It gives the audit a memo, in which the dates share
// their findings. The audit has no separate flag for a portfolio: other code tests whether the memo
// exists.
func (p Plan) HoldRows() { p.Session.audit.memo = new(notices.Memo) }

// Backtest runs a screen at many dates. *done counts the dates whose results have been sent, so a
// repeated call resumes where an earlier call stopped. For each remaining date, Backtest stores the
// result in r, calls send, and increments *done.
func (p Plan) Backtest(q *protocol.Backtest, done *int, r *protocol.ScreenResult, send func() error) (err error) {
	s := p.Session
	u := &s.universe
	if err := checkBacktest(q); err != nil {
		return err
	}
	if err := s.setRequestedPage(q.Offset, q.Limit, q.Named()); err != nil {
		return err
	}
	// Compile once, with the universe of the first remaining date.
	firstScreen := q.Single(*done)
	names, err := u.open(&firstScreen)
	if err != nil {
		return err
	}
	group, program, err := s.compile(&firstScreen, names, q.Dates)
	if err != nil {
		return err
	}
	machines := s.machines.load(program)
	checkedSize := u.members.size()
	timeline := s.beginDates(q)
	timeline.expect(program.picks, program.shows)
	for ; *done < len(q.Dates); *done++ {
		timeline.moveTo(*done)
		single := q.Single(*done)
		if _, err := u.open(&single); err != nil {
			return err
		}
		// The members depend on the date. If there are more than at the last check of the cost,
		// check the cost again.
		if u.members.size() > checkedSize {
			checkedSize = u.members.size()
			if err := s.checkScreen(program, q.Dates); err != nil {
				return err
			}
		}
		r.Reset()
		if err := p.run(&single, program, machines, group, r); err != nil {
			return err
		}
		if s.matchKeys != nil {
			s.matchKeys.finish(q.Dates[*done])
		}
		if err := send(); err != nil {
			return err
		}
	}
	return nil
}

// Execute runs a prepared screen with the constants, the dates and the page of one execution, which
// are in the argument change. If that has dates, Execute runs a Backtest, which uses the arguments
// done and send. Otherwise it runs a Screen.
func (p Plan) Execute(prepared *Prepared, change *protocol.ScreenChange, done *int, r *protocol.ScreenResult,
	send func() error) error {
	s := p.Session
	execution := &s.compiler.executed
	execution.Prepared = prepared
	execution.change = change
	// The field Whose holds the request's universe_at.
	if change.Whose > protocol.UniverseOfToday {
		return validate.BadRequest("universe_at: found %d, expected 0 to %d", change.Whose, protocol.UniverseOfToday)
	}
	if prepared.Query.TopPerFirst {
		return validate.BadRequest("top_per_first: not allowed in a prepared screen")
	}
	if len(change.Dates) > 0 {
		q := override.Backtest(prepared.Query, change)
		return p.Backtest(&q, done, r, send)
	}
	if change.Known != protocol.KnownUnsaid || change.Lag != 0 {
		return validate.BadRequest("known: allowed only in a screen at many dates")
	}
	execution.single = override.Screen(prepared.Query, change)
	return p.Screen(&execution.single, r)
}

// run produces the result of a screen at the current date. It applies the options "fresh" and
// "among", finds and sorts the matches, and computes the page's columns and the notices. The
// universe must be open, and the machines must have loaded the program. group is nil without
// top_per.
func (p Plan) run(q *protocol.Screen, program *screenProgram, machines *screenMachines, group *expr.GroupKey,
	r *protocol.ScreenResult) (err error) {
	s := p.Session
	r.Applied = s.universe.Root.Applied()
	if err := p.narrow(program); err != nil {
		return err
	}
	// With top_per, any candidate may be among the best of its group, so all are kept.
	need := keepAllCandidates
	if group == nil {
		need = s.page.needed(s.universe.members.size())
	}
	if err := p.pickMatches(program, machines, group, need, r); err != nil {
		return err
	}
	if p.Shards != nil {
		err = p.mergePage(q, program.shows, machines.shows, group, r)
	} else {
		s.page.rank(s.page.cut, &q.TopPer, r)
		s.page.fillRows(group, r)
		err = p.computeColumns(q, program.shows, machines.shows, r)
	}
	if err == nil && q.Notices {
		r.Notices, err = p.screenNotices(q, program, s.page.numbers)
		r.Unknown = s.missing[notices.Where].missing
		r.Formats = slices.Clone(program.formats)
	}
	return p.checkWhole(r.Kept, err)
}

// checkWhole returns the error of a query that has run, or else rejects a request for all of so
// many rows that do not fit into one response. Only the coordinator knows that number.
func (p Plan) checkWhole(rows int, err error) error {
	if page := &p.Session.page; err == nil && page.whole && p.Shards.Leads() {
		return protocol.CheckWhole(page.cut.Offset, rows)
	}
	return err
}

// pickMatches evaluates the condition and the sort keys for the narrowed universe, and collects the
// page's candidates. need is as for candidateSet.begin.
func (p Plan) pickMatches(program *screenProgram, machines *screenMachines, group *expr.GroupKey, need int,
	r *protocol.ScreenResult) error {
	s := p.Session
	s.page.begin(program.picks, s.compiler.firstKey(), s.compiler.sorts, need)
	s.audit.begin()
	if err := p.computeFunctions(&s.universe, machines.picks, s.compiler.pickConstants()); err != nil {
		return err
	}
	return s.pick(machines.picks, group, r)
}

// computeColumns computes the output columns for this node's rows of the page, and stores them in
// r.Columns. The machine m must have loaded the program "shows".
func (p Plan) computeColumns(q *protocol.Screen, shows *expr.Program, m *expr.Machine, r *protocol.ScreenResult) error {
	s := p.Session
	if err := s.universe.budget.checkSize(len(s.page.onPage), resultWidth(q)); err != nil {
		return err
	}
	s.page.prepareColumns(shows, q, r)
	// A shard without rows on the page must still take part in the stages of functions of the
	// universe.
	hasStages := p.Shards != nil && shows.AcrossUniverse()
	hasWork := len(s.page.onPage) > 0 || hasStages
	if !hasWork || resultWidth(q) == 0 {
		return nil
	}
	s.page.placeRows(shows, &s.universe.members)
	if err := p.computeFunctions(&s.universe, m, s.compiler.showConstants()); err != nil {
		return err
	}
	return s.page.fillValues(m, &s.universe, r)
}

// mergePage builds the page of a screen that runs on shards. Each shard sends its best candidates
// to the coordinator, which merges them into the page. Each shard then computes the columns of its
// own rows, and sends them too. Only the coordinator receives a result.
func (p Plan) mergePage(q *protocol.Screen, shows *expr.Program, m *expr.Machine, group *expr.GroupKey,
	r *protocol.ScreenResult) error {
	s := p.Session
	page := s.page.shardCandidates(&q.TopPer, group, r)
	if err := p.Shards.MergePage(&page); err != nil {
		return err
	}
	if err := s.universe.budget.checkSize(len(page.Rows), resultWidth(q)); err != nil {
		return err
	}
	// Normally a shard asks which of its candidates are on the merged page, and computes only their
	// columns. For a short page, it saves that round trip, and computes the columns of all its
	// candidates. That shortcut is not taken with notices, which need the exact rows, nor with
	// top_per, where the number of candidates is unbounded.
	fewCandidates := s.page.cut.Offset <= partial.MaxShortPage-s.page.cut.Limit
	isShort := fewCandidates && s.universe.service.checkSize(partial.MaxShortPage, resultWidth(q)) == nil
	if !isShort || q.Notices || group != nil {
		// Keep only this shard's candidates that are on the merged page.
		chosen, err := p.Shards.OnPage(&page)
		if err != nil {
			return err
		}
		for row, i := range chosen {
			s.page.onPage[row] = s.page.onPage[i]
		}
		s.page.onPage = s.page.onPage[:len(chosen)]
	}
	var local protocol.ScreenResult
	if err := p.computeColumns(q, shows, m, &local); err != nil {
		return err
	}
	var encoded []byte
	if !p.Shards.Leads() {
		encoded = encodeRows(local.Columns, 0, len(s.page.onPage))
	}
	parts, err := p.Shards.Gather("columns", encoded)
	// Only the coordinator gets parts, so the other shards have finished.
	if parts == nil {
		return err
	}
	return s.page.fillMerged(&page, local.Columns, parts, r)
}
