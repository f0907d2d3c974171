package pipeline

import (
	"context"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// No report records who wrote it. So all that a table has before a feed's first copy counts as the
// data of others, and all that it has once that copy may write counts as the feed's.

// isFirstCopy reports whether no copy of the feed has been allowed to write yet.
func (h *Holds) isFirstCopy() bool {
	c := h.record.Known()
	return c.Compared == 0 && !c.Begun
}

// CheckFirstCopy returns the stop of a first copy that would destroy data which the user has not
// handed over.
func (h *Holds) CheckFirstCopy(sum *importer.MirrorSummary) error {
	if !h.isFirstCopy() || h.o.Overwrite {
		return nil
	}
	var losses []string
	example := sum.Cleared.Example
	if sum.Removed > 0 {
		losses = append(losses, fmt.Sprintf("remove %d of the %d stored reports", sum.Removed, sum.Stored))
		example = sum.Removals[0]
	}
	if sum.Cleared.Values > 0 {
		losses = append(losses, fmt.Sprintf("clear %d values", sum.Cleared.Values))
	}
	if sum.Cleared.Subjects > 0 {
		losses = append(losses, fmt.Sprintf("remove topics, tags or dated versions from %d subjects", sum.Cleared.Subjects))
	}
	if len(losses) == 0 {
		return nil
	}
	return h.foreignDataError(strings.Join(losses, " and "), "the source lacks, for example, "+example, sum.Removed+sum.Cleared.Values > 0)
}

// foreignDataError returns the stop of a first copy. ofTable says that another table would avoid
// the loss.
func (h *Holds) foreignDataError(loss, detail string, ofTable bool) error {
	remedy := "to hand this data over to the feed, " + h.record.Policy.Overwrite
	if ofTable {
		remedy += "; to keep it, " + h.record.Policy.OtherTable
	}
	return fault.ForeignData.Errorf("the first copy would %s, so nothing was written; %s; %s", loss, remedy, detail)
}

// approveCopy precedes the writes of each copy. It stores that a first copy has begun, so that the
// next attempt does not take the rows of an interrupted attempt for those of another writer.
func (s *Session) approveCopy(ctx context.Context, sum *importer.MirrorSummary) error {
	holds := &s.Feed.Holds
	if err := holds.CheckFirstCopy(sum); err != nil || !holds.isFirstCopy() {
		return err
	}
	s.Cursor.Begun = true
	return s.RequireCopy(ctx, nil)
}
