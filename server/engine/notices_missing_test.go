package engine_test

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// patchyStocks is the number of stocks of openPatchy.
const patchyStocks = 8

// openPatchy returns a market with 40 days of bars and 8 quarters, in which each stock lacks the
// same values. The subject x:INDEX lacks day 15.
func openPatchy(t *testing.T) research {
	r := openResearch(t)
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "bar", Cadence: protocol.CadenceDay, Splits: "bar.split",
			Indicators: []protocol.Indicator{{ID: "close"}, {ID: "volume"}, {ID: "holed"}, {ID: "recent"}, {ID: "never"}, {ID: "split"}},
			Formulas: []protocol.Formula{{ID: "move", Expression: "close / ago(close, 1d) - 1", Format: "0.0%"},
				{ID: "relative", Expression: `close / of("x:INDEX", close)`}}},
		{Name: "books", Indicators: []protocol.Indicator{{ID: "sales", Kind: protocol.MeasureFlow}, {ID: "staff"}}},
	}}})
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "bar", Formulas: []protocol.Formula{{ID: "per_head", Expression: "close / books.staff"},
			{ID: "per_sale", Expression: "close / books.sales"}, {ID: "turnover", Expression: "volume / books.sales"}}}}}})
	oneIf := func(has bool) float64 { return map[bool]float64{true: 1, false: protocol.Missing}[has] }
	bars, books := &protocol.Put{Table: "bar"}, &protocol.Put{Table: "books"}
	for s := range patchyStocks + 1 {
		key := fmt.Sprint("x:S", s)
		if s == patchyStocks {
			key = "x:INDEX"
		}
		for d := range int64(40) {
			if s < patchyStocks || d != 15 {
				bars.Reports = append(bars.Reports, protocol.Report{Subject: key, ReportDate: protocol.DayStart(day("2021-01-01")) + d*protocol.SecondsPerDay,
					Values: []float64{float64(10 + d*d%7), oneIf(d < 39), oneIf(d != 20), oneIf(d > 35), oneIf(false), oneIf(d == 3)}})
			}
		}
		for i, end := range strings.Fields("2019-03-31 2019-06-30 2019-09-30 2019-12-31 2020-03-31 2020-09-30 2020-12-31") {
			books.Reports = append(books.Reports, protocol.Report{Subject: key, ReportDate: protocol.DayStart(day(end)), Values: []float64{1, oneIf(i < 6)}})
		}
	}
	r.write(&protocol.Write{Put: bars})
	r.write(&protocol.Write{Put: books})
	r.tag("x:INDEX", "kind")
	return r
}

func (r research) tag(key, kind string) {
	r.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
		{Set: protocol.FieldTags, Subject: protocol.Subject{Key: key, Tags: []protocol.Tag{{Kind: kind, Text: "t"}}}}}}})
}

// screenBars returns the result of a screen, and its messages by code.
func (r research) screenBars(q protocol.Screen) (protocol.ScreenResult, map[string]string) {
	r.t.Helper()
	q.Table, q.Notices = "bar", true
	var whole, split protocol.ScreenResult
	err := cmp.Or(r.twin.Screen(&q, &whole), r.next().Screen(&q, &split))
	if whole.Unknown != split.Unknown {
		r.t.Errorf("%s: one node counts %d, and shards count %d", q.Where, whole.Unknown, split.Unknown)
	}
	return split, r.messages(whole.Notices, split.Notices, err)
}

func TestMissingDataNamesAnOverdueReport(t *testing.T) {
	r := openPatchy(t)
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "books", Overdue: "30d"}}}})
	for where, cause := range map[string]string{
		"books.sales > 0":               "the newest report for books.sales, of 2020-12-31, is overdue; import newer reports",
		"close > mean(books.sales, 2q)": "the newest report for mean(books.sales, 2q), of 2020-12-31, is overdue",
		"per_sale > 0":                  "per_sale reads another table, where the newest report is overdue",
		"books.sales within 1y > 0":     "",
	} {
		_, notices := r.screenBars(protocol.Screen{Where: where})
		if got := notices[protocol.NoticeMissingData]; !strings.Contains(got, cause) || cause == "" && got != "" {
			t.Errorf("%s: %q, want %q", where, got, cause)
		}
	}
}

