package rank

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// BenchmarkRank orders 50 candidates, the kernel of scenario 3, in new random order each time.
func BenchmarkRank(b *testing.B) {
	rnd := rand.New(rand.NewPCG(1, 2))
	const sets = 1024
	var input [sets][50]Item
	for i := range input {
		for j := range input[i] {
			input[i][j] = Item{Key: rnd.Uint64(), Number: uint32(j), Place: uint32(j)}
		}
	}
	run := func(name string, rank func(items []Item)) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			var work [50]Item
			for i := 0; b.Loop(); i++ {
				work = input[i%sets]
				rank(work[:])
			}
		})
	}
	s := new(Sorter)
	run("small", func(items []Item) { s.sortSmall(items, 20) })
	run("radix", func(items []Item) { s.Sort(items) })
	run("sortfunc", func(items []Item) { slices.SortFunc(items, compareItems) })
}

// BenchmarkSort orders the values of a table.
func BenchmarkSort(b *testing.B) {
	for _, n := range []int{MaxList + 1, 5_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			rnd, s := rand.New(rand.NewPCG(1, 2)), new(Sorter)
			items, work := make([]Item, n), make([]Item, n)
			for i := range items {
				items[i] = Item{Key: Ascending.OfValue(rnd.Float64() * 1e9), Number: uint32(i), Place: uint32(i)}
			}
			for b.Loop() {
				copy(work, items)
				s.Sort(work)
			}
		})
	}
}

// BenchmarkByRank orders 50 random subjects of a market by the ranks of one of six columns, in
// either direction, and returns any page of 20.
func BenchmarkByRank(b *testing.B) {
	for _, subjects := range []int{5_000, maxHalved, 100_000} {
		b.Run(fmt.Sprint(subjects), func(b *testing.B) {
			rnd := rand.New(rand.NewPCG(1, 2))
			columns := make([]*Ranks, 6)
			for i := range columns {
				order := make([]Item, subjects)
				for j, n := range rnd.Perm(subjects) {
					order[j] = Item{Key: uint64(j) << 32, Number: uint32(n)}
				}
				columns[i] = NewRanks(order, subjects)
			}
			var lists [1024][]uint32
			for i := range lists {
				for _, n := range rnd.Perm(subjects)[:50] {
					lists[i] = append(lists[i], uint32(n))
				}
			}
			s, page := new(Sorter), make([]uint32, MaxList)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if _, _, ok := s.ByRank(page, lists[i%len(lists)], columns[i%len(columns)], i%7 < 3, Page{Offset: i % 31, Limit: 20}, nil); !ok {
					b.Fatal("no page")
				}
			}
		})
	}
}

// BenchmarkMove gives a subject new ranks in 200 columns of 5,000 subjects, in all at a time and in
// one.
func BenchmarkMove(b *testing.B) {
	const subjects, width = 5_000, 200
	rnd := rand.New(rand.NewPCG(1, 2))
	columns := make([]Moved, width)
	for i := range columns {
		order := make([]Item, subjects)
		for j, n := range rnd.Perm(subjects) {
			order[j] = Item{Key: uint64(j) << 40, Number: uint32(n)}
		}
		columns[i] = Moved{Ranks: NewRanks(order, subjects), Reported: true}
	}
	for _, each := range []int{1, width} {
		b.Run(fmt.Sprintf("%d together", each), func(b *testing.B) {
			for b.Loop() {
				for i := range columns {
					columns[i].Key = rnd.Uint64N(subjects << 40)
				}
				number := rnd.Uint32N(subjects)
				for from := 0; from < width; from += each {
					Move(number, columns[from:from+each])
				}
			}
		})
	}
}
