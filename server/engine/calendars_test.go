package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// rigOfCalendars is an engine with a simulated clock and the daily table px, whose columns are
// close, volume and the time of a quote.
type rigOfCalendars struct {
	*engine.Engine
	t      *testing.T
	store  *store.Store
	o      engine.Options
	now    int64
	cursor string
}

func (r *rigOfCalendars) Now() time.Time { return time.Unix(r.now, 0) }

// rigMonday is a day without a holiday.
const rigMonday = 20_822 * protocol.SecondsPerDay

// rigTime returns a time in UTC, some days after rigMonday.
func rigTime(days int, clock string) int64 {
	d, _ := time.ParseDuration(clock)
	return rigMonday + int64(days)*protocol.SecondsPerDay + int64(d.Seconds())
}

func openRigOfCalendars(t *testing.T, now int64, o engine.Options) *rigOfCalendars {
	r := openEmptyRigOfCalendars(t, now, o)
	r.define(protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}, {ID: "volume"}, {ID: "quoted_at"}}})
	return r
}

func openEmptyRigOfCalendars(t *testing.T, now int64, o engine.Options) *rigOfCalendars {
	r := &rigOfCalendars{t: t, now: now, o: o}
	var err error
	if r.store, err = store.Open("data", store.Options{FS: vfs.NewMem()}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.store.Close() })
	r.restart()
	return r
}

func (r *rigOfCalendars) restart() {
	var err error
	r.o.Clock, r.o.NoSync = r, true
	if r.Engine, err = engine.Open(r.store, r.o); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rigOfCalendars) write(w *protocol.Write) {
	r.t.Helper()
	w.Time = r.now
	if outcomes, err := r.Apply(r.Applied()+1, []*protocol.Write{w}); err != nil || outcomes[0] != nil {
		r.t.Fatal(outcomes, err)
	}
}

func (r *rigOfCalendars) define(t protocol.Table) {
	r.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{t}}})
}

func (r *rigOfCalendars) expect(calendars ...protocol.Calendar) {
	r.define(protocol.Table{Name: "px", Calendars: calendars})
}

func (r *rigOfCalendars) list(subject, exchange string) {
	s := protocol.Subject{Key: subject, Tags: []protocol.Tag{{Kind: "exchange", Text: exchange}}}
	r.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: s, Set: protocol.FieldTags}}}})
}

func rigBar(subject string, day int64, price float64) protocol.Report {
	return protocol.Report{Subject: subject, ReportDate: day, Values: []float64{price, 100, protocol.Missing}}
}

func rigPlaceholder(subject string, day int64) protocol.Report {
	return protocol.Report{Subject: subject, ReportDate: day, Values: []float64{protocol.Missing, protocol.Missing, protocol.Missing}}
}

func (r *rigOfCalendars) quote(subject string, day int64, price float64) protocol.Report {
	return protocol.Report{Subject: subject, ReportDate: day, Values: []float64{price, protocol.Missing, float64(r.now)}}
}

func (r *rigOfCalendars) put(reports ...protocol.Report) {
	r.write(&protocol.Write{Put: &protocol.Put{Table: "px", Reports: reports}})
}

// feed writes as a feed with quotes whose feeder is never overdue.
func (r *rigOfCalendars) feed(removals []protocol.Removal, reports ...protocol.Report) {
	const cursor = `{"quote_time":"quoted_at"}`
	r.write(&protocol.Write{Feed: &protocol.FeedWrite{Name: "px", Expected: r.cursor, Cursor: cursor, Removals: removals,
		Put: protocol.Put{Table: "px", Reports: reports}, Status: protocol.FeedStatus{Interval: protocol.MaxFeedInterval}}})
	r.cursor = cursor
}

