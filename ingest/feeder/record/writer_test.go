package record

import (
	"context"
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAnExplanationIsNoFailure(t *testing.T) {
	c := contest(t, "")
	w := c.claim()
	check := func() {
		s := c.stored()
		if s.LastError == "" || s.Feed.State(s.Now) != protocol.FeedDegraded || feedstate.AnyDelays([]protocol.Feed{s.Feed}, s.Now) {
			t.Errorf("after an explanation: %+v", s.Feed)
		}
	}
	c.overtake = func() { c.overtake = check } // between the two writes
	next := w.Cursor
	next.Compared, next.Skipped = 1, 1
	c.must(w.Explain(t.Context(), &protocol.FeedWrite{}, next, "skipping bad rows"))
	check()
	w.record.StoreFailure(t.Context(), errors.New("too many bad rows"))
	if s := c.stored(); !feedstate.AnyDelays([]protocol.Feed{s.Feed}, s.Now) {
		t.Errorf("after a failure: %+v", s.Feed)
	}
}

func TestAnInterruptedAttemptLeavesTheCursorKnown(t *testing.T) {
	c := contest(t, "")
	w := c.claim()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.overtake = cancel
	next := w.Cursor
	next.Position = "later"
	c.must(w.Advance(ctx, &protocol.FeedWrite{}, next))
	c.must(w.write(t.Context(), &protocol.FeedWrite{}))
	if got := c.stored().State.Position; got != next.Position {
		t.Errorf("the stored position is %q", got)
	}
}
