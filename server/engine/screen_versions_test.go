package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// BenchmarkVersionsOfToday screens 15 subjects whose quotes are versions of today's report. Each
// screen has another constant, so that no column is cached.
func BenchmarkVersionsOfToday(b *testing.B) {
	const days, today = 400, 400 * protocol.SecondsPerDay
	constant := 0
	for _, versions := range []int64{1, 23_400} {
		e := openMarket(b, 0, 0)
		apply(b, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Splits: "px.split",
			Indicators: []protocol.Indicator{{ID: "close"}, {ID: "adjusted", PerShare: true}, {ID: "split"}}}}}})
		for subject := range 15 {
			put := &protocol.Put{Table: "px"}
			for i := range days + versions {
				date, price := min(i, days)*protocol.SecondsPerDay, float64(90+i%20)
				put.Reports = append(put.Reports, protocol.Report{Subject: marketKey(subject), ReportDate: date,
					DeclareDate: protocol.At(date + max(i-days, 0)), Values: []float64{price, price, 1}})
			}
			apply(b, e, &protocol.Write{Put: put})
		}
		for _, c := range []struct {
			name, key string
			known     protocol.Instant
		}{
			{name: "ago", key: "close / ago(close + %d, 1d)"},
			{name: "window", key: "mean(close + %d, 20d)"},
			{name: "yoy with splits", key: "yoy(adjusted + %d)"},
			{name: "ago at noon", key: "close / ago(close + %d, 1d)", known: protocol.At(today + versions/2)},
		} {
			b.Run(fmt.Sprint(c.name, "/", versions), func(b *testing.B) {
				var r protocol.ScreenResult
				for b.Loop() {
					constant++
					q := protocol.Screen{Table: "px", KnownAt: c.known, Notices: true, Where: fmt.Sprintf(c.key+" is not missing", constant)}
					if err := e.Screen(b.Context(), &q, &r); err != nil || r.Total != 15 {
						b.Fatal(r.Total, err)
					}
				}
			})
		}
	}
}
