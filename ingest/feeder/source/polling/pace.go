package polling

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/budget"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ShareBudgets gives the feeds of each source one budget for their polls.
func ShareBudgets(feeds []*pipeline.Feed) {
	budgets := map[string]*budget.Budget{}
	for _, f := range feeds {
		if budgets[f.Source] == nil {
			budgets[f.Source] = budget.New(f.PollLoad)
		}
		f.Budget = budgets[f.Source]
	}
}

// pace keeps the polls of a feed within the budget of its source. A poll that waits for the budget
// is overdue, so the wait counts as lag, unless the budget sets the feed's interval.
type pace struct {
	feed      *pipeline.Feed
	busy      atomic.Int64  // nanoseconds of the current poll's queries
	explained time.Duration // the interval that the log names; 0 = none
	flexible  bool          // the budget sets the interval until the next poll
}

func (p *pace) account() budget.Account { return p.feed.Budget.Account(p.feed.Name) }

func (p *pace) charge(d time.Duration) { p.busy.Add(int64(d)) }

// await waits until the feed may poll. The feeds that refer to it do not wait with it.
func (p *pace) await(ctx context.Context) error {
	if p.account().Wait() > 0 {
		p.feed.Health.SetBusy(false)
	}
	// The polls of other feeds may prolong the wait.
	for wait := p.account().Wait(); p.flexible && wait > 0; wait = p.account().Wait() {
		p.feed.Record.Status.SetBehind(new(time.Now().Add(wait)))
		if err := pause.For(ctx, max(wait, time.Millisecond)); err != nil {
			return err
		}
	}
	return p.account().Await(ctx)
}

// describe is Feed.Describe as the first query of a poll. It reads no rows, so if it is slow, it
// waits for a lock. That wait is no load, and must not be followed by a far longer pause.
func (p *pace) describe(ctx context.Context) (*pipeline.Plan, error) {
	const maxCharge = 250 * time.Millisecond
	return p.feed.Describe(sqldb.WithMeter(ctx, func(d time.Duration) { p.charge(min(d, maxCharge)) }))
}

// measure runs a poll, and charges its queries. The copy with which a feeder starts is free if it
// succeeds, or every start would be followed by a long lag. So is a poll that ends with its
// session, as when the source is unreachable.
func (p *pace) measure(ctx context.Context, poll func(context.Context) error) error {
	starts := p.feed.Record.Status.Advances() == 0
	err := poll(sqldb.WithMeter(ctx, p.charge))
	if busy := p.busy.Swap(0); ctx.Err() == nil && (err != nil || !starts) {
		p.account().Charge(time.Duration(busy))
	}
	return err
}

// plan decides what the pause after a poll means. It is the feed's interval if the user has chosen
// none, unless the table is daily: readers expect prices to be current.
func (p *pace) plan(ctx context.Context, s *pipeline.Session, rows *pipeline.Plan, began time.Time) error {
	f, wait := p.feed, p.account().Wait()
	if p.flexible = f.DefaultPoll && f.Budget != nil; p.flexible && rows.HasReports() {
		table, err := f.Table(ctx)
		if err != nil {
			return err
		}
		p.flexible = table.Cadence != protocol.CadenceDay
	}
	if p.flexible && wait > 0 && time.Since(began)+wait > f.Poll {
		f.Record.Status.SetBehind(new(time.Now().Add(wait)))
	}
	return p.explain(ctx, s, began)
}

// explain says in the log and the status if the budget delays the next poll by over a heartbeat.
func (p *pace) explain(ctx context.Context, s *pipeline.Session, began time.Time) error {
	f, wait := p.feed, p.account().Wait()
	interval := time.Since(began) + wait
	switch {
	case wait == 0 || interval <= f.Poll:
		s.Delay, p.explained = "", 0
		return nil
	case interval <= f.Poll+f.Heartbeat, interval > p.explained/2 && interval < 2*p.explained:
		return nil
	}
	if p.explained = interval; p.flexible {
		s.Delay = ""
		f.Log.Info("poll-load sets the interval of polls", "interval", interval.Round(time.Second))
		return nil
	}
	s.Delay = fmt.Sprintf("poll-load %s stretches the interval of polls from %s to about %s; make the query cheaper, or raise poll or poll-load",
		&f.PollLoad, f.Poll, interval.Round(100*time.Millisecond))
	f.Log.Warn(s.Delay)
	return s.Advance(ctx, &protocol.FeedWrite{}, s.Cursor)
}
