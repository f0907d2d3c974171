package engine_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// trapMarket loads tables of one indicator, x. Only subject A has regular reports in all of them;
// B has only prices, and the latest filing of C belongs to no quarter.
func trapMarket(t *testing.T, apply func(*protocol.Write) (uint64, error)) {
	t.Helper()
	flow, plain := []protocol.Indicator{{ID: "x", Kind: protocol.MeasureFlow}}, []protocol.Indicator{{ID: "x"}}
	const filings = "A 2023-03-31 1 10-Q, A 2023-06-30 2 10-Q, A 2023-09-30 3 10-Q, A 2023-12-31 10 10-K, A 2024-03-31 5 10-Q"
	const payments = "A 2022-12-15 1, A 2023-03-15 2, A 2023-06-28 4, A 2023-09-15 8, A 2024-07-15 16, C 2020-01-15 1"
	for _, table := range []struct {
		protocol.Table
		rows string
	}{
		{protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Indicators: plain}, "A 2023-06-28 8, A 2024-06-27 8, A 2024-06-28 10, B 2024-06-28 1, C 2024-06-28 1"},
		{protocol.Table{Name: "ended", Cadence: protocol.CadenceDay, Indicators: plain}, "A 2024-01-02 1, A 2024-01-03 2"},
		{protocol.Table{Name: "div", Cadence: protocol.CadenceDay, Indicators: plain}, payments},
		{protocol.Table{Name: "quarterly_div", Indicators: plain}, payments},
		{protocol.Table{Name: "macro", Cadence: protocol.CadenceMonth, Indicators: plain}, "A 2024-03-31 1, A 2024-04-30 2, A 2024-05-31 6, C 2024-05-15 1"},
		{protocol.Table{Name: "f", Series: "10-Q:3m, 10-K:12m", Indicators: flow}, filings + ", C 2022-12-31 4 10-K, C 2023-03-31 1 10-Q, C 2024-05-15 2 10-Q"},
		{protocol.Table{Name: "loose", Indicators: flow}, filings},
		{protocol.Table{Name: "unnamed", Indicators: flow}, strings.NewReplacer("10-Q", "1", "10-K", "2").Replace(filings)},
	} {
		put := &protocol.Put{Table: table.Name}
		for row := range strings.SplitSeq(table.rows, ", ") {
			r, day := protocol.Report{Values: []float64{0}}, ""
			fmt.Sscan(row, &r.Subject, &day, &r.Values[0], &r.Type)
			date, err := time.Parse(time.DateOnly, day)
			if err != nil {
				t.Fatal(err)
			}
			r.ReportDate, r.DeclareDate = date.Unix(), protocol.At(min(date.Unix(), trapDay.Seconds))
			put.Reports = append(put.Reports, r)
		}
		for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table.Table}}}, {Put: put}} {
			if _, err := apply(w); err != nil {
				t.Fatal(err)
			}
		}
	}
}

var trapDay = protocol.At(time.Date(2024, 6, 28, 23, 59, 59, 0, time.UTC).Unix())

// trapShards returns that market on shards, whose results are compared with a full copy's.
func trapShards(t *testing.T) *sharded {
	s := layouts["four shards"].open()
	t.Cleanup(func() { s.Close() })
	trapMarket(t, s.Apply)
	return s
}

func trapScreen(t *testing.T, s *sharded, q protocol.Screen, column string) (values, notices string) {
	t.Helper()
	var r protocol.ScreenResult
	q.KnownAt, q.Columns, q.Notices = trapDay, []protocol.ScreenColumn{{As: "v", Of: column}}, true
	if err := s.Screen(&q, &r); err != nil {
		t.Fatalf("%s: %v", column, err)
	}
	for _, n := range r.Notices {
		notices += n.Code + ": " + n.Message + "\n"
	}
	return fmt.Sprint(r.Columns[0].Numbers), notices
}

func TestCalendarWindowsOverEventsEndAtTheQueryDate(t *testing.T) {
	s, q := trapShards(t), protocol.Screen{Table: "px", At: trapDay, Subjects: []string{"A"}}
	for column, want := range map[string]string{
		"sum(div.x, 1y)": "[8]", "sum(div.x within 1y, 1y)": "[8]", "count(div.x > 0, 3m)": "[0]", "max(ended.x, 1y, 1)": "[NaN]",
	} {
		if got, notice := trapScreen(t, s, q, column); got != want || notice != "" {
			t.Errorf("%s: %s with %q, want %s", column, got, notice, want)
		}
	}
	if got, notice := trapScreen(t, s, protocol.Screen{Table: "div", At: trapDay}, "sum(x, 1y)"); got != "[8 0]" || notice != "" {
		t.Errorf("a screen of the payments: %s with %q", got, notice)
	}
}

