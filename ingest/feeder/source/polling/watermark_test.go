package polling

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// busySource has a transaction that has been open for two hours, at one o'clock UTC.
type busySource struct{ source.Source }

var oneOClock = time.Date(2024, 5, 2, 1, 0, 0, 0, time.UTC)

func (busySource) Clock(context.Context) (*source.Clock, error) {
	return &source.Clock{Now: oneOClock.Unix()}, nil
}

func (busySource) Transactions(context.Context) (source.Transactions, error) {
	return source.Transactions{Open: []source.Transaction{{Began: oneOClock.Add(-2 * time.Hour).Unix()}}}, nil
}

func TestAWatermarkStaysBeforeAnOpenTransaction(t *testing.T) {
	for _, c := range []struct {
		what      string
		mark      watermark
		row, want string
	}{
		{"an instant", watermark{kind: sqldb.Instant}, "2024-05-02T00:30:00Z", "2024-05-01T22:59:59"},
		{"an earlier row", watermark{kind: sqldb.Instant}, "2024-05-01T20:00:00Z", "2024-05-01T20:00:00"},
		{"beyond compare", watermark{kind: sqldb.Instant, longest: 3600}, "2024-05-02T00:30:00Z", "2024-05-01T22:59:59"},
		{"a date", watermark{kind: sqldb.Local}, "2024-05-02", "2024-05-01"},
		{"a local time", watermark{kind: sqldb.Local, zone: time.FixedZone("", 9*3600)},
			"2024-05-02T09:30:00", "2024-05-02T07:59:59"},
		{"an integer", watermark{kind: sqldb.Decimal}, "9000000000", "9000000000"},
	} {
		w := &c.mark
		w.now, w.ceiling = math.MaxInt64, math.MaxInt64
		if _, err := w.readClock(t.Context(), busySource{}); err != nil {
			t.Fatal(err)
		}
		err := w.observe(&dataset.Row{Fields: [][]byte{[]byte(c.row)}})
		if want, _ := w.parse(c.want); err != nil || w.value != want {
			t.Errorf("%s: the watermark is %s, want %s: %v", c.what, time.Unix(w.value, 0).UTC(), c.want, err)
		}
	}
}

func TestTheHorizonPrecedesEveryTransaction(t *testing.T) {
	type open = []source.Transaction
	h := newHorizon(50, 400)
	for i, reading := range []struct {
		what string
		open open
		want int64
	}{
		{"an undated transaction of the first reading", open{{ID: "a"}}, 50},
		{"a second one beside it", open{{ID: "a"}, {ID: "b"}}, 50},
		{"the second one alone", open{{ID: "b"}}, 100},
		{"that one once it is prepared", open{{ID: "p", Began: 390, Successor: true}}, 100},
		{"a second successor beside it", open{{ID: "p", Began: 390, Successor: true}, {ID: "q", Began: 490, Successor: true}}, 100},
		{"the second successor alone", open{{ID: "q", Began: 490, Successor: true}}, 400},
		{"a statement that waits", open{{Began: 610}}, 610},
		{"its transaction", open{{ID: "r", Began: 790, Successor: true}}, 610},
		{"an idle source", nil, 900},
		{"an old transaction that has begun to write", open{{ID: "s", Began: 20, Successor: true}}, 20},
		{"the first transaction of a script", open{{ID: "c", Process: "7"}}, 1000},
		{"its second transaction", open{{ID: "d", Process: "7"}}, 1000},
		{"the moment before its third", nil, 1000},
		{"its third transaction", open{{ID: "e", Process: "7"}}, 1000},
		{"its fourth transaction", open{{ID: "f", Process: "7"}}, 1000},
		{"a process that stays busy beyond the limit", open{{ID: "g", Process: "7"}}, 1100},
		{"the first reading without that process", nil, 1100},
		{"the second such reading", nil, 1800},
		{"a later transaction of that process", open{{ID: "h", Process: "7"}}, 1800},
	} {
		if got := h.advance(int64(100*(i+1)), reading.open); got != reading.want {
			t.Errorf("%s: the horizon is %d, want %d", reading.what, got, reading.want)
		}
	}
}
