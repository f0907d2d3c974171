package compare

import (
	"context"
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestNewDatesNeverRepeat(t *testing.T) {
	seen := map[int64]bool{}
	var source dateSource
	for n := range int64(100_000) {
		span := []dateSpan{marketDates, periodDates}[n/7_000%2]
		seen[span.checkTime(n)] = true
		at, err := source.take(span)
		if err != nil || seen[at] || at/protocol.SecondsPerDay == span.at(source.next)/protocol.SecondsPerDay {
			t.Fatalf("request %d repeats a time, or shares its day with the next: %v", n, err)
		}
		seen[at] = true
		if pastScreen.at(n) != screenDay*protocol.SecondsPerDay {
			t.Fatalf("request %d of screen-past has another date", n)
		}
	}
	source.next = maxPasses * source.span.days
	if _, err := source.take(source.span); !errors.Is(err, errNoNewDate) {
		t.Errorf("after the last pass: %v", err)
	}
}

func TestCacheByDayFailsABenchmarkOfNewDates(t *testing.T) {
	for keySeconds, want := range map[int64]error{1: nil, protocol.SecondsPerDay: errCacheHit} {
		for _, admittedAt := range []int{1, 2} {
			uses, cached := map[int64]int{}, 100.0
			err := expectExactDates(t.Context(), func() (float64, error) { return cached, nil }, marketDates, func(_ context.Context, at int64) error {
				uses[at/keySeconds]++
				if uses[at/keySeconds] == admittedAt {
					cached++
				}
				return nil
			})
			if !errors.Is(err, want) {
				t.Errorf("keys of %d s, admitted at use %d: got %v, want %v", keySeconds, admittedAt, err, want)
			}
		}
	}
}

func TestOneCacheHitFailsAnUncachedBenchmark(t *testing.T) {
	for columns, want := range map[float64]error{0: nil, 1: errCacheHit, checkedScreens - 1: errCacheHit, checkedScreens: nil} {
		cached := 0.0
		err := expectMisses(t.Context(), func() (float64, error) { return cached, nil }, func(context.Context) error {
			cached = min(cached+1, columns)
			return nil
		})
		if !errors.Is(err, want) {
			t.Errorf("%v distinct columns: got %v, want %v", columns, err, want)
		}
	}
}
