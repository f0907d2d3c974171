package series

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// visible applies rules 4 and 28 of docs/internals/spec/semantics.md to the list of reports.
func (m *model) visible(f *Filter) (all []int) {
	for i, r := range m.want {
		hidden := !f.Passes(r.Report)
		for j, other := range m.want {
			if !hidden && !f.Superseded && other.Date == r.Date && f.Passes(other.Report) {
				hidden = j < i && other.Type() == r.Type() || f.Ranked && f.rank(other.Report) < f.rank(r.Report)
			}
		}
		if !hidden {
			all = append(all, i)
		}
	}
	return all
}

func visiblePositions(c Cursor, f *Filter, limit int) (all []int) {
	whole := c.All(0)
	for _, r := range whole.AppendVisible(nil, f, limit) {
		all = append(all, positions(int(r.From), int(r.To))...)
	}
	return all
}

func TestSkippingVersionsFindsTheVisibleReports(t *testing.T) {
	for seed := range uint64(400) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		m, types := newModel([]int{1, 4, 16, maxBlockRows}[seed%4]), []uint32{0, 1, 2, 63, 64}
		for len(m.Types) <= 64 {
			m.Types = append(m.Types, fmt.Sprint(len(m.Types)))
		}
		rnd.Shuffle(len(types), func(i, j int) { types[i], types[j] = types[j], types[i] })
		var edit Edit
		for range 1 + rnd.IntN(250) {
			id := ID{Date: 40 * rnd.Int64N(3), Declare: rnd.Int64N(100), Type: types[rnd.Uint64N(1+seed%3)]}
			if rnd.IntN(20) == 0 {
				id.Type, id.Declare = types[rnd.IntN(len(types))], []int64{NoDate, id.Declare}[rnd.IntN(2)]
			}
			edit.Puts = append(edit.Puts, Put{Report: id.Report()})
		}
		m.pager.Evict(Key{}, m.apply(Cursor{}, edit))
		c, err := m.reader.Load(Key{})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range []Filter{{}, {Superseded: true}, {NoTypes: true}, {Types: types[1:4]}, {Types: []uint32{types[3], types[0]}, Ranked: true}} {
			f.HasKnown, f.Known = rnd.IntN(2) == 0, rnd.Int64N(100)
			want, limit := m.visible(&f), 1+rnd.IntN(15)
			if got := visiblePositions(c, &f, limit); !slices.Equal(got, want[:min(limit, len(want))]) {
				t.Fatalf("seed %d, %+v: got %v, want %d of %v", seed, f, got, limit, want)
			}
			if got := c.Newest(&f, Earliest, Latest); got != append(want, -1)[0] {
				t.Fatalf("seed %d, %+v: the newest is %d, want the first of %v", seed, f, got, want)
			}
			want = append(want, c.Len())
			for i := range c.Len() {
				if next, _ := slices.BinarySearch(want, i); c.NextVisible(i, c.Len(), &f) != want[next] {
					t.Fatalf("seed %d, %+v: the next from %d is not %d", seed, f, i, want[next])
				}
			}
		}
	}
}

func TestVersionsAreSkippedWithoutLoadingTheirBlocks(t *testing.T) {
	const quotes, today = 20_000, protocol.SecondsPerDay
	for name, c := range map[string]struct {
		filter         Filter
		types, visible int
	}{
		"latest":         {Filter{}, 1, 2},
		"at noon":        {Filter{HasKnown: true, Known: today + quotes/2}, 1, 2},
		"before all":     {Filter{HasKnown: true}, 1, 1},
		"bid and ask":    {Filter{}, 2, 3},
		"another type":   {Filter{Types: []uint32{1}}, 1, 1},
		"second in rank": {Filter{Types: []uint32{1, 0}, Ranked: true, HasKnown: true, Known: today + quotes/2}, 1, 2},
	} {
		m, puts := newModel(0), []Put{{Report: ID{Declare: NoDate, Type: 1}.Report()}}
		for i := range quotes {
			puts = append(puts, Put{Report: ID{today, today + int64(i), uint32(i % c.types)}.Report()})
		}
		of := m.reader.Open(m.pager.Trim(Key{}, m.apply(Cursor{}, Edit{Puts: puts}), 0))
		got := visiblePositions(of, &c.filter, quotes)
		if len(got) != c.visible || of.Newest(&c.filter, Earliest, Latest) != got[0] || m.reader.hits > 4 {
			t.Errorf("%s: found %v in %d blocks, want %d reports in at most 4", name, got, m.reader.hits, c.visible)
		}
	}
}
