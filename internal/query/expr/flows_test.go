package expr

import (
	"fmt"
	"strings"
	"testing"
)

func TestReadings(t *testing.T) {
	// Reports are "quarter/months=value", newest first; "-" is a quarter without one.
	for _, test := range []struct {
		name    string
		kind    Kind
		reports string
		sq, ttm float64
	}{
		{"first quarter", YTD, "1/3=12 4/3=40 - - 1/3=10", 12, 42},
		{"fourth quarter", YTD, "4/3=40 3/3=29", 11, 40},
		{"no previous quarter", YTD, "2/3=25 - 4/3=40 - 2/3=20", missing, 45},
		{"changed year", YTD, "2/3=20 1/3=10 2/3=20 1/3=10 4/3=40", 10, 40},
		{"changed in mid-year", YTD, "3/3=10 4/3=40 3/3=30 2/3=20 1/3=10", missing, missing},
		{"four quarters", Flow, "2/3=1 1/3=2 4/3=3 3/3=4", 1, 10},
		{"annual report", Flow, "4/12=10 3/3=1 2/3=2 1/3=3", 4, 10},
		{"through an annual report", Flow, "1/3=5 4/12=10 3/3=1 2/3=2 1/3=3", 5, 12},
		{"gaps in last year", Flow, "1/3=5 4/12=10 - - 1/3=3", 5, 12},
		{"two quarters to date", Flow, "2/3=6 1/3=5 4/12=10 - 2/3=2 1/3=3", 6, 16},
		{"gap in this year", Flow, "2/3=6 - 4/12=10 3/3=1 2/3=2 1/3=3", 6, missing},
		{"half years", Flow, "2/6=7 - 4/12=10 - 2/6=4", missing, 13},
		{"two halves", Flow, "2/6=55 - 4/6=60 - 2/6=40", missing, 115},
		{"second half", Flow, "4/6=60 - 2/6=40", missing, 100},
		{"a half is missing", Flow, "2/6=55 - - - 2/6=40", missing, missing},
		{"a half after quarters", Flow, "2/6=7 - 4/3=2 3/3=1", missing, 10},
		{"quarters after a half", Flow, "2/3=1 1/3=2 4/6=7", 1, 10},
		{"a half between quarters", Flow, "3/3=1 2/6=7 1/3=3 4/3=2", 1, 10},
		{"half of a half is unknown", Flow, "1/3=1 4/6=7 - 2/6=5", 1, missing},
		{"a transition half", Flow, "4/6=7 - 4/12=10 - 2/6=4", missing, 13},
		{"nine months", Flow, "3/9=9 - - 4/12=10 3/3=1 2/6=5", missing, 13},
		{"a fourth quarter is not a year", Flow, "1/3=5 4/3=10 - - 1/3=3", 5, missing},
		{"noise in a quarter", Flow, "4/12=0.6 3/3=0.1 2/3=0.2 1/3=0.3", 0, 0.6},
		{"noise in a year", Flow, "4/3=0.1 3/3=0.2 2/3=-0.3 1/3=0", 0.1, 0},
		{"noise to date", YTD, "1/3=0.1 4/3=0.2 - - 1/3=0.3", 0.1, 0},
		{"small but real", YTD, "2/3=100000000001 1/3=100000000000", 1, missing},
		{"overflow", YTD, "2/3=1e308 1/3=-1e308", missing, missing},
		{"no period", Flow, "-", missing, missing},
	} {
		reports := strings.Fields(test.reports)
		filing := func(back int) (f Filing) {
			if back < len(reports) && reports[back] != "-" {
				if _, err := fmt.Sscanf(reports[back], "%d/%d=%g", &f.Quarter, &f.Months, &f.Value); err != nil {
					t.Fatal(err)
				}
				f.Exists = true
			}
			return f
		}
		if sq, ttm := SingleQuarter.Of(test.kind, filing), TrailingYear.Of(test.kind, filing); !sameFloat(sq, test.sq) || !sameFloat(ttm, test.ttm) {
			t.Errorf("%s: sq %v and ttm %v, want %v and %v", test.name, sq, ttm, test.sq, test.ttm)
		}
	}
}