func TestMissingDataNamesTheCauseAndARemedyThatWorks(t *testing.T) {
	const newest = "the newest report, of 2021-02-09, lacks volume,"
	r, replacement := openPatchy(t), regexp.MustCompile(`write (.*) in place of (.*)$`)
	for where, cause := range map[string]string{
		"volume > 0":                                  newest,
		"not (mean(close * volume, 20d) < 1)":         newest,
		"pct(volume, 20d, 10) >= 0":                   newest,
		"rank(close) > 0 and rank(volume) < 99":       newest,
		"never > 0 or if(volume > 0, 1, missing) = 1": newest,
		`of("x:INDEX", volume) > 0`:                   `lacks volume in of("x:INDEX", volume),`,
		"books.staff > 0":                             "of 2020-12-31, lacks books.staff,",
		"yoy(books.staff) = 0":                        "of 2020-12-31, lacks books.staff,",
		"close > 0 and close > median(volume)":        newest,
		"volume / ago(volume, 1d) > 0":                newest,
		"sum(volume, 5d) = 5":                         newest,
		"mean(per_sale, 200d) > 0":                    "too short for mean(per_sale, 200d)",
		"mean(turnover, 5d) > 0":                      newest,
		"mean(holed, 30d) > 0":                        "has a gap: holed is missing on 2021-01-21",
		"mean(mean(holed, 5d), 18d) > 0":              "mean(holed, 5d) has a gap: holed is missing on 2021-01-21",
		"mean(pct(holed), 30d) >= 0":                  "has a gap: holed is missing on 2021-01-21",
		`beta(move, of("x:INDEX", move), 30d) > 0`:    `has a gap: of("x:INDEX", move) is missing on 2021-01-16`,
		"ttm(books.sales) > 0":                        "ttm(books.sales) has a gap",
		"mean(books.sales, 4q) > 0":                   "mean(books.sales, 4q) has a gap",
		"ago(books.sales, 2q) > 0":                    "ago(books.sales, 2q) has a gap",
		"max(close, 1y) > 0":                          "too short for max(close, 1y): it begins on 2021-01-01",
		"ema(close, 50d) > 0":                         "too short for ema(close, 50d)",
		"stdev(move, 252d) > 0":                       "too short for stdev(move, 252d)",
		"mean(books.sales, 3y) > 0":                   "too short for mean(books.sales, 3y): it begins on 2019-03-31",
		"mean(recent, 9d) > 0":                        "the data for recent begins on 2021-02-06",
	} {
		result, notices := r.screenBars(protocol.Screen{Where: where})
		message := notices[protocol.NoticeMissingData]
		remedy := replacement.FindStringSubmatch(message)
		if result.Unknown < patchyStocks || !strings.Contains(message, cause) || remedy == nil {
			t.Errorf("%s: %d are unknown, with %q; want %q and a remedy", where, result.Unknown, message, cause)
			continue
		}
		where = strings.ReplaceAll(where, remedy[2], remedy[1])
		if result, notices = r.screenBars(protocol.Screen{Where: where}); result.Total != result.Universe || notices[protocol.NoticeMissingData] != "" {
			t.Errorf("the remedy %s matches %d, with %v", where, result.Total, notices)
		}
	}
}

func TestExpectedMissingValuesAreCountedWithoutANotice(t *testing.T) {
	r := openPatchy(t)
	for _, where := range []string{
		`tag("kind") = "t"`, "never > 0", "mean(never, 99d) > 0", "ago(never, 99d) > 0", "volume / never > 0", "px.x > 0", "yoy(fin.x) > 0", "split > 1",
		"if(close < 0, volume, missing) > 0", "mean(if(close > 11, close, missing), 20d) > 0", "close / 0 > 0", "volume > missing",
		"books.sales within 1d > 0", "last(volume, 1d) > 0", "since(close < 0, 99d) > 0", "corr(close, 1, 9d) > 0", `of(tag("kind"), close) > 0`,
		"(close > 0 or volume > 0) and never > 0", "coalesce(volume, 0) > never", "if(rank(close) > 99, volume, missing) > 0",
		"never > median(volume)", "close > median(never)",
	} {
		if result, notices := r.screenBars(protocol.Screen{Where: where}); result.Unknown < patchyStocks || notices[protocol.NoticeMissingData] != "" {
			t.Errorf("%s: %d are unknown, with %v", where, result.Unknown, notices)
		}
	}
	for where, unknown := range map[string]int{
		"close < 0 and volume > 0": 0, "close > 0 or volume > 0": 0, "1 > 2 and volume > 0": 0, "close < 0 and 1 > missing": 0, "volume is missing": 0,
		`subject = "x:S1" and volume > 0`: 1,
	} {
		if result, notices := r.screenBars(protocol.Screen{Where: where}); result.Unknown != unknown || notices[protocol.NoticeMissingData] != "" {
			t.Errorf("%s: %d are unknown, want %d; %v", where, result.Unknown, unknown, notices)
		}
	}
}

func TestMissingDataNamesNothingThatTheCallerMayNotRead(t *testing.T) {
	r := openPatchy(t)
	for _, where := range []string{"per_head > 0", "mean(per_head, 5d) > 0", "rank(per_head) > 0", `of("x:S1", per_head) > 0`} {
		_, notices := r.screenBars(protocol.Screen{Where: where})
		if message := notices[protocol.NoticeMissingData]; !strings.Contains(message, "per_head") || regexp.MustCompile(`books|staff|2020`).MatchString(message) {
			t.Errorf("%s: %q", where, message)
		}
	}
	r.tag("x:INDEX", tagkind.Hidden)
	result, notices := r.screenBars(protocol.Screen{Where: "volume > 0", Subjects: []string{"x:INDEX", "x:S1", "INDEX", "x:INDEY"}})
	if result.Unknown != 1 || strings.Contains(fmt.Sprint(notices), "x:INDEX") || !strings.Contains(notices[protocol.NoticeUnknownSubjects], "no rows: 2,") {
		t.Errorf("%d are unknown, with %v", result.Unknown, notices)
	}
}

