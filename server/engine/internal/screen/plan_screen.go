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
	return p.run(q, program, p.machines.load(program), group, r)
}

// prepareScreen opens the universe of a screen, and compiles it. It returns the screen to run.
func (p Plan) prepareScreen(q *protocol.Screen, r *protocol.ScreenResult) (_ *protocol.Screen, _ *expr.GroupKey, _ *screenProgram, err error) {
	r.Reset()
	if p.page.cut.Offset, p.page.cut.Limit, err = validate.Page(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit); err != nil {
		return nil, nil, nil, err
	}
	if len(q.Only) > 0 {
		if q, err = p.withoutOnly(q); err != nil {
			return nil, nil, nil, err
		}
	}
	names, err := p.open(q)
	if err != nil {
		return nil, nil, nil, err
	}
	group, program, err := p.compile(q, names, nil)
	return q, group, program, err
}

// checkBacktest refuses a back-test that does not say its dates, or what is known at them.
func checkBacktest(q *protocol.Backtest) error {
	switch {
	case q.At.Given:
		return validate.BadRequest("at: not allowed in a screen at many dates; use dates")
	case len(q.Dates) == 0:
		return validate.BadRequest("dates: at least one is required")
	}
	return checkKnowledge(q)
}

func checkKnowledge(q *protocol.Backtest) error {
	switch {
	case q.Known == protocol.KnownUnsaid || q.Known > protocol.KnownLatest || q.Known == protocol.KnownByDay && !q.KnownAt.Given:
		return validate.BadRequest(`known_at: required in a screen at many dates: "at", "at+30d", a day, or "latest", which looks ahead`)
	case q.Lag < -protocol.MaxLag || q.Lag > protocol.MaxLag:
		return validate.BadRequest("known_at: found %d days after the date, expected %d to %d", q.Lag, -protocol.MaxLag, protocol.MaxLag)
	}
	return nil
}

// ListMatches makes the following Backtest, which must have a sort key, fill a batch at each date.
// The batch has the rows of a panel of the first sort key at that date, and keeps the Keys of the
// earlier dates. It stays untouched on shards, which exchange only the candidates of a page.
func (p Plan) ListMatches(batch *protocol.PanelBatch) {
	if p.Shards == nil {
		p.matchKeys = &matchKeys{ordinals: ordinalsOf(p.Root), out: batcher{batch: batch}}
		p.matchKeys.out.begin(p.Root, p.matchKeys.frame[:])
	}
}

// Backtest answers the dates from done on, which it counts.
func (p Plan) Backtest(q *protocol.Backtest, done *int, r *protocol.ScreenResult, each func() error) (err error) {
	if err := checkBacktest(q); err != nil {
		return err
	}
	if p.page.cut.Offset, p.page.cut.Limit, err = validate.Page(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit); err != nil {
		return err
	}
	first := q.Single(*done)
	names, err := p.open(&first)
	if err != nil {
		return err
	}
	group, program, err := p.compile(&first, names, q.Dates)
	if err != nil {
		return err
	}
	m := p.machines.load(program)
	largest := p.members.size()
	dates := p.beginDates(q)
	dates.expect(program.picks, program.shows)
	for ; *done < len(q.Dates); *done++ {
		dates.moveTo(*done)
		single := q.Single(*done)
		if _, err := p.open(&single); err != nil {
			return err
		}
		if p.members.size() > largest { // the pool had fewer subjects at the first date
			largest = p.members.size()
			if err := p.checkScreen(program, q.Dates); err != nil {
				return err
			}
		}
		r.Reset()
		if err := p.run(&single, program, m, group, r); err != nil {
			return err
		}
		if p.matchKeys != nil {
			p.matchKeys.finish(q.Dates[*done])
		}
		if err := each(); err != nil {
			return err
		}
	}
	return nil
}

