package quotebook

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/budget"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Poller polls the quotes of a book, with its own interval and its own part of the source's budget.
type Poller struct {
	*Book

	busy     time.Duration // of the last poll's queries
	sum      *sqldb.Sum    // taken between two readings that were equal; nil = unknown
	changing bool          // the last reading has found changes, so a checksum would only add load
}

// Run polls until an error, and calls polled after each poll.
func (p *Poller) Run(ctx context.Context, polled func()) error {
	f := p.feed
	account := f.Budget.Account(f.Name + ",quotes") // no feed's name has a comma
	if err := f.Keys.Await(ctx); err != nil {
		return err
	}
	for {
		if account.Wait() > f.Heartbeat {
			f.Warn.Once("poll-load delays the polls of the quotes; raise poll-load or quote-poll")
		}
		if err := account.Await(ctx); err != nil {
			return err
		}
		began := time.Now()
		if err := p.measure(ctx, account); err != nil {
			return err
		}
		polled()
		if err := pause.For(ctx, max(p.stage.poll/2, p.stage.poll-time.Since(began))); err != nil {
			return err
		}
	}
}

// measure polls, and charges the queries. A poll that is far slower than the last has waited, as
// for a lock. That is no load, and must not be followed by a far longer pause.
func (p *Poller) measure(ctx context.Context, account budget.Account) error {
	var busy atomic.Int64
	err := p.Poll(sqldb.WithMeter(ctx, func(d time.Duration) { busy.Add(int64(d)) }))
	limit := max(250*time.Millisecond, 4*p.busy)
	p.busy = time.Duration(busy.Load())
	account.Charge(min(p.busy, limit))
	return err
}

// Poll applies the source's present quotes.
func (p *Poller) Poll(ctx context.Context) error {
	return p.Prove(ctx, ctx, func() error {
		began, disputed := time.Now(), p.isDisputed()
		err := p.update(ctx, disputed)
		if err == nil && !disputed && p.isDisputed() { // the poll ends only when it has settled that
			err = p.update(ctx, true)
		}
		if err == nil && p.feed.Poll > 0 {
			p.feed.Record.Status.SetStageDue(began.Add(p.stage.poll))
		}
		return err
	})
}

// update reads the quotes, unless their checksum shows that they have not changed. disputed says
// that stored quotes are newer than the source's. They are removed if the source is not behind.
func (p *Poller) update(ctx context.Context, disputed bool) error {
	f, current := p.feed, false
	if disputed {
		replica, err := f.Origin.Replica(ctx)
		if err != nil {
			return err
		}
		current = replica.IsCurrent()
	}
	var before *sqldb.Sum
	if !p.changing {
		if sum, err := p.checksum(ctx); err == nil { // otherwise the reading reports the cause
			before = &sum
		}
	}
	if before != nil && p.sum != nil && *before == *p.sum && !current {
		return p.Review(ctx)
	}
	rows, err := p.ReadAll(ctx, "")
	if err != nil {
		return err
	}
	if before == nil && !p.changing {
		f.Warn.Once("the source has not computed the checksum of the quotes, so an idle poll has read all of them")
	}
	p.sum = nil
	if err := f.AwaitReplicatedLeaders(ctx, time.Now()); err != nil {
		return err
	}
	if err := f.AwaitLeaders(ctx, pipeline.DigestByReading); err != nil {
		return err
	}
	if p.changing, err = p.replace(ctx, rows, current); !p.changing {
		p.sum = before
	}
	return err
}

// Prove runs a poll that applies all quotes. If the bars may be late before the next poll, it notes
// for how long the quotes are current all the same. reading may end its query, but not its write.
// Calls must not overlap.
func (b *Book) Prove(ctx, reading context.Context, poll func() error) error {
	status, due := &b.feed.Record.Status, time.Now().Add(b.stage.poll)
	if status.Lag()+b.stage.poll <= b.feed.Heartbeat {
		return poll()
	}
	// The meter of the bars takes no readings while they are copied or have stopped.
	unmeasured := b.replica.Measure(reading)
	if err := poll(); err != nil {
		return err
	}
	if unmeasured != nil {
		b.feed.Warn.Once("cannot prove that the quotes are current: " + unmeasured.Error())
		return nil
	}
	status.ConfirmQuotes(due.Add(-b.replica.Lag()))
	return b.session.ReportQuotes(ctx)
}
