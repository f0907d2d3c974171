package pit_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model/modeltest"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The slots of the tables, and the columns of each.
const (
	filings, prices    = 0, 1
	sales, eps, shares = 0, 1, 2
	closing, split     = 0, 1
)

// market has three subjects. Subject a restates a quarter and a price, and splits on 2024-06-05.
// Subject b lacks a quarter, has an estimate, and ends its year in June. Subject c has no reports.
func market(t *testing.T) *model.Root {
	return modeltest.Root(t, []protocol.Subject{{Key: "a"}, {Key: "b", FiscalYearEnd: 6}, {Key: "c"}},
		modeltest.Table{
			Table: protocol.Table{Name: "filings", Splits: "prices.split", Indicators: []protocol.Indicator{
				{ID: "sales", Kind: protocol.MeasureYTD}, {ID: "eps", PerShare: true}, {ID: "shares", Shares: true}}},
			Reports: []string{
				"a 2023-03-31 2023-04-20 Q 10 2 100",
				"a 2023-06-30 2023-07-20 Q 30 4 100",
				"a 2023-09-30 2023-10-20 Q 60 6 100",
				"a 2023-12-31 2024-02-20 Q 100 8 100",
				"a 2023-12-31 2024-05-10 Q 90 7 100",
				"a 2024-03-31 2024-04-20 Q 50 12 100",
				"b 2023-03-31 2023-05-01 Q 3 1 10",
				"b 2023-09-30 2023-11-01 Q 5 1 10",
				"b 2023-12-31 2024-01-05 estimate 9 1 10",
			}},
		modeltest.Table{
			Table: protocol.Table{Name: "prices", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "split"}},
				Splits: "prices.split"},
			Reports: []string{
				"a 2024-05-31 - D 40",
				"a 2024-06-03 - D 42",
				"a 2024-06-03 2024-06-07 D 25",
				"a 2024-06-04 - D 44",
				"a 2024-06-05 - D 23 2",
				"a 2024-06-06 - D 24",
				"b 2024-06-03 - D 7",
				"b 2024-06-04 - D 8",
				"b 2024-06-06 - D 9",
			}})
}

// point is the moment and the report types of a query on the table filings.
type point struct {
	moment asof.Moment
	types  []string
}

// pointAt returns a point with exactly these limits. Today is after all reports.
func pointAt(t *testing.T, at, known protocol.Instant, types ...string) point {
	today := modeltest.Time(t, "2025-01-01").Seconds
	m := asof.OfRanking(market(t).Catalog(), filings, at, known, asof.Clock{Now: today, Today: today})
	return point{m, types}
}

// on is pointAt for the starts of days.
func on(t *testing.T, at, known string, types ...string) point {
	return pointAt(t, modeltest.Time(t, at), modeltest.Time(t, known), types...)
}

func start(t *testing.T, p point) *pit.Reader {
	r := new(pit.Reader)
	r.Start(t.Context(), market(t), new(series.Reader), nil)
	r.MoveTo(p.moment)
	r.ChooseTypes(p.types)
	t.Cleanup(func() {
		if err := r.Failure(); err != nil {
			t.Error(err)
		}
	})
	return r
}

// block returns the three subjects as chunk 0, or as a list if chunk is -1.
func block(r *pit.Reader, chunk int) *pit.Block {
	b := &pit.Block{Members: expr.FirstBits(3)}
	b.Begin(r, chunk, []uint32{0, 1, 2})
	return b
}

