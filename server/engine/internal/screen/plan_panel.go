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

// This file runs panels. A panel evaluates a screen at many dates and returns all matches, as rows
// of a subject, a date and the columns' values. There are two kinds:
//
//   - A panel of days has a row for each match at each date (addDays).
//   - An as-of join has one row for each pair of a subject and a time that the request lists
//     (addJoin).
//
// Both call panelDate for each date, which computes the columns of all subjects into a buffer, the
// frame. The rows are then copied from the frame into a batch, which is one of the panel's several
// responses. panelRun holds the state between these calls.

// Panel runs a panel. It fills the batch, and calls the callback send whenever the batch is ready.
// The parameter delivered says how much an earlier attempt has sent. Panel resumes from there, and
// returns the new progress. Only the coordinator produces batches.
func (p Plan) Panel(q *protocol.Panel, delivered Progress, batch *protocol.PanelBatch,
	send func() error) (Progress, error) {
	if send == nil {
		return delivered, validate.BadRequest("a panel has several responses, so its call needs Each")
	}
	run, err := p.Session.beginPanel(q)
	if err != nil {
		return delivered, err
	}
	delivered.notices = cmp.Or(delivered.notices, new(notices.Panel))
	run.out = batchWriter{
		batch:     batch,
		each:      send,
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
		// The preparation has failed, so there are no rows to add.
	case len(q.RowTimes) > 0:
		err = p.addJoin(run, q)
	default:
		err = p.addDays(run, q)
	}
	if err == nil {
		batch.Notices = run.allNotices()
		const moreBatches = false
		err = run.out.flush(moreBatches)
	}
	return run.out.delivered, err
}

// addDays adds the rows of a panel that is not a join. Without explicit dates, it uses the days on
// which any shard has reports.
func (p Plan) addDays(run *panelRun, q *protocol.Panel) error {
	dates := q.Dates
	if len(dates) == 0 {
		days := reportDays(p.Session.universe.reader.OwnTable(), q.From, q.To)
		err := p.mergeAcrossShards("report days", func(f *partial.Fold) { f.Counts(&days) })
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

// shareNewestDays finds the day of the newest report in each table that the panel reads, over all
// shards. An audit, which finds the notices, normally has two rounds with a round trip between
// them. The second round needs only these days from the other shards, so sharing the days once
// saves that round trip at every date.
func (p Plan) shareNewestDays(audit *panelAudit) error {
	s := p.Session
	catalog := s.universe.Root.Catalog()
	// All shards must merge the tables in the same order.
	slots := slices.SortedFunc(slices.Values(s.audit.reads.Tables), catalog.CompareSlots)
	audit.newest = map[int]int64{}
	for _, slot := range slots {
		audit.newest[slot] = audit.Cache.NewestDay(slot)
	}
	return p.mergeAcrossShards("newest days", func(f *partial.Fold) {
		for _, slot := range slots {
			day := audit.newest[slot]
			f.Max(&day)
			audit.newest[slot] = day
		}
	})
}

// auditDate adds the notices of the current date to the panel's notices.
func (p Plan) auditDate(run *panelRun) error {
	s := p.Session
	audit := &s.audit.Audit
	if err := s.auditScreen(&run.single, run.program, audit.Subjects[expr.Matches]); err != nil {
		return err
	}
	run.audits.adapt(audit, s.universe.dates.timeline, int(s.universe.Root.SubjectLimit()))
	// A panel has no page, so it adds no rows to the audit's count of rows before paging.
	audit.Inspect()
	audit.FollowUp()
	if err := p.collect("findings", audit.BothRounds); err != nil || !p.Shards.Leads() {
		return err
	}
	run.audits.found.Add(audit)
	return s.universe.reader.Failure()
}

// addJoin adds the rows of an as-of join. It divides the requested rows into segments that fit into
// memory. Within a segment, it evaluates the rows in the order of their times, and delivers them in
// the order of the request.
func (p Plan) addJoin(run *panelRun, q *protocol.Panel) error {
	run.out.batch.Total = len(q.RowTimes)
	if err := run.checkJoin(q); err != nil {
		return err
	}
	for first := run.out.delivered.Done; first < len(q.RowTimes); first += run.joinLength() {
		end := min(first+run.joinLength(), len(q.RowTimes))
		segment, err := run.beginJoin(q.RowSubjects[first:end], q.RowTimes[first:end])
		// segment.rows has one entry for each distinct time of the segment.
		for date := 0; err == nil && date < len(segment.rows); date++ {
			err = run.openDate(date)
			if err == nil {
				segment.narrow(date)
				err = p.panelDate(run)
			}
			if err == nil {
				segment.copyValues(date)
				// Send the batch if it is due, so that the client sees progress during a long
				// segment.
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

// panelDate runs the screen at the current date. It leaves the matches in run.matches, sorted by
// subject key, and the values of their columns in run.frame. The coordinator receives the matches
// of all shards.
func (p Plan) panelDate(run *panelRun) error {
	s := p.Session
	machines := &run.session.machines
	if err := p.narrow(run.program); err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, machines.picks, s.compiler.pickConstants()); err != nil {
		return err
	}
	if err := run.findMatches(); err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, machines.shows, s.compiler.showConstants()); err != nil {
		return err
	}
	err := cmp.Or(run.fillFrame(), s.universe.reader.Failure())
	if err == nil && run.dated.Notices {
		err = p.auditDate(run)
	}
	if err == nil && p.Shards != nil {
		var parts [][]byte
		parts, err = p.Shards.Gather("rows", run.encodeMatches())
		// Only the coordinator gets parts. The first part is its own, whose matches it already has.
		for i := 1; err == nil && i < len(parts); i++ {
			err = run.decodeMatches(parts[i])
		}
	}
	slices.Sort(run.matches)
	return err
}
