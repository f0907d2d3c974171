package render

import (
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestMemoEqualsPrinted asks a tiny memo, whose places collide all the time, several times for
// each.
func TestMemoEqualsPrinted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := NewMemo(2)
		var subjects []*protocol.Subject
		for _, name := range rapid.SliceOf(rapid.String()).Draw(t, "names") {
			subjects = append(subjects, &protocol.Subject{Key: "33:1", Name: name})
		}
		for range 4 {
			for _, s := range subjects {
				if got, want := string(m.appendSubject(nil, s)), string(appendSubject(nil, s)); got != want {
					t.Fatalf("%+v is printed as %s, want %s", s, got, want)
				}
			}
		}
	})
}

func TestMemoKeepsRepeatedSubjects(t *testing.T) {
	m, market := NewMemo(1<<14), randomMarket(100)
	keptAfterAPass := func() (n int) {
		for _, s := range market {
			m.appendSubject(nil, s)
		}
		for i := range m.subjects {
			if m.subjects[i].kept.Load() != nil {
				n++
			}
		}
		return n
	}
	if n := keptAfterAPass(); n != 0 {
		t.Errorf("%d subjects are kept that were asked for once", n)
	}
	if n := keptAfterAPass(); n < 80 {
		t.Errorf("%d of 100 subjects are kept that were asked for twice", n)
	}
}

// TestMemoConcurrency is for the race detector.
func TestMemoConcurrency(t *testing.T) {
	m, market := NewMemo(4), randomMarket(17)
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for i := range 2_000 {
				s := market[i/3%len(market)]
				if got, want := string(m.appendSubject(nil, s)), string(appendSubject(nil, s)); got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			}
		})
	}
	wg.Wait()
}
