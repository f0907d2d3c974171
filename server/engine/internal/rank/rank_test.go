package rank

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestSortKeysOrderLikeNumbers compares sort keys with the order of floats, either way, with
// missing last.
func TestSortKeysOrderLikeNumbers(t *testing.T) {
	values := []float64{-math.MaxFloat64, -1, -math.SmallestNonzeroFloat64, 0, math.SmallestNonzeroFloat64, 1, 1.5, math.MaxFloat64}
	for _, d := range []Direction{Ascending, Descending} {
		for i, a := range values {
			if d.OfValue(a) >= d.OfValue(protocol.Missing) {
				t.Errorf("direction %x: missing does not sort after %v", d, a)
			}
			if got := d.Value(d.OfValue(a)); got != a {
				t.Errorf("direction %x: the sort key of %v is that of %v", d, a, got)
			}
			for j, b := range values {
				want := cmp.Compare(i, j)
				if d == Descending {
					want = -want
				}
				if got := cmp.Compare(d.OfValue(a), d.OfValue(b)); got != want {
					t.Errorf("direction %x: compare(%v, %v) = %d, want %d", d, a, b, got, want)
				}
			}
		}
	}
	if Ascending.OfValue(math.Copysign(0, -1)) != Ascending.OfValue(0) {
		t.Error("-0 does not equal 0")
	}
}

func drawItems(t *rapid.T) []Item {
	key := rapid.OneOf(rapid.Uint64Range(0, 40), rapid.Map(rapid.Uint64Range(0, 600), func(k uint64) uint64 { return k << 6 }),
		rapid.Uint64(), rapid.Just(uint64(Last)))
	keys := rapid.SliceOfN(key, 0, 300).Draw(t, "keys")
	items := make([]Item, len(keys))
	for i, k := range keys {
		items[i] = Item{Key: k, Number: uint32(i), Place: uint32(i)}
	}
	return items
}

// TestRankingEqualsSorting compares every way of ranking with a plain stable sort.
func TestRankingEqualsSorting(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		items := drawItems(t)
		p := Page{
			Offset: rapid.IntRange(0, 320).Draw(t, "offset"),
			Limit:  rapid.IntRange(1, 320).Draw(t, "limit"),
		}
		sorted := slices.Clone(items)
		slices.SortStableFunc(sorted, func(a, b Item) int { return cmp.Compare(a.Key, b.Key) })
		want := Cut(p, sorted)
		if got := new(Sorter).Sorted(slices.Clone(items), p); !slices.Equal(got, want) {
			t.Fatalf("Sorted = %v, want %v", got, want)
		}
		if got := Cut(p, new(Sorter).Sort(slices.Clone(items))); !slices.Equal(got, want) {
			t.Fatalf("Sort = %v, want %v", got, want)
		}
		key := func(number uint32) string { return fmt.Sprintf("%03d", number) }
		shuffled := rapid.Permutation(items).Draw(t, "shuffled")
		if got := new(Sorter).Unsorted(slices.Clone(shuffled), p, key); !slices.Equal(got, want) {
			t.Fatalf("Unsorted = %v, want %v", got, want)
		}
		if len(items) <= MaxList {
			checkList(t, shuffled, p, key, want)
		}
	})
}

// checkList compares List with the page of a plain sort.
func checkList(t *rapid.T, items []Item, p Page, key func(uint32) string, want []Item) {
	s := new(Sorter)
	for i, it := range items {
		s.Put(i, it.Number, it.Key)
	}
	page, ok := s.List(make([]uint32, 3), len(items), p, key)
	numbers := []uint32{}
	for _, it := range want {
		numbers = append(numbers, it.Number)
	}
	if !ok || !slices.Equal(page, numbers) {
		t.Fatalf("List = %v, %t, want %v", page, ok, numbers)
	}
}

func TestAListGivesUpOnASubjectThatIsOnThePageTwice(t *testing.T) {
	s := new(Sorter)
	for i, number := range []uint32{4, 7, 4, 9} {
		s.Put(i, number, uint64(number)<<20)
	}
	key := func(number uint32) string { return string(rune('a' + number)) }
	if page, ok := s.List(nil, 4, Page{Limit: 4}, key); ok {
		t.Errorf("List = %v, which has subject 4 twice", page)
	}
}

// market is subjects with sort keys: those without a report are not among keys.
type market struct {
	subjects int
	keys     map[uint32]uint64
}

// move is Move in one column.
func (r *Ranks) move(number uint32, key uint64, reported bool) {
	Move(number, []Moved{{r, key, reported}})
}

// rank returns the ranks of all subjects, whose numbers are in the order of their keys.
func (m *market) rank() *Ranks {
	var order []Item
	for n, key := range m.keys {
		order = append(order, Item{Key: key, Number: n, Place: n})
	}
	slices.SortFunc(order, compareItems)
	return NewRanks(order, m.subjects)
}

