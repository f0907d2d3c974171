package pipeline

import (
	"context"
	"errors"
	"fmt"
	"strconv"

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
	if hold := fault.HoldOf(reason); s.Feed.Policy.StoresHolds && hold != "" && s.Cursor.Hold == "" {
		s.Cursor.Hold, s.Cursor.HeldWith = hold, s.Feed.optionsOf(hold)
	}
	if s.Feed.HoldsOnTruncate() && !errors.Is(reason, fault.ErrRestart) {
		s.Cursor.Trusted = false // the table may be truncated while nothing follows it
	}
	return s.RequireCopy(ctx, reason)
}

// HoldsOnTruncate reports whether a TRUNCATE stops the feed until an operator acts.
func (f *Feed) HoldsOnTruncate() bool {
	return f.Policy.StoresHolds && f.Poll == 0 && !f.CopyOnTruncate
}

// optionsOf returns a digest of the options with which an operator can lift a hold.
func (f *Feed) optionsOf(hold fault.Hold) string {
	if hold == fault.Truncated {
		return Digest(strconv.FormatBool(f.Yes))
	}
	limit := strconv.FormatBool(f.Yes)
	if hold == fault.BadRows {
		limit = strconv.Itoa(f.MaxErrors)
	}
	return Digest(limit, f.digest(), f.ID, f.References, f.Tags, f.DatedBy)
}

// Held returns the error of a stored hold that no operator has lifted; nil if there is none. Any
// restart may be automatic, so only a changed option shows that an operator has acted.
func (f *Feed) Held() error {
	c := f.Record.Known()
	if c.Hold == "" || !f.Policy.StoresHolds {
		return nil
	}
	switch changed := c.HeldWith != f.optionsOf(c.Hold); {
	case c.Hold == fault.Truncated:
		if !f.HoldsOnTruncate() || changed && f.Yes {
			return nil
		}
		return f.Truncated(f.From)
	case changed: // the copy checks the cause again
		return nil
	case c.Hold == fault.BadRows:
		return f.badRowError(errors.New("the source has had too many bad rows, which feed verify lists"))
	}
	return f.massRemovalError(importer.ErrMassRemoval)
}

// Truncated returns the error with which a TRUNCATE interrupts the feed.
func (f *Feed) Truncated(what string) error {
	if f.CopyOnTruncate {
		return fmt.Errorf("%w: %s was truncated", fault.ErrRestart, what)
	}
	return fault.Truncated.Errorf("%s was truncated, and the table is kept as it was; %s", what, f.Policy.AfterTruncate)
}

func (f *Feed) badRowError(bad error) error {
	return fault.BadRows.Errorf("%w; %s", bad, f.Policy.AfterBadRow)
}

func (f *Feed) massRemovalError(err error) error {
	return fmt.Errorf("%w%s", err, f.Policy.AfterMassRemoval)
}
