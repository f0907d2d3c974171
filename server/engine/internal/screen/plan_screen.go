package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Screen runs a screen.
func (p Plan) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	q, group, program, err := p.prepareScreen(q, r)
	if err != nil {
		return err
	}
	return p.run(q, program, p.Session.machines.load(program), group, r)
}

// prepareScreen opens the universe of a screen, and compiles the screen. It returns the screen to
// run, which differs from q if q has the field Only, together with the group key of top_per and the
// program.
func (p Plan) prepareScreen(q *protocol.Screen, r *protocol.ScreenResult) (
	_ *protocol.Screen, _ *expr.GroupKey, _ *screenProgram, err error,
) {
	s := p.Session
	r.Reset()
	s.page.cut.Offset, s.page.cut.Limit, err = validate.Page(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit)
	if err != nil {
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

// checkBacktest rejects a screen at many dates that has the field at, or that lacks its dates or
// known_at.
func checkBacktest(q *protocol.Backtest) error {
	switch {
	case q.At.Given:
		return validate.BadRequest("at: not allowed in a screen at many dates; use dates")
	case len(q.Dates) == 0:
		return validate.BadRequest("dates: at least one is required")
	}
	return checkKnowledge(q)
}

// checkKnowledge rejects a screen at many dates whose known_at is absent or out of range.
func checkKnowledge(q *protocol.Backtest) error {
	lacksDay := q.Known == protocol.KnownByDay && !q.KnownAt.Given
	switch {
	case q.Known == protocol.KnownUnsaid || q.Known > protocol.KnownLatest || lacksDay:
		return validate.BadRequest(
			`known_at: required in a screen at many dates: "at", "at+30d", a day, or "latest", which looks ahead`)
	case q.Lag < -protocol.MaxLag || q.Lag > protocol.MaxLag:
		return validate.BadRequest("known_at: found %d days after the date, expected %d to %d",
			q.Lag, -protocol.MaxLag, protocol.MaxLag)
	}
	return nil
}

// ListMatches makes the following Backtest fill batch at each date with all matches and their first
// sort key, in the form of a panel. The backtest must have a sort key. The batch keeps its Keys
// from one date to the next. On shards the batch stays untouched, because they exchange only the
// candidates of a page.
func (p Plan) ListMatches(batch *protocol.PanelBatch) {
	s := p.Session
	if p.Shards == nil {
		s.matchKeys = &matchKeys{ordinals: ordinalsOf(s.universe.Root), out: batchWriter{batch: batch}}
		s.matchKeys.out.begin(s.universe.Root, s.matchKeys.frame[:])
	}
}

// Backtest runs a screen at many dates, starting at index *done. After each date it calls each with
// the result in r, and then increments *done.
func (p Plan) Backtest(q *protocol.Backtest, done *int, r *protocol.ScreenResult, each func() error) (err error) {
	s := p.Session
	u := &s.universe
	if err := checkBacktest(q); err != nil {
		return err
	}
	s.page.cut.Offset, s.page.cut.Limit, err = validate.Page(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit)
	if err != nil {
		return err
	}
	first := q.Single(*done)
	names, err := u.open(&first)
	if err != nil {
		return err
	}
	group, program, err := s.compile(&first, names, q.Dates)
	if err != nil {
		return err
	}
	m := s.machines.load(program)
	largest := u.members.size()
	dates := s.beginDates(q)
	dates.expect(program.picks, program.shows)
	for ; *done < len(q.Dates); *done++ {
		dates.moveTo(*done)
		single := q.Single(*done)
		if _, err := u.open(&single); err != nil {
			return err
		}
		// The universe has grown since its cost was checked.
		if u.members.size() > largest {
			largest = u.members.size()
			if err := s.checkScreen(program, q.Dates); err != nil {
				return err
			}
		}
		r.Reset()
		if err := p.run(&single, program, m, group, r); err != nil {
			return err
		}
		if s.matchKeys != nil {
			s.matchKeys.finish(q.Dates[*done])
		}
		if err := each(); err != nil {
			return err
		}
	}
	return nil
}

// Execute runs a prepared screen with a change. If the change has dates, it runs a Backtest, and
// otherwise a Screen.
func (p Plan) Execute(prepared *Prepared, c *protocol.ScreenChange, done *int, r *protocol.ScreenResult,
	each func() error) error {
	s := p.Session
	s.compiler.executed.Prepared = prepared
	s.compiler.executed.change = c
	if c.Whose > protocol.UniverseOfToday {
		return validate.BadRequest("universe_at: found %d, expected 0 to %d", c.Whose, protocol.UniverseOfToday)
	}
	if len(c.Dates) > 0 {
		q := c.Backtest(prepared.Query)
		return p.Backtest(&q, done, r, each)
	}
	if c.Known != protocol.KnownUnsaid || c.Lag != 0 {
		return validate.BadRequest("known: allowed only in a screen at many dates")
	}
	s.compiler.executed.single = c.Screen(prepared.Query)
	return p.Screen(&s.compiler.executed.single, r)
}

// run narrows, picks and ranks a screen, and computes its columns and notices. The universe must be
// open, and the expressions must be compiled.
func (p Plan) run(q *protocol.Screen, program *screenProgram, m *screenMachines, group *expr.GroupKey,
	r *protocol.ScreenResult) (err error) {
	s := p.Session
	r.Applied = s.universe.Root.Applied()
	if err := p.narrow(program); err != nil {
		return err
	}
	// need is the number of best candidates that the page requires. Zero keeps all candidates.
	need := 0
	if group == nil && s.page.cut.Offset <= maxBest && s.page.cut.Offset+s.page.cut.Limit < s.universe.members.size() {
		need = s.page.cut.Offset + s.page.cut.Limit
	}
	s.page.begin(program.picks, s.compiler.firstKey(), s.compiler.sorts, need)
	s.audit.begin()
	if err := p.computeFunctions(&s.universe, m.picks, s.compiler.pickConstants()); err != nil {
		return err
	}
	if err := s.pick(m.picks, group, r); err != nil {
		return err
	}
	cut, err := p.cutNotice(q, group)
	if err != nil {
		return err
	}
	if p.Shards != nil {
		err = p.mergePage(q, program.shows, m.shows, group, r)
	} else {
		s.page.rank(s.page.cut, &q.TopPer, r)
		s.page.fillRows(group, r)
		err = p.computeColumns(q, program.shows, m.shows, r)
	}
	if err == nil && q.Notices {
		r.Notices, err = p.screenNotices(q, program, s.page.numbers, r.Kept)
		r.Unknown = s.missing[notices.Where].missing
		r.Formats = slices.Clone(program.formats)
	}
	if cut.Count > 0 {
		r.Notices = append(r.Notices, cut)
	}
	return err
}

// computeColumns computes the columns of this node's rows of the page.
func (p Plan) computeColumns(q *protocol.Screen, shows *expr.Program, m *expr.Machine, r *protocol.ScreenResult) error {
	s := p.Session
	if err := s.universe.budget.checkSize(len(s.page.onPage), resultWidth(q)); err != nil {
		return err
	}
	s.page.prepareColumns(shows, q, r)
	// A shard without rows on the page must still take part in the stages of functions of the
	// universe.
	staged := p.Shards != nil && shows.AcrossUniverse()
	if len(s.page.onPage) == 0 && !staged || resultWidth(q) == 0 {
		return nil
	}
	s.page.placeRows(shows, &s.universe.members)
	if err := p.computeFunctions(&s.universe, m, s.compiler.showConstants()); err != nil {
		return err
	}
	return s.page.fillValues(m, &s.universe, r)
}

// mergePage ranks the candidates of all shards, and gathers the columns of the page. Only the
// coordinator receives a result.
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
	// For a short page, each shard computes the columns of all its candidates, which saves the
	// round trip that would tell it which candidates are on the page.
	short := s.page.cut.Offset <= partial.MaxShortPage-s.page.cut.Limit &&
		s.universe.service.checkSize(partial.MaxShortPage, resultWidth(q)) == nil
	if !short || q.Notices || group != nil {
		chosen, err := p.Shards.OnPage(&page)
		if err != nil {
			return err
		}
		for row, i := range chosen {
			s.page.onPage[row] = s.page.onPage[i]
		}
		s.page.onPage = s.page.onPage[:len(chosen)]
	}
	var own protocol.ScreenResult
	if err := p.computeColumns(q, shows, m, &own); err != nil {
		return err
	}
	var encoded []byte
	if !p.Shards.Leads() {
		encoded = encodeRows(own.Columns, 0, len(s.page.onPage))
	}
	parts, err := p.Shards.Gather("columns", encoded)
	if parts == nil {
		return err
	}
	return s.page.fillMerged(&page, own.Columns, parts, r)
}
