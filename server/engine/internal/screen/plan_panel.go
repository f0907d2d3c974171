package screen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Panel calls each with the batches of a panel that follow those which are delivered, and returns
// how far it came. Only the coordinator has any.
func (p Plan) Panel(q *protocol.Panel, delivered Progress, batch *protocol.PanelBatch, each func() error) (Progress, error) {
	if each == nil {
		return delivered, validate.BadRequest("a panel has several responses, so its call needs Each")
	}
	r, err := p.Session.beginPanel(q)
	if err != nil {
		return delivered, err
	}
	delivered.notices = cmp.Or(delivered.notices, new(notices.Panel))
	r.out = batchWriter{batch: batch, each: each, delivered: delivered, skip: delivered.Rows, silent: !p.Shards.Leads()}
	err = r.prepare()
	if err == nil && q.Notices {
		r.beginNotices(q, delivered.notices)
		err = p.shareNewestDays(&r.audits)
	}
	switch {
	case err != nil:
	case len(q.RowTimes) > 0:
		err = p.addJoin(r, q)
	default:
		err = p.addDays(r, q)
	}
	if err == nil {
		batch.Notices = r.allNotices()
		err = r.out.flush(false)
	}
	return r.out.delivered, err
}

// addDays adds the rows of a panel that is not a join.
func (p Plan) addDays(r *panelRun, q *protocol.Panel) error {
	dates := q.Dates
	if len(dates) == 0 {
		days := reportDays(p.Session.universe.reader.OwnTable(), q.From, q.To)
		err := p.share("report days", func(f *partial.Fold) { f.Counts(&days) })
		if err == nil {
			dates, err = endsOfDays(days)
		}
		if err != nil {
			return err
		}
	}
	r.out.batch.Total = len(dates)
	r.beginDates(dates)
	for i := r.out.delivered.Done; i < len(dates); i++ {
		if err := r.openDate(i); err != nil {
			return err
		}
		if err := r.checkUniverse(dates); err != nil {
			return err
		}
		if err := p.panelDate(r); err != nil {
			return err
		}
		if err := r.addMatches(dates[i], i); err != nil {
			return err
		}
	}
	return nil
}

// shareNewestDays merges the only findings on which the second round of an audit depends. So the
// dates of a panel need no round trip for their notices.
func (p Plan) shareNewestDays(a *panelAudit) error {
	slots := slices.SortedFunc(slices.Values(p.Session.audit.reads.Tables), p.Session.universe.Root.Catalog().CompareSlots)
	a.newest = map[int]int64{}
	for _, slot := range slots {
		a.newest[slot] = a.Cache.NewestDay(slot)
	}
	return p.share("newest days", func(f *partial.Fold) {
		for _, slot := range slots {
			day := a.newest[slot]
			f.Max(&day)
			a.newest[slot] = day
		}
	})
}

// auditDate adds the notices of the open date to those of the panel.
func (p Plan) auditDate(r *panelRun) error {
	s := p.Session
	a := &s.audit.Audit
	if err := s.auditScreen(&r.single, r.program, a.Subjects[expr.Matches]); err != nil {
		return err
	}
	r.audits.adapt(a, s.universe.dates.timeline, int(s.universe.Root.SubjectLimit()))
	a.Inspect(0)
	a.FollowUp()
	if err := p.collect("findings", a.BothRounds); err != nil || !p.Shards.Leads() {
		return err
	}
	r.audits.found.Add(a)
	return s.universe.reader.Failure()
}

// addJoin adds the rows of an as-of join. It takes as many at a time as fit into its memory,
// evaluates them in the order of time, and restores theirs.
func (p Plan) addJoin(r *panelRun, q *protocol.Panel) error {
	r.out.batch.Total = len(q.RowTimes)
	if err := r.checkJoin(q); err != nil {
		return err
	}
	for first := r.out.delivered.Done; first < len(q.RowTimes); first += r.joinLength() {
		end := min(first+r.joinLength(), len(q.RowTimes))
		j, err := r.beginJoin(q.RowSubjects[first:end], q.RowTimes[first:end])
		for i := 0; err == nil && i < len(j.rows); i++ {
			err = r.openDate(i)
			if err == nil {
				j.narrow(i)
				err = p.panelDate(r)
			}
			if err == nil {
				j.copyValues(i)
				err = r.out.makeRoom(Progress{Done: first})
			}
		}
		if err == nil {
			err = j.deliver(first)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// panelDate runs the screen of the open date, and leaves its matches in the frame. The coordinator
// gets those of all shards.
func (p Plan) panelDate(r *panelRun) error {
	s := p.Session
	if err := p.narrow(r.program); err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, r.session.machines.picks, s.compiler.pickConstants()); err != nil {
		return err
	}
	if err := r.findMatches(); err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, r.session.machines.shows, s.compiler.showConstants()); err != nil {
		return err
	}
	err := cmp.Or(r.fillFrame(), s.universe.reader.Failure())
	if err == nil && r.dated.Notices {
		err = p.auditDate(r)
	}
	if err == nil && p.Shards != nil {
		var parts [][]byte
		parts, err = p.Shards.Gather("rows", r.encodeMatches())
		for i := 1; err == nil && i < len(parts); i++ {
			err = r.decodeMatches(parts[i])
		}
	}
	slices.Sort(r.matches)
	return err
}