// compare returns the comparison of two subjects that orders a page, in either direction.
func (m *market) compare(reversed bool) func(a, b uint32) int {
	direction := Ascending
	if reversed {
		direction = Descending
	}
	return func(a, b uint32) int {
		return cmp.Or(cmp.Compare(direction.Of(m.keys[a]), direction.Of(m.keys[b])), cmp.Compare(a, b))
	}
}

// page returns the page of a list, in either direction, and how many different subjects have a
// report.
func (m *market) page(numbers []uint32, reversed bool, p Page) (page []uint32, n int) {
	page = slices.DeleteFunc(slices.Clone(numbers), func(n uint32) bool { _, ok := m.keys[n]; return !ok })
	slices.SortFunc(page, m.compare(reversed))
	page = slices.Compact(page)
	return Cut(p, page), len(page)
}

// TestRanksOrderAListAsSortingDoes compares ByRank with a plain sort, for small markets and large
// ones, and with subjects that are listed twice, have no report, or an unknown rank. Subjects get
// other values meanwhile.
func TestRanksOrderAListAsSortingDoes(t *testing.T) {
	s := new(Sorter)
	rapid.Check(t, func(t *rapid.T) {
		m := market{subjects: rapid.SampledFrom([]int{1, 60, 61, 5_000, maxHalved, maxHalved + 1, 20_000}).Draw(t, "subjects"),
			keys: map[uint32]uint64{}}
		rnd := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		value := func() uint64 {
			if rnd.IntN(20) == 0 {
				return Last
			}
			return rnd.Uint64() >> 1 // two are equal hardly ever
		}
		for n := range uint32(m.subjects) {
			if rnd.IntN(9) > 0 {
				m.keys[n] = value()
			}
		}
		ranks := m.rank()
		moved := rapid.IntRange(0, 3).Draw(t, "moved") * m.subjects / 50
		for range moved {
			n := uint32(rnd.IntN(m.subjects))
			delete(m.keys, n)
			if rnd.IntN(9) > 0 {
				m.keys[n] = value()
			}
			key, reported := m.keys[n]
			ranks.move(n, key, reported)
		}
		refused := 0
		for range 20 {
			numbers := make([]uint32, rnd.IntN(MaxList+1))
			for i := range numbers {
				numbers[i] = uint32(rnd.IntN(m.subjects))
			}
			if rnd.IntN(2) == 0 { // as nearly all lists are
				numbers = slices.DeleteFunc(numbers[:len(numbers)/4], func(n uint32) bool { _, ok := m.keys[n]; return !ok })
				slices.Sort(numbers)
				numbers = slices.Compact(numbers)
			}
			p, reversed := Page{Offset: rnd.IntN(60), Limit: 1 + rnd.IntN(60)}, !ranks.Ties() && rnd.IntN(2) == 0
			want, all := m.page(numbers, reversed, p)
			page, n, ok := s.ByRank(make([]uint32, 3), numbers, ranks, reversed, p, m.compare(reversed))
			twice := all < len(numbers)
			if !ok {
				if refused++; moved == 0 && !twice {
					t.Fatalf("%d different subjects are not ranked", len(numbers))
				}
				continue
			}
			exact := !twice || p.Offset < n && n <= p.Offset+p.Limit // else more rows follow, or none is on the page
			if !slices.Equal(page, want) || n != all && exact {
				t.Fatalf("the page is %v of %d, want %v of %d", page, n, want, all)
			}
			if len(numbers) > 0 {
				if _, _, ok := s.ByRank(nil, append(numbers[1:], uint32(m.subjects)), ranks, reversed, p, nil); ok {
					t.Fatal("a list with a subject beyond the ranks is ranked")
				}
			}
		}
	})
}

// TestPlacesAreTheSameInAnyInstructions compares the places that this processor's instructions find
// with those of the portable form.
func TestPlacesAreTheSameInAnyInstructions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := market{subjects: rapid.IntRange(1, maxHalved).Draw(t, "subjects"), keys: map[uint32]uint64{}}
		rnd := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		for n := range uint32(m.subjects) {
			m.keys[n] = rnd.Uint64() >> 1
			if rnd.IntN(9) == 0 {
				m.keys[n] = Last
			}
		}
		r := m.rank()
		if rapid.Bool().Draw(t, "one without a report") {
			r.move(uint32(rnd.IntN(m.subjects)), 0, false)
		}
		list := make([]uint32, 0, MaxList)
		for _, n := range rnd.Perm(m.subjects)[:min(m.subjects, rnd.IntN(MaxList+1))] {
			list = append(list, uint32(n))
		}
		if len(list) > 0 && rnd.IntN(4) == 0 {
			r.move(list[rnd.IntN(len(list))], Last, rnd.IntN(2) == 0) // Unknown or Unranked
		}
		if len(list) > 0 {
			for range rapid.IntRange(0, 5).Draw(t, "equal ranks") {
				list[rnd.IntN(len(list))] = list[rnd.IntN(len(list))]
			}
		}
		if rnd.IntN(9) == 0 {
			list = append(list[:len(list)/2], uint32(m.subjects)) // it has no entry
		}
		var fast, portable rankMap
		turn := uint32(rnd.IntN(2)) * r.turn()
		got, want := fast.place(list, r, turn), portable.placePortable(list, r, turn)
		if !got && !want {
			return
		}
		if n := len(list); got != want || !slices.Equal(fast.places[:n], portable.places[:n]) {
			t.Fatalf("%d of %d subjects, turn %d: %v (%t), want %v (%t)", n, m.subjects, turn, fast.places[:n], got, portable.places[:n], want)
		}
	})
}

