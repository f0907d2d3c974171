package hugepage

import (
	"runtime"
	"slices"
	"testing"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

// owner has an array of a pool, with its own number in every word.
type owner struct{ words []uint32 }

func own(p *Pool, number uint32, n int) *owner {
	o := new(owner)
	o.words = Get(p, o, n)
	for i := range o.words {
		o.words[i] = number
	}
	return o
}

func TestArraysOfAPoolStayTheirOwnersWhileOthersComeAndGo(t *testing.T) {
	var p Pool
	kept := map[uint32]*owner{}
	for number := range uint32(600) {
		n := []int{1, 1_023, 1_024, 9_000, MaxPooled}[number/40%5]
		o := own(&p, number, n)
		if at := uintptr(unsafe.Pointer(&o.words[0])); len(o.words) != n || cap(o.words) != n || at%lineBytes != 0 {
			t.Fatalf("%d words with room for %d at %#x, want %d at a cache line", len(o.words), cap(o.words), at, n)
		}
		if number%3 == 0 {
			kept[number] = o
		}
		if number%10 == 0 {
			runtime.GC()
		}
	}
	for number, o := range kept {
		if slices.ContainsFunc(o.words, func(w uint32) bool { return w != number }) {
			t.Errorf("the array of owner %d was given to another", number)
		}
	}
}

func TestAnArrayGoesBackToItsPoolWithItsOwner(t *testing.T) {
	var p Pool
	first := &own(&p, 1, 1_000).words[0]
	wait.Until(t, "the array of an owner that is gone", func() bool {
		runtime.GC()
		p.mu.Lock()
		defer p.mu.Unlock()
		return slices.ContainsFunc(p.list.free, func(words []uint32) bool { return &words[0] == first })
	})
}
