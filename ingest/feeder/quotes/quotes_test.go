package quotes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const day, hour = protocol.SecondsPerDay, 3600

func zone(t *testing.T, name string) marketzone.Zone {
	z, err := marketzone.Load(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

func TestTail(t *testing.T) {
	tail, clock := &Tail{Whole: true}, &Clock{Zone: zone(t, "America/New_York"), Now: 20 * day}
	quote := func(at, price float64) []Quote {
		q, err := clock.Date(Row{Values: []float64{at, price}})
		if err != nil {
			t.Fatal(err)
		}
		return tail.PutQuote(q, clock)
	}
	check := func(what string, writes []Quote, want string) {
		t.Helper()
		var got []string
		for _, w := range writes {
			if w.Values == nil {
				got = append(got, fmt.Sprint(-w.Day/day))
			} else {
				got = append(got, fmt.Sprint(w.Day/day, "=", w.Values[1]))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
	check("a bar", tail.PutBar(9*day, nil, true), "")
	check("an evening quote of the bar's day", quote(10*day, 1), "")
	check("the next day", quote(10*day+15*hour, 2), "10=2")
	check("a tick removes nothing", quote(10*day+16*hour, 3), "10=3")
	check("no change", quote(10*day+16*hour, 3), "")
	check("another day", quote(11*day+16*hour, 4), "11=4")
	clock.Zone = zone(t, "Asia/Tokyo")
	check("a new zone", quote(11*day+16*hour, 4), "-10 -11 11=3 12=4")
	check("a later bar", tail.PutBar(12*day, nil, true), "-11")
	tail.RemoveBar(12 * day)
	check("without that bar", quote(11*day+16*hour, 4), "12=4")
	check("the future", quote(20*day+hour, 5), "20=5")
	check("its correction", quote(19*day, 6), "-20 19=6")
	check("an earlier day", quote(18*day, 7), "18=7")
	for _, c := range []struct {
		what     string
		quote    Quote
		disputes bool
	}{
		{"the newest day", Quote{19 * day, []float64{19 * day, 1}}, false},
		{"an earlier day", Quote{18 * day, []float64{18 * day, 1}}, true},
		{"the day of the newest bar", Quote{9 * day, []float64{9 * day, 1}}, true},
		{"a day before that bar", Quote{8 * day, []float64{8 * day, 1}}, false},
		{"a quote without a number", Quote{18 * day, []float64{18 * day, protocol.Missing}}, false},
	} {
		if tail.Disputes(c.quote) != c.disputes {
			t.Errorf("%s: Disputes is %t", c.what, !c.disputes)
		}
	}
	check("a retraction", tail.RemoveQuotes(func(q Quote) bool { return q.Day > 12*day }), "-19 -18")
	if _, err := clock.Date(Row{Values: []float64{21 * day}}); err == nil {
		t.Error("a day that has not begun is accepted")
	}
}

func TestTimes(t *testing.T) {
	york := zone(t, "America/New_York")
	for _, c := range []struct {
		text      string
		typ       cells.Type
		clock     Clock
		time, day int64
	}{
		{"1970-01-03T00:00:00-00:00", cells.Instant, Clock{}, 2 * day, day},
		{"172800.5", cells.Number, Clock{}, 2 * day, day},
		{"1970-01-03", cells.Local, Clock{Wall: zone(t, "UTC")}, 2 * day, day},
		{"1970-01-03T01:00:00", cells.Local, Clock{Local: true}, 2*day + 6*hour, 2 * day},
	} {
		c.clock.Zone, c.clock.Now = york, 9*day
		q, err := c.clock.Date(ReadRow(make([]Column, 1), [][]byte{[]byte(c.text)}, []cells.Type{c.typ}))
		if err != nil || q.Time() != c.time || q.Day != c.day {
			t.Errorf("%s: %v, %v", c.text, q, err)
		}
	}
	for _, text := range []string{"", "1700000000000", "-1"} {
		if r := ReadRow(make([]Column, 2), [][]byte{[]byte(text), []byte("1")}, []cells.Type{cells.Number, cells.Number}); r.Bad == "" {
			t.Errorf("the time %q gives %v", text, r)
		}
	}
}

func TestInvalidOptions(t *testing.T) {
	for want, o := range map[string]Options{
		"need the key quotes": {Time: "at"},
		"needs quote-time":    {From: "q", Columns: "a"},
		"needs quote-columns": {From: "q", Time: "at"},
		"neither COLUMN":      {From: "q", Time: "at", Columns: "a="},
		"close twice":         {From: "q", Time: "at", Columns: "last=close, close"},
		"IANA":                {From: "q", Time: "at", Columns: "a", TimeZone: "Mars"},
	} {
		if _, err := o.Parse(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %s", o, err, want)
		}
	}
}

func TestNews(t *testing.T) {
	const usual = "last_price=close, day_volume, bid"
	missing := protocol.Missing
	for _, c := range []struct {
		what, columns         string
		quote, previous, last []float64
		repeats               bool
	}{
		{"another bid", usual, []float64{2, 10, 500, 9}, []float64{1, 10, 500, 8}, nil, true},
		{"another price", usual, []float64{2, 11, 500, 9}, []float64{1, 10, 500, 9}, nil, false},
		{"a trade at the same price", usual, []float64{2, 10, 3, 9}, []float64{1, 10, 500, 9}, nil, false},
		{"a volume that was reset", usual, []float64{2, 10, 0, 9}, []float64{1, 10, 500, 9}, nil, true},
		{"a bar with late trades", usual, []float64{2, 10, 500, 9}, []float64{missing, 10, 510, missing}, []float64{1, 10, 500, 9}, true},
		{"a bar without a price", usual, []float64{2, 10, 0, 9}, []float64{missing, missing, 0, missing}, nil, false},
		{"a first report", usual, []float64{2, 10, 0, 9}, nil, nil, false},
		{"the same mid and spread", "mid, spread", []float64{2, 10, 1}, []float64{1, 10, 1}, nil, true},
		{"another spread", "mid, spread", []float64{2, 10, 2}, []float64{1, 10, 1}, nil, false},
	} {
		columns, err := (&Options{From: "q", Time: "at", Columns: c.columns}).Parse()
		if err != nil || NewsOf(columns).Repeats(c.quote, c.previous, c.last) != c.repeats {
			t.Errorf("%s: Repeats is %t: %v", c.what, !c.repeats, err)
		}
	}
}

func TestStoredHoursKeepTheirMeaning(t *testing.T) {
	for stored, want := range map[StoredHours]Hours{{}: {Rule: AllHours}, {Rule: "all"}: {Rule: AllHours}, {"calendar", "1m"}: {AfterClose: "1m"}} {
		if got := stored.Hours(); got != want || want.Stored().Hours() != want {
			t.Errorf("%+v means %+v, want %+v", stored, got, want)
		}
	}
}
