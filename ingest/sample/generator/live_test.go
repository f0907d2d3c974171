package generator

import (
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// checkLive checks writes of a day, and counts their quotes and filings.
func checkLive(t *testing.T, writes []*protocol.Put, firstDay, day int64) (quotes, filings int) {
	t.Helper()
	for _, w := range writes {
		for _, r := range w.Reports {
			if w.Table == LiveFilings {
				if filings++; r.DeclareDate.Seconds <= r.ReportDate || r.DeclareDate.Seconds > day {
					t.Fatalf("day %d publishes %+v", day, r)
				}
				continue
			}
			open, high, low, last := r.Values[0], r.Values[1], r.Values[2], r.Values[3]
			if quotes++; r.ReportDate < firstDay || r.ReportDate > day || low <= 0 || low > min(open, last) || high < max(open, last) {
				t.Fatalf("day %d has the quote %+v", day, r)
			}
		}
	}
	return quotes, filings
}

func TestLiveTicksOnWeekendsAndAcrossMidnight(t *testing.T) {
	saturday := time.Date(2027, time.February, 6, 23, 59, 59, 0, time.UTC).In(time.FixedZone("east", 8*3600))
	market, _, history := NewLive(saturday)
	day := time.Date(2027, time.February, 6, 0, 0, 0, 0, time.UTC).Unix()
	if quotes, _ := checkLive(t, history, 0, day-1); quotes < LiveCompanies*LiveYears*260 {
		t.Errorf("the history has %d quotes", quotes)
	}
	for i, now := range []time.Time{saturday, saturday.Add(time.Second)} {
		today := day + int64(i)*protocol.SecondsPerDay
		if quotes, filings := checkLive(t, market.Tick(now), today, today); quotes != LiveCompanies || filings == 0 || i > 0 && filings > 20 {
			t.Errorf("%s starts with %d quotes and %d filings", now, quotes, filings)
		}
		for range 1000 { // on Sunday, this is a clock that was set back
			if quotes, filings := checkLive(t, market.Tick(saturday), today, today); quotes == 0 || filings != 0 {
				t.Fatalf("a tick has %d quotes and %d filings", quotes, filings)
			}
		}
	}
}

func TestLiveCompaniesDifferAndSomeRestate(t *testing.T) {
	now := time.Date(2028, time.February, 29, 12, 0, 0, 0, time.UTC)
	market, subjects, _ := NewLive(now)
	names := map[string]bool{}
	for _, s := range subjects.Subjects {
		names[s.Key], names[s.Name] = true, true
	}
	if len(names) != 2*LiveCompanies {
		t.Errorf("%d companies have %d different keys and names", LiveCompanies, len(names))
	}
	filings, restated := market.Tick(now)[0].Reports, 0
	for i, r := range filings[1:] {
		if r.Subject == filings[i].Subject && r.ReportDate == filings[i].ReportDate {
			restated++
		}
	}
	if restated == 0 || restated > len(filings)/10 {
		t.Errorf("%d of %d filings are restatements", restated, len(filings))
	}
}
