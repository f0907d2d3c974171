package main

import (
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

// clockOffset is the number of seconds that wrongclock_amd64.s adds to the wall clock.
var clockOffset int64

// replaceClock makes the runtime read its clocks through wrongclock_amd64.s instead of the vDSO.
func replaceClock()

// init makes the wall clock of this process follow the offset in the file $CLOCK_OFFSET_FILE. The
// monotonic clock stays right, as it does when the time of a host is set.
func init() {
	path := os.Getenv("CLOCK_OFFSET_FILE")
	if path == "" {
		return
	}
	follow := func() {
		text, _ := os.ReadFile(path) // the test may not have written it yet
		if seconds, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			atomic.StoreInt64(&clockOffset, seconds)
		}
	}
	follow()
	replaceClock()
	go func() {
		for range time.Tick(250 * time.Millisecond) {
			follow()
		}
	}()
}
