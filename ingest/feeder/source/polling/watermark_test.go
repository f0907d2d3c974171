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

func (busySource) Transactions(_ context.Context, limit time.Duration) (source.Transactions, error) {
	if limit < 2*time.Hour {
		return source.Transactions{}, nil
	}
	return source.Transactions{Oldest: oneOClock.Add(-2 * time.Hour).Unix()}, nil
}

func TestAWatermarkStaysBeforeAnOpenTransaction(t *testing.T) {
	for _, c := range []struct {
		what      string
		mark      watermark
		row, want string
	}{
		{"an instant", watermark{kind: sqldb.Instant, patience: 3 * time.Hour}, "2024-05-02T00:30:00Z", "2024-05-01T22:59:59"},
		{"an earlier row", watermark{kind: sqldb.Instant, patience: 3 * time.Hour}, "2024-05-01T20:00:00Z", "2024-05-01T20:00:00"},
		{"beyond compare", watermark{kind: sqldb.Instant, patience: time.Hour}, "2024-05-02T00:30:00Z", "2024-05-02T00:30:00"},
		{"a date", watermark{kind: sqldb.Local, patience: 3 * time.Hour}, "2024-05-02", "2024-05-01"},
		{"a local time", watermark{kind: sqldb.Local, zone: time.FixedZone("", 9*3600), patience: 3 * time.Hour},
			"2024-05-02T09:30:00", "2024-05-02T07:59:59"},
		{"an integer", watermark{kind: sqldb.Decimal, patience: 3 * time.Hour}, "9000000000", "9000000000"},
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
