package allocs

import "testing"

var kept []byte

func TestWhatEachCallAllocatesIsCounted(t *testing.T) {
	if n := PerRun(10, func() { kept = make([]byte, 64) }); n != 1 {
		t.Errorf("%v allocations, want 1", n)
	}
}

func TestWhatOneCallAllocatesIsNotCounted(t *testing.T) {
	calls := 0
	n := PerRun(10, func() {
		if calls++; calls == 5 {
			for range 1_000 {
				kept = make([]byte, 64)
			}
		}
	})
	if n != 0 {
		t.Errorf("%v allocations, want none", n)
	}
}
