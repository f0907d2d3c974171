package check_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// reader queries the oracle. It rejects responses of more than two rows, so histories span pages.
type reader struct {
	*oracle.Model
	failing   string // queries of this table fail
	forbidden string // The user may not read this table.
}

func (r reader) Subjects(_ context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return r.Model.Subjects(q, l)
}

func (r reader) Query(_ context.Context, q protocol.Query, result *protocol.Result) error {
	if q.Asked().Table == r.failing {
		return fmt.Errorf("connection lost: %w", io.EOF)
	}
	if q.Asked().Table == r.forbidden {
		return protocol.ErrForbidden
	}
	err := r.Model.Query(q, result)
	if err == nil && result.Rows() > 2 {
		return protocol.Errorf(protocol.CodeTooLarge, "too many rows")
	}
	return err
}

func date(t *testing.T, text string) int64 {
	t.Helper()
	d, err := time.Parse(time.DateOnly, text)
	if err != nil {
		t.Fatal(err)
	}
	return d.Unix()
}

// load stores rows of the form "DATE TYPE VALUE [DECLARED]; ..." as the indicator id of two
// subjects. Rows of the type split go to the table of split ratios.
func load(t *testing.T, id, rows string) (reader, export.Options) {
	t.Helper()
	kinds := map[string]protocol.Measure{"revenue": protocol.MeasureFlow, "profit": protocol.MeasureFlow, "sales": protocol.MeasureYTD,
		"assets": protocol.MeasureStock, "oper_rev": protocol.MeasureFlow}
	table := protocol.Table{Number: 1, Name: "t", Series: "q:3m, y:12m", Splits: "actions.ratio",
		Indicators: []protocol.Indicator{{ID: id, Kind: kinds[id], Shares: id == "outstanding"}}}
	actions := protocol.Table{Number: 2, Name: "actions", Indicators: []protocol.Indicator{{ID: "ratio"}}}
	writes := []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{actions, table}}}}
	for row := range strings.SplitSeq(rows, ";") {
		f := strings.Fields(row)
		v, err := strconv.ParseFloat(f[2], 64)
		if err != nil {
			t.Fatal(err)
		}
		r := protocol.Report{ReportDate: date(t, f[0]), Type: f[1], Values: []float64{v}}
		if len(f) > 3 {
			r.DeclareDate = protocol.At(date(t, f[3]))
		}
		put := &protocol.Put{Table: "t", Reports: []protocol.Report{r, r}}
		put.Reports[0].Subject, put.Reports[1].Subject = "s:1", "s:2"
		if r.Type == "split" {
			put.Table = "actions"
		}
		writes = append(writes, &protocol.Write{Put: put})
	}
	m := oracle.New()
	for i, w := range writes {
		if err := m.Apply(uint64(i+1), w); err != nil {
			t.Fatal(err)
		}
	}
	return reader{Model: m}, export.Options{Table: table}
}

// expect checks that each subject has one finding, which contains want, or none if want is "".
func expect(t *testing.T, r reader, scope export.Options, o check.Options, want string) {
	t.Helper()
	var got []string
	sum, err := check.Values(t.Context(), r, scope, o, func(f *check.Finding) error {
		got = append(got, fmt.Sprintf("%s %v %s: %s", times.Format(f.ReportDate), f.Value, f.Rule, f.Reason))
		return nil
	})
	ok := len(got) == 0
	if want != "" {
		ok = len(got) == 2 && got[0] == got[1] && strings.Contains(got[0], want)
	}
	if err != nil || !ok || sum.Findings != len(got) || sum.Flagged != len(got) {
		t.Errorf("got %q, %+v, %v; want %q", got, sum, err, want)
	}
}

const quarters = "2020-03-31 q 10; 2020-06-30 q 20; 2020-09-30 q 30; "

