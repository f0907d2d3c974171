package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
)

// Block notes why the feed needs an operator; nil = it does not.
func (f *Feed) Block(reason error) { f.blocker.Store(&reason) }

// Blocker returns the reason of the last Block.
func (f *Feed) Blocker() error {
	if reason := f.blocker.Load(); reason != nil {
		return *reason
	}
	return nil
}

// Suspend stores that the feed misses changes and must be copied, and returns the reason. The
// cursor of a configured feed also gets the hold of the reason.
func (s *Session) Suspend(ctx context.Context, reason error) error {
	if f := s.Feed; f.Configured() {
		s.Cursor.Hold = cmp.Or(s.Cursor.Hold, fault.HoldOf(reason))
		// The table may be truncated while nothing follows it.
		if f.Poll == 0 && !f.CopyOnTruncate && !errors.Is(reason, fault.ErrRestart) {
			s.Cursor.Trusted = false
		}
	}
	return s.RequireCopy(ctx, reason)
}

// Held returns the error of a stored hold that no operator has lifted; nil if there is none.
// started says that the feeder was just started, and has not been a standby.
func (f *Feed) Held(started bool) error {
	switch c := f.Record.Known(); {
	case c.Hold == "" || !f.Configured():
	case c.Hold == fault.Truncated:
		restartedOnPurpose := started && c.Released && (!c.Exited || f.Yes)
		if !f.CopyOnTruncate && !restartedOnPurpose {
			return f.Truncated(f.From)
		}
	case started: // the copy checks the other causes again
	case c.Hold == fault.BadRows:
		return f.badRowError(errors.New("the source has had too many bad rows, which feed verify lists"))
	case !f.Yes:
		return f.massRemovalError(importer.ErrMassRemoval)
	}
	return nil
}

// Truncated returns the error with which a TRUNCATE interrupts the feed.
func (f *Feed) Truncated(what string) error {
	if f.CopyOnTruncate {
		return fmt.Errorf("%w: %s was truncated", fault.ErrRestart, what)
	}
	remedy := "start the feed again to copy the source, or use -on-truncate copy"
	if f.Configured() {
		remedy = "to copy the source, run kamaitachi feed resume " + f.Name + " -yes, or set on-truncate = copy and start the feeder again with -yes"
	}
	return fault.Truncated.Errorf("%s was truncated, and the table is kept as it was; %s", what, remedy)
}

func (f *Feed) badRowError(bad error) error {
	if f.Configured() {
		return fault.BadRows.Errorf("%w; correct the row and run kamaitachi feed resume %s, or raise max-errors and start the feeder again", bad, f.Name)
	}
	return fault.BadRows.Errorf("%w; correct the row and start the feed again, or skip bad rows with -max-errors", bad)
}

func (f *Feed) massRemovalError(err error) error {
	if !f.Configured() {
		return err
	}
	return fmt.Errorf("%w; kamaitachi feed resume %s -yes allows it once", err, f.Name)
}
