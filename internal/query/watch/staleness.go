package watch

import (
	"cmp"
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Data goes stale without a write, so an Evaluator judges its feeds by the clock. That takes no
// worker, and therefore goes on under overload. Times count from Evaluator.epoch.

const (
	judgeInterval = time.Second
	// maxDelay is how long a write may wait for its page, beyond EvaluatorOptions.Interval.
	maxDelay = 10 * time.Second
)

// verdict is the state of the data that a plan reads.
type verdict struct {
	stale     protocol.Staleness
	recovered time.Duration // when it last became current
}

// delay is how far the page of a feed is behind the node's data.
type delay struct {
	// The times of the oldest write that waits for a query, and of the oldest write that the
	// running query covers; 0 = there is none.
	waiting, running time.Duration
	reported         protocol.Staleness
}

func (d *delay) touch(now time.Duration) { d.waiting = max(now, 1) }
func (d *delay) begin()                  { d.running, d.waiting = d.oldest(), 0 }
func (d *delay) finish()                 { d.running = 0 }
func (d *delay) oldest() time.Duration   { return cmp.Or(d.running, d.waiting) }

// judgeUntil keeps the staleness of all feeds up to date.
func (e *Evaluator) judgeUntil(ctx context.Context) {
	var round Round
	for pause.For(ctx, judgeInterval) == nil {
		e.mu.Lock()
		for p, state := range e.plans {
			if state.scope != nil {
				e.judgePlan(&round, p, state)
			}
		}
		e.mu.Unlock()
		round.Flush()
	}
}

// judgePlan judges the feeds of a plan; e.mu is held.
func (e *Evaluator) judgePlan(r *Round, p *plan, state *planState) {
	v, stale := &state.verdict, state.scope.Staleness()
	if v.stale.IsStale() && !stale.IsStale() {
		e.takeChanges() // the writes by which the data has caught up
		v.recovered = time.Since(e.epoch)
	}
	v.stale = stale
	now := time.Since(e.epoch)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, feed := range p.feeds {
		f, ok := feed.follower.(*followed)
		if !ok {
			continue
		}
		switch oldest := f.delay.oldest(); {
		case stale.IsStale() || oldest == 0:
			f.report(r, stale)
		case oldest <= v.recovered: // the page stays stale until it has those writes
		case now-oldest > maxDelay+e.o.Interval:
			f.report(r, protocol.Staleness{Code: protocol.StaleWatchDelayed, Since: time.Now().Add(oldest - now).Unix(),
				Message: "the node cannot evaluate the watch in time; simplify its query, or add nodes"})
		default:
			f.report(r, stale)
		}
	}
}

// judgeFirst gives a feed the state for its first page.
func (r *runner) judgeFirst(f *followed, scope *impact.Scope) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if stale := scope.Staleness(); stale.IsStale() {
		f.state.verdict.stale = stale
		f.report(&r.round, stale)
	}
}

// report passes a state on to the watchers; the mutex of the Evaluator is held. While the cause
// stays the same, so does the time, and watchers get no further events.
func (f *followed) report(r *Round, s protocol.Staleness) {
	if last := &f.delay.reported; s.Code != last.Code || s.Message != last.Message {
		*last = s
		f.SetStaleness(r, s)
	}
}
