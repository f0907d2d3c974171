package render

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// randomRanking is a ranking of some of the subjects by some of the names, whose figures come from
// a small stock, so that they are met again and change between two answers too.
func randomRanking(rnd *rand.Rand, market []*protocol.Subject, names []string, stock int) *protocol.Result {
	r := &protocol.Result{}
	for _, c := range rnd.Perm(len(names))[:1+rnd.IntN(len(names))] {
		r.IDs = append(r.IDs, names[c])
	}
	for range rnd.IntN(6) {
		i := rnd.IntN(len(market))
		r.Subjects, r.Ordinals = append(r.Subjects, market[i]), append(r.Ordinals, uint32(i/2)) // as of two versions
	}
	if rnd.IntN(4) == 0 {
		r.Ordinals = nil
	}
	for range len(r.IDs) * len(r.Subjects) {
		v := float64(rnd.IntN(stock)) / 8
		if rnd.IntN(10) == 0 {
			v = protocol.Missing
		}
		r.Values = append(r.Values, v)
	}
	return r
}

func randomMarket(n int) (market []*protocol.Subject) {
	for i := range n {
		market = append(market, &protocol.Subject{Key: fmt.Sprintf("33:%d", i), Name: fmt.Sprintf("\"%d\"", i)})
	}
	return market
}

// A tiny memo, whose places collide, answers as none does, while figures change, go missing and
// outnumber what is kept.
func TestFigureMemoRankings(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 3))
	market, names := randomMarket(12), []string{"a", "b", "c", "d", "e"}
	for _, stock := range []int{2, 30, 1000} {
		with, without := Labels{memo: NewMemo(4)}, Labels{}
		for range 3_000 {
			r := randomRanking(rnd, market, names, stock)
			if got, want := string(AppendSnapshot(nil, r, &with)), string(AppendSnapshot(nil, r, &without)); got != want {
				t.Fatalf("with a memo: %s\nwithout:     %s", got, want)
			}
		}
		kept := 0
		for i := range with.memo.figures.pairs {
			for j := range with.memo.figures.pairs[i].kept {
				if k := with.memo.figures.pairs[i].kept[j].Load(); k != nil && len(k.figures()) > 1 {
					kept++
				}
			}
		}
		if kept == 0 {
			t.Error("nothing was kept: this says nothing")
		}
	}
}

func TestFigureMemoAllocations(t *testing.T) {
	rnd := rand.New(rand.NewPCG(4, 4))
	l := Labels{memo: NewMemo(64)}
	r := randomRanking(rnd, randomMarket(1), []string{"a", "b", "c"}, 50)
	for len(r.Subjects) == 0 {
		r = randomRanking(rnd, randomMarket(1), []string{"a", "b", "c"}, 50)
	}
	var out []byte
	for range 4 {
		out = AppendSnapshot(out[:0], r, &l)
	}
	if n := allocs.PerRun(100, func() { out = AppendSnapshot(out[:0], r, &l) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestFigureMemoAllocatesOneTableForATick(t *testing.T) {
	r := &protocol.Result{Subjects: randomMarket(1), IDs: []string{"open", "close", "change"}, Values: []float64{9.5, 10.25, 0.01}}
	l := Labels{memo: NewMemo(64)}
	var out []byte
	tick := func() {
		r.Values[1], r.Values[2] = r.Values[1]+0.25, r.Values[2]+0.01
		for range 3 {
			out = AppendSnapshot(out[:0], r, &l)
		}
	}
	tick()
	if n := allocs.PerRun(100, tick); n > 1 {
		t.Errorf("%v allocations for a tick and three responses, want 1", n)
	}
	if want := AppendSnapshot(nil, r, new(Labels)); string(out) != string(want) {
		t.Errorf("got %s, want %s", out, want)
	}
}

func TestFigureMemoKeepsThePlacesOfAMarketInFewCacheLines(t *testing.T) {
	const subjects, pairsOfLine = 5_000, 4
	f, market, lines := newFigureMemo(1<<16), make([]protocol.Subject, subjects), map[uint64]bool{}
	for i := range market {
		lines[f.pairByAddress(&market[i])/pairsOfLine] = true
	}
	if least := subjects / pairsOfLine; len(lines) < least*2/3 || len(lines) > least*4/3 {
		t.Errorf("the places of %d subjects are in %d cache lines, want about %d", subjects, len(lines), least)
	}
}

func TestFigureMemoKeepsEverySubjectOfAMarketThatHasOrdinals(t *testing.T) {
	const subjects = 256
	l := Labels{memo: NewMemo(2 * subjects)}
	r := &protocol.Result{IDs: []string{"a"}, Subjects: randomMarket(subjects), Values: make([]float64, subjects)}
	for i := range uint32(subjects) {
		r.Ordinals = append(r.Ordinals, i)
	}
	for range 2 {
		AppendSnapshot(nil, r, &l)
	}
	for row, k := range l.memo.figures.guess(nil, r, 0) {
		if k == nil || k.subject != r.Subjects[row] {
			t.Fatalf("subject %d is not in its first place", row)
		}
	}
}

// For the race detector.
func TestFigureMemoConcurrency(t *testing.T) {
	m, market := NewMemo(4), randomMarket(8)
	var wg sync.WaitGroup
	for g := range uint64(4) {
		wg.Go(func() {
			rnd := rand.New(rand.NewPCG(g, 9))
			with, without := Labels{memo: m}, Labels{}
			for range 1_000 {
				r := randomRanking(rnd, market, []string{"a", "b"}, 20)
				if got, want := string(AppendSnapshot(nil, r, &with)), string(AppendSnapshot(nil, r, &without)); got != want {
					t.Errorf("with a memo: %s\nwithout:     %s", got, want)
					return
				}
			}
		})
	}
	wg.Wait()
}
