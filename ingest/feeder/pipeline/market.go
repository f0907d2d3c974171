package pipeline

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// mergeWarning follows a copy that has merged rows.
const mergeWarning = "the source has several rows for one day: a copy takes the latest time, but between copies the row that changed last wins; " +
	"if earlier rows of a day change, -compare repairs their reports"

// timesSeen is what the rows of a feed have shown about their times of day.
type timesSeen struct {
	movedBack, other atomic.Bool // whether there were reports with and without Timing.MovedBack
	warned           atomic.Bool // of a date that is not stored on its local day
}

func (t *timesSeen) add(timing dataset.Timing) {
	seen := &t.other
	if timing.MovedBack {
		seen = &t.movedBack
	}
	if !seen.Load() {
		seen.Store(true)
	}
}

// noteTimes takes note of the times of the row that was put last.
func (b *Batch) noteTimes() {
	b.feed.Warn.times.add(b.record.Timing)
	b.feed.Warn.ofDays(b.record.Guesses)
}

// warnAfterCopy warns of the dates of a copy. reported says that OnCopy has had its summary.
func (f *Feed) warnAfterCopy(sum *importer.Summary, reported bool) {
	if sum.MarketDays.Merged > 0 && (f.Poll == 0 || f.Watermark != "") {
		f.Warn.Once(mergeWarning)
	}
	if !reported {
		f.Warn.ofDays(&sum.Guesses)
		f.Warn.ofMidnights()
	}
}

// checkMarket fails if rows with times of day were read for another market zone or cadence than the
// table has now. It asks at most once per heartbeat.
func (b *Batch) checkMarket(ctx context.Context) error {
	if !b.timed || time.Since(b.checked) < b.feed.Heartbeat {
		return nil
	}
	table, err := b.feed.Table(ctx)
	if err != nil {
		return err
	}
	now, err := dataset.MarketOf(&table)
	if err != nil {
		return fault.Stop(err)
	}
	if table.MarketZone != b.plan.table.MarketZone || now.Daily != b.plan.Market().Daily {
		return fmt.Errorf("%w: the market zone or the cadence of the table has changed", fault.ErrRestart)
	}
	b.timed, b.checked = false, time.Now()
	return nil
}
