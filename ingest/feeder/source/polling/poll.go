// Package polling follows any source by repeated queries: of the subjects whose checksums have
// changed, or of the rows whose watermark is recent.
package polling

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/follow"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replicalag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxRemembered bounds the rows of a poll that are remembered, so that the next poll does not write
// its overlap again.
const maxRemembered = 1 << 18

var errColumns = fmt.Errorf("%w: the columns of the source have changed", fault.ErrRestart)

// Method polls feeds that share their subjects.
type Method struct {
	feeds []*pipeline.Feed
	kept  []keptChecksums // by feed
}

// New returns the method for some feeds, each after the feed that it references.
func New(feeds []*pipeline.Feed) *Method { return &Method{feeds, make([]keptChecksums, len(feeds))} }

// Check implements follow.Method.
func (m *Method) Check(ctx context.Context) error {
	for _, f := range m.feeds {
		if _, err := f.Record.Load(ctx); err != nil {
			return err
		}
		p, err := newPoller(ctx, f)
		if err == nil {
			err = f.Record.CheckClaim(ctx, p.plan.Destination())
		}
		if err != nil {
			return f.Named(err)
		}
		if err := replicalag.Check(ctx, f); err != nil {
			return f.Named(err)
		}
	}
	return nil
}

// poller is a session that polls.
type poller struct {
	feed    *pipeline.Feed
	session *pipeline.Session
	plan    *pipeline.Plan
	mark    *watermark // nil = polls use checksums
	setup   string
	due     time.Time // of the next poll; zero = the first
	pace    pace

	requested bool // Another feed waits for the next poll.

	replica   *replicalag.Meter
	recovered chan struct{} // asks for a poll once the replica has caught up

	addition *pipeline.Addition // that the first poll has to check; nil = there is none
	backfill backfill
	deletes  deletes
	rowsRead int64 // by the last query of rows

	checksums checksumState
	inherited *pipeline.Checksums // from the previous attempt; may be nil
	quotes    *quotePoller

	seen    map[uint64]bool // the rows of the previous poll
	summary string          // of the recent watermarks at that poll
	since   time.Time       // from when they have had it
	settled bool            // that poll has read the final state of their rows
}

// newPoller checks a polled source. The result has no session yet.
func newPoller(ctx context.Context, f *pipeline.Feed) (p *poller, err error) {
	p = &poller{feed: f, pace: pace{feed: f}, replica: replicalag.New(f), recovered: make(chan struct{}, 1)}
	if p.plan, err = f.Inspect(ctx); err != nil {
		return nil, err
	}
	if p.quotes, err = newQuotePoller(ctx, f, p.plan); err != nil {
		return nil, err
	}
	if f.Watermark != "" {
		if p.mark, err = newWatermark(f, p.plan); err != nil {
			return nil, err
		}
		_, err = p.mark.readClock(ctx, f.Origin)
	}
	p.setup = p.fingerprint(p.plan)
	return p, err
}

// fingerprint returns the setup of a cursor for a plan.
func (p *poller) fingerprint(plan *pipeline.Plan) string {
	f := p.feed
	setup := f.Mapper.Fingerprint(plan, f.Database.String(), f.Watermark)
	if p.mark == nil {
		return setup
	}
	return f.Mapper.Fingerprint(plan, setup, fmt.Sprint(p.mark.kind))
}

// Follow implements follow.Method.
func (m *Method) Follow(ctx context.Context, group follow.Group) error {
	pollers := make([]*poller, len(m.feeds))
	sessions := follow.CheckAll(ctx, m.feeds, func(limited context.Context, i int) (*pipeline.Plan, error) {
		p, err := newPoller(limited, m.feeds[i])
		if err != nil {
			return nil, blame(ctx, m.feeds[i], err)
		}
		pollers[i] = p
		return p.plan, nil
	})
	if err := group.Join(ctx, sessions); err != nil {
		return err
	}
	return group.Supervise(ctx, func(ctx context.Context) error {
		for i, s := range sessions {
			p, checked := pollers[i], s.Err == nil
			group.Keep(ctx, s, func(ctx context.Context) (err error) {
				if !checked {
					if p, err = newPoller(ctx, s.Feed); err != nil {
						return blame(ctx, s.Feed, err)
					}
					if err := group.Rejoin(ctx, s, p.plan); err != nil {
						return err
					}
				}
				p.session, p.inherited, checked = s, m.kept[i].take(s.Feed), false
				if err = p.widen(ctx); err == nil {
					err = p.quotes.runBeside(ctx, p)
				}
				m.kept[i].keep(p, err)
				return err
			})
		}
		<-ctx.Done()
		return ctx.Err()
	})
}

