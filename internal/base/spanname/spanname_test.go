package spanname

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyClearNamesHaveASpan(t *testing.T) {
	for names, want := range map[string][]int{
		"10-Q,10-K/A,10-KT,6-K":                            {3, 12, 0, 0},
		"Semi-annual,half_year,Annual report,year_to_date": {6, 6, 12, 0},
		"Q1,q2,Q3,FY":                                      {3, 3, 3, 12},
		"Q1,H1,Q3,FY":                                      {3, 6, 0, 12},
		"Q2,Q4":                                            {0, 0},
	} {
		var got []int
		all := strings.Split(names, ",")
		for _, name := range all {
			got = append(got, Among(name, all))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", names, got, want)
		}
	}
}
