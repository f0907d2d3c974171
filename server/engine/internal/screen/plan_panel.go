package screen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Panel calls each with the batches of a panel that follow those which are delivered, and returns
// how far it came. Only the coordinator has any.
func (p Plan) Panel(q *protocol.Panel, delivered Progress, batch *protocol.PanelBatch, each func() error) (Progress, error) {
	if each == nil {
		return delivered, validate.BadRequest("a panel has several responses, so its call needs Each")
	}
	r, err := p.beginPanel(q)
	if err != nil {
		return delivered, err
	}
	defer r.program.machines.Put(r.machines)
	r.out = batcher{batch: batch, each: each, delivered: delivered, skip: delivered.Rows, silent: !p.Shards.Leads()}
	switch err = r.prepare(); {
	case err != nil:
	case len(q.RowTimes) > 0:
		err = p.join(r, q)
	default:
		err = p.days(r, q)
	}
	if err == nil {
		batch.Notices, err = r.allNotices(q)
	}
	if err == nil {
		err = r.out.flush(false)
	}
	return r.out.delivered, err
}

// days adds the rows of a panel that is not a join.
func (p Plan) days(r *panel, q *protocol.Panel) error {
	dates := q.Dates
	if len(dates) == 0 {
		days := reportDays(p.reader.OwnTable(), q.From, q.To)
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
		if err := p.panelDate(r, q.Notices && i == len(dates)-1); err != nil {
			return err
		}
		if err := p.noteEmptied(r); err != nil {
			return err
		}
		if err := r.addMatches(dates[i], i); err != nil {
			return err
		}
	}
	return nil
}

// noteEmptied notes the open date if fresh has removed all its subjects.
func (p Plan) noteEmptied(r *panel) error {
	fresh := &p.narrowing.fresh
	if fresh.program == nil || !r.dated.Notices {
		return nil
	}
	seen, kept := len(fresh.seen) > 0, len(fresh.kept) > 0
	err := p.collect("fresh", func(f *partial.Fold) { f.Any(&seen, &kept) })
	if seen && !kept {
		r.emptied = append(r.emptied, p.reader.Day)
	}
	return err
}

// join adds the rows of an as-of join. It takes as many at a time as fit into its memory, evaluates
// them in the order of time, and restores theirs.
func (p Plan) join(r *panel, q *protocol.Panel) error {
	r.out.batch.Total = len(q.RowTimes)
	if err := r.checkJoin(q); err != nil {
		return err
	}
	for first := r.out.delivered.Done; first < len(q.RowTimes); first += r.joinLength() {
		end := min(first+r.joinLength(), len(q.RowTimes))
		j, err := r.beginJoin(q.RowSubjects[first:end], q.RowTimes[first:end])
		for i := 0; err == nil && i < len(j.rows); i++ {
			if err = r.openDate(i); err == nil {
				j.narrow(i)
				err = p.panelDate(r, q.Notices && end == len(q.RowTimes) && i == len(j.rows)-1)
			}
			if err == nil {
				j.keep(i)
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
func (p Plan) panelDate(r *panel, notices bool) error {
	if err := p.narrow(r.program); err != nil {
		return err
	}
	if err := p.functions(&p.universe, r.machines.picks, p.picked()); err != nil {
		return err
	}
	keys := !notices && r.dated.Notices && p.audit.mayHaveKeys()
	if err := r.findMatches(notices || keys); err != nil {
		return err
	}
	if err := p.functions(&p.universe, r.machines.shows, p.shown()); err != nil {
		return err
	}
	err := cmp.Or(r.fillFrame(), p.reader.Failure())
	if err == nil && keys {
		if err = p.auditScreen(&r.single, r.program, r.matchedSubjects()); err == nil {
			p.audit.InspectKeys()
			err = p.reader.Failure()
		}
	}
	if err == nil && notices {
		r.notices, err = p.screenNotices(&r.single, r.program, r.matchedSubjects(), 0)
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
