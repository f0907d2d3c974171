package engine_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// panelAndSteps returns the rows of a panel, and the steps that its functions over time took.
func panelAndSteps(t *testing.T, e *target, expressions ...string) ([]oracletest.PanelRow, int) {
	t.Helper()
	before := e.ScreenWork().Steps
	rows, err := oracletest.PanelRows(e, panelOf(expressions...))
	if err != nil || len(rows) == 0 {
		t.Fatal(len(rows), err)
	}
	return rows, e.ScreenWork().Steps - before
}

func TestWindowsShareArgumentsWithoutChangingABit(t *testing.T) {
	e := &target{Engine: openDaily(t, 35, 300, true, engine.Options{})}
	restated := protocol.Report{Subject: marketKey(2), ReportDate: 90 * protocol.SecondsPerDay, Values: []float64{7},
		DeclareDate: protocol.At(100 * protocol.SecondsPerDay)}
	apply(t, e.Engine, &protocol.Write{Put: &protocol.Put{Table: "px", Reports: []protocol.Report{restated}}})
	for _, constant := range []string{"1", "2"} { // one program serves both, and only 1 makes arguments equal
		var expressions []string
		for _, x := range []string{"close / ago(close, 1d) - 1", "close / ago(close, 1d) - " + constant, "pct(close)", "close / fin.rev", "stdev(close, 15d)"} {
			for _, window := range []string{"mean(%s, 5d)", "stdev(%s, 40d)", "ago(%s, 30d)", "corr(%s, close, 20d)", "cov(%s, close, 9d)"} {
				expressions = append(expressions, fmt.Sprintf(window, x))
			}
		}
		together, _ := panelAndSteps(t, e, expressions...)
		for k, of := range expressions {
			alone, _ := panelAndSteps(t, e, of)
			if !slices.EqualFunc(together, alone, func(a, b oracletest.PanelRow) bool {
				return math.Float64bits(a.Values[k]) == math.Float64bits(b.Values[0])
			}) {
				t.Errorf("%s depends on the other columns", of)
			}
		}
	}
	_, one := panelAndSteps(t, e, "max(close / ago(close, 1d), 9d)")
	if _, two := panelAndSteps(t, e, "max(close / ago(close, 1d), 9d)", "min(close / ago(close, 1d), 9d)"); two > one*7/4 {
		t.Errorf("two windows of one argument take %d steps, and one takes %d", two, one)
	}
}

func TestAllColumnsOfAWidePanelSlide(t *testing.T) {
	const columns = 300 // a tile of all days has room for 248
	e := &target{Engine: openDaily(t, 3, 256, false, engine.Options{})}
	var expressions []string
	for i := range columns {
		expressions = append(expressions, fmt.Sprintf("sum(close + %d, 50d)", i))
	}
	if rows, steps := panelAndSteps(t, e, expressions...); steps > 2*columns*len(rows) {
		t.Errorf("%d steps for %d values", steps, columns*len(rows))
	}
}

func TestABacktestComputesItsSortKeyOnce(t *testing.T) {
	const days, key = 200, "mean(close, 20d)"
	e := &target{Engine: openDaily(t, 3, days, false, engine.Options{})}
	_, once := panelAndSteps(t, e, key)
	q := &protocol.Returns{Price: "close", TradingDays: true}
	q.Table, q.Sort, q.Known, q.Dates = "px", []protocol.ScreenKey{{Of: key}}, protocol.KnownAtDate, []int64{0, days * protocol.SecondsPerDay}
	before := e.ScreenWork().Steps
	if err := e.Returns(t.Context(), q, new(protocol.Performance)); err != nil {
		t.Fatal(err)
	}
	if steps := e.ScreenWork().Steps - before; steps == 0 || steps > once {
		t.Errorf("the backtest takes %d steps, and a panel of its key takes %d", steps, once)
	}
}