// judged advances the clock, and returns the verdict on px.
func (r *rigOfCalendars) judged(now int64) protocol.Staleness {
	r.now = now
	if err := r.JudgeCalendars(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	return r.verdict()
}

func (r *rigOfCalendars) verdict() protocol.Staleness {
	if late := r.LateTables(); len(late) > 0 {
		return late[0].Stale
	}
	return protocol.Staleness{}
}

// lateSince checks a verdict; 0 = the table is current.
func (r *rigOfCalendars) lateSince(what string, got protocol.Staleness, want int64) {
	r.t.Helper()
	if got.Since != want || (got.Code == protocol.NoticeDataLate) != (want != 0) {
		r.t.Errorf("%s: %+v, want late since %d", what, got, want)
	}
}

// gauge returns 0 for a figure of px that is absent.
func (r *rigOfCalendars) gauge(name string) int64 {
	for _, s := range r.TableStats() {
		if s.Name == "table_"+name+"_px" {
			return int64(s.Number)
		}
	}
	return 0
}

// rigLimits are the engine's options with all history in memory, and with none.
var rigLimits = map[string]engine.Options{"in memory": {}, "evicted": {HistoryBytes: 1}}

func TestOnlyANewValueIsAChange(t *testing.T) {
	for name, o := range rigLimits {
		t.Run(name, func(t *testing.T) {
			r := openRigOfCalendars(t, rigTime(0, "10h"), o)
			friday, monday, tuesday := rigTime(-3, ""), rigTime(0, ""), rigTime(1, "")
			r.feed(nil)
			if r.gauge("last_change") != 0 || r.gauge("newest_report") != 0 {
				t.Errorf("an empty table has the figures %v", r.TableStats())
			}
			for _, step := range []struct {
				what    string
				write   func()
				changes bool
			}{
				{"a first bar", func() { r.put(rigBar("a", friday, 1), rigBar("b", friday, 1)) }, true},
				{"the same bars", func() { r.put(rigBar("a", friday, 1), rigBar("b", friday, 1)) }, false},
				{"another value of the last subject", func() { r.put(rigBar("a", friday, 1), rigBar("b", friday, 2)) }, true},
				{"a value that the next row takes back", func() { r.put(rigBar("a", friday, 9), rigBar("a", friday, 1)) }, false},
				{"the same around another subject", func() { r.put(rigBar("a", friday, 9), rigBar("b", friday, 2), rigBar("a", friday, 1)) }, false},
				{"the same around a change", func() { r.put(rigBar("a", friday, 9), rigBar("b", friday, 3), rigBar("a", friday, 1)) }, true},
				{"a change in the last row of a report", func() { r.put(rigBar("b", friday, 3), rigBar("b", friday, 2)) }, true},
				{"two rows of a new subject", func() { r.put(rigBar("new", friday, 1), rigBar("new", friday, 2)) }, true},
				{"a merge of the same value", func() {
					r.write(&protocol.Write{Put: &protocol.Put{Table: "px", IDs: []string{"close"}, Keep: protocol.Merge,
						Reports: []protocol.Report{{Subject: "a", ReportDate: friday, Values: []float64{1}}}}})
				}, false},
				{"a removal and the same bar", func() { r.feed([]protocol.Removal{{Subject: "a", ReportDate: friday}}, rigBar("a", friday, 1)) }, false},
				{"the bar's price as the quote of a later day", func() { r.feed(nil, r.quote("a", monday, 1)) }, false},
				{"a new report without a value", func() { r.put(rigPlaceholder("c", monday)) }, false},
				{"a new quote without a value", func() { r.feed(nil, r.quote("b", monday, protocol.Missing)) }, false},
				{"a new time", func() { r.feed(nil, r.quote("a", monday, 1)) }, false},
				{"a new price", func() { r.feed(nil, r.quote("a", monday, 3)) }, true},
				{"that quote on the next day", func() { r.feed(nil, r.quote("a", tuesday, 3)) }, false},
				{"a removal", func() { r.feed([]protocol.Removal{{Subject: "a", ReportDate: tuesday}}) }, false},
				{"a retention", func() { r.define(protocol.Table{Name: "px", Keep: "1d"}) }, false},
				{"the same values in a bar that expires others", func() { r.put(rigBar("b", monday, 2)) }, true},
			} {
				r.now++
				if step.write(); (r.gauge("last_change") == r.now) != step.changes {
					t.Errorf("%s: a change is %t", step.what, !step.changes)
				}
			}
			if r.restart(); r.gauge("last_change") != r.now || r.gauge("newest_report") != monday {
				t.Errorf("after a start: %v", r.TableStats())
			}
		})
	}
}

func TestDueNeedsABarOfACoveredSubject(t *testing.T) {
	for name, o := range rigLimits {
		t.Run(name, func(t *testing.T) {
			r := openRigOfCalendars(t, rigTime(0, "10h"), o)
			monday, due := rigTime(0, ""), rigTime(0, "18h")
			r.list("a", "X")
			r.list("other", "Y")
			r.feed(nil, rigBar("a", rigTime(-3, ""), 1))
			r.expect(protocol.Calendar{Name: "x", Tag: protocol.Tag{Kind: "exchange", Text: "X"}, Zone: "UTC", Due: "18:00"})
			r.feed(nil, r.quote("a", monday, 2), rigBar("other", monday, 1), rigBar("a", rigTime(700, ""), 1))
			r.lateSince("at the deadline", r.judged(due), 0)
			r.lateSince("with a quote, another exchange's bar and a mistyped date", r.judged(due+1), due)
			r.restart()
			r.lateSince("after a start on the next day", r.judged(rigTime(1, "19h")), due)
			r.now = due + 1
			r.list("other", "X")
			r.lateSince("once the other subject has the tag", r.verdict(), 0)
			r.list("other", "Y")
			r.lateSince("once it has lost the tag", r.judged(due+2), due)
			r.feed(nil, rigBar("a", monday, 2))
			r.lateSince("right after the bar", r.verdict(), 0)
			r.feed([]protocol.Removal{{Subject: "a", ReportDate: monday}})
			r.lateSince("without the bar", r.judged(due+3), due)
			r.expect(protocol.Calendar{Name: protocol.NoSetting})
			r.lateSince("without the calendar", r.verdict(), 0)
		})
	}
}

func TestPlaceholdersDoNotHideLateData(t *testing.T) {
	for name, o := range rigLimits {
		t.Run(name, func(t *testing.T) {
			r := openRigOfCalendars(t, rigTime(0, "10h"), o)
			monday, due := rigTime(0, ""), rigTime(0, "18h")
			r.put(rigBar("a", rigTime(-3, ""), 1), rigPlaceholder("a", monday), rigPlaceholder("b", monday))
			r.expect(protocol.Calendar{Name: "x", Zone: "UTC", Due: "18:00"})
			r.lateSince("with placeholders", r.judged(due+1), due)
			r.put(rigBar("a", monday, 2))
			r.lateSince("once one is filled", r.judged(due+2), 0)
			r.put(rigPlaceholder("a", monday))
			r.lateSince("once it is empty again", r.judged(due+3), due)
			r.put(rigBar("a", monday, 2), rigPlaceholder("a", rigTime(1, "")))
			r.lateSince("with a bar before a placeholder", r.judged(rigTime(1, "10h")), 0)
		})
	}
}

func TestGaugeOfTheNewestReportIgnoresDaysThatHaveNotBegun(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "9h"), engine.Options{})
	r.put(rigBar("a", rigTime(-3, ""), 1), rigBar("b", rigMonday, 1), rigBar("b", rigTime(1, ""), 1), rigBar("b", rigTime(700, ""), 1))
	if got := r.gauge("newest_report"); got != rigMonday {
		t.Errorf("on Monday morning: %d", got)
	}
	r.now = rigTime(0, "10h")
	if got := r.gauge("newest_report"); got != rigTime(1, "") {
		t.Errorf("once Tuesday has begun in some zone: %d", got)
	}
}

