package priority

import (
	"log"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBurstsGiveWayUnlessTheyTakeMostOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Bursts
		for i, c := range []struct {
			pause, work    time.Duration
			hasLoops, want bool
		}{
			{0, 50, true, true},
			{450, 300, true, true},
			{200, 100, true, false},
			{0, 100, true, false},
			{100, 50, true, true},
			{450, 50, false, false},
		} {
			time.Sleep(c.pause)
			began := time.Now()
			if got := b.run(func() { time.Sleep(c.work) }, c.hasLoops); got != c.want || time.Since(began) != c.work {
				t.Errorf("burst %d: gave way = %t after %v, want %t after %v", i, got, time.Since(began), c.want, c.work)
			}
		}
	})
}

func failingBurst() { panic("broken") }

func TestThePanicOfABurstReachesItsCaller(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	defer func() {
		if got := recover(); got != "broken" || !strings.Contains(logged.String(), "failingBurst") {
			t.Errorf("recovered %v and logged %q, want the value and the stack", got, logged.String())
		}
	}()
	runLowered(failingBurst)
}
