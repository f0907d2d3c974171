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

// Panel runs a panel, and calls each whenever batch is ready to be sent. It resumes after the rows
// in delivered, and returns the new progress. Only the coordinator produces batches.
func (p Plan) Panel(q *protocol.Panel, delivered Progress, batch *protocol.PanelBatch,
	each func() error) (Progress, error) {
	if each == nil {
		return delivered, validate.BadRequest("a panel has several responses, so its call needs Each")
	}
	run, err := p.Session.beginPanel(q)
	if err != nil {
		return delivered, err
	}
	delivered.notices = cmp.Or(delivered.notices, new(notices.Panel))
	run.out = batchWriter{
		batch:     batch,
		each:      each,
		delivered: delivered,
		skip:      delivered.Rows,
		silent:    !p.Shards.Leads(),
	}
	err = run.prepare()
	if err == nil && q.Notices {
		run.beginNotices(q, delivered.notices)
		err = p.shareNewestDays(&run.audits)
	}
	switch {
	case err != nil:
	case len(q.RowTimes) > 0:
		err = p.addJoin(run, q)
	default:
		err = p.addDays(run, q)
	}
	if err == nil {
		batch.Notices = run.allNotices()
		err = run.out.flush(false)
	}
	return run.out.delivered, err
}

// addDays adds the rows of a panel that is not a join. Without explicit dates, it uses the days on
// which any shard has reports.
func (p Plan) addDays(run *panelRun, q *protocol.Panel) error {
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
	run.out.batch.Total = len(dates)
	run.beginDates(dates)
	for i := run.out.delivered.Done; i < len(dates); i++ {
		if err := run.openDate(i); err != nil {
			return err
		}
		if err := run.checkUniverse(dates); err != nil {
			return err
		}
		if err := p.panelDate(run); err != nil {
			return err
		}
		if err := run.addMatches(dates[i], i); err != nil {
			return err
		}
	}
	return nil
}

// shareNewestDays merges the newest day of each table across shards. These are the only findings on
// which the second round of an audit depends, so afterwards the dates of a panel need no round trip
// for their notices.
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

// auditDate adds the notices of the current date to the panel's notices.
func (p Plan) auditDate(run *panelRun) error {
	s := p.Session
	a := &s.audit.Audit
	if err := s.auditScreen(&run.single, run.program, a.Subjects[expr.Matches]); err != nil {
		return err
	}
	run.audits.adapt(a, s.universe.dates.timeline, int(s.universe.Root.SubjectLimit()))
	a.Inspect(0)
	a.FollowUp()
	if err := p.collect("findings", a.BothRounds); err != nil || !p.Shards.Leads() {
		return err
	}
	run.audits.found.Add(a)
	return s.universe.reader.Failure()
}

// addJoin adds the rows of an as-of join, in segments that fit into memory. It evaluates the rows
// of a segment in the order of their times, and delivers them in the order of the request.
func (p Plan) addJoin(run *panelRun, q *protocol.Panel) error {
	run.out.batch.Total = len(q.RowTimes)
	if err := run.checkJoin(q); err != nil {
		return err
	}
	for first := run.out.delivered.Done; first < len(q.RowTimes); first += run.joinLength() {
		end := min(first+run.joinLength(), len(q.RowTimes))
		segment, err := run.beginJoin(q.RowSubjects[first:end], q.RowTimes[first:end])
		for i := 0; err == nil && i < len(segment.rows); i++ {
			err = run.openDate(i)
			if err == nil {
				segment.narrow(i)
				err = p.panelDate(run)
			}
			if err == nil {
				segment.copyValues(i)
				err = run.out.makeRoom(Progress{Done: first})
			}
		}
		if err == nil {
			err = segment.deliver(first)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// panelDate runs the screen at the current date. It leaves the sorted matches in run.matches, and
// their values in the frame. The coordinator receives the matches of all shards.
func (p Plan) panelDate(run *panelRun) error {
	s := p.Session
	if err := p.narrow(run.program); err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, run.session.machines.picks, s.compiler.pickConstants()); err != nil {
		return err
	}
	if err := run.findMatches(); err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, run.session.machines.shows, s.compiler.showConstants()); err != nil {
		return err
	}
	err := cmp.Or(run.fillFrame(), s.universe.reader.Failure())
	if err == nil && run.dated.Notices {
		err = p.auditDate(run)
	}
	if err == nil && p.Shards != nil {
		var parts [][]byte
		parts, err = p.Shards.Gather("rows", run.encodeMatches())
		for i := 1; err == nil && i < len(parts); i++ {
			err = run.decodeMatches(parts[i])
		}
	}
	slices.Sort(run.matches)
	return err
}
