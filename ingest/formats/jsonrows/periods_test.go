package jsonrows

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// factsOf opens filings written as lines: "FORM FILED FY FP" begins a filing, and "CONCEPT
// [START..]END VALUE" is one of its facts. The concepts Shares and Float are on the cover page.
func factsOf(t *testing.T, text string) *Facts {
	t.Helper()
	taxonomies := map[string]map[string]map[string]map[string][]map[string]any{"dei": {}, "us-gaap": {}}
	var filing []string
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 4 {
			filing = words
		}
		if len(words) != 3 {
			continue
		}
		v := map[string]any{"end": words[1], "val": json.Number(words[2]), "form": filing[0], "filed": filing[1],
			"fy": json.Number(filing[2]), "fp": filing[3], "accn": filing[0] + filing[1]}
		if start, end, ok := strings.Cut(words[1], ".."); ok {
			v["start"], v["end"] = start, end
		}
		concepts, unit := taxonomies["us-gaap"], "USD"
		switch words[0] {
		case "Shares", "Float":
			concepts = taxonomies["dei"]
		case "EPS":
			unit = "USD/shares"
		}
		if concepts[words[0]] == nil {
			concepts[words[0]] = map[string]map[string][]map[string]any{"units": {}}
		}
		concepts[words[0]]["units"][unit] = append(concepts[words[0]]["units"][unit], v)
	}
	document, err := json.Marshal(map[string]any{"cik": 1, "entityName": "A", "facts": taxonomies})
	if err != nil {
		t.Fatal(err)
	}
	f, err := OpenFacts(strings.NewReader(string(document)), 0)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// declarations returns a line for each declaration and each unplaced fact.
func declarations(t *testing.T, f *Facts) string {
	t.Helper()
	var got, last string
	var row dataset.Row
	for n := 0; ; n++ {
		err := f.Next(&row)
		if bad, ok := errors.AsType[*dataset.RowError](err); ok {
			got += fmt.Sprintf("\n%s %s skip=%t", bad.Column, bad.Value, bad.Skip)
			continue
		}
		if err == io.EOF {
			return got
		}
		if err != nil {
			t.Fatal(err)
		}
		if n == 0 {
			continue
		}
		c := row.Fields
		if head := fmt.Sprintf("\n%s: %s %s [%s%s]", c[10], c[6], c[7], c[11], c[12]); head != last {
			got, last = got+head, head
		}
		got += fmt.Sprintf(" %s=%s", c[3], c[8])
	}
}

