package cells

import (
	"testing"
	"time"
)

func TestFirstDay(t *testing.T) {
	east, west := time.FixedZone("", 8*3600), time.FixedZone("", -5*3600)
	for _, c := range []struct {
		typ          Type
		text, layout string
		zone         *time.Location
	}{
		{text: "2024-04-01"}, {text: "20240401"}, {text: "20240401.0"}, {text: "2024-04"}, {text: "2024Q2"}, {text: "Apr 2024"},
		{text: "1-Apr-2024"}, {text: "2024-04-01T00:00:00+09:00"}, {text: "2024-04-01T19:30:00-05:00"}, {text: "2024-04-01 23:00:00"},
		{text: "2024-04-01 19:00:00", zone: west}, {text: "2024-04-01T00:00:00Z", zone: west}, {text: "2024-03-31T16:00:00Z", zone: east},
		{text: "01.04.24", layout: "DD.MM.YY"}, {text: "202404", layout: "YYYYMM"}, {text: "45383", layout: "days"},
		{text: "1711900800000", layout: "milliseconds", zone: east}, {typ: Number, text: "2.0240401e+07"},
		{typ: Local, text: "2024-04-01", layout: "DD.MM.YY"}, {typ: Instant, text: "2024-04-01T03:00:00+08:00"},
	} {
		l, err := ParseLayout(c.layout, Clock{Zone: c.zone})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := l.FirstDay(c.typ, c.text); err != nil || got != 1711929600 {
			t.Errorf("%s: %s (%d), %v", c.text, Day(got), got, err)
		}
	}
	for _, text := range []string{"2024-S1", "01/04/2024", "2024-02-30", "soon"} {
		if got, err := new(Layout).FirstDay(Text, text); err == nil {
			t.Errorf("%s is read as %s", text, Day(got))
		}
	}
}