// Execute runs a prepared screen with a change. If the change has dates, it calls backtest.
func (p Plan) Execute(prepared *Prepared, c *protocol.ScreenChange, done *int, r *protocol.ScreenResult, each func() error) error {
	p.executed.Prepared, p.executed.change = prepared, c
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
	p.executed.single = c.Screen(prepared.Query)
	return p.Screen(&p.executed.single, r)
}

// run runs a screen whose universe is open and whose expressions are compiled.
func (p Plan) run(q *protocol.Screen, program *screenProgram, m *screenMachines, group *expr.GroupKey, r *protocol.ScreenResult) (err error) {
	r.Applied = p.Root.Applied()
	if err := p.narrow(program); err != nil {
		return err
	}
	need := 0
	if group == nil && p.page.cut.Offset <= maxBest && p.page.cut.Offset+p.page.cut.Limit < p.members.size() {
		need = p.page.cut.Offset + p.page.cut.Limit
	}
	p.page.begin(program.picks, p.firstKey(), p.sorts, need)
	p.audit.begin()
	if err := p.functions(&p.universe, m.picks, p.picked()); err != nil {
		return err
	}
	if err := p.pick(m.picks, group, r); err != nil {
		return err
	}
	cut, err := p.cutNotice(q, group)
	if err != nil {
		return err
	}
	if p.Shards != nil {
		err = p.mergePage(q, program.shows, m.shows, group, r)
	} else {
		p.page.rank(p.page.cut, &q.TopPer, r)
		p.page.fillRows(group, r)
		err = p.columns(q, program.shows, m.shows, r)
	}
	if err == nil && q.Notices {
		r.Notices, err = p.screenNotices(q, program, p.page.numbers, r.Kept)
		r.Unknown, r.Formats = p.missing[notices.Where].missing, slices.Clone(program.formats)
	}
	if cut.Count > 0 {
		r.Notices = append(r.Notices, cut)
	}
	return err
}

// columns computes the columns of this node's rows of the page.
func (p Plan) columns(q *protocol.Screen, shows *expr.Program, m *expr.Machine, r *protocol.ScreenResult) error {
	if err := p.budget.checkSize(len(p.page.onPage), resultWidth(q)); err != nil {
		return err
	}
	p.page.prepareColumns(shows, q, r)
	if staged := p.Shards != nil && shows.AcrossUniverse(); len(p.page.onPage) == 0 && !staged || resultWidth(q) == 0 {
		return nil
	}
	p.page.dealRows(shows, &p.members)
	if err := p.functions(&p.universe, m, p.shown()); err != nil {
		return err
	}
	return p.page.fillValues(m, &p.universe, r)
}

// mergePage ranks the candidates of all shards, and gathers the columns of the page. Only the
// coordinator gets a result.
func (p Plan) mergePage(q *protocol.Screen, shows *expr.Program, m *expr.Machine, group *expr.GroupKey, r *protocol.ScreenResult) error {
	page := p.page.offer(&q.TopPer, group, r)
	if err := p.Shards.MergePage(&page); err != nil {
		return err
	}
	if err := p.budget.checkSize(len(page.Rows), resultWidth(q)); err != nil {
		return err
	}
	short := p.page.cut.Offset <= partial.MaxShortPage-p.page.cut.Limit && p.service.checkSize(partial.MaxShortPage, resultWidth(q)) == nil
	if !short || q.Notices || group != nil {
		chosen, err := p.Shards.OnPage(&page)
		if err != nil {
			return err
		}
		for row, i := range chosen {
			p.page.onPage[row] = p.page.onPage[i]
		}
		p.page.onPage = p.page.onPage[:len(chosen)]
	}
	var own protocol.ScreenResult
	if err := p.columns(q, shows, m, &own); err != nil {
		return err
	}
	var encoded []byte
	if !p.Shards.Leads() {
		encoded = encodeRows(own.Columns, 0, len(p.page.onPage))
	}
	parts, err := p.Shards.Gather("columns", encoded)
	if parts == nil {
		return err
	}
	return p.page.fillMerged(&page, own.Columns, parts, r)
}
