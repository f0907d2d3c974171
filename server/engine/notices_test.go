package engine_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// noticesOf returns the notices of a request as lines "CODE COUNT: MESSAGE", of a back-test those
// of its last date. It checks that the result is otherwise that of the request without notices.
func noticesOf(t *testing.T, e *engine.Engine, m protocol.Message) string {
	t.Helper()
	run := func() (result protocol.Message, notices []protocol.Notice, err error) {
		var screened protocol.ScreenResult
		switch q := m.(type) {
		case protocol.Query:
			r := &protocol.Result{EncodeOnly: true}
			err = e.Query(q, r)
			notices, r.Notices = r.Notices, nil
			return r, notices, err
		case *protocol.Groups:
			r := &protocol.GroupList{}
			err = e.Groups(t.Context(), q, r)
			notices, r.Notices = r.Notices, nil
			return r, notices, err
		case *protocol.Backtest:
			err = e.Backtest(t.Context(), q, &screened, func() error { return nil })
		case *protocol.Screen:
			err = e.Screen(t.Context(), q, &screened)
		}
		notices, screened.Notices, screened.Unknown = screened.Notices, nil, 0
		return &screened, notices, err
	}
	reflect.ValueOf(m).Elem().FieldByName("Notices").SetBool(false)
	plain, unrequested, errPlain := run()
	reflect.ValueOf(m).Elem().FieldByName("Notices").SetBool(true)
	audited, notices, err := run()
	if err != nil || errPlain != nil || unrequested != nil || string(plain.AppendTo(nil)) != string(audited.AppendTo(nil)) {
		t.Fatalf("%s: %v, %v, %v; the results:\n%+v\n%+v", protocol.Words(m), err, errPlain, unrequested, plain, audited)
	}
	var all []string
	for _, n := range notices {
		if n.Code != protocol.NoticeMissingData { // these fixtures have short histories; see notices_missing_test.go
			all = append(all, fmt.Sprintf("%s %d: %s", n.Code, n.Count, n.Message))
		}
	}
	return strings.Join(all, "\n")
}

// noticeCase is a request and its only notice, in which * stands for any text; "" = it has none.
type noticeCase struct {
	request protocol.Message
	want    string
}

func checkNotices(t *testing.T, e *engine.Engine, cases []noticeCase) {
	t.Helper()
	for i, c := range slices.Concat(cases, cases, cases) {
		if i == len(cases) {
			e.ScreenChunks() // the second round fills the cached columns, and the third reads them
		}
		got := noticesOf(t, e, c.request)
		start, end, _ := strings.Cut(c.want, "*")
		if !strings.HasPrefix(got, start) || !strings.HasSuffix(got, end) || strings.Contains(got, "\n") || c.want == "" && got != "" {
			t.Errorf("%s:\n got %s\nwant %s", protocol.Words(c.request), got, c.want)
		}
	}
}

func sortedBy(key string, q protocol.Screen) *protocol.Screen {
	q.Sort = []protocol.ScreenKey{{Of: key}}
	return &q
}

func rankedBy(field string, q protocol.Snapshot) *protocol.Snapshot {
	if q.IDs = []string{field}; q.Subjects == nil {
		q.Topic = "all"
	}
	return &q
}

var anySector = protocol.Selection{Kind: "sector", Topic: "all"}

func TestNoticeOfMixedSpans(t *testing.T) {
	const mixed = "mixed_spans 1: "
	revenue := protocol.View{IDs: []string{"revenue"}}
	e := openFilings(t, "finance a 2020-12-31 annual 2021-02-01 400 40 100 4", "finance b 2020-12-31 annual 2021-02-01 800 80 200 8",
		"finance c 2020-06-30 annual 2020-08-01 90 9 300 9", "finance c 2020-12-31 quarter 2021-02-01 50 5 300 1",
		"px a 2021-06-29 day - 10", "px b 2021-06-29 day - 10", "px c 2021-06-29 day - 10")
	cases := []noticeCase{
		{rankedBy("revenue", protocol.Snapshot{}), mixed + `revenue spans 12 months for 2 subjects and 3 months for 1 subject, ` +
			`which are not comparable; use ttm(revenue) in a screen, or set report_types to "annual"`},
		{rankedBy("revenue", protocol.Snapshot{View: protocol.View{ReportTypes: []string{"annual"}}}), ""},
		{rankedBy("revenue", protocol.Snapshot{Subjects: []string{"a", "b", "a"}}), ""},
		{rankedBy("revenue", protocol.Snapshot{Subjects: []string{"a", "c", "c", "a"}}), mixed},
		{rankedBy("revenue", protocol.Snapshot{Where: `report_type = "annual"`}), ""},
		{rankedBy("equity", protocol.Snapshot{}), ""},
		{rankedBy("equity", protocol.Snapshot{Where: "revenue > 100"}), mixed},
		{rankedBy("cash", protocol.Snapshot{}), mixed + "cash spans 12 months for 2 subjects and 6 months for 1"},
		{&protocol.SelectSnapshot{Selection: anySector, View: revenue}, mixed},
		{&protocol.SelectPeriod{Selection: anySector, View: revenue}, mixed + "on 2020-12-31, revenue spans"},
		{rankedBy("equity", protocol.Snapshot{Where: "profit > 0"}), ""},
	}
	checkNotices(t, e, cases)
}

