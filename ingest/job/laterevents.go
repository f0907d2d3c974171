package job

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A file that ends before its download is also adjusted for the splits and dividends in between,
// which it does not list. The table may have them. This file finds out which of them the download
// has seen: from the day that the user names, or from a close that the file and the table share.

// maxBasisError is the largest logarithm of the quotient of a stored close and a restored close
// that still identifies the basis of a file. It allows for rounding and for a corrected price.
const maxBasisError = 0.03

// laterEvent is a split or a dividend that the table has after a subject's last row in the file.
type laterEvent struct {
	day int64
	basis
}

// basis is what turns adjusted values into values as traded.
type basis struct {
	shares float64 // It is the product of the split ratios.
	cash   float64 // It is the factor of the prices that undoes the dividends.
}

// addLaterEvents completes each history of the file with the later events that its values include.
func (f *file) addLaterEvents(ctx context.Context, a *adjustedFile, t *protocol.Table) error {
	if a.includesDividends() && a.listsDividends {
		if err := f.findLaterDividends(ctx, a, t); err != nil {
			return err
		}
	}
	var open []string
	for _, subject := range slices.Sorted(maps.Keys(a.subjects)) {
		h := a.subjects[subject]
		slices.SortStableFunc(h.later, func(a, b laterEvent) int { return cmp.Compare(a.day, b.day) })
		if f.o.Downloaded.Given {
			h.end = basisUpTo(h.later, f.o.Downloaded.Seconds)
		} else if len(h.later) > 0 && h.later[0].day <= time.Now().Unix() {
			open = append(open, subject)
		}
	}
	decided := map[string]bool{}
	if hasIndicator(t, a.close) {
		first := func(h *priceHistory) int64 { return h.first }
		err := f.eachStored(ctx, a, open, protocol.View{Table: t.Name, IDs: []string{a.close}}, first, func(r *protocol.Result) {
			for row, subject := range r.Subjects { // The newest day comes first, and has the fewest events to undo.
				if h := a.subjects[subject.Key]; !decided[subject.Key] && h.matchBasis(protocol.DayStart(r.Heads[row].ReportDate), r.Value(row, 0)) {
					decided[h.subject] = true
				}
			}
		})
		if err != nil {
			return fmt.Errorf("%s: compare the file's closes with those of table %s: %w", f.path, t.Name, err)
		}
	}
	for _, subject := range open {
		if !decided[subject] {
			return fmt.Errorf("%s: %w: the rows of %s end before its split or dividend on %s, and no close that table %s has for their days "+
				"shows whether they are adjusted for it; specify the day of the download with -downloaded DATE", f.path, importer.ErrAmbiguous,
				subject, dayText(a.subjects[subject].later[0].day), t.Name)
		}
	}
	return nil
}

// findLaterDividends adds the dividends that the table has after the last row of each subject.
func (f *file) findLaterDividends(ctx context.Context, a *adjustedFile, t *protocol.Table) error {
	if !hasIndicator(t, a.close) || !hasIndicator(t, a.Dividends) {
		return nil
	}
	last := func(h *priceHistory) int64 { return h.last }
	view := protocol.View{Table: t.Name, IDs: []string{a.close, a.Dividends}}
	err := f.eachStored(ctx, a, slices.Sorted(maps.Keys(a.subjects)), view, last, func(r *protocol.Result) {
		for row, subject := range r.Subjects {
			h, day, dividend := a.subjects[subject.Key], protocol.DayStart(r.Heads[row].ReportDate), r.Value(row, 1)
			if day <= h.last || !(dividend > 0) {
				continue
			}
			// The row after it is the previous day's. Without that row, the close has just lost the
			// dividend.
			before := r.Value(row, 0) + dividend
			isSplit := slices.ContainsFunc(h.later, func(e laterEvent) bool { return e.day == day && e.shares != 1 })
			if next := row + 1; next < len(r.Subjects) && r.Subjects[next].Key == subject.Key && !isSplit && r.Value(next, 0) > 0 {
				before = r.Value(next, 0)
			}
			if before > dividend {
				h.later = append(h.later, laterEvent{day, basis{1, before / (before - dividend)}})
			}
		}
	})
	if err != nil && !(isRejection(err) && f.reachesDownload(a)) {
		return fmt.Errorf("%s: the file is adjusted for dividends; read those of table %s: %w", f.path, t.Name, err)
	}
	return nil
}

// maxClosedDays is the longest time for which a market closes.
const maxClosedDays = 14

// reachesDownload reports whether a file ends about on the day of its download, or else today. A
// user who may not read the table's events can import such a file, since it needs none of them.
func (f *file) reachesDownload(a *adjustedFile) bool {
	day := cmp.Or(f.o.Downloaded, protocol.At(time.Now().Unix())).Seconds
	for _, h := range a.subjects {
		if day-h.last <= maxClosedDays*protocol.SecondsPerDay {
			return true
		}
	}
	return false
}

func hasIndicator(t *protocol.Table, id string) bool {
	return slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool { return in.ID == id && !in.Retired })
}

// basisUpTo returns the basis of a download on a day.
func basisUpTo(events []laterEvent, day int64) basis {
	b := basis{1, 1}
	for _, e := range events {
		if e.day <= day {
			b.shares, b.cash = b.shares*e.shares, b.cash*e.cash
		}
	}
	return b
}

// matchBasis chooses the download day with which the file's close of a day is nearest to the stored
// close. It reports whether the file has that day, and the two closes then agree.
func (p *priceHistory) matchBasis(day int64, stored float64) bool {
	at, found := p.findBar(day)
	if !found || !(stored > 0) {
		return false
	}
	best, least := p.end, math.Inf(1)
	for _, e := range append([]laterEvent{{day: p.last}}, p.later...) {
		p.end = basisUpTo(p.later, e.day)
		p.findSteps()
		b := p.basisOn(day)
		if off := math.Abs(math.Log(p.bars[at].close * b.shares * b.cash / stored)); off < least {
			best, least = p.end, off
		}
	}
	p.end = best
	return least <= maxBasisError
}
