package engine_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Panels slide their windows, in vectors where no value is missing; a single date does not.
func TestPerfectCorrelationsAreExact(t *testing.T) {
	tables := []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "x"}, {ID: "n"}}}}
	eachLedger(t, tables, func(l ledger) {
		var rows []string
		for n := range 120 {
			for k := range 5 {
				day, x := time.Date(2024, 1, 1+n, 0, 0, 0, 0, time.UTC).Format(time.DateOnly), fmt.Sprint(math.Sin(float64(n*(k+1)+k)))
				if k == 0 && n == 55 {
					x = "-"
				}
				rows = append(rows, fmt.Sprint("s", k, " ", day, " ", x, " ", n))
			}
		}
		l.put("px", rows...)
		for text, want := range map[string]float64{
			"abs(corr(x, exp(n / 7), 2d))": 1, "corr(x, 3.7 * x + 11, 5d)": 1, "corr(x, 5 - x / 3, 50d, 9)": -1, "rsquare(n * 0.37, 9d)": 1,
			"corr(x, x * 0.3, 1m)": 1, "corr(x, 1 - 0.7 * x)": -1, `abs(corr(1e11 + x, if(subject < "s2", x, missing)))`: 1,
			"score(corr(n, n + x / 1000, 30d, 9) < 1)": 1,
		} {
			for _, from := range []string{"2024-03-05", "2024-04-29"} {
				q := protocol.Panel{Screen: l.knownOn("px", "", text), From: l.instant(from), Known: protocol.KnownAtDate}
				q.Columns[0].As = "r"
				var batch protocol.PanelBatch
				values := 0
				_, err := l.Call(l.t.Context(), operation.Call{Op: protocol.OpPanel, Request: &q, Response: &batch, Each: func() error {
					for _, got := range batch.Columns[0].Numbers {
						if values++; got != want {
							return fmt.Errorf("got %v, want %v", got, want)
						}
					}
					return nil
				}})
				if err != nil || values == 0 {
					l.t.Errorf("%s from %s, after %d values: %v", text, from, values, err)
				}
			}
		}
	})
}
