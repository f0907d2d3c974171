// Package wait lets tests wait for a condition instead of sleeping.
package wait

import (
	"testing"
	"time"
)

// limit is generous, since tests run on busy processors.
const limit = 20 * time.Second

// Until returns when a condition holds. It ends the test, naming what, if that takes over 20 s.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(limit); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", limit, what)
		}
	}
}

// Pause sleeps between two checks of a condition that has been awaited since began. It sleeps
// longer as the wait goes on, since the checks take processor time from what they wait for.
func Pause(began time.Time, shortest time.Duration) {
	time.Sleep(max(shortest, min(time.Since(began)/8, 100*time.Millisecond)))
}
