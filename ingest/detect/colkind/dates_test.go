package colkind

import (
	"reflect"
	"strings"
	"testing"
)

func TestDatesOf(t *testing.T) {
	// Each sample is a name and values. The name of a quantity begins with #.
	for sample, want := range map[string]*Dates{
		"d,20240131":                  {Form: Compact},
		"#trade_dt,20240131":          {Form: Compact},
		"#date_key,20240131":          {Form: Compact},
		"#ann_date,0,20240131,0":      {Form: Compact, Blanks: []string{"0"}},
		"out_date,99991231, ":         {Blanks: []string{"", "99991231"}},
		"ann_date":                    {},
		"d,2024-01-31":                {Form: ISO},
		"d,2024-01-31 10:00:00":       {Form: ISO, Timed: true, Local: true},
		"d,2024-01-31 00:00:00":       {Form: ISO, Timed: true, Local: true},
		"d,2024-01-31T10:00:00Z":      {Form: ISO, Timed: true},
		"d,2024-01-31,20240201":       {Form: Written},
		"d,31-Jan-2024":               {Form: Written},
		"#day,20240131.0":             {Form: Written},
		"day,31/01/2024":              {Form: Written, Layouts: []string{"D/M/YYYY"}},
		"day,02/01/2024":              {Form: Written, Layouts: []string{"D/M/YYYY", "M/D/YYYY"}},
		"day,20240131,soon":           {Form: Written, Invalid: "soon"},
		"day,2024-01-31,2024-02-31":   {Form: Written, Invalid: "2024-02-31"},
		"#filed_at,1700000000":        {Form: Unix, Timed: true},
		"#ts,1700000000000":           {Form: Unix, Timed: true, Layouts: []string{"milliseconds"}},
		"#volume,20240131":            nil,
		"#at,1700000000":              nil, // total assets
		"#sales_to_date,1700000000":   nil,
		"#shares_end,20240131,123456": nil,
		"#published,0,1":              nil,
		"#published,0":                nil,
		"#fiscal_year,2024":           nil,
		"period,2024Q1":               nil,
		"period,2024-03":              nil,
		"filing_id,20240131":          nil,
		"ticker,20240131":             nil,
		"time,18.00.00":               nil,
		"version,1.2.10":              nil,
		"sector":                      nil,
	} {
		fields := strings.Split(sample, ",")
		name, quantity := strings.CutPrefix(fields[0], "#")
		if got := DatesOf(name, quantity, fields[1:]); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", sample, got, want)
		}
	}
}