func TestNoticesAtManyDatesAreThoseOfSingleScreens(t *testing.T) {
	e := openDaily(t, 300, 20, true, engine.Options{})
	rare := &protocol.Put{Table: "px"}
	for i := range 200 {
		rare.Reports = append(rare.Reports, protocol.Report{Subject: marketKey(i + 90), ReportDate: int64(35+i%9) * protocol.SecondsPerDay, Values: []float64{1}})
	}
	apply(t, e, &protocol.Write{Put: rare})
	codes := map[string]bool{}
	for _, where := range []string{"", "close < 100"} {
		q := protocol.Backtest{Known: protocol.KnownAtDate, Screen: protocol.Screen{Table: "px", Where: where, Limit: 5, Notices: true,
			Sort: []protocol.ScreenKey{{Of: "sum(close, 5d)"}}, Columns: []protocol.ScreenColumn{{Of: "close"}}}}
		for day := range int64(60) {
			q.Dates = append(q.Dates, (day+1)*protocol.SecondsPerDay-1)
		}
		var got, want protocol.ScreenResult
		date, firstExample := 0, ""
		err := e.Backtest(t.Context(), &q, &got, func() error {
			err := e.Screen(t.Context(), new(q.Single(date)), &want)
			for i, n := range want.Notices { // later dates repeat the first example of missing data
				switch counts, example, _ := strings.Cut(n.Message, ", such as "); {
				case n.Code != protocol.NoticeMissingData:
				case firstExample == "":
					firstExample = fmt.Sprintf("; an example as of %s is %s", protocol.AppendDay(nil, q.Dates[date]), example)
				default:
					want.Notices[i].Message = counts + firstExample
				}
			}
			if !slices.Equal(got.Notices, want.Notices) {
				t.Errorf("date %d: got %v, want %v", date, got.Notices, want.Notices)
			}
			for _, n := range got.Notices {
				codes[n.Code] = true
			}
			date++
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if !codes[protocol.NoticeMissingData] {
		t.Errorf("the dates have only the notices %v", codes)
	}
}

// A subject whose days differ from those of its neighbors needs cross-sections that they do not.
func TestRanksInsideWindowsFollowTheDaysOfEachSubject(t *testing.T) {
	const subjects, first, days = 80, 60, 80
	e := &target{Engine: openMarketWith(t, 0, 0, engine.Options{NoSync: true})}
	apply(t, e.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: clockTables()}})
	put := &protocol.Put{Table: "px"}
	for subject := range subjects {
		for day := range days {
			// All report on even days, and every second subject moves one report to an odd day.
			// Every tenth has a gap, so its windows reach further back.
			date := day &^ 1
			if day == subject {
				date = day
			}
			if day%2 == 1 && (subject%10 != 4 || day < 40 || day > 56) {
				put.Reports = append(put.Reports, protocol.Report{Subject: marketKey(subject), ReportDate: int64(date) * protocol.SecondsPerDay,
					Values: []float64{float64(subject * day % 97)}})
			}
		}
	}
	apply(t, e.Engine, &protocol.Write{Put: put})
	for _, of := range []string{"sum(rank(close), 4d)", "ago(rank(close), 7d)", "ago(sum(rank(close), 5d), 9d)", "sum(rank(close), 1m)",
		"sum(sum(rank(close), 9d), 3d)", "streak(rank(close) > 0, 1d)"} {
		q := panelOf(of, "max(pct(close), 2d)")
		q.From = protocol.At(first * protocol.SecondsPerDay)
		rows, err := oracletest.PanelRows(e, q)
		if err != nil || len(rows) != subjects*(days-first) {
			t.Fatal(of, len(rows), err)
		}
		for got := range slices.Chunk(rows, subjects) {
			want := columnOf(t, e.Engine, of, protocol.At(got[0].Time))
			if !slices.EqualFunc(got, want, func(r oracletest.PanelRow, x float64) bool { return r.Values[0] == x }) {
				t.Fatalf("%s: got %v, want %v", of, got, want)
			}
		}
	}
}