var ruleCases = []struct{ name, id, rows, want string }{
	{"small year", "revenue", quarters + "2020-12-31 y 59", "2020-12-31 59 year: below the sum of its first three quarters, 60"},
	{"empty fourth", "revenue", "2020-03-31 q .1; 2020-06-30 q .1; 2020-09-30 q .1; 2020-12-31 y .3", ""},
	{"largest fourth", "revenue", quarters + "2020-12-31 y 150", ""},
	{"outsize fourth", "revenue", quarters + "2021-01-03 y 151", "fourth quarter of 91; the largest other is 30"},
	{"stored fourth", "revenue", quarters + "2020-12-31 q 30; 2020-12-31 y 59", "59 year"},
	{"loss", "profit", quarters + "2020-12-31 y 5", ""},
	{"missing quarter", "revenue", "2019-09-30 q 10; 2020-06-30 q 20; 2020-09-30 q 30; 2020-12-31 y 5", ""},
	{"corrected", "revenue", quarters + "2020-12-31 y 5 2021-02-01; 2020-12-31 y 90 2021-03-01", ""},
	{"wrongly amended", "revenue", quarters + "2020-12-31 y 90 2021-02-01; 2020-12-31 y 5 2021-03-01", "5 year"},
	{"year to date", "sales", quarters + "2020-12-31 y 40", ""},
	{"year to date in one type", "sales", strings.ReplaceAll(quarters, "q", "c") + "2020-12-31 c 29; 2021-03-31 c 9", "quarters, 30"},
	{"new unit", "assets", "2020-09-30 q 5e6; 2020-12-31 y 6; 2021-03-31 q 6", "1000000 times smaller than 5000000 on 2020-09-30"},
	{"spike", "assets", "2020-03-31 q 5; 2020-06-30 q 5100; 2020-09-30 q 5", "2020-06-30 5100 scale"},
	{"other jumps", "assets", "2020-03-31 q 5; 2020-06-30 q 500; 2020-09-30 q -5e5; 2020-12-31 q 0", ""},
	{"flow per month", "profit", "2020-09-30 q -5; 2020-12-31 y -20000", "1000 times larger per month"},
	{"year to date a year ago", "sales", "2020-03-31 q 1; 2020-09-30 q 3; 2021-03-31 q 1000", "than 1 on 2020-03-31"},
	{"separate series", "assets", "2020-03-31 q 5; 2020-06-30 parent 5000", ""},
	{"split", "close", "2020-01-02 d 702; 2020-01-03 d 98", "98 split: moved from 702 on 2020-01-02, like an unrecorded 7-for-1"},
	{"three for two", "close", "2020-01-02 d 90; 2020-01-03 d 60", "3-for-2"},
	{"reverse split after a suspension", "close", "2020-01-02 d 1; 2020-01-03 d 0; 2020-01-06 d 10", "1-for-10"},
	{"crash", "close", "2020-01-02 d 100; 2020-01-03 d 42", ""},
	{"last price", "last", "2020-01-02 d 100; 2020-01-03 d 50", "2-for-1"},
	{"revenue of Wind", "oper_rev", quarters + "2020-12-31 y 59", "59 year"},
	{"not a price", "volume", "2020-01-02 d 100; 2020-01-03 d 50", ""},
	{"recorded", "close", "2020-01-02 d 100; 2020-01-03 split 2; 2020-01-06 split 2; 2020-01-06 d 25", ""},
	{"recorded 1 for 1000", "close", "2020-01-02 d 1; 2020-01-03 d 1000; 2020-01-03 split .001", ""},
	{"shares at 1 for 1000", "outstanding", "2020-01-02 d 5000000; 2020-01-03 d 5000; 2020-01-03 split .001", ""},
	{"recorded too early", "close", "2020-01-02 d 100; 2020-01-02 split 2; 2020-01-03 d 50", "2-for-1"},
	{"recorded inversely", "close", "2020-01-02 d 100; 2020-01-03 d 50; 2020-01-03 split .5", "recorded ratio 0.5"},
	{"early and superseded", "assets", "2020-03-31 q 1 2020-03-30; 2020-03-31 q 1 2020-03-31", "early: declared on 2020-03-30"},
}

func TestRules(t *testing.T) {
	for _, c := range ruleCases {
		t.Run(c.name, func(t *testing.T) {
			r, scope := load(t, c.id, c.rows)
			expect(t, r, scope, check.Options{}, c.want)
		})
	}
}

func TestOptionsSelectRulesIndicatorsAndDates(t *testing.T) {
	r, scope := load(t, "profit", quarters+"2020-12-31 y 5")
	o := check.Options{NonNegative: []string{"profit"}}
	expect(t, r, scope, check.Options{NonNegative: o.NonNegative, Rules: []string{check.RuleEarly}}, "")
	scope.Range.From = protocol.At(date(t, "2020-12-31"))
	expect(t, r, scope, o, "5 year")
	scope.Range.From.Seconds++
	expect(t, r, scope, o, "")
}