func TestRemediesOfWindowsOfOneStepWork(t *testing.T) {
	s, q := trapShards(t), protocol.Screen{Table: "px", At: trapDay, Subjects: []string{"A"}}
	for trap, wants := range map[string][]string{
		"sum(f.x, 1y)": {"[14]", "[14]"}, "mean(2 * f.x, 1y)": {"[7]"}, "mean(macro.x, 1q)": {"[3]", "[3]"},
		"min(x, 1y, every = 12m)": {"[8]", "[8]"}, "mean(x, 2d, every = 2d)": {"[9]", "[9]"},
	} {
		rejected := q
		rejected.Columns = []protocol.ScreenColumn{{As: "v", Of: trap}}
		err := s.Screen(&rejected, new(protocol.ScreenResult))
		remedies := regexp.MustCompile(`write ([^;]+)`).FindAllStringSubmatch(fmt.Sprint(err), -1)
		if len(remedies) != len(wants) {
			t.Errorf("%s: %v, want %d remedies", trap, err, len(wants))
			continue
		}
		for i, remedy := range remedies {
			if got, notice := trapScreen(t, s, q, remedy[1]); got != wants[i] || notice != "" {
				t.Errorf("%s, as %s: %s with %q, want %s", trap, remedy[1], got, notice, wants[i])
			}
		}
	}
}

func TestRemedyOfAMissingSeriesWorks(t *testing.T) {
	s := trapShards(t)
	if _, notice := trapScreen(t, s, protocol.Screen{Table: "loose", ReportTypes: []string{"10-K"}}, "ttm(x)"); !strings.Contains(notice, "list all of them") {
		t.Errorf("with only annual reports: %q", notice)
	}
	// The name "2" does not show that its reports are annual, so the user supplies that span.
	for table, ending := range map[string]string{"loose": "", "unnamed": ` with the months in place of \?`} {
		got, notice := trapScreen(t, s, protocol.Screen{Table: table}, "ttm(x)")
		series := regexp.MustCompile(`^mixed_types: .*-series\), such as "(.*)"` + ending + `\n`).FindStringSubmatch(notice)
		if got != "[NaN]" || series == nil {
			t.Fatalf("%s: %s with %q", table, got, notice)
		}
		series[1] = strings.Replace(series[1], "2:?m", "2:12m", 1)
		if _, err := s.Apply(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: table, Series: series[1]}}}}); err != nil {
			t.Fatal(err)
		}
		if got, notice := trapScreen(t, s, protocol.Screen{Table: table}, "ttm(x)"); got != "[14]" || notice != "" {
			t.Errorf("%s with the series %s: %s with %q", table, series[1], got, notice)
		}
	}
}

// The payment of A in July is announced, and so visible without at, but not yet paid.
func TestWindowsWithLastEndOnTheDayOfTheQuery(t *testing.T) {
	s := trapShards(t)
	for column, want := range map[string]string{
		"sum(div.x, last 1y)": "[8 0 0]", "sum(div.x, last 367d)": "[12 0 0]", "sum(div.x, last 5y, 1)": "[15 NaN 1]", "max(div.x, last 1y)": "[8 NaN NaN]",
		"ago(sum(div.x, last 1y), 1y)": "[7 NaN NaN]", "count(quarterly_div.x > 1, last 2y)": "[3 0 0]", "log(x) - ln(x)": "[0 0 0]",
	} {
		if got, _ := trapScreen(t, s, protocol.Screen{Table: "px"}, column); got != want {
			t.Errorf("%s = %s, want %s", column, got, want)
		}
	}
}

func TestExplanationsWithoutAStepZeroAreThoseOfTheOracle(t *testing.T) {
	s, model := trapShards(t), oracle.New()
	var index uint64
	trapMarket(t, func(w *protocol.Write) (uint64, error) { index++; return index, model.Apply(index, w) })
	for _, table := range []string{"px", "f"} {
		for _, outer := range []string{"%s", "yoy(%s)", "max(x + %s, 2q, 1)", `of("C", %s)`} {
			for _, call := range []string{"yoy(%s)", "cagr(%s, 2y)", "ago(%s, 1y)", "mean(%s, 2q)", "streak(%s > 0, 1q)", "fy(%s)", "sum(%s, last 2y)"} {
				for _, argument := range []string{"coalesce(f.x, 7)", "coalesce(div.x, 7)", "coalesce(macro.x, f.x, 7)", "f.x + loose.x", "ttm(f.x)", "sum(f.x, last 1y)", `of("A", f.x)`} {
					for _, subject := range []string{"B", "C"} {
						q := &protocol.Explain{Subject: subject, Screen: protocol.Screen{Table: table, At: trapDay,
							Where: fmt.Sprintf(outer, fmt.Sprintf(call, argument)) + " is missing"}}
						if diff := oracletest.DiffAnswers(oracletest.Ask(model, q, nil), oracletest.Ask(s.twin, q, nil)); diff != "" {
							t.Errorf("%s of %s in %s: %s", q.Where, subject, table, diff)
						}
					}
				}
			}
		}
	}
}

// The payment of July is after the last price, so the change is from 8 + 4 to 10 + 8.
func TestChangeOfAnotherSubjectIgnoresLaterReports(t *testing.T) {
	s := trapShards(t)
	for _, column := range []string{"yoy(x + div.x)", `of("A", yoy(x + div.x))`} {
		if got, _ := trapScreen(t, s, protocol.Screen{Table: "px", Subjects: []string{"A"}}, column); got != "[0.5]" {
			t.Errorf("%s is %s, want 0.5", column, got)
		}
	}
}