func TestNoticeOfMixedTypes(t *testing.T) {
	group := protocol.View{ReportTypes: []string{"group"}}
	e := openFilings(t, "finance a 2021-03-31 group 2021-05-01 1 1 1", "finance b 2021-03-31 group 2021-05-01 1 1 2",
		"finance c 2021-03-31 group 2021-05-01 1 1 3", "finance c 2021-03-31 parent 2021-05-01 1 1 4", "finance a 2021-03-31 group 2021-06-01 1 1 1")
	checkNotices(t, e, []noticeCase{
		{rankedBy("equity", protocol.Snapshot{}), `mixed_types 1: *such as "parent", from those of the other 2; set report_types to "group"`},
		{rankedBy("equity", protocol.Snapshot{View: group}), ""},
		{rankedBy("equity", protocol.Snapshot{Subjects: []string{"c"}}), `mixed_types 1: *such as "parent" over "group"; set report_types to "group", or the other type`},
		{sortedBy("equity", protocol.Screen{}), "mixed_types 1"},
		{sortedBy("equity", protocol.Screen{ReportTypes: []string{"group", "parent"}}), ""},
		{sortedBy("name", protocol.Screen{}), ""},
		{sortedBy("equity", protocol.Screen{KnownAt: protocol.At(day("2021-05-15")), Subjects: []string{"c"}}), "mixed_types 1: for 1 subject"},
	})
}

// Groups count the rival types of all subjects, and a ranking only if its page has one.
func TestNoticesDoNotDependOnThePreviousQuery(t *testing.T) {
	e := openFilings(t, "finance a 2021-03-31 parent 2021-05-01 1 1 9",
		"finance b 2021-03-31 group 2021-05-01 1 1 3", "finance b 2021-03-31 parent 2021-05-01 1 1 4")
	checkNotices(t, e, []noticeCase{
		{&protocol.Groups{Screen: protocol.Screen{Where: "equity > 0"}, By: "category"}, "mixed_types 1: for 1 subject"},
		{rankedBy("equity", protocol.Snapshot{Ranking: protocol.Ranking{Limit: 1}}), ""},
	})
}

func TestNoticeOfLookAhead(t *testing.T) {
	at := protocol.At(day("2021-03-31"))
	e := openFilings(t, "finance a 2021-03-31 quarter 2021-05-01 1 1 1", "finance a 2020-12-31 annual 2021-02-01 1 1 1",
		"finance b 2020-12-31 annual 2021-02-01 1 1 2", "finance b 2019-12-31 annual 2021-04-15 1 1 2", "finance u 2021-01-31 annual - 1 1 3",
		"px a 2021-03-31 day - 10", "px b 2021-03-31 day 2021-04-01 10")
	checkNotices(t, e, []noticeCase{
		{&protocol.Screen{At: at}, ""},
		{&protocol.Screen{At: at, KnownAt: protocol.At(protocol.MaxTime)}, ""},
		{&protocol.Screen{At: at, Table: "px", Where: "finance.equity > 0"}, ""},
		{rankedBy("equity", protocol.Snapshot{Timestamp: at}), "look_ahead 1: the reports of 1 subject were declared after 2021-03-31; set known_at to 2021-03-31"},
		{rankedBy("equity", protocol.Snapshot{Timestamp: at, View: protocol.View{KnownAt: at}}), ""},
		{rankedBy("equity", protocol.Snapshot{Range: protocol.Range{To: at}}), ""},
		{&protocol.Backtest{Dates: []int64{at.Seconds}, Known: protocol.KnownLatest}, ""},
	})
}