func TestEveryWaitsAnewAtAnOpeningButNotAtAStart(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "8h"), engine.Options{})
	hours := protocol.Calendar{Name: "x", Zone: "UTC", Hours: "09:00-16:00", Every: "5m"}
	r.expect(hours)
	r.lateSince("at the first deadline", r.judged(rigTime(0, "9h5m")), 0)
	r.lateSince("after it", r.judged(rigTime(0, "9h5m1s")), rigTime(0, "9h"))
	r.put(rigBar("a", rigMonday, 1))
	r.lateSince("right after a change", r.verdict(), 0)
	changed := r.now
	r.lateSince("past the close", r.judged(rigTime(0, "23h")), changed)
	r.lateSince("past the next opening", r.judged(rigTime(1, "9h1m")), changed)
	hours.Closed = []string{"2030-01-01"}
	r.expect(hours)
	r.lateSince("after another change of the calendar", r.verdict(), changed)

	r.restart()
	r.lateSince("at a start", r.judged(r.now), changed)
	r.put(rigBar("a", rigMonday, 2))
	started := r.now
	r.restart()
	r.lateSince("at a start after a change", r.judged(started), 0)
	r.SetStaleness(func(time.Time) protocol.Staleness {
		return protocol.Staleness{Code: protocol.NoticeNodeBehind, Since: started}
	})
	r.lateSince("on a node that is behind", r.judged(started+301), 0)
	r.SetStaleness(nil)
	r.lateSince("one wait after that change", r.judged(started+301), started)
}

