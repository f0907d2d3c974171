package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestHalfYearReporters(t *testing.T) {
	eachLedger(t, fiscalTables, func(l ledger) {
		l.put("flow", "A 2021-06-30//half 30", "A 2021-12-31//half 50", "A 2022-06-30//half 40", "A 2022-12-31//half/H2 60", "A 2023-06-30//half 55",
			"B 2022-03-31//annual 80", "B 2022-09-30//half 40", "B 2023-03-31//annual 100", "B 2023-09-30//half 55",
			"C 2022-07-30//half 40", "C 2023-01-28//half/H2 60", "C 2023-07-29//half 55",
			"D 2022-03-31//quarter 15", "D 2022-06-30//quarter 25", "D 2022-12-31//half/H2 60", "D 2023-06-30//half 55",
			"E 2022-06-30//half 40", "E 2022-12-31//half/H2 60", "E 2023-03-31//quarter 25", "E 2023-06-30//quarter 30",
			"F 2022-12-31//half/H2 60", "F 2023-06-30//half 55")
		for column, want := range map[string]string{
			"ttm(x)":                      "115 115 115 115 115 115",
			"fy(x)":                       "100 100 100 100 100 -",
			"sq(x)":                       "- - - - 30 -",
			"yoy(x)":                      "0.375 0.375 0.375 - - -",
			"fy(yoy(x))":                  "0.25 0.25 - - - -",
			"yoy(fy(x))":                  "0.25 0.25 - - - -",
			"fy(change(x, 2q))":           "20 - 20 - 20 -",
			"min(ttm(x), 1y, every = 2q)": "100 100 100 100 100 -",
		} {
			l.expect(protocol.Screen{Table: "flow"}, column, want)
		}
		// The next report is due up to four months after the next half has ended.
		late := l.instant("2024-04-30")
		if got := l.noticesOf(protocol.Screen{Table: "flow", Where: "ttm(x) > fy(x)", At: late, KnownAt: late}); got != "" {
			l.t.Errorf("notices for current reporters: %s", got)
		}
	})
}

func TestHalvesFollowSplitsAndRestatements(t *testing.T) {
	tables := []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "split"}}},
		{Name: "f", Series: "half:6m", Splits: "px.split", Indicators: []protocol.Indicator{{ID: "eps", Kind: protocol.MeasureFlow, PerShare: true}}}}
	eachLedger(t, tables, func(l ledger) {
		l.put("px", "A 2022-10-03 2")
		l.put("f", "A 2022-06-30/2022-08-01/half 4", "A 2022-12-31/2023-03-01/half 3", "A 2022-06-30/2023-05-01/half 1")
		for day, want := range map[string]string{"2023-02-01": "-", "2023-04-01": "5", "2023-06-01": "4"} {
			q := protocol.Screen{Table: "f", At: l.instant(day), KnownAt: l.instant(day)}
			l.expect(q, "ttm(eps)", want)
			l.expect(q, "fy(eps)", want)
		}
	})
}

func TestAHalfYearBesideAQuarterChangesNothing(t *testing.T) {
	table := fiscalTables[1]
	table.ReportTypes = []string{"quarter", "annual", "half"}
	eachLedger(t, []protocol.Table{table}, func(l ledger) {
		l.put("flow", "A 2022-03-31//quarter 1", "A 2022-06-30//quarter 2", "A 2022-06-30/2023-08-01/half 3", "A 2022-09-30//quarter 3",
			"A 2022-12-31//annual 10", "A 2023-03-31//quarter 5", "A 2023-06-30//quarter 6", "A 2023-06-30/2023-08-01/half 11")
		for column, want := range map[string]string{"ttm(x)": "18", "sq(x)": "6", "fy(sq(x))": "4", "fy(x)": "10", "yoy(x)": "2"} {
			l.expect(protocol.Screen{Table: "flow"}, column, want)
		}
	})
}

// noticesOf returns the messages of a screen's notices.
func (l ledger) noticesOf(q protocol.Screen) (messages string) {
	l.t.Helper()
	var r protocol.ScreenResult
	q.Notices = true
	if err := l.Screen(l.t.Context(), &q, &r); err != nil {
		l.t.Fatal(err)
	}
	for _, n := range r.Notices {
		messages += n.Message + "\n"
	}
	return messages
}

