package model

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// seriesOf returns a series of reports without values.
func seriesOf(reports ...series.Report) series.Cursor {
	var edit series.Edit
	for _, r := range reports {
		edit.Puts = append(edit.Puts, series.Put{Report: r})
	}
	return new(series.Reader).Open(series.Editor{}.Apply(series.Cursor{}, edit))
}

// TestCalendarNarrowsARangeToTheSameReports compares ranges and times of knowing with what the
// calendar makes of them.
func TestCalendarNarrowsARangeToTheSameReports(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		one := rapid.Custom(func(t *rapid.T) series.Report {
			return series.Report{Date: rapid.Int64Range(-5, 20).Draw(t, "date"), Declare: rapid.SampledFrom([]int64{series.NoDate, -3, 4, 30}).Draw(t, "declared")}
		})
		reports := rapid.SliceOfN(one, 0, 12).Draw(t, "reports")
		half := rapid.IntRange(0, len(reports)).Draw(t, "half")
		var c *calendar
		for _, r := range reports[:half] {
			c = c.with(seriesOf(r), nil)
		}
		if half < len(reports) {
			c = c.with(seriesOf(reports[half:]...), nil)
		}
		from, to := rapid.Int64Range(-8, 23).Draw(t, "from"), rapid.Int64Range(-8, 23).Draw(t, "to")
		first, last, some := c.narrow(from, to)
		for _, r := range reports {
			within := from <= r.Date && r.Date <= to
			if got := some && first <= r.Date && r.Date <= last; got != within {
				t.Errorf("%d is within %d to %d: %v, and within %d to %d (some: %v): %v", r.Date, from, to, within, first, last, some, got)
			}
		}
		all := true
		for _, r := range reports {
			all = all && r.KnownFrom() <= to
		}
		if (&Table{calendar: c}).AllKnownBy(to) != all {
			t.Errorf("all of %v known at %d: %v", reports, to, (&Table{calendar: c}).AllKnownBy(to))
		}
	})
}

func TestCalendarOfTooManyDatesNarrowsNothing(t *testing.T) {
	var c *calendar
	for i := range int64(maxDates) {
		c = c.with(seriesOf(series.Report{Date: i * 2, Declare: series.NoDate}), nil)
	}
	if first, last, _ := c.narrow(3, 9); first != 4 || last != 8 {
		t.Errorf("narrowed to %d and %d, want 4 and 8", first, last)
	}
	c = c.with(seriesOf(series.Report{Date: 3, Declare: series.NoDate}, series.Report{Date: 5, Declare: series.NoDate}), nil)
	if first, last, some := c.narrow(3, 9); first != 3 || last != 9 || !some {
		t.Errorf("narrowed to %d and %d (%v), want 3 and 9", first, last, some)
	}
	if c.known < 2*(maxDates-1) || !c.many || c.dates != nil {
		t.Errorf("%d dates, known from %d on", len(c.dates), c.known)
	}
}
