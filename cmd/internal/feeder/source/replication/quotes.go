package replication

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
)

// A feed with quotes follows two tables at one position. The table of its quotes is a second
// member, which is checked and published like the first, and fails with it.

// reviewInterval limits how long a quote waits after its subject has got a zone.
const reviewInterval = time.Second

// tables returns the member, and the member of its quotes.
func (m *member) tables() []*member {
	if m.quotes == nil {
		return []*member{m}
	}
	return []*member{m, m.quotes}
}

// inspectQuotes checks that the quotes of a member can be replicated, if it has any.
func (r *replicator) inspectQuotes(ctx, limited context.Context, m *member) (err error) {
	q := m.quotes
	if q == nil {
		return nil
	}
	if q.catalog.table().oid == m.catalog.table().oid {
		return fault.Stopf("quotes = %s: expected another table than that of the bars", m.feed.Quotes.From)
	}
	if m.quotePlan, err = m.feed.InspectQuotes(limited, m.plan); err != nil {
		return err
	}
	q.plan = m.quotePlan.Source
	if !q.catalog.isUnique(q.plan, false) && q.catalog.check(nil) == nil {
		return fault.OfTable(fault.Stopf("%s must have one quote for each subject; run: CREATE UNIQUE INDEX ON %[1]s (%s); or %s",
			q.catalog.table().name, m.feed.Database.Quote(q.plan.Fields[0].Name), usePolling))
	}
	if err := r.checkTable(ctx, q); err != nil {
		return fault.OfTable(err)
	}
	return nil
}

// copyQuotes applies the quotes of a snapshot, after its bars.
func (s *seat) copyQuotes(ctx context.Context, m *member, state *snapshot) error {
	if m.quotes == nil {
		return nil
	}
	rows, err := m.quotePlan.ReadAll(ctx, state.name)
	if err == nil {
		err = s.stream.checkUnchanged(ctx, m)
	}
	if err != nil {
		return err
	}
	return s.Session.Quotes.Complete(ctx, rows)
}

// recallQuotes reads the quotes for a feed that has continued without a copy. The stream does not
// repeat them, and they count again when a bar is deleted or a zone changes.
func (s *seat) recallQuotes(ctx context.Context, f *follower) error {
	state, err := exportSnapshot(ctx, s.Feed.Database)
	if err != nil {
		return err
	}
	end, err := state.end(ctx)
	if err != nil {
		state.close()
		return err
	}
	rows, err := f.quotePlan.ReadAll(ctx, state.name)
	state.close()
	if err == nil {
		err = s.stream.await(ctx, end)
	}
	if err != nil {
		return err
	}
	return s.whileFollowing(ctx, f, func() error { return s.Session.Quotes.Complete(ctx, rows) })
}

// tendQuotes reviews the quotes of a follower, until it has left the stream.
func (s *seat) tendQuotes(ctx context.Context, f *follower, copied bool) error {
	if !copied {
		problem := s.recallQuotes(ctx, f)
		if err := s.whileFollowing(ctx, f, func() error { return problem }); err != nil {
			return err
		}
	}
	ticker := time.NewTicker(min(s.Feed.Heartbeat, reviewInterval))
	defer ticker.Stop()
	for {
		err := s.whileFollowing(ctx, f, func() error {
			if err := s.Session.Quotes.Review(ctx); err != nil {
				return err
			}
			return s.Session.ReportQuotes(ctx)
		})
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-f.left:
			return nil
		case <-ticker.C:
		}
	}
}

// whileFollowing runs a function between two messages, unless the follower has left the stream.
func (s *seat) whileFollowing(ctx context.Context, f *follower, do func() error) error {
	return s.stream.exclusively(func() error {
		if f.reason != nil {
			return nil
		}
		return s.stream.blame(ctx, f, s.Feed.Named(do()))
	})
}