func TestSuggestedSpansFollowNamesAndDates(t *testing.T) {
	l := ledger{openMarket(t, 0, 0), t}
	// Each subject has the types of four quarters; "-" is no report.
	for i, c := range [][2]string{
		{"- half_year - annual", "annual:12m, half_year:6m"},
		{"- half - half", "half:6m"},
		{"- H1 - H2", "H1:6m, H2:6m"},
		{"- Q2 - FY", "FY:12m, Q2:6m"},
		{"Q1 Q2 Q3 FY", "FY:12m, Q1:3m, Q2:3m, Q3:3m"},
		{"Q1 H1 Q3 FY", "FY:12m, H1:6m, Q1:3m, Q3:?m"},
		{"- 10-Q - 10-K", "10-K:12m, 10-Q:3m"},
		{"- 6-K - 20-F, - - 6-K 20-F", "20-F:12m, 6-K:6m"},
		{"- 6-K - 20-F, 6-K 6-K 6-K 20-F", "20-F:12m, 6-K:?m"},
		{"- interim - final", "final:?m, interim:?m"},
		{"quarter quarter quarter other", "other:?m, quarter:3m"},
		{"Quartal Halbjahr Quartal Quartal", "Halbjahr:?m, Quartal:3m"},
		{"unaudited unaudited unaudited audited", "audited:?m, unaudited:3m"},
	} {
		table := protocol.Table{Name: fmt.Sprint("t", i), Indicators: fiscalTables[1].Indicators}
		apply(t, l.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
		for subject, types := range strings.Split(c[0], ", ") {
			for quarter, typ := range strings.Fields(types) {
				if typ != "-" {
					l.put(table.Name, fmt.Sprintf("S%d 2023-%02d-30//%s 1", subject, 3*quarter+3, typ))
				}
			}
		}
		q := protocol.Screen{Table: table.Name, Where: "ttm(x) > 0"}
		if got := l.noticesOf(q); !strings.Contains(got, `"`+c[1]+`"`) {
			t.Errorf("%s: got %q, want the series %s", c[0], got, c[1])
		}
		table.Series = strings.ReplaceAll(c[1], "?", "6")
		apply(t, l.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
		if got := l.noticesOf(q); got != "" {
			t.Errorf("%s, after the remedy: %s", c[0], got)
		}
	}
}

// The subjects have all combinations of spans in the four halves before June 2024. One more
// subject has halves that overlap, so that the rounding of its ttm depends on the order of terms.
func TestHalvesInNestedFunctionsAreThoseOfTheOracle(t *testing.T) {
	s, model, put := layouts["four shards"].open(), oracle.New(), &protocol.Put{Table: "flow"}
	t.Cleanup(func() { s.Close() })
	const subjects = 3 * 3 * 3 * 3
	for subject := range subjects {
		for half, digits := 0, subject; half < 6; half, digits = half+1, digits/3 {
			for back, typ := range [][]string{{"half"}, {"quarter", "quarter"}, {[]string{"half", "annual"}[half%2], "quarter"}}[digits%3] {
				put.Reports = append(put.Reports, protocol.Report{Subject: marketKey(subject), Type: typ, Values: []float64{float64(1 + len(put.Reports)*7%23)},
					ReportDate: time.Date(2024, time.Month(7-6*half-3*back), 0, 0, 0, 0, 0, time.UTC).Unix()})
			}
		}
	}
	for _, r := range []struct {
		back  int
		typ   string
		value float64
	}{{0, "half", 0.1}, {2, "quarter", 0.2}, {3, "half", 0.3}, {4, "half", 5.3}, {5, "quarter", 4.9}} {
		put.Reports = append(put.Reports, protocol.Report{Subject: marketKey(subjects), Type: r.typ, Values: []float64{r.value},
			ReportDate: time.Date(2024, time.Month(7-3*r.back), 0, 0, 0, 0, 0, time.UTC).Unix()})
	}
	for i, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: fiscalTables}}, {Put: put}} {
		if _, err := s.Apply(w); err != nil || model.Apply(uint64(i+1), w) != nil {
			t.Fatal("write", i, err)
		}
	}
	for _, column := range []string{"ttm(x)", "sum(ttm(x), 4q, 1)", "fy(x)", "fy(ttm(x))", "fy(qoq(x))", "fy(change(x, 2q))", "fy(yoy(change(x, 2q)))",
		"fy(sum(x, 2y))", "fy(sum(x, last 1y))", "fy(cumsum(x))", "fy(eom(x, 1y))", "fy(rank(x, by = report_type))", fmt.Sprintf("fy(of(%q, x))", marketKey(0))} {
		q := protocol.Screen{Table: "flow", Limit: subjects + 1, Columns: []protocol.ScreenColumn{{As: "v", Of: column}}}
		for _, asked := range []oracletest.Query{&q, &protocol.Explain{Screen: q, Subject: marketKey(0)}} {
			got := oracletest.Ask(s, asked, nil)
			if diff := oracletest.DiffAnswers(oracletest.Ask(model, asked, nil), got); diff != "" || got.Err != nil {
				t.Errorf("%s: %v %s", column, got.Err, diff)
			}
		}
	}
}