func TestAMovedSubjectIsRankedUnlessItsPlaceIsNotClear(t *testing.T) {
	m := market{subjects: 7, keys: map[uint32]uint64{0: 10 << 32, 1: 20 << 32, 2: 30 << 32, 3: 40 << 32, 4: Last, 6: 40 << 32}}
	for _, c := range []struct {
		name     string
		to       uint64
		reported bool
		want     uint32 // there are 16 ranks for each subject
	}{
		{"before all", 5 << 32, true, 7},
		{"between two", 25 << 32, true, 2*16 + 7},
		{"closely behind one", 20<<32 + 1, true, 2*16 - 1},
		{"closely before one", 29 << 32, true, 2*16 + 13},
		{"behind all with a value", 50 << 32, true, 5 * 16},
		{"beside an equal value", 30 << 32, true, 3*16 - 1},
		{"beside one that is nearly equal", 30<<32 + 1, true, 3*16 - 1},
		{"among equal values", 40 << 32, true, Unknown},
		{"without a value", Last, true, Unknown},
		{"without a report", 0, false, Unranked},
	} {
		ranks := m.rank()
		if ranks.move(1, c.to, c.reported); ranks.Of(1) != c.want {
			t.Errorf("%s: rank %#x, want %#x", c.name, ranks.Of(1), c.want)
		}
		if ranks.Of(0) != 15 || ranks.Of(2) != 3*16-1 || ranks.Of(5) != Unranked {
			t.Errorf("%s: the ranks of others have changed", c.name)
		}
	}
}

func TestSubjectsWithTheSameRankAreComparedWhereThePageShowsThem(t *testing.T) {
	m := market{subjects: 5, keys: map[uint32]uint64{0: 1000 << 32, 1: 2000 << 32, 2: 3000 << 32, 3: 4000 << 32, 4: 5000 << 32}}
	ranks, s := m.rank(), new(Sorter)
	for number, value := range map[uint32]uint64{0: 2510, 3: 2500, 4: 2505} {
		m.keys[number] = value << 32
		ranks.move(number, m.keys[number], true)
	}
	for _, c := range []struct {
		name       string
		list, want []uint32
		page       Page
		reversed   bool
		settled    bool
	}{
		{"one", []uint32{2, 0, 1}, []uint32{1, 0, 2}, Page{Limit: 9}, false, false},
		{"three", []uint32{2, 0, 3, 1, 4}, []uint32{1, 3, 4, 0, 2}, Page{Limit: 9}, false, true},
		{"three in the opposite direction", []uint32{2, 0, 3, 1, 4}, []uint32{2, 0, 4, 3, 1}, Page{Limit: 9}, true, true},
		{"one of three is on the page", []uint32{2, 0, 3, 1, 4}, []uint32{0, 2}, Page{Offset: 3, Limit: 9}, false, true},
		{"they follow the page", []uint32{2, 0, 3, 1, 4}, []uint32{1}, Page{Limit: 1}, false, false},
		{"they come before the page", []uint32{2, 0, 3, 1, 4}, []uint32{2}, Page{Offset: 4, Limit: 1}, false, false},
	} {
		page, n, ok := s.ByRank(nil, c.list, ranks, c.reversed, c.page, m.compare(c.reversed))
		if !ok || n != len(c.list) || !slices.Equal(page, c.want) || s.Settled() != c.settled {
			t.Errorf("%s: %v of %d (%t), settled: %t, want %v, %t", c.name, page, n, ok, s.Settled(), c.want, c.settled)
		}
	}
}

func TestTextsSortAsBytesAndTheEmptyOneLast(t *testing.T) {
	texts := []string{"b", "", "a", "B", "b", "市"}
	for _, c := range []struct {
		d    Direction
		want []uint32
	}{{Ascending, []uint32{3, 2, 0, 4, 5, 1}}, {Descending, []uint32{5, 0, 4, 2, 3, 1}}} {
		items := make([]Item, len(texts))
		for i := range items {
			items[i] = Item{Number: uint32(i), Place: uint32(i)}
		}
		c.d.Texts(items, texts)
		var got []uint32
		for _, it := range new(Sorter).Sorted(items, Page{Limit: len(items)}) {
			got = append(got, it.Number)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("direction %x: %v, want %v", c.d, got, c.want)
		}
	}
}