func TestDiagnosesAreCachedAcrossThresholdsUntilTheDataChanges(t *testing.T) {
	r := openPatchy(t)
	run := func(where string) (message string, steps int) {
		before := r.twin.ScreenWork().Steps
		_, notices := r.screenBars(protocol.Screen{Where: where, Subjects: []string{"x:S1"}})
		return notices[protocol.NoticeMissingData], r.twin.ScreenWork().Steps - before
	}
	if _, steps := run("close > 0"); steps != 0 {
		t.Errorf("an ordinary screen takes %d steps", steps)
	}
	first, steps := run("close > 1 and volume > 1")
	if second, again := run("close > 2 and volume > 5"); steps == 0 || again != 0 || first != second {
		t.Errorf("%q takes %d steps, and then %q takes %d", first, steps, second, again)
	}
	for limit, noticed := range map[int]bool{1: true, 99: false} { // this number decides which branch counts
		if message, _ := run(fmt.Sprintf("close > %d and volume > 1 or never > 1", limit)); (message != "") != noticed {
			t.Errorf("limit %d: %q", limit, message)
		}
	}
	r.write(&protocol.Write{Put: &protocol.Put{Table: "bar", IDs: []string{"close"},
		Reports: []protocol.Report{{Subject: "x:S1", ReportDate: protocol.DayStart(day("2021-02-10")), Values: []float64{9}}}}})
	if message, _ := run("close > 1 and volume > 1"); !strings.Contains(message, "of 2021-02-10") {
		t.Errorf("after a write: %q", message)
	}
}

func TestRenamedKeysOfListsAndFormulasAreNoticed(t *testing.T) {
	r := openPatchy(t)
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "bar", Screens: []protocol.SavedScreen{{Name: "mine",
		Screen: protocol.Screen{Subjects: []string{"x:S1", "x:INDEX"}, Columns: []protocol.ScreenColumn{{Of: "relative"}}}}}}}}})
	for _, rename := range []*protocol.Rename{{From: "x:S2", To: "x:T2"}, {From: "x:INDEX", To: "x:INDEX2"}, {From: "x:INDEX2", To: "x:INDEX"}} {
		r.write(&protocol.Write{Rename: rename})
		_, notices := r.screenBars(protocol.Screen{Saved: "mine"})
		for _, code := range []string{protocol.NoticeUnknownSubjects, protocol.NoticeUnknownKey} {
			if lost := rename.From == "x:INDEX"; lost != (notices[code] != "") || lost && !strings.HasSuffix(notices[code], `did you mean "x:INDEX2"?`) {
				t.Errorf("after the rename to %s, %s is %q", rename.To, code, notices[code])
			}
		}
	}
	if _, notices := r.screenBars(protocol.Screen{Only: []string{"gone"}}); len(notices) > 0 {
		t.Errorf("an end user's list raises %v", notices)
	}
	const want = `unknown_subjects 1: subjects that do not exist have no rows: 1, such as "S1"; did you mean "x:S1"?`
	if got := noticesOf(t, r.twin.Engine, rankedBy("close", protocol.Snapshot{View: protocol.View{Table: "bar"}, Subjects: []string{"S1", "S1"}})); got != want {
		t.Errorf("a ranking has %q", got)
	}
}

func TestEventLoopsLeaveTheFirstSuggestionToAWorker(t *testing.T) {
	e := openPatchy(t).twin.Engine
	q := &protocol.Snapshot{View: protocol.View{Table: "bar", IDs: []string{"close"}}, Subjects: []string{"S1"}, Notices: true}
	var r protocol.Result
	if err := e.Quick().Query(q, &r); !errors.Is(err, engine.ErrNotResident) {
		t.Errorf("the first request: %v", err)
	}
	if err := cmp.Or(e.Query(q, &r), e.Quick().Query(q, &r)); err != nil || len(r.Notices) != 1 {
		t.Errorf("after a worker's request: %v, %v", r.Notices, err)
	}
}

func TestScreenWithNoticesHasTheFormatsOfItsColumns(t *testing.T) {
	result, _ := openPatchy(t).screenBars(protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "close"}, {Of: "move"}, {As: "m", Of: "bar.move"}, {Of: "2 * move"}}})
	if want := []string{"", "0.0%", "0.0%", ""}; !slices.Equal(result.Formats, want) {
		t.Errorf("got %q, want %q", result.Formats, want)
	}
}
