package job

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// retainedImport is an import into a table with a retention. Such a table rejects a write with a
// report before its cutoff, so the import leaves those out and says how many they are. A nil value
// stands for a table without a retention.
type retainedImport struct {
	destination.Target
	table  protocol.Table
	keep   protocol.Retention
	ratios importer.Ratios
	newest protocol.Instant // of the table's reports and those of the import that were admitted
}

// newRetainedImport adapts the options of an import to the retention of its table, if it has one.
func newRetainedImport(ctx context.Context, d destination.Target, o *importer.Options) (*retainedImport, error) {
	t := importer.Planned(o.Table, o.About)
	keep, err := protocol.ParseRetention(t.Keep)
	if err != nil || keep.N == 0 {
		return nil, err
	}
	catalog, err := d.Tables(ctx)
	if err != nil {
		return nil, err
	}
	o.Ratios = importer.RatiosIn(&t, catalog)
	r := &retainedImport{Target: d, table: t, keep: keep, ratios: o.Ratios}
	o.CountDays, o.InFlight = true, 1 // a write that overtakes another would seem to skip dates
	if t.Number != 0 {
		found, err := d.Expired(ctx, &protocol.Remove{Kind: protocol.RemoveExpired, Table: t.Name, Dry: true})
		if err != nil {
			return nil, fmt.Errorf("read the cutoff of table %s: %w", t.Name, err)
		}
		r.newest = found.Newest
	}
	return r, nil
}

// before returns what stands between the import and d.
func (r *retainedImport) before(d destination.Target) destination.Target {
	if r == nil {
		return d
	}
	return r
}

// admit advances the newest date by some report days. It rejects a day so far ahead of the others
// that it would expire reports by mistake.
func (r *retainedImport) admit(days importer.ReportDays) error {
	if r == nil {
		return nil
	}
	newest := days.Newest()
	if r.newest.Given {
		newest = max(newest, r.newest.Seconds)
	}
	cutoff := r.keep.Cutoff(newest)
	ahead, _ := days.Expiring(cutoff)
	if len(ahead) == 0 {
		return nil
	}
	oldest := ahead[0]
	if r.newest.Given {
		ahead = slices.DeleteFunc(ahead, func(day int64) bool { return day <= r.newest.Seconds })
		ahead, oldest = slices.Insert(ahead, 0, r.newest.Seconds), min(oldest, r.newest.Seconds)
	}
	// A leap before the cutoff changes nothing. If the file alone loses nothing, the table decides.
	kept, _ := slices.BinarySearch(ahead, cutoff)
	ahead = ahead[max(kept-1, 0):]
	if at := r.keep.Leap(ahead, r.table.Cadence, time.Now().Unix()); at >= 0 && oldest < cutoff {
		return fmt.Errorf("%w: report_date %s is far ahead of the date before it, %s, and table %s (keep %s) would drop all reports before %s; "+
			"if the date is right, set keep to none, import the file, and set keep again", importer.ErrNotWritten,
			times.Format(ahead[at]), times.Format(ahead[at-1]), r.table.Name, r.table.Keep, times.Format(cutoff))
	}
	r.newest = protocol.At(newest)
	return nil
}

// Put writes the reports that are not before the cutoff, and the splits. Calls must not overlap.
func (r *retainedImport) Put(ctx context.Context, w *protocol.Put) error {
	var days importer.ReportDays
	for i := range w.Reports {
		days.Add(w.Reports[i].ReportDate, r.ratios.HasSplit(w.IDs, w.Reports[i].Values))
	}
	if err := r.admit(days); err != nil {
		return err
	}
	cutoff, kept := r.keep.Cutoff(r.newest.Seconds), *w
	kept.Reports = slices.DeleteFunc(slices.Clone(w.Reports), func(o protocol.Report) bool {
		return o.ReportDate < cutoff && !r.ratios.HasSplit(w.IDs, o.Values)
	})
	if len(kept.Reports) == 0 {
		return nil
	}
	return r.Target.Put(ctx, &kept)
}

// finish says how many reports of a file, counted by day, the table does not keep.
func (r *retainedImport) finish(report Messages, path string, days importer.ReportDays) error {
	if err := r.admit(days); err != nil || r == nil { // a dry run has written none of them
		return err
	}
	cutoff := r.keep.Cutoff(r.newest.Seconds)
	if _, expired := days.Expiring(cutoff); expired > 0 {
		report.Warnf(path, "%d of these reports are not kept: they are before %s, the cutoff of table %s, which keeps %s before "+
			"its newest report, of %s", expired, times.Format(cutoff), r.table.Name, r.table.Keep, times.Format(r.newest.Seconds))
	}
	return nil
}
