package engine_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMissingDataProposesNoFalseNumber(t *testing.T) {
	r := openPatchy(t)
	for where, end := range map[string]string{
		"change(sum(close, 20d), 30d) > 0":  "; import earlier reports",
		"change(mean(close, 20d), 30d) > 0": "; import earlier reports",
		"sum(close, 50d) > 0":               "; import earlier reports",
		"count(close > 0, 50d) > 0":         "; import earlier reports",
		"sum(holed, 30d) > 0":               "; import the missing values",
		"volume > ago(volume, 1d)":          "; import the missing values",
		"cross(volume, close)":              "; import the missing values",
		"sum(volume, 1d) > 0":               "in place of sum(volume, 1d)",
		"pct(volume, 20d, 10) > 0":          "in place of pct(volume, 20d, 10)",
		"volume / ago(volume, 1d) - 1 > 0":  "in place of volume / ago(volume, 1d)",
	} {
		if _, notices := r.screenBars(protocol.Screen{Where: where}); !strings.HasSuffix(notices[protocol.NoticeMissingData], end) {
			t.Errorf("%s: %q, want the end %q", where, notices, end)
		}
	}
}

func TestMissingDataHasNoCauseOutsideAFormulasUniverse(t *testing.T) {
	r := openPatchy(t)
	r.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
		{Set: protocol.FieldTopics, Subject: protocol.Subject{Key: "x:S1", Topics: []string{"few"}}}}}})
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "bar", Formulas: []protocol.Formula{
		{ID: "of_few", Expression: "rank(volume)", Topic: "few"}, {ID: "by_price", Expression: "rank(close)", Topic: "few"},
		{ID: "nested", Expression: "rank(of_few)"}, {ID: "of_fresh", Expression: "rank(volume)", Fresh: "5d"}}}}}})
	check := func(where, key, date string, want bool) {
		_, notices := r.screenBars(protocol.Screen{Where: where, Subjects: []string{key}, At: protocol.At(endsOf(date)[0])})
		if message := notices[protocol.NoticeMissingData]; (message != "") != want {
			t.Errorf("%s for %s on %s: %q", where, key, date, message)
		}
	}
	for _, where := range []string{"of_few > 0", "nested > 0", "by_price + volume > 0"} {
		check(where, "x:S1", "2021-02-10", true)
		check(where, "x:S2", "2021-02-10", false)
	}
	check("of_fresh > 0", "x:S1", "2021-02-10", true)
	check("of_fresh > 0", "x:S1", "2021-03-10", false)
}

func TestDiagnosesAreNotRepeatedForEachRequest(t *testing.T) {
	r := openPatchy(t)
	// Only a worker diagnoses, so an event loop fails if the notices need a new diagnosis.
	onLoop := func(q protocol.Screen) {
		t.Helper()
		q.Table, q.Subjects = "bar", []string{"x:S1"}
		var result protocol.ScreenResult
		err := r.twin.Screen(&q, &result)
		q.Notices = true
		if err = cmp.Or(err, r.twin.Quick().Screen(t.Context(), &q, &result)); err != nil || result.Unknown != 1 {
			t.Errorf("%s: %d are unknown; %v", q.Where, result.Unknown, err)
		}
	}
	for _, where := range []string{`tag("kind") = "t"`, "never > 0", `close > 0 and never > 0 and tag("kind") = "t"`} {
		onLoop(protocol.Screen{Where: where, At: protocol.At(endsOf("2021-01-20")[0])})
	}
	const where = `tag("kind") = %q and of("x:INDEX", volume) > 0`
	quote := func(key string) {
		r.write(&protocol.Write{Put: &protocol.Put{Table: "bar", IDs: []string{"volume"},
			Reports: []protocol.Report{{Subject: key, ReportDate: protocol.DayStart(day("2021-02-09")), Values: []float64{9}}}}})
	}
	q := protocol.Screen{Where: fmt.Sprintf(where, "a"), Subjects: []string{"x:S1"}}
	_, before := r.screenBars(q)
	quote("x:S2")
	onLoop(protocol.Screen{Where: fmt.Sprintf(where, "b")})
	quote("x:INDEX")
	if _, after := r.screenBars(q); before[protocol.NoticeMissingData] == "" || after[protocol.NoticeMissingData] != "" {
		t.Errorf("%v before the index has its value, and then %v", before, after)
	}
}

func TestDiagnosesServeAllDatesOfARequest(t *testing.T) {
	r := openPatchy(t)
	q := &protocol.Backtest{Screen: protocol.Screen{Table: "bar", Where: "mean(close, 20d) > 0", Notices: true},
		Dates: endsOf("2021-01-05", "2021-01-06", "2021-02-01"), Known: protocol.KnownLatest}
	for _, backtest := range []func(*protocol.Backtest, *protocol.ScreenResult, func() error) error{r.twin.Backtest, r.next().Backtest} {
		var result protocol.ScreenResult
		var got []string
		err := backtest(q, &result, func() error {
			start, _, _ := strings.Cut(missingDataOf(&result), `"`)
			got = append(got, strings.TrimPrefix(start, "the condition is unknown for 9 of 9 subjects"))
			return nil
		})
		if want := []string{", such as ", "; an example as of 2021-01-05 is ", ""}; err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestDiagnosesWithoutMemoryFailNoScreen(t *testing.T) {
	e := openPatchy(t).twin.Engine
	q := &protocol.Screen{Table: "bar", Where: "volume > 0", Notices: true}
	query := running.Begin(t.Context(), running.Origin{})
	defer query.End()
	query.Bind(running.NewScheduler(running.Options{Processors: 1, MaxLong: 1, Room: func() int64 { return 0 }}), protocol.OpScreen, q)
	// The query takes the memory of a similar screen without a diagnosis, and then the rest.
	var result protocol.ScreenResult
	for _, where := range []string{"close > 0", "never > 0"} {
		if err := e.Screen(query, &protocol.Screen{Table: "bar", Where: where, Notices: true}, &result); err != nil {
			t.Fatal(err)
		}
	}
	for held, step := 0, 1<<20; step > 0; step /= 2 {
		if query.Hold(running.Pages, held+step) == nil {
			held += step
		}
	}
	if err := e.Screen(query, q, &result); err != nil || result.Unknown == 0 || missingDataOf(&result) != "" {
		t.Errorf("without memory: %d are unknown, with %v; %v", result.Unknown, result.Notices, err)
	}
	if err := e.Screen(t.Context(), q, &result); err != nil || missingDataOf(&result) == "" {
		t.Errorf("with memory: %v, %v", result.Notices, err)
	}
}

func missingDataOf(r *protocol.ScreenResult) string {
	for _, n := range r.Notices {
		if n.Code == protocol.NoticeMissingData {
			return n.Message
		}
	}
	return ""
}