// blame returns the error of a feed's check, or an error of all feeds if the source accepts no
// query at all. A standby may then have more luck.
func blame(ctx context.Context, f *pipeline.Feed, err error) error {
	if !f.Policy.FailsAlone {
		return err
	}
	return cmp.Or(fault.Shared(f.Origin.Ping(ctx)), err)
}

// run polls until an error.
func (p *poller) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer p.backfill.counting.Wait()
	defer p.deletes.counting.Wait()
	defer cancel()
	for {
		if err := p.idle(ctx, p.unlessRequested(p.pace.await)); err != nil {
			return err
		}
		p.feed.Health.SetBusy(true)
		if err := p.feed.Keys.Await(ctx); err != nil {
			return err
		}
		began := time.Now()
		if err := p.replica.Measure(ctx); err != nil {
			return err
		}
		if err := p.pace.measure(ctx, p.poll); err != nil {
			return err
		}
		p.requested = false
		p.feed.CompletePoll(began, p.plan)
		if err := p.quotes.afterBars(ctx); err != nil {
			return err
		}
		p.feed.Health.SetBusy(false)
		if p.due.IsZero() {
			p.feed.Log.Info("polling", "interval", p.feed.Poll)
		}
		p.feed.Record.Status.SetSourceLag(p.replica.Lag())
		p.due = began.Add(p.feed.Poll)             // the rows are as old as the start of their query
		p.feed.Record.Status.SetBehind(new(p.due)) // lag counts from when a poll is due
		p.feed.Record.Status.CountPoll()
		if err := p.replica.Count(ctx, p.session, p.replica.Lag()); err != nil {
			return err
		}
		if err := p.pace.plan(ctx, p.session, p.plan, began); err != nil {
			return err
		}
		if err := p.reportRecovery(ctx); err != nil {
			return err
		}
		if err := p.session.Review(ctx); err != nil {
			return err
		}
		rest := min(p.feed.Poll, p.feed.Heartbeat) // slow polls must not keep the source busy
		wait := func(ctx context.Context) error {
			return awaitPoll(ctx, max(rest, time.Until(p.due)), time.Since(began), p.feed.Keys.Wanted(), p.recovered)
		}
		if err := p.idle(ctx, p.unlessRequested(wait)); err != nil {
			return err
		}
	}
}

// reportRecovery follows a successful poll, and stores that a failure or a lag has ended. A poll
// that has found no change has written nothing that would show it.
func (p *poller) reportRecovery(ctx context.Context) error {
	if p.feed.Record.Status.Failing() {
		return p.session.Advance(ctx, &protocol.FeedWrite{}, p.session.Cursor)
	}
	return p.session.ReportRecovery(ctx)
}

// poll reads the changes, or all rows if the watermark cannot be trusted.
func (p *poller) poll(ctx context.Context) error {
	if p.addition != nil {
		if err := p.adoptColumns(ctx); err != nil {
			return err
		}
	}
	if why := p.session.Staleness(p.plan, p.setup); p.due.IsZero() && why != "" {
		p.session.Cursor.Backfill, p.checksums.known = nil, nil
		p.feed.Log.Info("copying the source", "reason", why)
		if err := p.session.BeginCopy(ctx, p.plan); err != nil {
			return err
		}
		if err := p.quotes.duringCopy(ctx); err != nil {
			return err
		}
		if p.mark == nil {
			return p.pollUnmarked(ctx, why)
		}
		return p.compare(ctx, why)
	}
	w := p.mark
	if w == nil {
		return p.pollUnmarked(ctx, "")
	}
	if p.feed.Budget != nil {
		if _, err := p.pace.describe(ctx); err != nil {
			return err
		}
	}
	age := p.sinceComparison()
	uptime, err := w.readClock(ctx, p.feed.Origin)
	if err != nil {
		return err
	}
	w.value, err = strconv.ParseInt(p.session.Cursor.Position, 10, 64)
	// A source that has restarted may have been restored.
	if w.known = err == nil; !w.known || age >= min(p.feed.Compare, uptime) || w.value > w.now || p.feed.MustFindBadRows() {
		return p.compare(ctx, "")
	}
	return p.pollRecent(ctx)
}

