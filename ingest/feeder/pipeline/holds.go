package pipeline

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// Holds decides when a feed must stop to protect its table, and when an operator has lifted a stop.
type Holds struct {
	o      *Options
	record *record.Record
	digest string // of the definition

	// started says that the process has copied or followed the source. With WaitForRows, -yes then
	// no longer counts, since it may stay in a systemd unit.
	started atomic.Bool
}

// Suspend stores that the feed misses changes and must be copied, and returns the reason. The
// cursor of a configured feed also gets the hold of the reason.
func (s *Session) Suspend(ctx context.Context, reason error) error {
	if hold := fault.HoldOf(reason); s.Feed.Policy.StoresHolds && hold != "" && s.Cursor.Hold == "" {
		s.Cursor.Hold, s.Cursor.HeldWith = hold, s.Feed.Holds.optionsOf(hold)
	}
	if s.Feed.Holds.OnTruncate() && !errors.Is(reason, fault.ErrRestart) {
		s.Cursor.Trusted = false // the table may be truncated while nothing follows it
	}
	return s.RequireCopy(ctx, reason)
}

// OnTruncate reports whether a TRUNCATE stops the feed until an operator acts.
func (h *Holds) OnTruncate() bool {
	return h.record.Policy.StoresHolds && h.o.Poll == 0 && !h.o.CopyOnTruncate
}

// optionsOf returns a digest of the options with which an operator can lift a hold.
func (h *Holds) optionsOf(hold fault.Hold) string {
	if hold == fault.Truncated {
		return Digest(strconv.FormatBool(h.o.Yes))
	}
	limit := strconv.FormatBool(h.o.Yes)
	if hold == fault.BadRows {
		limit = strconv.Itoa(h.o.MaxErrors)
	}
	return Digest(limit, h.digest, h.o.ID, h.o.References, h.o.Tags, h.o.DatedBy)
}

// Held returns the error of a stored hold that no operator has lifted; nil if there is none. Any
// restart may be automatic, so only a changed option shows that an operator has acted.
func (h *Holds) Held() error {
	c := h.record.Known()
	if c.Hold == "" || !h.record.Policy.StoresHolds {
		return nil
	}
	switch changed := c.HeldWith != h.optionsOf(c.Hold); {
	case c.Hold == fault.Truncated:
		if !h.OnTruncate() || changed && h.o.Yes {
			return nil
		}
		return h.Truncated(h.o.From)
	case changed, c.Hold == fault.MassRemoval && (h.o.WaitForRows || c.Compared == 0): // the copy checks the cause again
		return nil
	case c.Hold == fault.ForeignData:
		if h.o.Overwrite {
			return nil
		}
		return h.foreignDataError("remove or clear stored data", "-dry-run counts it", h.record.KnownTable() != "")
	case c.Hold == fault.BadRows:
		return h.badRowError(errors.New("the source has had too many bad rows, which feed verify lists"))
	}
	return h.massRemovalError(importer.ErrMassRemoval)
}

// Truncated returns the error with which a TRUNCATE interrupts the feed.
func (h *Holds) Truncated(what string) error {
	if h.o.CopyOnTruncate {
		return fmt.Errorf("%w: %s was truncated", fault.ErrRestart, what)
	}
	return fault.Truncated.Errorf("%s was truncated, and the table is kept as it was; %s", what, h.record.Policy.AfterTruncate)
}

func (h *Holds) badRowError(bad error) error {
	return fault.BadRows.Errorf("%w; %s", bad, h.record.Policy.AfterBadRow)
}

func (h *Holds) massRemovalError(err error) error {
	return fmt.Errorf("%w%s", err, h.record.Policy.AfterMassRemoval)
}

// MayRemoveMost reports whether the next copy may remove more than half of the table. A first copy
// has the stricter rule of CheckFirstCopy instead.
func (h *Holds) MayRemoveMost() bool {
	c := h.record.Known()
	return c.Compared == 0 || h.acceptsLoss() || !h.o.WaitForRows && (h.o.Yes || c.Trusted && c.Definition == h.digest)
}

// acceptsLoss reports whether an operator has accepted whatever the next copy removes.
func (h *Holds) acceptsLoss() bool {
	return h.record.Known().Approved || h.o.WaitForRows && h.o.Yes && !h.started.Load()
}