func TestATableOfQuartersAloneGetsAWarning(t *testing.T) {
	for fourth, want := range map[string]string{"90": "", "91": "may be the whole year; the largest other is 30", "-1": "a negative fourth quarter"} {
		for _, series := range []string{"", "q:3m"} {
			r, scope := load(t, "revenue", quarters+"2020-12-31 q "+fourth+"; 2021-03-31 q 400")
			scope.Table.Series = series
			sum, err := check.Values(t.Context(), r, scope, check.Options{}, nil)
			got := strings.Join(sum.Warnings(), "")
			if err != nil || sum.Findings != 0 || (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("a fourth quarter of %s gives %q, %+v, %v", fourth, got, sum, err)
			}
			expect(t, r, scope, check.Options{NonNegative: []string{"revenue"}}, want)
		}
	}
}

func TestForbiddenRatiosDoNotStopTheOtherRules(t *testing.T) {
	r, scope := load(t, "close", "2020-01-02 d 100; 2020-01-03 d 50; 2020-01-06 d 50 2020-01-01")
	r.forbidden = "actions"
	expect(t, r, scope, check.Options{}, "early")
	sum, err := check.Values(t.Context(), r, scope, check.Options{}, func(*check.Finding) error { return nil })
	if got := strings.Join(sum.Warnings(), ""); err != nil || !strings.Contains(got, "permission to read the split ratios in actions.ratio") {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := check.Values(t.Context(), r, scope, check.Options{Rules: []string{check.RuleSplit}}, nil); !errors.Is(err, protocol.ErrForbidden) {
		t.Errorf("a rule that the user has named gives %v", err)
	}
}

func TestThePreviousCloseOfTheExchangeRecordsASplit(t *testing.T) {
	for name, c := range map[string]struct {
		previous float64
		splits   string
		findings int
	}{
		"it allows for the split": {previous: 50},
		"it repeats the close":    {previous: 100, findings: 1},
		"it is missing":           {previous: protocol.Missing, findings: 1},
		"the table has ratios":    {previous: 50, splits: "actions.ratio", findings: 1},
	} {
		checker, err := check.NewChecker(&protocol.Table{Splits: c.splits, Indicators: []protocol.Indicator{{ID: "close"}, {ID: "pre_close"}}}, check.Options{})
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(checker.Add(check.Report{Head: protocol.Head{ReportDate: date(t, "2020-01-02")}, Values: []float64{100, 100}}),
			checker.Add(check.Report{Head: protocol.Head{ReportDate: date(t, "2020-01-03")}, Values: []float64{51, c.previous}}), checker.Flush())
		if found := checker.Take(); err != nil || len(found) != c.findings {
			t.Errorf("%s: got %+v, %v", name, found, err)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	r, scope := load(t, "close", "2020-01-02 d 100; 2020-01-03 d 50")
	for want, o := range map[string]check.Options{
		"unknown rule": {Rules: []string{"splits"}}, "not among": {Prices: []string{"open"}}, "kind ytd": {NonNegative: []string{"close"}},
	} {
		if _, err := check.Values(t.Context(), r, scope, o, nil); !errors.Is(err, check.ErrOptions) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for _, r.failing = range []string{"t", "actions"} {
		if _, err := check.Values(t.Context(), r, scope, check.Options{}, nil); !errors.Is(err, io.EOF) {
			t.Errorf("a failed query of %s gives %v", r.failing, err)
		}
	}
}

func TestAForecastIsNotDeclaredEarly(t *testing.T) {
	for forecasts, want := range map[bool]int{false: 1, true: 0} {
		c, err := check.NewChecker(&protocol.Table{Forecasts: forecasts}, check.Options{})
		if err != nil {
			t.Fatal(err)
		}
		head := protocol.Head{ReportDate: date(t, "2024-12-31"), DeclareDate: protocol.At(date(t, "2024-01-15"))}
		if err := c.Add(check.Report{Head: head, Subject: "a"}); err != nil {
			t.Fatal(err)
		}
		if got := len(c.Take()); got != want {
			t.Errorf("with forecasts %t: %d findings, want %d", forecasts, got, want)
		}
	}
}
