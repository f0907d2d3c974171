package series

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// mapCache is a block cache that never drops anything by itself.
type mapCache map[string][]byte

func (m mapCache) Get(dst, key []byte) ([]byte, bool) {
	value, ok := m[string(key)]
	return append(dst, value...), ok
}

func (m mapCache) Set(key, value []byte) { m[string(key)] = slices.Clone(value) }

// model is a series beside a sorted list of its reports, which also plays the store.
type model struct {
	Editor
	want   []Put
	cache  mapCache
	pager  *Pager
	reads  int
	reader Reader
}

func newModel(blockRows int) *model {
	m := &model{Editor: Editor{Shapes: new(Shapes), Types: []string{"b", "a"}}, cache: mapCache{}}
	m.Shapes.SetBlockRows(blockRows)
	m.pager = NewPager(m.cache, m.Shapes, func(q Request) (*Series, error) {
		m.reads++
		rows := newSeries(m.shapeWith(EmptyShape, m.want), 0, protocol.Stamp{})
		for _, put := range m.want {
			if q.From <= put.Date && put.Date <= q.To {
				rows.appendReport(put.Report, put.Values)
			}
		}
		return rows, nil
	})
	m.reader = m.pager.NewReader()
	return m
}

// apply edits the series and the list.
func (m *model) apply(c Cursor, edit Edit) *Series {
	byID := map[ID]Put{}
	for i, put := range m.want {
		if _, removed := slices.BinarySearch(edit.Removals, i); !removed {
			byID[put.ID()] = put
		}
	}
	for _, put := range edit.Puts {
		byID[put.ID()] = put
	}
	s := m.Apply(c, edit)
	m.want = slices.SortedFunc(maps.Values(byID), func(a, b Put) int { return m.Compare(a.Report, b.Report) })
	return s
}

const testColumns = 3

func (m *model) bits(i, column int) uint64 {
	if values := m.want[i].Values; column < len(values) {
		return math.Float64bits(values[column])
	}
	return protocol.MissingBits
}

// randomEdit returns puts within a range of days, and removes single reports or a range.
func (m *model) randomEdit(rnd *rand.Rand, days int) (edit Edit) {
	first, plain, width := rnd.IntN(days), rnd.IntN(2) == 0, rnd.IntN(testColumns+1)
	span := 1 + rnd.IntN(days-first)
	for range rnd.IntN(1 + []int{1, 3, 2 * span}[rnd.IntN(3)]) {
		id := ID{Date: int64(first+rnd.IntN(span)) * protocol.SecondsPerDay, Declare: NoDate}
		if !plain {
			id = ID{id.Date + rnd.Int64N(2), []int64{NoDate, 7, id.Date + 9}[rnd.IntN(3)], rnd.Uint32N(2)}
		}
		put := Put{Report: id.Report()}
		for range width {
			v := []float64{float64(rnd.IntN(9999)) / 100, specialValues[rnd.IntN(len(specialValues))], math.Float64frombits(rnd.Uint64())}[rnd.IntN(3)]
			if protocol.Storable(v) {
				put.Values = append(put.Values, v)
			}
		}
		edit.Puts = append(edit.Puts, put)
	}
	from, end := m.randomRange(rnd)
	if rnd.IntN(3) == 0 {
		from = 0
	}
	for share := []int{0, 0, 10, 90, 100, 100}[rnd.IntN(6)]; from < end; from++ {
		if rnd.IntN(100) < share {
			edit.Removals = append(edit.Removals, from)
		}
	}
	return edit
}

func (m *model) randomRange(rnd *rand.Rand) (from, end int) {
	a, b := rnd.IntN(len(m.want)+1), rnd.IntN(len(m.want)+1)
	return min(a, b), max(a, b)
}

