package series

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// dailyPut returns the prices of a trading day.
func dailyPut(day int) Put {
	cents := 5000 + day*7919%600
	price := func(more int) float64 { return float64(cents+more) / 100 }
	date := int64(day/5*7+day%5) * protocol.SecondsPerDay
	return Put{Report{Date: date, Declare: NoDate}, []float64{price(0), price(day % 70), price(-day % 50), price(9), price(-300), float64(day*104729%50_000) * 100}}
}

func dailyPuts(from, end int) (puts []Put) {
	for day := from; day < end; day++ {
		puts = append(puts, dailyPut(day))
	}
	return puts
}

func dailySeries(e Editor, days int) *Series {
	return e.Apply(Cursor{}, Edit{Puts: dailyPuts(0, days)})
}

func positions(from, end int) (all []int) {
	for i := from; i < end; i++ {
		all = append(all, i)
	}
	return all
}

// coldModel returns a daily series of which no block is on the heap or in the cache.
func coldModel(days int) (*model, *Series) {
	m := newModel(0)
	s := m.pager.Trim(Key{}, m.apply(Cursor{}, Edit{Puts: dailyPuts(0, days)}), 0)
	clear(m.cache)
	return m, s
}

func TestEditsReadAndEncodeOnlyTheBlocksThatChange(t *testing.T) {
	const days = 5000
	for name, c := range map[string]struct {
		edit          Edit
		read, encoded int // blocks
	}{
		"append":             {Edit{Puts: dailyPuts(days, days+1)}, 0, 0},
		"append a month":     {Edit{Puts: dailyPuts(days, days+30)}, 0, 1},
		"correction":         {Edit{Puts: dailyPuts(1000, 1001)}, 1, 1},
		"remove the newest":  {Edit{Removals: []int{0}}, 0, 0},
		"remove the head":    {Edit{Removals: positions(0, 8)}, 1, 1},
		"remove the oldest":  {Edit{Removals: positions(days-1000, days)}, 1, 1},
		"remove from within": {Edit{Removals: positions(1000, 3000)}, 2, 2},
	} {
		m, old := coldModel(days)
		s := m.apply(m.reader.Open(old), c.edit)
		if err := errors.Join(m.reader.Err(), m.Validate(m.reader.Open(s))); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		encoded := len(s.sealed.blocks) - int(s.sealed.evicted)
		if m.reads > c.read || encoded > c.encoded || (c.encoded == 0) != (s.sealed == old.sealed) {
			t.Errorf("%s: read %d blocks and encoded %d, want at most %d and %d", name, m.reads, encoded, c.read, c.encoded)
		}
	}
}

func TestBlocksStayFullInAnyOrderOfArrival(t *testing.T) {
	const days = 2000
	newestFirst := positions(0, days)
	slices.Reverse(newestFirst)
	for name, c := range map[string]struct {
		days []int
		fill int // minimum mean, in reports
	}{
		"oldest first": {positions(0, days), 120},
		"newest first": {newestFirst, 110},
		"random":       {rand.New(rand.NewPCG(1, 2)).Perm(days), 64},
	} {
		e, r := Editor{Shapes: new(Shapes)}, new(Reader)
		var s *Series
		for _, day := range c.days {
			s = e.Apply(r.Open(s), Edit{Puts: []Put{dailyPut(day)}})
		}
		if err := e.Validate(r.Open(s)); err != nil || s.count != days {
			t.Fatalf("%s: %d reports: %v", name, s.count, err)
		}
		if blocks := len(s.sealed.blocks); days/blocks < c.fill || s.Bytes() > 19*days {
			t.Errorf("%s: %d reports take %d blocks and %d bytes", name, days, blocks, s.Bytes())
		}
	}
}

func TestReaderLoadsEachBlockThatItNeedsOnce(t *testing.T) {
	m, s := coldModel(2000)
	c, window := m.reader.Open(s), make([]float64, 100)
	for pass := range 2 { // from the store, then from the cache
		for column := range 6 {
			c.Column(window, column, c.Search(dailyPut(1050).Date)) // two blocks
			c.Value(1999, column)
			c.Value(0, column)
		}
		m.reader.EndQuery()
		if got, want := m.pager.Stats(), (Stats{BlockHits: uint64(3 * pass), BlockMisses: 3, Misses: 1}); m.reads != 3 || got != want {
			t.Errorf("pass %d: %d reads and %+v, want 3 and %+v", pass, m.reads, got, want)
		}
	}
}

func TestMemoKeepsTheLatestEntriesInBoundedMemory(t *testing.T) {
	const size, kept = 100 << 10, memoBytes / (100 << 10)
	var m memo
	for i := range uint64(5 * kept) {
		m.put(Key{}.ofBlock(i), slices.Repeat([]byte{byte(i)}, size))
		for j := i - min(i, kept-1); j <= i; j++ {
			if data := m.get(Key{}.ofBlock(j)); len(data) != size || data[0] != byte(j) || data[size-1] != byte(j) {
				t.Fatalf("entry %d is lost after entry %d", j, i)
			}
		}
	}
	if held := m.young.bytes + m.old.bytes; held > 2*memoBytes {
		t.Errorf("the memo holds %d bytes", held)
	}
}

func TestABlockThatCannotBeLoadedFailsTheReader(t *testing.T) {
	m, s := coldModel(1000)
	m.reader.MemoryOnly = true
	c := m.reader.Open(s)
	if c.Value(0, 0); m.reader.Err() != nil {
		t.Fatalf("the head is not resident: %v", m.reader.Err())
	}
	for i := 1; i < c.Len(); i++ {
		if c.Date(i) > c.Date(i-1) || c.Search(c.Date(i)-1) <= i {
			t.Fatalf("position %d is out of order, so a caller's loop may not end", i)
		}
	}
	if !errors.Is(m.reader.Err(), ErrNotResident) || m.reads != 0 {
		t.Errorf("the error is %v after %d reads, want ErrNotResident after none", m.reader.Err(), m.reads)
	}
	m.reader.Reset()
	m.reader.MemoryOnly, m.want = false, slices.Delete(m.want, 500, 501)
	if c.Value(500, 0); !errors.Is(m.reader.Err(), ErrDamaged) {
		t.Errorf("the store has lost a row, and the error is %v", m.reader.Err())
	}
}

func TestMergeAndDropColumnRewriteBlocks(t *testing.T) {
	m, old := coldModel(300)
	joined := m.Merge(m.reader.Open(old), m.reader.Open(m.Apply(Cursor{}, Edit{Puts: dailyPuts(300, 500)})))
	c := m.reader.Open(m.DropColumns(m.reader.Open(joined), 1))
	if err := errors.Join(m.reader.Err(), m.Validate(m.reader.Open(joined)), m.Validate(c)); err != nil || c.Len() != 500 {
		t.Fatalf("%d reports: %v", c.Len(), err)
	}
	for i := range c.Len() {
		if want := dailyPut(499 - i); c.Report(i) != want.Report || c.Value(i, 2) != want.Values[2] || !protocol.IsMissing(c.Value(i, 1)) {
			t.Fatalf("position %d has %v, want %v without column 1", i, c.AppendValues(nil, i), want.Values)
		}
	}
}
