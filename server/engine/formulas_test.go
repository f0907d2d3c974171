package engine_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// defining returns the write of formulas of a table, each as "id = expression".
func defining(table string, definitions ...string) *protocol.Write {
	t := protocol.Table{Name: table}
	for _, d := range definitions {
		id, text, _ := strings.Cut(d, " = ")
		t.Formulas = append(t.Formulas, protocol.Formula{ID: id, Expression: text, Delete: text == ""})
	}
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{t}}}
}

func pricing(key string, day int64, price float64) *protocol.Write {
	return &protocol.Write{Put: &protocol.Put{Table: "px", Reports: []protocol.Report{
		{Subject: key, ReportDate: day * protocol.SecondsPerDay, Values: []float64{price}}}}}
}

// openPriced returns a market in which subject i has the price i on day 300, and the formula pe.
func openPriced(t testing.TB, subjects int, o engine.Options) *engine.Engine {
	e := openMarketWith(t, subjects, 4, o)
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close", Code: "c1"}}}}}})
	prices := &protocol.Put{Table: "px"}
	for i := range subjects {
		prices.Reports = append(prices.Reports, pricing(marketKey(i), 300, float64(i)).Put.Reports...)
	}
	apply(t, e, &protocol.Write{Put: prices})
	apply(t, e, defining("finance", "pe = price / indicator_1", "price = px.close"))
	return e
}

func rankingBy(field string) *protocol.Snapshot {
	return &protocol.Snapshot{View: protocol.View{IDs: []string{field, "indicator_1"}}, Topic: marketTopic, Ranking: protocol.Ranking{Field: field}}
}

func TestInvalidFormulasChangeNothing(t *testing.T) {
	e := openPriced(t, 3, engine.Options{})
	indicator := func(in protocol.Indicator) *protocol.Write {
		return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", Indicators: []protocol.Indicator{in}}}}}
	}
	apply(t, e, indicator(protocol.Indicator{ID: "indicator_2", Kind: protocol.MeasureFlow}))
	apply(t, e, defining("finance", "yearly = ttm(indicator_2)", "place = rank(pe)", "trend = mean(px.close, 5d)"))
	chain, doubling := []string{"f0 = 1"}, []string{"f0 = 1"}
	for i := 1; i < 40; i++ {
		chain, doubling = append(chain, fmt.Sprintf("f%d = f%d", i, i-1)), append(doubling, fmt.Sprintf("f%d = f%d + f%[2]d", i, i-1))
	}
	before := e.Catalog()
	for want, w := range map[string]*protocol.Write{
		"cycle: finance.pe -> finance.price -> finance.pe":             defining("finance", "price = pe"),
		"cycle: px.a -> px.a":                                          defining("px", "a = a + 1"),
		`also that of indicator "indicator_1"`:                         defining("finance", "indicator_1 = 1"),
		`also that of indicator "close"`:                               defining("px", "c1 = 1"),
		`also that of indicator "pe"`:                                  indicator(protocol.Indicator{ID: "pe"}),
		`also that of indicator "other"`:                               indicator(protocol.Indicator{ID: "other", Code: "pe"}),
		`delete it first: formula finance.pe: column 1: found "price"`: defining("finance", "price"),
		"formula finance.yearly: column 5":                             indicator(protocol.Indicator{ID: "indicator_2", Kind: protocol.MeasureStock}),
		"formula finance.trend: column 1: found 5d":                    {Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Cadence: protocol.CadenceMonth}}}},
		`formula finance.price needs indicator "close"`:                {Remove: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "px", Indicator: "c1"}},
		`formula finance.price needs table "px"`:                       {Remove: &protocol.Remove{Kind: protocol.RemoveTable, Table: "px"}},
		"at most 100000 is allowed":                                    defining("px", "slow = ema(close, 20000d)"),
		"chain of 33 formulas":                                         defining("px", chain...),
		"counting each use of a formula":                               defining("px", doubling...),
		"found a text, expected a number or a condition":               defining("px", "a = name"),
		"found a date, expected a number or a condition":               defining("px", "a = report_date"),
		"ahead":                  defining("px", "a = ahead(close, 1m)"),
		"universe inside of":     defining("finance", `a = of("x", place)`),
		"formula px.a: column 8": defining("px", "a = close +"),
		`"pe" of table "finance" is a formula`: {Put: &protocol.Put{IDs: []string{"pe"},
			Reports: []protocol.Report{{Subject: "a", Values: []float64{1}}}}},
	} {
		checked := e.Check(w)
		outcomes, err := e.Apply(e.Applied()+1, []*protocol.Write{w})
		if err != nil || checked == nil || outcomes[0] == nil || !strings.Contains(checked.Error(), want) {
			t.Fatalf("want an error with %q; Check returns %v, Apply %v and %v", want, checked, outcomes[0], err)
		}
		if after := e.Catalog(); after.Version != before.Version || !reflect.DeepEqual(after.Tables, before.Tables) {
			t.Fatalf("%s: the catalog has changed", want)
		}
	}
	var r protocol.Result
	if err := e.Query(&protocol.Get{Subject: marketKey(1)}, &r); err != nil || len(r.IDs) != 6 {
		t.Errorf("a get has the indicators %v: %v", r.IDs, err)
	}
}