// pollRecent reads the rows with recent watermarks, or all rows if older rows have changed.
func (p *poller) pollRecent(ctx context.Context) error {
	w := p.mark
	recent := w.recent(p.replica.IsReplica())
	counted, deleted, err := p.deletes.count(ctx, p.session)
	if err != nil {
		return err
	}
	if deleted {
		defer func(began time.Time) { p.deletes.rest(time.Since(began)) }(time.Now())
		return p.compare(ctx, "")
	}
	if p.backfill.isComplete(ctx, p.session, p.plan, recent.Column) {
		return p.compare(ctx, "")
	}
	found, err := p.feed.Origin.Summarize(ctx, p.feed.Relation(), recent)
	if err != nil {
		return err
	}
	if newest, ok := w.parse(found.Newest); found.Newest == "" || ok && newest < w.value { // the source went back in time
		return p.compare(ctx, "")
	}
	if summary := w.position() + found.Digest; summary != p.summary {
		p.summary, p.since, p.settled = summary, time.Now(), false
	}
	recent.OnlyNull = p.settled
	p.settled = p.settled || w.settled(time.Since(p.since))
	if err := p.readChanges(ctx, recent); err != nil {
		return err
	}
	// All counted rows have been read by now, so no later poll adds them again.
	return storeRows(ctx, p.session, max(counted, p.session.Cursor.Rows))
}

// sinceComparison returns the age of the last full comparison. The clock may step back.
func (p *poller) sinceComparison() time.Duration {
	return time.Since(time.UnixMilli(p.session.Cursor.Compared)).Abs()
}

// admit checks that a query has the columns of the session.
func (p *poller) admit(r *pipeline.Reader, err error) (*pipeline.Reader, error) {
	if err != nil {
		return nil, err
	}
	if !slices.Equal(r.Fields, p.plan.Fields) {
		r.Close()
		return nil, errColumns
	}
	if p.mark != nil {
		p.rowsRead = 0
		r.OnRow = func(row *dataset.Row) error {
			p.rowsRead++
			return p.mark.observe(row)
		}
	}
	return r, nil
}

// compare mirrors the whole source, which finds deletes, key changes and late commits.
func (p *poller) compare(ctx context.Context, why string) error {
	if p.seen, p.summary = nil, ""; p.mark != nil {
		p.mark.known = false
		p.deletes.result = nil // The comparison outdates a running count.
	}
	return p.session.Copy(ctx, why, func() (*pipeline.Reader, error) { return p.admit(p.feed.ReadAll(ctx, "")) }, p.finish)
}

// finish completes the cursor of a comparison.
func (p *poller) finish(c *record.Cursor) {
	c.Position, c.Setup, c.Rows = p.mark.position(), p.setup, p.rowsRead
}

// readChanges writes the rows of a mark, except those that the previous poll has written.
func (p *poller) readChanges(ctx context.Context, mark source.Mark) error {
	r, err := p.admit(p.feed.Read(ctx, source.Query{Mark: &mark}))
	if err != nil {
		return err
	}
	defer r.Close()
	b, seen := p.session.NewBatch(r.Plan), map[uint64]bool{}
	b.Rereads = p.seen == nil || len(p.seen) == maxRemembered
	for err = r.NextRow(); err == nil; err = r.NextRow() {
		hash := p.feed.Hash.Row(&r.Row)
		if len(seen) < maxRemembered {
			seen[hash] = true
		}
		if p.seen[hash] {
			continue
		}
		b.Remove(&r.Row, 0) // A row that has become empty loses its report, as in a copy.
		if err := b.Put(&r.Row, 0); err != nil {
			return p.session.Suspend(ctx, err)
		}
		if b.HasPart() {
			if err := p.store(ctx, b, p.session.Cursor.Position); err != nil {
				return err
			}
		}
	}
	if err != io.EOF {
		return err
	}
	if len(seen) > 0 || !p.settled { // otherwise the recent rows were not read
		p.seen = seen
	}
	return p.store(ctx, b, p.mark.position())
}

// store writes the rows that a batch has collected.
func (p *poller) store(ctx context.Context, b *pipeline.Batch, position string) error {
	changes, err := b.Recheck(ctx, b.Take())
	if err != nil {
		return err
	}
	if len(changes) > 0 {
		if err := p.feed.AwaitLeaders(ctx, pipeline.DigestByReading); err != nil {
			return err
		}
	}
	return b.Store(ctx, changes, position, record.Commit{})
}