func TestNoticeOfStaleReports(t *testing.T) {
	e := openFilings(t, "finance a 2019-09-28 annual 2020-06-01 1 1 3", "finance b 2019-09-27 annual 2020-06-01 1 1 2",
		"finance c 2021-03-31 annual 2021-04-01 1 1 4", "px a 2021-06-20 day - 10", "px c 2021-05-19 day - 10")
	checkNotices(t, e, []noticeCase{
		{&protocol.Screen{}, ""},
		{&protocol.Screen{Fresh: protocol.FreshNone}, ""},
		{&protocol.Screen{Where: "px.close > 0"}, ""},
		{&protocol.Screen{Fresh: "1d"}, "stale 3: fresh leaves out every subject on 2021-06-30, because the newest report is of 2021-03-31"},
		{rankedBy("equity", protocol.Snapshot{}), ""},
	})
	if _, cached := e.AppendDependencies(nil, rankedBy("revenue", protocol.Snapshot{Notices: true})); cached {
		t.Error("a ranking with notices can be cached, but they depend on the date")
	}
}

func TestNoticeOfAssumedFiscalYears(t *testing.T) {
	e := openFilings(t, "finance a 2021-03-31 quarter 2021-05-01 1 1 1 1", "finance b 2021-01-31 quarter 2021-03-01 1 1 1 1",
		"finance c 2020-09-30 annual 2020-11-01 1 1 1 1")
	quarters := &protocol.Screen{Where: "sq(cash) > 0"}
	checkNotices(t, e, []noticeCase{
		{quarters, `assumed_fiscal_year 2: the fiscal year of 2 subjects, such as "a", is assumed to end in December`},
		{&protocol.Screen{Where: "yoy(equity) > 0"}, `assumed_fiscal_year 1: the fiscal year of 1 subject, such as "b"`},
		{&protocol.Screen{Where: "equity > 0"}, ""},
	})
	for key, month := range map[string]uint8{"a": 6, "b": 1} {
		update := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, FiscalYearEnd: month}, Set: protocol.FieldFiscalYearEnd}
		apply(t, e, &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{update}}})
	}
	checkNotices(t, e, []noticeCase{{&protocol.Screen{Where: quarters.Where}, ""}})
}

// The rule skips a table in which no subject can lack its year end at any date.
func TestAssumedFiscalYearsAtPastDatesFollowWrites(t *testing.T) {
	e := openFilings(t, "finance a 2020-09-30 annual 2020-11-01 1 1 1 1", "finance b 2020-12-31 quarter 2021-02-01 1 1 1 1")
	expect := func(wantByDate map[string]string) {
		t.Helper()
		for date, want := range wantByDate {
			checkNotices(t, e, []noticeCase{{&protocol.Screen{Where: "yoy(equity) > 0", At: protocol.At(day(date)), Fresh: protocol.FreshNone}, want}})
		}
	}
	setYearEnd := func(from protocol.Instant) {
		update := protocol.SubjectUpdate{Subject: protocol.Subject{Key: "a", FiscalYearEnd: 9}, Set: protocol.FieldFiscalYearEnd, Effective: from}
		apply(t, e, &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{update}}})
	}
	const assumed = `assumed_fiscal_year 1: the fiscal year of 1 subject, such as "a"`
	expect(map[string]string{"2020-06-01": "", "2021-03-01": ""})
	early := protocol.Report{Subject: "a", ReportDate: day("2020-01-31"), Type: "quarter", DeclareDate: protocol.At(day("2020-03-01")), Values: []float64{1, 1, 1, 1}}
	apply(t, e, &protocol.Write{Put: &protocol.Put{Table: "finance", Reports: []protocol.Report{early}}})
	expect(map[string]string{"2020-02-01": "", "2020-06-01": assumed, "2021-03-01": ""})
	setYearEnd(protocol.At(day("2020-07-01")))
	expect(map[string]string{"2020-06-01": assumed, "2020-08-01": assumed})
	setYearEnd(protocol.Instant{})
	expect(map[string]string{"2020-06-01": ""})
}

// A feed that fails before its first row is the reason why a ranking is empty.
func TestAnEmptyRankingNamesItsStoppedFeed(t *testing.T) {
	e := open().(*target)
	defer e.Close()
	for _, w := range []*protocol.Write{
		{Tables: &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "px", DefaultReportType: "day", Indicators: []protocol.Indicator{{ID: "close"}}}}}},
		{Feed: &protocol.FeedWrite{Name: "px", Cursor: "1", Put: protocol.Put{Table: "px"}, Status: protocol.FeedStatus{Error: "no access"}}},
	} {
		if _, err := e.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	view := protocol.View{Table: "px", IDs: []string{"close"}}
	checkNotices(t, e.Engine, []noticeCase{
		{&protocol.Snapshot{View: view, Subjects: []string{"a"}}, "feed_stopped*"},
		{&protocol.Snapshot{View: view, Subjects: []string{"a"}, Where: "close > 0"}, "feed_stopped*"},
	})
}