func TestValuesOfCurrentReports(t *testing.T) {
	for _, c := range []struct {
		name   string
		point  point
		place  expr.Place
		column int
		want   string
	}{
		{"newest", on(t, "", ""), expr.Place{}, sales, "[50 9 NaN]"},
		{"before all reports", on(t, "2023-03-30", ""), expr.Place{}, sales, "[NaN NaN NaN]"},
		{"restated", on(t, "2023-12-31", ""), expr.Place{}, sales, "[90 9 NaN]"},
		{"as first declared", on(t, "2023-12-31", "2024-02-20"), expr.Place{}, sales, "[100 9 NaN]"},
		{"not yet declared", on(t, "2023-12-31", "2024-02-19"), expr.Place{}, sales, "[60 9 NaN]"},
		{"one type", on(t, "", "", "Q"), expr.Place{}, sales, "[50 5 NaN]"},
		{"unknown type", on(t, "", "", "X"), expr.Place{}, sales, "[NaN NaN NaN]"},
		{"types do not limit other tables", on(t, "", "", "Q"), expr.Place{Table: prices, Other: true}, closing, "[24 9 NaN]"},
		{"within", on(t, "2024-04-30", ""), expr.Place{Other: true, Within: expr.Span{N: 60, Unit: 'd'}}, sales, "[50 NaN NaN]"},
		{"earlier period", on(t, "", "", "Q"), expr.Place{Earlier: 6}, sales, "[60 3 NaN]"},
		{"quarter by fiscal year", on(t, "2023-09-30", ""), expr.Place{Flow: expr.SingleQuarter}, sales, "[30 5 NaN]"},
		{"trailing year", on(t, "", ""), expr.Place{Flow: expr.TrailingYear}, sales, "[130 NaN NaN]"},
		{"trailing year as known", on(t, "", "2024-05-01"), expr.Place{Flow: expr.TrailingYear}, sales, "[140 NaN NaN]"},
		{"before a split", on(t, "2024-06-04", ""), expr.Place{}, eps, "[12 1 NaN]"},
		{"per share after a split", on(t, "2024-06-05", ""), expr.Place{}, eps, "[6 1 NaN]"},
		{"shares after a split", on(t, "2024-06-05", ""), expr.Place{}, shares, "[200 10 NaN]"},
		{"split not yet known", on(t, "2024-06-05", "2024-06-04"), expr.Place{}, eps, "[12 1 NaN]"},
	} {
		for _, chunk := range []int{-1, 0} {
			b := block(start(t, c.point), chunk)
			if got := fmt.Sprint(b.Numbers(c.place, c.column, make([]float64, b.Len))[:3]); got != c.want {
				t.Errorf("%s, chunk %d: got %s, want %s", c.name, chunk, got, c.want)
			}
		}
	}
}

func TestSubjectsWithoutAVisibleReportAreLeftOut(t *testing.T) {
	r := start(t, on(t, "", "2023-04-25"))
	b := block(r, 0)
	b.KeepReported(filings)
	if got := b.AppendNumbers(nil, b.Members); !slices.Equal(got, []uint32{0}) {
		t.Errorf("members: %v", got)
	}
	got := r.OwnTable().AppendCurrent(nil, []uint32{2, 1, 0})
	if len(got) != 1 || got[0].Number != 0 || got[0].Date != modeltest.Time(t, "2023-03-31").Seconds {
		t.Errorf("current reports: %v", got)
	}
}

// windows returns the first column of a table at the steps of each of so many rows.
func windows(from expr.Walker, rows int, walk *expr.Walk) [][]float64 {
	steps, _ := from.Walk(walk, 0, nil)
	values, byRow := make([]float64, steps.Len()), make([][]float64, rows)
	steps.Column(expr.Place{Table: walk.Table}, 0, values)
	for _, w := range steps.Windows() {
		for i := range w.More + 1 {
			byRow[w.Row+i] = values[w.From+i : w.To+i]
		}
	}
	return byRow
}

