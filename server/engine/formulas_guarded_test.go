package engine_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// guardedFormulas have the forms of examples/screener/catalog.yaml. PRICE stands for its guard, and
// the indicator high plays the part of the dividend, which quotes do not change.
var guardedFormulas = strings.Split(strings.ReplaceAll(`cap = last(PRICE, 5d) * rate
rate = if(tag("currency") = "USD", 1, of(tag("currency"), finance.indicator_2))
pe = if(ttm(finance.indicator_1) > 0, cap / rate / ttm(finance.indicator_1), missing)
move = if(close > 0, last(PRICE, 5d) / ago(last(PRICE, 5d), 1d) - 1, missing)
of_high = last(PRICE, 20d) / max(PRICE, 4w, 1)
strength = rma(max(PRICE - ago(PRICE, 1d), 0), 2d)
paid = sum(coalesce(high, 0), 3w, 1)`, "PRICE", "if(close > 0, close, missing)"), "\n")

// guardedSubjects fills three chunks.
const guardedSubjects = 600

// openGuardedDay opens an engine with all caches, and one without any.
func openGuardedDay(t *testing.T) *tradingDay {
	d := openTradingDay(t, guardedSubjects, 25, guardedFormulas, engine.Options{OrderBytes: -1}, engine.Options{Disabled: caches.All})
	for i := range guardedSubjects {
		d.tag(protocol.Instant{}, "currency", []string{"USD", marketKey(1), marketKey(2), ""}[i%4], i)
	}
	return d
}

// tag sets a tag of some subjects from a day on.
func (t *tradingDay) tag(effective protocol.Instant, kind, text string, subjects ...int) {
	w := new(protocol.PutSubjects)
	for _, i := range subjects {
		w.Subjects = append(w.Subjects, protocol.SubjectUpdate{
			Subject: protocol.Subject{Key: marketKey(i), Tags: []protocol.Tag{{Kind: kind, Text: text}}},
			Set:     protocol.FieldTags, Effective: effective})
	}
	t.write(&protocol.Write{Subjects: w})
}

// quote writes today's close of some subjects. Their high is always 1.
func (t *tradingDay) quote(subjects []int) {
	p := &protocol.Put{Table: "px"}
	for _, i := range subjects {
		p.Reports = append(p.Reports, protocol.Report{Subject: marketKey(i), ReportDate: t.today * protocol.SecondsPerDay,
			Values: []float64{t.price(), 1, 1}})
	}
	t.write(&protocol.Write{Put: p})
}

// anyOf returns so many distinct random subjects.
func (t *tradingDay) anyOf(n int) []int { return t.rnd.Perm(t.subjects)[:n] }

// screenAll returns the encoded response of a screen that sorts all subjects by each column in
// turn, so that the columns are read by chunks.
func (t *tradingDay) screenAll(r engine.Reader, at protocol.Instant, columns ...string) (response []byte) {
	t.t.Helper()
	for _, c := range columns {
		q := &protocol.Screen{Table: "px", At: at, Sort: []protocol.ScreenKey{{Of: c}}, Columns: []protocol.ScreenColumn{{Of: c}}, Limit: t.subjects}
		var result protocol.ScreenResult
		if err := r.Screen(t.t.Context(), q, &result); err != nil {
			t.t.Fatalf("%s: %v", c, err)
		}
		response = result.AppendTo(response)
	}
	return response
}

