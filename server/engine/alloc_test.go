package engine_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestQueriesAllocateNothing holds that a query whose Result is reused takes no memory, whatever it
// asks.
func TestQueriesAllocateNothing(t *testing.T) {
	e := openMarket(t, 600, 8)
	ranked := rankings(8, 600)
	var r protocol.Result
	dated := ranked[0]
	dated.Timestamp, dated.KnownAt = protocol.At(4*91*protocol.SecondsPerDay), protocol.At(protocol.MaxTime)
	dated.ReportTypes = []string{protocol.DefaultReportType}
	topic := protocol.Snapshot{Topic: marketTopic}
	topic.IDs, topic.With = ranked[0].IDs, protocol.WithReports
	recent := protocol.Recent{Subjects: ranked[0].Subjects[:1]}
	recent.IDs = ranked[0].IDs
	period := protocol.Period{Subjects: ranked[0].Subjects[:5]}
	period.IDs = ranked[0].IDs
	get := protocol.Get{Subject: marketKey(5)}
	preparedRecent := prepare(t, e, &recent)
	screen := protocol.Screen{Topic: marketTopic, Where: "indicator_1 > 1000 and not (indicator_2 < 5)", Limit: 20,
		Columns: []protocol.ScreenColumn{{Of: "report_date"}, {As: "ratio", Of: "indicator_1 / indicator_2"}}, Sort: []protocol.ScreenKey{{Of: "ratio"}}}
	datedScreen := screen
	datedScreen.At, datedScreen.KnownAt = dated.Timestamp, dated.Timestamp
	var screened protocol.ScreenResult
	screening := func(q *protocol.Screen) func() error {
		return func() error {
			err := e.Screen(t.Context(), q, &screened)
			r.Subjects = r.Subjects[:len(screened.Rows)]
			return err
		}
	}
	for _, c := range []struct {
		name string
		ask  func() error
	}{
		{"ranking of a list", func() error { return e.Query(&ranked[1], &r) }},
		{"ranking at a date, known at, of a type", func() error { return e.Query(&dated, &r) }},
		{"ranking of a topic", func() error { return e.Query(&topic, &r) }},
		{"recent", func() error { return e.Query(&recent, &r) }},
		{"period", func() error { return e.Query(&period, &r) }},
		{"get", func() error { return e.Query(&get, &r) }},
		{"prepared ranking of a list, changed", executions(t, e, &ranked[2], &r)},
		{"prepared ranking at a date, changed", executions(t, e, &dated, &r)},
		{"prepared ranking of a topic, changed", executions(t, e, &topic, &r)},
		{"prepared recent", func() error { return preparedRecent.Execute(&protocol.Change{Limit: protocol.Some(3)}, &r) }},
		{"screen", screening(&screen)},
		{"screen at a date", screening(&datedScreen)},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := allocs.PerRun(200, func() {
				if err := c.ask(); err != nil {
					t.Fatal(err)
				}
			})
			if n != 0 && !raceflag.On {
				t.Errorf("%v allocations per query, want none", n)
			}
			if r.Rows() == 0 {
				t.Error("no rows")
			}
		})
	}
}