// The board of the HTTP header does not run a query, so it must agree with the notices.
func TestLateDataReachesTheReadersOfItsTableToday(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "19h"), engine.Options{})
	r.define(protocol.Table{Name: "fin", Cadence: protocol.CadenceDay, Splits: "px.volume",
		Indicators: []protocol.Indicator{{ID: "v"}, {ID: "eps", PerShare: true}},
		Formulas:   []protocol.Formula{{ID: "doubled", Expression: "2 * px.close"}, {ID: "nested", Expression: "doubled + v"}}})
	friday := rigTime(-3, "")
	r.put(rigBar("a", friday, 1))
	r.write(&protocol.Write{Put: &protocol.Put{Table: "fin", Reports: []protocol.Report{{Subject: "a", ReportDate: friday, Values: []float64{1, 1}}}}})
	r.expect(protocol.Calendar{Name: "secret", Zone: "UTC", Due: "18:00"})

	past, today, list := protocol.At(rigMonday-1), protocol.At(rigMonday), []string{"a"}
	ranking := func(table, field string, at protocol.Instant) *protocol.Snapshot {
		return &protocol.Snapshot{View: protocol.View{Table: table, IDs: []string{field}}, Subjects: list, Ranking: protocol.Ranking{Field: field}, Timestamp: at}
	}
	prices := protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{Of: "close"}}}
	backtest := func(last int64) *protocol.Returns {
		dated := protocol.Backtest{Screen: protocol.Screen{Table: "fin"}, Dates: []int64{friday, last}, Known: protocol.KnownAtDate}
		return &protocol.Returns{Price: "px.close", Backtest: dated}
	}
	for name, c := range map[string]struct {
		request protocol.Message
		late    bool
	}{
		"its table":              {&protocol.Screen{Table: "px"}, true},
		"today":                  {&protocol.Screen{Table: "px", At: today}, true},
		"a past date":            {&protocol.Screen{Table: "px", At: past}, false},
		"past knowledge":         {&protocol.Screen{Table: "px", KnownAt: past}, false},
		"another table":          {&protocol.Screen{Table: "fin", Where: `abs(v) > 0 and name != "px.close"`}, false},
		"a column by number":     {&protocol.Screen{Table: "fin", Where: "`1`.close > 0"}, true},
		"nested formulas":        {&protocol.Screen{Table: "fin", Where: "nested > 0"}, true},
		"split ratios":           {&protocol.Screen{Table: "fin", Where: "eps > 0"}, true},
		"groups":                 {&protocol.Groups{Screen: protocol.Screen{Table: "fin"}, By: "px.close"}, true},
		"a ranking":              {ranking("px", "close", protocol.Instant{}), true},
		"a past ranking":         {ranking("px", "close", past), false},
		"a ranking by formula":   {ranking("fin", "doubled", protocol.Instant{}), true},
		"stored values":          {ranking("fin", "eps", protocol.Instant{}), false},
		"a panel":                {&protocol.Panel{Screen: prices}, true},
		"a past panel":           {&protocol.Panel{Screen: prices, To: past}, false},
		"a backtest to today":    {backtest(r.now), true},
		"a backtest of the past": {backtest(past.Seconds), false},
	} {
		notices := r.noticesOf(c.request)
		i := slices.IndexFunc(notices, func(n protocol.Notice) bool { return n.Code == protocol.NoticeDataLate })
		if board := r.Delays().Judge(c.request); (i >= 0) != c.late || board.IsStale() != c.late {
			t.Errorf("%s: the notices are %v, and the board has %+v", name, notices, board)
		} else if c.late && strings.Contains(notices[i].Message, "secret") != (protocol.TableNamed(c.request) == "px") {
			t.Errorf("%s: only a query of px may name its calendar: %s", name, notices[i].Message)
		}
	}
	for _, adjusted := range []bool{false, true} {
		q := &protocol.Recent{View: protocol.View{Table: "fin", IDs: []string{"eps"}}, Subjects: list, Adjusted: adjusted}
		if board := r.Delays().Judge(q); board.IsStale() != adjusted {
			t.Errorf("only an adjusted history reads the late ratios: %+v has %+v", q, board)
		}
	}
	if got := fmt.Sprint(r.gauge("delayed"), r.Feeds().Delays[0].Stale.Code, r.Feeds().Delays[1].Stale.IsStale()); got != "1data_latefalse" {
		t.Errorf("the gauge and the verdicts on px and fin: %s", got)
	}
}

