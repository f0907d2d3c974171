package jsonrows

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

var alternativeCases = []struct{ name, filings, want string }{
	{"the first concept of a filing wins, and other concepts declare nothing", `
10-Q 2023-05-01 2023 Q1
Second 2023-01-01..2023-03-31 9
First 2023-01-01..2023-03-31 10
Other 2023-01-01..2023-03-31 1
Other 2023-04-15 1
10-Q/A 2023-06-01 2023 Q1
Other 2023-01-01..2023-03-31 2`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=10`},
	{"a quarter is the difference of totals under two concepts", `
10-Q 2023-05-01 2023 Q1
First 2023-01-01..2023-03-31 10
10-Q 2023-08-01 2023 Q2
Second 2023-01-01..2023-06-30 30`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=10
2023-08-01: 2023-06-30 3m [2023Q2] item=20
2023-08-01: 2023-06-30 6m [2023Q2] item=30`},
	{"a restatement under either concept counts from its own day", `
10-Q 2023-05-01 2023 Q1
First 2023-01-01..2023-03-31 10
10-Q/A 2023-06-01 2023 Q1
Second 2023-01-01..2023-03-31 11
10-Q/A 2023-07-01 2023 Q1
First 2023-01-01..2023-03-31 12`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=10
2023-06-01: 2023-03-31 3m [2023Q1] item=11
2023-07-01: 2023-03-31 3m [2023Q1] item=12`},
	{"a related figure of an earlier date replaces nothing", `
10-Q 2023-05-01 2023 Q1
First 2023-03-31 10
10-Q 2023-08-01 2023 Q2
First 2023-06-30 20
Second 2023-03-31 11`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=10
2023-08-01: 2023-06-30 3m [2023Q2] item=20`},
	{"a number that had lost is no restatement when it is repeated", `
10-Q 2023-05-01 2023 Q1
First 2023-03-31 10
Second 2023-03-31 11
10-Q 2023-08-01 2023 Q2
Second 2023-06-30 21
Second 2023-03-31 11`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=10
2023-08-01: 2023-06-30 3m [2023Q2] item=21`},
	{"preferred totals precede the quarter of another concept", `
10-Q 2023-05-01 2023 Q1
First 2023-01-01..2023-03-31 10
10-Q 2023-08-01 2023 Q2
First 2023-01-01..2023-06-30 30
Second 2023-04-01..2023-06-30 7`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=10
2023-08-01: 2023-06-30 3m [2023Q2] item=20
2023-08-01: 2023-06-30 6m [2023Q2] item=30`},
	{"the cover page precedes a balance of another date", `
10-Q 2023-05-01 2023 Q1
Shares 2023-04-25 99
Second 2023-03-31 100`, `
2023-05-01: 2023-03-31 3m [2023Q1] item=99`},
}

func TestAlternativeConcepts(t *testing.T) {
	for _, c := range alternativeCases {
		t.Run(c.name, func(t *testing.T) {
			f := factsOf(t, c.filings)
			f.Choose([]dataset.Alternatives{{Indicator: "item", Names: []string{"Shares", "First", "Second"}}}, func(string) bool { return false })
			if diff := cmp.Diff(c.want, declarations(t, f)); diff != "" {
				t.Error(diff)
			}
			if done, total := f.Progress(); done != total {
				t.Errorf("progress %d of %d", done, total)
			}
		})
	}
}
