package asof

import (
	"reflect"
	"testing"
	"time"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model/modeltest"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// These are the slots of the tables of market.
const prices, filings, forecasts = 0, 1, 2

// market has a split that is announced for 2024-06-20, and filings without declare dates.
func market(t testing.TB) *model.Root {
	x := []protocol.Indicator{{ID: "x"}}
	formulas := []protocol.Formula{{ID: "twice", Expression: "2 * x"}, {ID: "fresh", Expression: "prices.x within 5d"}}
	return modeltest.Root(t, []protocol.Subject{{Key: "a"}},
		modeltest.Table{
			Table:   protocol.Table{Name: "prices", Cadence: protocol.CadenceDay, MarketZone: "Asia/Tokyo", Indicators: x},
			Reports: []string{"a 2024-06-06 - D 1", "a 2024-06-07 - D 2", "a 2024-06-10 - D 3", "a 2024-06-20 2024-06-06 D 4"},
		},
		modeltest.Table{
			Table:   protocol.Table{Name: "filings", Indicators: x, Formulas: formulas},
			Reports: []string{"a 2023-12-31 - Q 1", "a 2024-03-31 - Q 2"},
		},
		modeltest.Table{
			Table:   protocol.Table{Name: "forecasts", Cadence: protocol.CadenceDay, Forecasts: true, Indicators: x},
			Reports: []string{"a 2024-06-06 - D 1", "a 2024-06-20 2024-06-06 D 2"},
		})
}

// at returns the end of a day, or a time such as 2024-06-07T09:30:00Z. It is not given for "".
func at(t testing.TB, text string) protocol.Instant {
	if text == "" {
		return protocol.Instant{}
	}
	if len(text) == len(time.DateOnly) {
		text += "T23:59:59Z"
	}
	parsed, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return protocol.At(parsed.Unix())
}

func clockOn(t testing.TB, day string) Clock {
	start := modeltest.Time(t, day).Seconds
	return Clock{Now: start + 3600, Today: start}
}

func screenAt(t testing.TB, rt *model.Root, slot int, date, known string) Moment {
	q := protocol.Screen{At: at(t, date), KnownAt: at(t, known)}
	return OfScreen(rt.Catalog(), slot, &q, false, clockOn(t, "2024-06-10"))
}

// newestVisible returns the day of the subject's current report in a table.
func newestVisible(t *testing.T, rt *model.Root, m Moment, slot int) string {
	limits, err := m.In(rt, slot)
	if err != nil {
		t.Fatal(err)
	}
	filter, dates := limits.Select(series.TypeChoice{})
	cursor, err := rt.OpenSeries(new(series.Reader), slot, 0)
	if err != nil {
		t.Fatal(err)
	}
	position := cursor.Newest(&filter, dates.From, dates.To)
	if position < 0 {
		return "none"
	}
	return string(protocol.AppendDay(nil, cursor.Date(position)))
}

func TestDefaults(t *testing.T) {
	rt, clock := market(t), clockOn(t, "2024-06-10")
	c, none := rt.Catalog(), protocol.Instant{}
	portfolio := OfScreen(c, filings, &protocol.Screen{At: at(t, "2024-06-07")}, true, clock)
	latest := protocol.Screen{At: at(t, "2024-06-07"), KnownAt: protocol.At(protocol.MaxTime)}
	for _, test := range []struct {
		name   string
		moment Moment
		slot   int
		want   string
	}{
		{"a daily table ends tomorrow", screenAt(t, rt, prices, "", ""), prices, "2024-06-10"},
		{"forecasts have no end", screenAt(t, rt, prices, "", ""), forecasts, "2024-06-20"},
		{"at lifts that end", screenAt(t, rt, prices, "2024-06-30", ""), prices, "2024-06-20"},
		{"today delays no filing", screenAt(t, rt, prices, "2024-06-10", ""), filings, "2024-03-31"},
		{"a past day delays undated filings", screenAt(t, rt, prices, "2024-06-07", ""), filings, "2023-12-31"},
		{"latest delays nothing", OfScreen(c, prices, &latest, false, clock), filings, "2024-03-31"},
		{"a quarterly screen delays nothing", screenAt(t, rt, filings, "2024-06-07", ""), filings, "2024-03-31"},
		{"a portfolio delays its own table", portfolio, filings, "2023-12-31"},
		{"a morning does not see its close", screenAt(t, rt, prices, "2024-06-07T01:00:00Z", ""), prices, "2024-06-06"},
		{"a day ends in its market", screenAt(t, rt, prices, "2024-06-07T16:00:00Z", ""), prices, "2024-06-07"},
		{"a ranking converts no day", OfRanking(c, prices, at(t, "2024-06-07T01:00:00Z"), none, clock), prices, "2024-06-07"},
		{"a daily ranking delays other tables", OfRanking(c, prices, at(t, "2024-06-07"), none, clock), filings, "2023-12-31"},
		{"so does a daily row", OfRow(c, prices, at(t, "2024-06-07").Seconds, none, ShareBasis{}, clock), filings, "2023-12-31"},
		{"a quarterly row delays nothing", OfRow(c, filings, at(t, "2024-03-31").Seconds, none, ShareBasis{}, clock), filings, "2024-03-31"},
	} {
		if got := newestVisible(t, rt, test.moment, test.slot); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}

func TestDatesThatSeeTheSameReportsShareAKey(t *testing.T) {
	rt := market(t)
	key := func(date string) string {
		m := screenAt(t, rt, filings, date, "")
		limits, err := m.In(rt, filings)
		if err != nil {
			t.Fatal(err)
		}
		return string(limits.AppendKey(nil))
	}
	if key("2024-04-01") != key("2024-06-07") || key("2024-06-07") != key("") {
		t.Error("the dates after the last filing have several keys")
	}
	if key("2024-03-30") == key("2024-03-31") {
		t.Error("a filing does not change the key")
	}
}

func TestOnlyFormulasThatReadTheDayChangeWithIt(t *testing.T) {
	rt := market(t)
	const twice, fresh = 1, 2
	on := func(day string, column int) Moment {
		m := OfScreen(rt.Catalog(), filings, new(protocol.Screen), false, clockOn(t, day))
		return m.ForFormulas(rt, []int{column})
	}
	if on("2024-06-10", twice) != on("2024-06-11", twice) {
		t.Error("a formula of one report has a moment for each day")
	}
	if on("2024-07-10", fresh) == on("2024-07-11", fresh) {
		t.Error("a formula with within has one moment for two days")
	}
}

// eachChange calls visit once for each number or flag in a value, with that field changed.
func eachChange(v reflect.Value, path string, visit func(path string)) {
	v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			eachChange(v.Field(i), path+"."+v.Type().Field(i).Name, visit)
		}
	case reflect.Bool:
		v.SetBool(!v.Bool())
		visit(path)
		v.SetBool(!v.Bool())
	default:
		v.SetInt(v.Int() + 1)
		visit(path)
		v.SetInt(v.Int() - 1)
	}
}

