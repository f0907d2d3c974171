package model

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Origins says which values of a series are inherited, and when they were filed. It is immutable,
// and stays in memory when the series is evicted. It is empty for most series.
type Origins []Heir

// Heir is a report that inherits values.
type Heir struct {
	series.ID
	From Sources
}

// Sources are the earlier declarations from which one report inherits.
type Sources []source

type source struct {
	filed   int64    // see series.Report.KnownFrom
	columns []uint64 // bit set
}

// NewOrigins sorts the heirs of a series in place.
func NewOrigins(heirs []Heir) Origins {
	slices.SortFunc(heirs, func(a, b Heir) int { return compareHeir(a, b.ID) })
	return heirs
}

func compareHeir(h Heir, id series.ID) int {
	return cmp.Or(cmp.Compare(h.Date, id.Date), cmp.Compare(h.Declare, id.Declare), cmp.Compare(h.Type, id.Type))
}

// Of returns the sources of a report; nil = it inherits nothing.
func (o Origins) Of(r series.Report) Sources {
	if i, ok := slices.BinarySearchFunc(o, r.ID(), compareHeir); ok {
		return o[i].From
	}
	return nil
}

// Values returns the number of inherited values.
func (o Origins) Values() (n int) {
	for _, heir := range o {
		for _, from := range heir.From {
			for _, word := range from.columns {
				n += bits.OnesCount64(word)
			}
		}
	}
	return n
}

func (o Origins) equal(other Origins) bool {
	return slices.EqualFunc(o, other, func(a, b Heir) bool {
		return a.ID == b.ID && slices.EqualFunc(a.From, b.From, func(x, y source) bool {
			return x.filed == y.filed && slices.Equal(x.columns, y.columns)
		})
	})
}

// Filed returns when the value of a column was filed, if the report inherits it.
func (s Sources) Filed(column int) (filed int64, inherited bool) {
	for _, from := range s {
		if word := column / 64; word < len(from.columns) && from.columns[word]>>(column%64)&1 != 0 {
			return from.filed, true
		}
	}
	return 0, false
}

// Own returns x, the report's value of a column, or protocol.Missing if the report inherits it.
func (s Sources) Own(column int, x float64) float64 {
	if _, inherited := s.Filed(column); inherited {
		return protocol.Missing
	}
	return x
}

// with adds an inherited column.
func (s Sources) with(column int, filed int64) Sources {
	i := slices.IndexFunc(s, func(from source) bool { return from.filed == filed })
	if i < 0 {
		i, s = len(s), append(s, source{filed: filed})
	}
	for len(s[i].columns) <= column/64 {
		s[i].columns = append(s[i].columns, 0)
	}
	s[i].columns[column/64] |= 1 << (column % 64)
	return s
}

// chunkOrigins has the origins of each row of a chunk. Copies of a chunk share them until a write
// changes any.
type chunkOrigins struct {
	rows *[ChunkRows]Origins // nil = no row has had any
	own  bool                // no other chunk has rows
}

func (c *chunkOrigins) of(row int) Origins {
	if c.rows == nil {
		return nil
	}
	return c.rows[row]
}

// set replaces the origins of a row, and reports whether they have changed.
func (c *chunkOrigins) set(row int, to Origins) bool {
	if to.equal(c.of(row)) {
		return false
	}
	if !c.own {
		rows := new([ChunkRows]Origins)
		if c.rows != nil {
			*rows = *c.rows
		}
		c.rows, c.own = rows, true
	}
	c.rows[row] = to
	return true
}

// Origins returns the origins of a subject's series. A projection has none.
func (t *Table) Origins(number uint32) Origins {
	c, row := t.ChunkOf(number)
	if c == nil {
		return nil
	}
	return c.origins.of(row)
}

// Origins is Table.Origins for a series that may be borrowed from another shard.
func (r *Root) Origins(slot int, number uint32) Origins {
	if !r.Owns(number) {
		if b := r.Borrowed(slot, number); b != nil {
			return b.origins
		}
	}
	return r.tables[slot].Origins(number)
}