var filingCases = []struct{ name, filings, want string }{
	{"cash flows of the year to date give quarters, and a restated total moves the next quarter", `
10-Q 2023-05-01 2023 Q1
Cash 2023-01-01..2023-03-31 10.1
EPS 2023-01-01..2023-03-31 1
10-Q 2023-08-01 2023 Q2
Cash 2023-01-01..2023-06-30 30.3
EPS 2023-01-01..2023-06-30 3
10-Q 2023-11-01 2023 Q3
Cash 2023-01-01..2023-09-30 70
10-Q/A 2023-12-01 2023 Q2
Cash 2023-01-01..2023-06-30 35`, `
2023-05-01: 2023-03-31 3m [2023Q1] Cash=10.1 EPS=1
2023-08-01: 2023-06-30 3m [2023Q2] Cash=20.2
2023-08-01: 2023-06-30 6m [2023Q2] Cash=30.3 EPS=3
2023-11-01: 2023-09-30 3m [2023Q3] Cash=39.7
2023-11-01: 2023-09-30 9m [2023Q3] Cash=70
2023-12-01: 2023-06-30 3m [2023Q2] Cash=24.9
2023-12-01: 2023-06-30 6m [2023Q2] Cash=35 EPS=3
2023-12-01: 2023-09-30 3m [2023Q3] Cash=35`},
	{"a filed quarter is not derived, and is declared again with its year to date", `
10-Q 2023-05-01 2023 Q1
Sales 2023-01-01..2023-03-31 10
10-Q 2023-08-01 2023 FY
Sales 2023-04-01..2023-06-30 21
Sales 2023-01-01..2023-06-30 30
Sales 2022-07-01..2023-06-30 55
10-Q/A 2023-09-01 2023 Q2
Sales 2023-01-01..2023-06-30 31`, `
2023-05-01: 2023-03-31 3m [2023Q1] Sales=10
2023-08-01: 2023-06-30 3m [2023Q2] Sales=21
2023-08-01: 2023-06-30 6m [2023Q2] Sales=30
2023-08-01: 2023-06-30 ttm [2023Q2] Sales=55
2023-09-01: 2023-06-30 3m [2023Q2] Sales=21
2023-09-01: 2023-06-30 6m [2023Q2] Sales=31`},
	{"a 53-week year with its fourth quarter, cover pages, amendments and a restatement", `
10-K 2023-11-03 2023 FY
Sales 2022-09-25..2023-09-30 100
Sales 2023-07-02..2023-09-30 30
Sales 2021-09-26..2022-09-24 90
Assets 2023-09-30 500
Shares 2023-10-20 7
Float 2023-03-31 900
10-K/A 2023-11-03 2023 FY
Assets 2023-09-30 501
10-Q 2024-02-02 2024 Q1
Sales 2023-10-01..2023-12-30 40
Assets 2023-12-30 520
Assets 2023-09-30 502
10-K/A 2024-03-01 2023 FY
Shares 2024-02-20 8`, `
2023-11-03: 2022-09-24 12m [] Sales=90
2023-11-03: 2023-09-30 12m [2023FY] Assets=501 Float=900 Sales=100 Shares=7
2023-11-03: 2023-09-30 q4 [2023FY] Sales=30
2024-02-02: 2023-09-30 12m [2023FY] Assets=502 Float=900 Sales=100 Shares=7
2024-02-02: 2023-12-30 3m [2024Q1] Assets=520 Sales=40
2024-03-01: 2023-09-30 12m [2023FY] Assets=502 Float=900 Sales=100 Shares=8`},
	{"a 28-week half, an opening balance, events, a forecast and a bad date", `
10-Q 2024-08-20 2024 Q2
Sales 2024-04-22..2024-07-14 12
Sales 2024-01-01..2024-07-14 28
Assets 2023-12-31 80
Debt 2024-08-01 5
Debt 2024-01-01 4
Issued 2024-05-01..2024-05-31 3
Planned 2024-07-15..2024-10-06 9
Wrong 2024-13-01 1`, `
2024-08-20: 2023-12-31 12m [] Assets=80
2024-08-20: 2024-07-14 3m [2024Q2] Sales=12
2024-08-20: 2024-07-14 6m [2024Q2] Sales=28
end 2024-13-01 skip=false
end 2024-08-01 skip=true
end 2024-01-01 skip=true
end 2024-05-31 skip=true
end 2024-10-06 skip=true`},
	{"half years of a foreign filer, and a transition period", `
6-K 2023-08-30 2023 Q2
Sales 2023-01-01..2023-06-30 50
Assets 2023-06-30 70
10-KT 2024-04-15 2024 FY
Sales 2024-01-01..2024-01-31 9
Sales 2023-01-01..2023-12-31 110
Assets 2024-01-31 75`, `
2023-08-30: 2023-06-30 6m [2023Q2] Assets=70 Sales=50
2024-04-15: 2023-12-31 12m [] Sales=110
2024-04-15: 2024-01-31 31d [2024FY] Assets=75 Sales=9`},
}

func TestFactsJoinTheirPeriods(t *testing.T) {
	for _, c := range filingCases {
		t.Run(c.name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, declarations(t, factsOf(t, c.filings))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestKindsOfFacts(t *testing.T) {
	f := factsOf(t, `10-Q 2023-05-01 2023 Q1
Sales 2023-01-01..2023-03-31 10
EPS 2023-01-01..2023-03-31 1
AverageDebt 2023-01-01..2023-03-31 1
Assets 2023-03-31 1
Shares 2023-04-20 1`)
	want := map[string]protocol.Measure{"Sales": protocol.MeasureFlow, "EPS": protocol.MeasureFlow, "AverageDebt": protocol.MeasureRatio,
		"Assets": protocol.MeasureStock, "Shares": protocol.MeasureStock}
	got := map[string]protocol.Measure{}
	for name, in := range f.Indicators() {
		got[name] = in.Kind
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