func TestLateDataCountsUntilTheDayOfItsCalendarEnds(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(1, "1h"), engine.Options{})
	r.define(protocol.Table{Name: "fin", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "v"}}})
	r.put(rigBar("a", rigTime(-3, ""), 1))
	r.expect(protocol.Calendar{Name: "x", Zone: "America/New_York", Due: "18:00"})
	var states []string
	for _, c := range []struct {
		clock string
		late  bool
	}{{"4h59m59s", true}, {"5h", false}} { // around midnight in New York
		r.lateSince(c.clock, r.judged(rigTime(1, c.clock)), rigTime(0, "23h"))
		for _, table := range []string{"px", "fin"} {
			q := &protocol.Screen{Table: table, Where: "px.close > 0", At: protocol.At(rigMonday)}
			noticed := slices.ContainsFunc(r.noticesOf(q), func(n protocol.Notice) bool { return n.Code == protocol.NoticeDataLate })
			if board := r.Delays().Judge(q); noticed != c.late || board.IsStale() != c.late {
				t.Errorf("%s at %s: a notice is %t, and the board has %+v", table, c.clock, noticed, board)
			}
		}
		state, _, _ := r.AppendClockState(nil)
		states = append(states, string(state))
	}
	if states[0] == states[1] {
		t.Error("a cached screen outlasts the calendar's day")
	}
}

func (r *rigOfCalendars) noticesOf(request protocol.Message) []protocol.Notice {
	var (
		page    protocol.ScreenResult
		groups  protocol.GroupList
		batch   protocol.PanelBatch
		earned  protocol.Performance
		ranking protocol.Result
		err     error
	)
	if q, ok := request.(protocol.Screening); ok {
		q.Question().Notices = true
	}
	switch q := request.(type) {
	case *protocol.Screen:
		err = r.Screen(r.t.Context(), q, &page)
	case *protocol.Groups:
		err = r.Groups(r.t.Context(), q, &groups)
	case *protocol.Panel:
		err = (&target{Engine: r.Engine}).Panel(q, &batch, func() error { return nil })
	case *protocol.Returns:
		err = r.Returns(r.t.Context(), q, &earned)
	case *protocol.Snapshot:
		q.Notices = true
		err = r.Query(q, &ranking)
	}
	if err != nil {
		r.t.Fatalf("%+v: %v", request, err)
	}
	return slices.Concat(page.Notices, groups.Notices, batch.Notices, earned.Notices, ranking.Notices)
}