func checkKeyHasAllFields[T any](t *testing.T, value *T, key func() string) {
	original := key()
	eachChange(reflect.ValueOf(value).Elem(), reflect.TypeFor[T]().Name(), func(path string) {
		if key() == original {
			t.Errorf("the key lacks %s", path)
		}
	})
}

func TestEachFieldIsInItsKey(t *testing.T) {
	var m Moment
	checkKeyHasAllFields(t, &m, func() string { return string(m.AppendKey(nil)) })
	checkKeyHasAllFields(t, &m.frame, func() string { return string(m.AppendDayKey(nil)) })
	var limits Limits
	checkKeyHasAllFields(t, &limits, func() string { return string(limits.AppendKey(nil)) })
	var splits Splits
	checkKeyHasAllFields(t, &splits, func() string { return string(splits.AppendKey(nil)) })
	step := Step{period: Period{Given: true}}
	checkKeyHasAllFields(t, &step, func() string { return step.Encode() })
}

func TestKeysDoNotAllocate(t *testing.T) {
	rt := market(t)
	m, key := screenAt(t, rt, prices, "2024-06-07", ""), make([]byte, 0, 64)
	allocations := testing.AllocsPerRun(10, func() {
		limits, _ := m.In(rt, prices)
		key = m.SplitsIn(rt, prices).AppendKey(limits.AppendKey(m.AppendKey(key[:0])))
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func TestAnotherShardDecodesTheMomentOfARow(t *testing.T) {
	rt := market(t)
	bases := []ShareBasis{{}, {Given: true, Day: 19_000, Known: at(t, "2024-06-08")}}
	for _, slot := range []int{prices, filings} {
		for _, known := range []string{"", "2024-06-06T12:00:00Z", "2024-06-09"} {
			for _, shares := range bases {
				moment := OfRow(rt.Catalog(), slot, at(t, "2024-06-07").Seconds, at(t, known), shares, clockOn(t, "2024-06-10"))
				sent := Evaluation{Moment: moment, Types: series.TypeChoice{Types: []uint32{0}, Ranked: true}}
				if got, err := DecodeRow(rt, slot, sent.EncodeRow(rt)); err != nil || !reflect.DeepEqual(got, sent) {
					t.Errorf("sent %+v, got %+v and error %v", sent, got, err)
				}
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	rt := market(f)
	row := Evaluation{Moment: OfRow(rt.Catalog(), prices, 0, protocol.At(5), ShareBasis{}, Clock{})}
	f.Add(row.EncodeRow(rt))
	f.Add(Step{at: 7, known: noLimit, stepEnd: 9, period: Period{Given: true, First: 1, Until: 8}}.Encode())
	f.Fuzz(func(t *testing.T, encoded string) {
		if step, err := DecodeStep(encoded); err == nil {
			if again, err := DecodeStep(step.Encode()); err != nil || again != step {
				t.Errorf("%+v became %+v, with error %v", step, again, err)
			}
		}
		if row, err := DecodeRow(rt, prices, encoded); err == nil {
			if again, err := DecodeRow(rt, prices, row.EncodeRow(rt)); err != nil || !reflect.DeepEqual(again, row) {
				t.Errorf("%+v became %+v, with error %v", row, again, err)
			}
		}
	})
}