func TestFormulasInScreens(t *testing.T) {
	e := openPriced(t, 4, engine.Options{})
	apply(t, e, pricing("unreported", 300, 9))
	apply(t, e, defining("finance", "dear = price > 1", "place = rank(price)", "top = rank(price) <= 1", "dated = days(report_date, at)",
		`absent = coalesce(of("nobody", price), if(tag("none") has "x", 1, 7))`))
	at := protocol.At(301 * protocol.SecondsPerDay)
	for _, c := range []struct{ table, where, of, want string }{
		{"finance", "dear", "dear", "[1 1]"},
		{"finance", "not dear or top", "place", "[4 3 1]"},
		{"finance", "price < 2", "absent", "[7 7]"},
		{"px", "", "finance.price", "[0 1 2 3 NaN]"},
		{"px", "finance.dear", "finance.dated + finance.place", "[30 29]"},
		{"px", "close = 1", "finance.price within 27d", "[NaN]"},
		{"px", "close = 1", "finance.price within 28d", "[1]"},
	} {
		var r protocol.ScreenResult
		q := &protocol.Screen{Table: c.table, Where: c.where, At: at, KnownAt: hindsight, Notices: true,
			Columns: []protocol.ScreenColumn{{As: "pe", Of: c.of}}}
		if err := e.Screen(context.Background(), q, &r); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if got := fmt.Sprint(r.Columns[0].Numbers); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	// Only formulas that read no other table show their inputs.
	apply(t, e, defining("finance", "own = subject is not missing"))
	var why protocol.Explanation
	if err := e.Explain(context.Background(), &protocol.Explain{Screen: protocol.Screen{Where: "dear and own"}, Subject: marketKey(1)}, &why); err != nil {
		t.Fatal(err)
	}
	var parts []string
	for _, p := range why.Parts {
		parts = append(parts, fmt.Sprint(p.Value.Name, p.Value.Numbers))
	}
	if want := []string{"dear and own[0]", "dear[0]", "own[1]", "subject is not missing[1]", "subject is missing[0]", "subject[]"}; why.Passes || !slices.Equal(parts, want) {
		t.Errorf("the explanation has %q, want %q", parts, want)
	}
	q := rankingBy("price")
	q.Where, q.Notices = "not top", true
	if r := answerTo(t, e, q); fmt.Sprint(r.Column(0)) != "[2 1 0]" {
		t.Errorf("the ranking with a condition has %v", r.Column(0))
	}
}

// known_at applies to other tables even where it hides nothing of the query's own.
func TestAConditionKnowsNoLaterReportOfAnotherTable(t *testing.T) {
	q := rankingBy("price")
	q.Where, q.KnownAt = "px.close is missing", protocol.At(290*protocol.SecondsPerDay)
	if r := answerTo(t, openPriced(t, 2, engine.Options{}), q); fmt.Sprint(r.Column(0)) != "[NaN NaN]" {
		t.Errorf("got %v", r.Column(0))
	}
}

func TestAFormulaIsMaintainedAndServedDirectly(t *testing.T) {
	const subjects = 600
	e := openPriced(t, subjects, engine.Options{})
	e.IndexAll()
	l, topic, list := e.NewLists(), rankingBy("price"), rankingBy("price")
	for i := range 50 {
		list.Topic, list.Subjects = "", append(list.Subjects, marketKey(i*11))
	}
	if err := e.Memory().Query(topic, new(protocol.Result)); !errors.Is(err, engine.ErrNotResident) {
		t.Fatalf("a reader that must not wait has built the column: %v", err)
	}
	for range 2 {
		answerTo(t, e, topic)
		answerTo(t, e, list)
	}
	built := e.Stats()
	if built.Pasts != 1 || built.Orders != 1 || built.Ranks != 1 || !e.HasDerivedView(topic, &protocol.Change{}) {
		t.Fatalf("want a view with an index and a rank column: %+v", built)
	}
	for i := range 20 {
		apply(t, e, pricing(list.Subjects[i], 301, float64(1000+i)))
		if r := answerTo(t, e, topic); r.Subjects[0].Key != list.Subjects[i] || r.Column(0)[0] != float64(1000+i) {
			t.Fatalf("write %d: the first row is %s with %v", i, r.Subjects[0].Key, r.Column(0)[0])
		}
		if i == 0 && e.Stats().OrdersBuilt != built.OrdersBuilt {
			t.Error("a write has caused a rebuild")
		}
		if compareList(t, e, l, topic)+compareList(t, e, l, list) != 2 {
			t.Fatalf("write %d: the direct path has not answered", i)
		}
	}
	payload, out := topic.AppendTo(nil), make([]byte, 0, 4096)
	if n := allocs.PerRun(50, func() {
		if _, ok := l.Find(payload); ok {
			l.AppendTo(out)
		}
	}); n != 0 && !raceflag.On {
		t.Errorf("a direct ranking allocates %v times", n)
	}
}

func TestFormulasThatExpire(t *testing.T) {
	e := openPriced(t, 200, engine.Options{})
	e.IndexAll()
	now := time.Unix(305*protocol.SecondsPerDay, 0)
	e.SetClock(func() time.Time { return now })
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Overdue: protocol.OverdueNever}}}})
	apply(t, e, defining("finance", "fresh = px.close within 5d", "above = price - min(price)"))
	first := func(field string) string { return fmt.Sprint(answerTo(t, e, rankingBy(field)).Column(0)[0]) }
	if first("fresh") != "199" || first("above") != "199" {
		t.Fatalf("got %s and %s", first("fresh"), first("above"))
	}
	if now = now.Add(24 * time.Hour); first("fresh") != "NaN" {
		t.Errorf("a day later the price is still %s", first("fresh"))
	}
	if apply(t, e, pricing(marketKey(0), 300, -100)); first("above") != "299" {
		t.Errorf("after a write to another subject the value is %s", first("above"))
	}
	for field, want := range map[string]bool{"price": true, "fresh": false, "above": false} {
		if _, cached := e.AppendDependencies(nil, rankingBy(field)); cached != want {
			t.Errorf("%s: the response may be cached: %t", field, cached)
		}
	}
}

