package gateway

import (
	"errors"
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestBacktestsPassDateByDate asks a node, by itself and through a gateway, on one connection: all
// dates are answered, a caller may stop between two of them, and errors come as those of any
// request.
func TestBacktestsPassDateByDate(t *testing.T) {
	n := realNode(t)
	straight, err := client.Connect(t.Context(), client.Options{Addresses: []string{n.Addr().String()}, Pool: client.Pool{Conns: 1},
		Timeouts: client.Timeouts{Request: requestTimeout}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { straight.Close() })
	q := protocol.Backtest{Screen: protocol.Screen{Where: "a > 0", Columns: []protocol.ScreenColumn{{Of: "report_date"}}}, Known: protocol.KnownAtDate}
	for i := range int64(protocol.MaxBacktestDates) {
		q.Dates = append(q.Dates, (i-500)*protocol.SecondsPerDay)
	}
	for name, sdk := range map[string]*client.Client{"a node": straight, "a gateway": sdkOf(t, before(t, wire.Limits{}, n.Addr().String()))} {
		t.Run(name, func(t *testing.T) {
			for _, stop := range []int{protocol.MaxBacktestDates, 1, 7, protocol.MaxBacktestDates - 1} {
				date := 0
				for r, err := range sdk.ScreenAtDates(t.Context(), &q) {
					found := 0
					if q.Dates[date] > 0 {
						found = 1
					}
					if err != nil || r.Total != found || r.Applied != n.Applied() {
						t.Fatalf("date %d: %+v, %v", date, r, err)
					}
					if date++; date == stop {
						break
					}
				}
				if date != stop {
					t.Errorf("%d dates were answered, want %d", date, stop)
				}
				var r protocol.Result
				if err := sdk.Snapshot(t.Context(), &question, &r); err != nil || r.Rows() != 1 {
					t.Errorf("after %d dates a snapshot has %d rows, %v", stop, r.Rows(), err)
				}
			}
			for _, err := range sdk.ScreenAtDates(t.Context(), &protocol.Backtest{Dates: q.Dates, Known: protocol.KnownByDay}) {
				if !errors.Is(err, protocol.ErrBadRequest) {
					t.Errorf("without the day of known_at: %v", err)
				}
			}
		})
	}
}

// Large and small responses take different ways to a connection, which must not reorder dates.
func TestBacktestDatesOfMixedSizesArriveInOrder(t *testing.T) {
	n := realNode(t)
	straight, err := client.Connect(t.Context(), client.Options{Addresses: []string{n.Addr().String()}, Timeouts: client.Timeouts{Request: requestTimeout}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { straight.Close() })
	const subjects, listed = 1000, 100 * protocol.SecondsPerDay
	put := protocol.Put{IDs: []string{"a"}}
	for i := range subjects {
		put.Reports = append(put.Reports, protocol.Report{Subject: fmt.Sprintf("x:%080d", i), ReportDate: listed, Values: []float64{-1}})
	}
	if _, err := straight.Put(t.Context(), &put); err != nil {
		t.Fatal(err)
	}
	q := protocol.Backtest{Screen: protocol.Screen{Where: "a < 0", Limit: subjects}, Known: protocol.KnownAtDate}
	for i := range int64(60) {
		q.Dates = append(q.Dates, i%2*2*listed)
	}
	for name, sdk := range map[string]*client.Client{"a node": straight, "a gateway": sdkOf(t, before(t, wire.Limits{}, n.Addr().String()))} {
		date := 0
		for r, err := range sdk.ScreenAtDates(t.Context(), &q) {
			if want := date % 2 * subjects; err != nil || r.Total != want {
				t.Fatalf("%s, date %d: %d subjects, want %d; %v", name, date, r.Total, want, err)
			}
			date++
		}
		if date != len(q.Dates) {
			t.Errorf("%s: %d dates, want %d", name, date, len(q.Dates))
		}
	}
}
