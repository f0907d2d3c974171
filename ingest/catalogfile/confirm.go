package catalogfile

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// irreversible describes the changes that need Options.Yes.
func irreversible(ctx context.Context, to *destination.Remote, before, after []*protocol.Table) (changes []string, _ error) {
	for _, t := range after {
		old := byname.Find(before, t.Name)
		if t.Placement == protocol.PlacementSplit && (old == nil || old.Placement != t.Placement) {
			changes = append(changes, fmt.Sprintf("table %s is split, which cannot be undone on several shards", t.Name))
		}
		if old == nil || !shorter(t.Keep, old.Keep) {
			continue
		}
		expired, err := to.Expired(ctx, &protocol.Remove{Kind: protocol.RemoveExpired, Table: t.Name, Keep: t.Keep, Dry: true})
		if errors.Is(err, protocol.ErrForbidden) { // a dry run must work for a user who only reads
			changes = append(changes, fmt.Sprintf("table %s gets a shorter retention; counting the dropped reports requires the role admin", t.Name))
			continue
		}
		if err != nil {
			return nil, err
		}
		change := fmt.Sprintf("table %s gets a shorter retention, which now drops %d reports", t.Name, expired.Reports)
		if expired.Reports > 0 {
			change += ": those before " + times.Format(expired.Cutoff.Seconds)
		}
		changes = append(changes, change)
	}
	return changes, nil
}

// shorter reports whether a retention can drop a date that another keeps. Months and years vary in
// length, so it compares them on each day of a cycle of leap years.
func shorter(keep, other string) bool {
	a, errA := protocol.ParseRetention(keep)
	b, errB := protocol.ParseRetention(other)
	if errA != nil || errB != nil {
		return keep != other
	}
	for day := range 4 * 366 {
		if newest := int64(day) * protocol.SecondsPerDay; a.Cutoff(newest) > b.Cutoff(newest) {
			return true
		}
	}
	return false
}