func TestFormulasStayWithinTheLimits(t *testing.T) {
	const limit = 200_000
	e := openPriced(t, 300, engine.Options{OrderBytes: limit, ScreenCost: 3_000})
	e.IndexAll()
	q := rankingBy("price")
	for day := range int64(10) {
		q.Timestamp = protocol.At((300 + day) * protocol.SecondsPerDay)
		if r, s := answerTo(t, e, q), e.Stats(); r.Column(0)[0] != 299 || s.Pasts == 0 || s.OrderBytes > limit {
			t.Fatalf("day %d: the first value is %v, and %d views take %d bytes", day, r.Column(0)[0], s.Pasts, s.OrderBytes)
		}
	}
	apply(t, e, defining("finance", "slow = mean(px.close, 50d)"))
	if err := e.Query(rankingBy("slow"), new(protocol.Result)); err == nil || !strings.Contains(err.Error(), "screen_cost") {
		t.Errorf("a ranking over the cost limit returns %v", err)
	}
}

// Each write gives one subject the index of the write as its price, so a response tells which
// subject must lead it.
func TestFormulasShowOneMomentWhileWritesAreApplied(t *testing.T) {
	const subjects, listed, base = 1_100, 40, 1e6
	e := openPriced(t, subjects, engine.Options{NoSync: true})
	e.IndexAll()
	write := func() {
		apply(t, e, pricing(marketKey(int(e.Applied()+1)%listed*25), 300, base+float64(e.Applied()+1)))
	}
	write()
	ctx, stop := context.WithCancel(context.Background())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer stop()
	for reader := range 3 {
		readers.Go(func() {
			q, r := rankingBy("price"), new(protocol.Result)
			for i := 0; reader > 0 && i < listed; i++ {
				q.Topic, q.Subjects = "", append(q.Subjects, marketKey(i*25))
			}
			for ctx.Err() == nil {
				runtime.Gosched()
				err := e.Query(q, r)
				if err != nil || r.Column(0)[0] != base+float64(r.Applied) || !slices.IsSortedFunc(r.Column(0), func(a, b float64) int { return int(b - a) }) {
					t.Errorf("at index %d the ranking is %v: %v", r.Applied, r.Values, err)
					return
				}
			}
		})
	}
	for range 300 {
		write()
		runtime.Gosched()
	}
}

func answerTo(t *testing.T, e *engine.Engine, q protocol.Query) *protocol.Result {
	t.Helper()
	r := new(protocol.Result)
	if err := e.Query(q, r); err != nil {
		t.Fatal(err)
	}
	return r
}