func TestSteps(t *testing.T) {
	quarters := expr.Walk{Kind: expr.Counted, Months: 3, Count: 3}
	days := expr.Walk{Kind: expr.Counted, Table: prices, Reports: 1, Count: 4}
	for _, c := range []struct {
		name  string
		point point
		walk  expr.Walk
		want  string
	}{
		{"quarters stay in one type", on(t, "", ""), quarters, "[[50 90 60] [9 NaN NaN] []]"},
		{"quarters as known, with a gap", on(t, "", "2024-05-01", "Q"), quarters, "[[50 100 60] [5 NaN 3] []]"},
		{"fiscal year", on(t, "", ""), expr.Walk{Kind: expr.FiscalYear}, "[[90] [] []]"},
		{"days before a split", on(t, "2024-06-04", "2024-06-04"), days, "[[44 42 40] [8 7] []]"},
		{"days across a split", on(t, "2024-06-06", "2024-06-06"), days, "[[24 23 22 21] [9 8 7] []]"},
		{"a price restated after the split", on(t, "", ""), days, "[[24 23 22 25] [9 8 7] []]"},
		{"ahead, in the shares of the day", on(t, "2024-06-04", "2024-06-04"), expr.Walk{Kind: expr.Ahead, Table: prices, Reports: 1}, "[[46] [9] []]"},
	} {
		if got := fmt.Sprint(windows(block(start(t, c.point), -1), 3, &c.walk)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

// failingViews counts its calls.
type failingViews struct{ calls int }

var errNoView = errors.New("no view")

func (f *failingViews) AsOf(*pit.Table) (*model.Table, error) {
	f.calls++
	return nil, errNoView
}

func TestTheFirstErrorStaysUntilTheNextPoint(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var r pit.Reader
	var views failingViews
	r.Start(ctx, market(t), new(series.Reader), &views)
	r.MoveTo(on(t, "2023-09-30", "").moment)
	r.OwnTable().WithSeries(0, func(series.Cursor) { t.Error("a series was read after the error") })
	cancel()
	if r.Proceed() || !errors.Is(r.Failure(), errNoView) {
		t.Errorf("after a failed view: %v", r.Failure())
	}
	r.MoveTo(on(t, "", "").moment)
	if r.OwnTable().Shown == nil || views.calls != 1 {
		t.Errorf("the newest reports need no view, but there were %d calls", views.calls)
	}
	if r.Proceed() || !errors.Is(r.Failure(), context.Canceled) {
		t.Errorf("after cancellation: %v", r.Failure())
	}
}

func TestAReusedReaderForgetsThePreviousRoot(t *testing.T) {
	r := start(t, on(t, "", ""))
	block(r, -1).Numbers(expr.Place{}, eps, make([]float64, 3))
	r.End()
	r.Start(t.Context(), modeltest.Root(t, []protocol.Subject{{Key: "a"}, {Key: "b"}, {Key: "c"}}, modeltest.Table{
		Table:   protocol.Table{Name: "t", Splits: "t.split", Indicators: []protocol.Indicator{{ID: "split"}, {ID: "eps", PerShare: true}}},
		Reports: []string{"a 2023-12-31 - Q 1 12", "a 2024-03-31 - Q 3 5"},
	}), new(series.Reader), nil)
	r.MoveTo(on(t, "", "").moment)
	if got := block(r, -1).Numbers(expr.Place{Earlier: 3}, eps, make([]float64, 3)); got[0] != 4 {
		t.Errorf("got %v, want 12 / 3", got[0])
	}
}

func TestAWarmReadDoesNotAllocate(t *testing.T) {
	rt, p, history := market(t), on(t, "2024-06-05", "2024-05-01"), new(series.Reader)
	walk, dst := expr.Walk{Kind: expr.Counted, Months: 3, Count: 3}, make([]float64, model.ChunkRows)
	var r pit.Reader
	var work pit.Work
	b := pit.Block{Members: expr.FirstBits(3)}
	allocations := testing.AllocsPerRun(10, func() {
		r.Start(t.Context(), rt, history, nil)
		r.MoveTo(p.moment)
		b.Begin(&r, 0, nil)
		b.Numbers(expr.Place{}, eps, dst)
		b.Numbers(expr.Place{Flow: expr.TrailingYear}, sales, dst)
		b.Walk(&walk, 0, nil)
		b.End()
		work = r.End()
	})
	if allocations != 0 || work != (pit.Work{Steps: 6, Flows: 2}) {
		t.Errorf("%v allocations for %+v", allocations, work)
	}
}
