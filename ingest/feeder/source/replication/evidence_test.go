package replication

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
)

func TestAStreamIsCurrentAsOfTheNewestReadingThatItHasReached(t *testing.T) {
	local := func(second int64) time.Time { return time.Unix(1000+second, 0) }
	remote := func(second int64) time.Time { return local(second).Add(time.Hour) }
	for name, c := range map[string]struct {
		flushed []pglogrepl.LSN // in the seconds 0, 1 and so on
		sender  string
		applied progress
		want    time.Time
	}{
		"idle":                  {[]pglogrepl.LSN{10, 10, 10}, "", progress{position: 10}, local(2)},
		"between readings":      {[]pglogrepl.LSN{10, 20, 30}, "", progress{position: 29}, local(1)},
		"only keepalives":       {[]pglogrepl.LSN{10, 10}, waitsForLog, progress{position: 9, keepalive: remote(5)}, time.Time{}},
		"backlog":               {[]pglogrepl.LSN{10}, "", progress{position: 5, commit: remote(-60)}, local(-60)},
		"clock stepped back":    {[]pglogrepl.LSN{10}, "", progress{position: 5, commit: remote(60)}, time.Time{}},
		"partial record":        {[]pglogrepl.LSN{8192, 8192}, waitsForLog, progress{position: 8100, keepalive: remote(2)}, local(1)},
		"partial, just flushed": {[]pglogrepl.LSN{8192}, waitsForLog, progress{position: 8100, keepalive: remote(2)}, time.Time{}},
		"partial, sender hangs": {[]pglogrepl.LSN{8192, 8192}, waitsForLog, progress{position: 8100, keepalive: remote(0)}, time.Time{}},
		"partial, standby down": {[]pglogrepl.LSN{8192, 8192}, "waitforstandbyconfirmation", progress{keepalive: remote(2)}, time.Time{}},
	} {
		var r readings
		for i, flushed := range c.flushed {
			r.add(reading{at: local(int64(i)), clock: remote(int64(i)), flushed: flushed, pageEnd: flushed == 8192, sender: c.sender})
		}
		if got := r.reach(&c.applied); !got.Equal(c.want) {
			t.Errorf("%s: current as of %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyAnIdleSenderMustReply(t *testing.T) {
	for sender, hangs := range map[string]bool{waitsForLog: true, waitsForSocket: true, "": false, "reorderbufferwrite": false} {
		synctest.Test(t, func(t *testing.T) {
			var e evidence
			for i := range 2 * maxReadings {
				e.readings.add(reading{at: time.Now(), flushed: pglogrepl.LSN(i), sender: sender})
				_, err := e.needsKeepalive()
				if silent := time.Duration(i) * proveInterval; errors.Is(err, fault.ErrUnreachable) != (hangs && silent >= hungAfter) {
					t.Fatalf("%q after %s: %v", sender, silent, err)
				}
				time.Sleep(proveInterval)
			}
			if n := len(e.readings.pending); n > maxReadings {
				t.Errorf("%d readings are kept", n)
			}
		})
	}
}
