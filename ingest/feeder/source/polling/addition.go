package polling

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/budget"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// A poll never reads rows with other columns than those of its plan. So the cursor's watermark, or
// the known checksums, precede every value of a new column, and later polls find those values.

// widen prepares for new columns, if they are all that the cursor lacks. The quotes can then be
// polled while the source is asked for values, and during the copy that values would need.
func (p *poller) widen(ctx context.Context) error {
	if p.session.Staleness(p.plan, p.setup) == "" {
		p.resumeChecksums(p.plan, nil)
		return nil
	}
	a := p.session.FindAddition(p.plan)
	if a == nil || !p.fitsCursor(a.Before) {
		return nil
	}
	p.addition = a
	var err error
	p.plan, err = p.session.Widen(ctx, p.plan)
	return err
}

func (p *poller) fitsCursor(plan *pipeline.Plan) bool {
	return p.session.Staleness(plan, p.fingerprint(plan)) == ""
}

// adoptColumns makes the cursor fit the plan, unless a new column has values.
func (p *poller) adoptColumns(ctx context.Context) error {
	a, began := p.addition, time.Now()
	p.addition = nil
	filled, err := p.feed.HasValues(sqldb.WithMeter(ctx, columnsAccount(p.feed).Charge), a)
	if filled || err != nil || !p.fitsCursor(a.Before) {
		return err
	}
	if p.mark == nil {
		p.resumeChecksums(a.Before, a.Fields)
	} else {
		p.backfill.expect(p.session, p.plan, a, time.Since(began))
	}
	return p.session.Adopt(ctx, p.plan, a, p.setup)
}

// columnsAccount returns the part of the budget for queries of new columns. They read the whole
// source, and the feed's polls must not pause for that.
func columnsAccount(f *pipeline.Feed) budget.Account {
	return f.Budget.Account(f.Name + ",columns") // no feed's name has a comma
}

// resumeChecksums continues with the checksums of the previous attempt, which has used the columns
// of before. Those of added are new.
func (p *poller) resumeChecksums(before *pipeline.Plan, added []int) {
	if p.inherited != nil && p.inherited.Resume(p.session, p.finish, before, p.plan, added) {
		p.checksums.known = p.inherited
	}
	p.inherited = nil
}