func TestGuardedFormulasCostWhatATickChanges(t *testing.T) {
	d := openGuardedDay(t)
	e, today := d.engines[0], protocol.Instant{}
	readAll := func() { d.screenAll(e.Reader, today, d.columns...) }
	for range 2 {
		d.quote(d.anyOf(guardedSubjects))
		readAll()
	}
	// A write to a subject that stands for a currency would outdate all rates.
	isCurrency := func(i int) bool { return i == 1 || i == 2 }
	quoteStocks := func(n int) { d.quote(slices.DeleteFunc(d.anyOf(guardedSubjects), isCurrency)[:n]) }
	// The formulas rate and paid read nothing that a quote changes.
	for _, quotes := range []int{1, 40, 500} {
		quoteStocks(quotes)
		got := d.work(e.Reader, func() { d.screenAll(e.Reader, today, "close", "cap", "rate", "move", "of_high", "strength", "paid") })
		if want := (screen.Work{Formulas: 4 * quotes}); got != want {
			t.Errorf("%d quotes: computed %+v, want %+v", quotes, got, want)
		}
	}

	// The changed subjects of all chunks are one block, which an event loop can afford. Each
	// column inside the formula would take another view of each chunk.
	d.write(defining("px", "scaled = last(if(close > 0, close, missing), 4d) * rate"))
	d.screenAll(e.Reader, today, "scaled")
	before := e.ColumnViews()
	quoteStocks(45)
	d.screenAll(e.Quick(), today, "scaled")
	if added, chunks := e.ColumnViews()-before, 3; added != chunks {
		t.Errorf("45 quotes have added %d views, want %d", added, chunks)
	}
}

func TestGuardedFormulasAtAPastDateReadEachPartOnce(t *testing.T) {
	d := openGuardedDay(t)
	e := d.engines[0]
	// Every chunk has a subject with dated attributes, but all currencies are the same on all days.
	d.tag(protocol.At(d.today*protocol.SecondsPerDay), "sector", "new", 5, 300, 590)
	day := d.today - 10
	stepsOf := func(column string) int {
		day++
		return d.work(e.Reader, func() {
			q := &protocol.Screen{Table: "px", At: protocol.At(day * protocol.SecondsPerDay), Where: column + " < 0"}
			if err := e.Screen(t.Context(), q, new(protocol.ScreenResult)); err != nil {
				t.Fatal(err)
			}
		}).Steps
	}
	for range 3 {
		stepsOf("pe") // The time index admits months and results at their second use.
	}
	if e.UsedCaches()&caches.Texts == 0 {
		t.Error("the currencies were read subject by subject")
	}
	rate, pe := stepsOf("rate"), stepsOf("pe")
	if pe != rate || rate > 20 {
		t.Errorf("P/E takes %d steps, and the rate %d; want the same few", pe, rate)
	}
}

func TestGuardedFormulasEqualTheUncachedResults(t *testing.T) {
	d := openGuardedDay(t)
	d.odd = true
	daysAgo := func(days int64) protocol.Instant { return protocol.At((d.today - days) * protocol.SecondsPerDay) }
	for _, c := range []struct {
		name   string
		change func()
	}{
		{"all quotes", func() { d.quote(d.anyOf(guardedSubjects)) }},
		{"some quotes", func() { d.quote(d.anyOf(60)) }},
		{"two writes of quotes", func() { d.quote(d.anyOf(30)); d.quote(d.anyOf(30)) }},
		{"a tick of another indicator", func() { d.put(250, 262, d.today, d.today, 1); d.quote(d.anyOf(20)) }},
		{"splits", func() { d.put(505, 520, d.today, d.today, 2); d.quote(d.anyOf(20)) }},
		{"corrections", func() { d.put(250, 262, d.today-1, d.today-1, 3); d.quote(d.anyOf(20)) }},
		{"some new bars", func() { d.today++; d.quote(d.anyOf(50)) }},
		{"a dense chunk among sparse ones", func() { d.put(256, 400, d.today, d.today, 1); d.quote(d.anyOf(40)) }},
		{"a new currency", func() { d.tag(daysAgo(1), "currency", marketKey(3), 4, 301); d.quote(d.anyOf(40)) }},
		{"a deleted series", func() {
			d.write(&protocol.Write{Delete: &protocol.Delete{Table: "px", Subjects: []string{marketKey(7)}}})
			d.quote(d.anyOf(40))
		}},
	} {
		c.change()
		for _, at := range []protocol.Instant{{}, daysAgo(3)} {
			for _, column := range d.columns {
				if !bytes.Equal(d.screenAll(d.engines[0].Reader, at, column), d.screenAll(d.engines[1].Reader, at, column)) {
					t.Errorf("after %s, %s differs at %+v", c.name, column, at)
				}
			}
		}
	}
}