// checkPositions compares every report, and the searches for it.
func (m *model) checkPositions(t *rapid.T, c Cursor) {
	if err := m.Validate(c); err != nil || c.Len() != len(m.want) {
		t.Fatalf("%d reports, want %d: %v", c.Len(), len(m.want), err)
	}
	values, sameDate, intraday := 0, 0, false
	for i, put := range m.want {
		if put.Date != m.want[sameDate].Date {
			sameDate = i
			intraday = intraday || protocol.DayStart(put.Date) == protocol.DayStart(m.want[i-1].Date)
		}
		absent := ID{put.Date, 8, 0}
		if c.Report(i) != put.Report || c.Date(i) != put.Date || m.Find(c, put.ID()) != i || m.Find(c, absent) != -1 || c.Search(put.Date) != sameDate {
			t.Fatalf("position %d has %+v, found at %d and its date at %d; want %+v", i, c.Report(i), m.Find(c, put.ID()), c.Search(put.Date), put)
		}
		for _, hint := range []int{0, i - 1, i, i + 1, i + maxBlockRows, c.Len()} {
			if got := c.SearchNear(put.Date, hint); got != sameDate {
				t.Fatalf("the date at %d is found at %d with the hint %d", sameDate, got, hint)
			}
		}
		for column := range testColumns {
			if got := math.Float64bits(c.Value(i, column)); got != m.bits(i, column) {
				t.Fatalf("position %d has %x in column %d, want %x", i, got, column, m.bits(i, column))
			}
		}
		values += c.CountValues(i, i+1)
	}
	if c.Intraday() != intraday {
		t.Fatalf("Intraday is %t", !intraday)
	}
	byColumn := 0
	for column := range testColumns {
		byColumn += c.CountColumn(column)
	}
	if inParts := c.CountValues(0, c.Len()/3) + c.CountValues(c.Len()/3, c.Len()); byColumn != values || inParts != values {
		t.Fatalf("%d values by column and %d in two parts, want %d", byColumn, inParts, values)
	}
	if sum := c.s.Summary(0); int(sum.Values) != values || sum.Newest != m.want[0].Report || c.Search(-1) != c.Len() {
		t.Fatalf("the summary is %+v, want %d values", sum, values)
	}
}

// checkRange compares all ways to read a range.
func (m *model) checkRange(t *rapid.T, c Cursor, from, end int) {
	n, columns := end-from, []int{2, 0, 1, testColumns}
	run := []Run{{Cursor: c, From: int32(from), To: int32(end)}}
	dates, values, heads := make([]int64, n), make([]float64, n*len(columns)), make([]uint64, n*headWords)
	var packer Packer
	packer.Reset(columns)
	c.Dates(dates, from)
	regular, got := true, c.Regular(from, end)
	if from%2 == 0 {
		c.RetainRuns(run)
	}
	rows := packer.Append(nil, run)[0]
	run[0].PackHeads(heads)
	run[0].CopyColumns(values, n, columns)
	for i, put := range m.want[from:end] {
		day, head := protocol.DayStart(put.Date), []uint64{uint64(put.Date), uint64(put.Declare), put.meta}
		regular = regular && protocol.DayStart(put.KnownFrom()) == day && put.Type() == m.want[from].Type() &&
			(i == 0 || protocol.DayStart(m.want[from+i-1].Date) != day)
		row := rows.Words[i*rows.Width:]
		if dates[i] != put.Date || !slices.Equal(heads[i*headWords:][:headWords], head) || !slices.Equal(row[:headWords], head) {
			t.Fatalf("the range from %d has the wrong metadata at %d", from, i)
		}
		for k, column := range columns {
			want := m.bits(from+i, column)
			if math.Float64bits(values[k*n+i]) != want || rows.Places[k] > 0 && row[rows.Places[k]] != want {
				t.Fatalf("the range from %d has the wrong value in column %d at %d", from, column, i)
			}
		}
	}
	if got != regular {
		t.Fatalf("Regular(%d, %d) is %t", from, end, got)
	}
}

func TestEditsMatchAListAndSurviveEviction(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		blockRows := rapid.SampledFrom([]int{1, 2, 4, 8, 16, maxBlockRows}).Draw(t, "block")
		m, rnd := newModel(blockRows), rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		var s *Series
		for version := range uint64(rapid.IntRange(1, 25).Draw(t, "edits")) {
			key := Key{Version: version}
			if s = m.apply(m.reader.Open(s), m.randomEdit(rnd, 6*blockRows)); (s == nil) != (len(m.want) == 0) {
				t.Fatalf("the series is %v, want %d reports", s, len(m.want))
			} else if s == nil {
				continue
			}
			m.reader.EndWrite()
			mode := rnd.IntN(4)
			switch mode {
			case 0:
				m.pager.Evict(key, s)
			case 1:
				s = m.pager.Trim(key, s, rnd.IntN(3))
			}
			if rnd.IntN(2) == 0 {
				clear(m.cache)
			}
			c := m.reader.Open(s)
			if mode == 0 {
				c, _ = m.reader.Load(key)
			}
			m.checkPositions(t, c)
			s = c.Detach()
			if from, end := m.randomRange(rnd); from < end {
				m.checkRange(t, c, from, end)
			}
			if err := m.reader.Err(); err != nil {
				t.Fatal(err)
			}
		}
	})
}
