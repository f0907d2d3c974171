package importer

import (
	"strings"
	"sync"
)

// ledger remembers what an import counted for each report (Changes), and the stored state of the
// reports that it changed. A later row of the same identity corrects the counts with it; otherwise
// it would be compared with what the import itself wrote.
type ledger struct {
	mu        sync.Mutex
	counted   hashSet             // identities; the marks are packed tallies
	originals map[uint64]original // reports that the import changed; empty in a dry run, which changes none
	bytes     int                 // approximate size of originals
}

// maxOriginals bounds the memory for stored states, in bytes: about 400,000 reports with ten
// changed values each.
const maxOriginals = 128 << 20

// Approximate sizes of an original and of each of its values, in bytes.
const (
	originalBytes      = 128
	originalValueBytes = 16
)

// changeKind is what an import does to a report.
type changeKind uint8

const (
	kindNew changeKind = iota
	kindChanged
	kindSame
)

// tally is the count of one report.
type tally struct {
	kind   changeKind
	values int
}

// kindBits is the number of bits for the kind in a packed tally; the others suffice for the number
// of values.
const kindBits = 2

func (t tally) pack() uint32 { return uint32(t.values)<<kindBits | uint32(t.kind) }

func unpackTally(mark uint32) tally {
	return tally{changeKind(mark & (1<<kindBits - 1)), int(mark >> kindBits)}
}

// addTo adds the tally n times.
func (t tally) addTo(c *Changes, n int) {
	switch t.kind {
	case kindNew:
		c.New += n
	case kindChanged:
		c.Changed += n
	case kindSame:
		c.Same += n
	}
	c.Values += n * t.values
}

// original is the state of a report before the import, as far as the import changed it.
type original struct {
	period string
	year   int32
	values []placedValue
}

// placedValue is the value of an indicator by its place in the table.
type placedValue struct {
	place int
	value float64
}

// tally returns the count of a report; ok is false if there is none yet.
func (l *ledger) tally(hash uint64) (t tally, ok bool) {
	mark, ok := l.counted.mark(hash)
	return unpackTally(mark), ok
}

// note sets the count of a report.
func (l *ledger) note(hash uint64, t tally) { l.counted.put(hash, t.pack()) }

// original turns the stored state of a report, which the import may have written, into the state
// before the import. It returns false if that is not remembered.
func (l *ledger) original(hash uint64, counted tally, c *comparison, s *standing) bool {
	switch counted.kind {
	case kindNew:
		*s = standing{}
		return true
	case kindSame:
		return true
	}
	o, ok := l.originals[hash]
	if !ok || !s.stored { // another client deleted it meanwhile
		return false
	}
	s.period, s.year = o.period, o.year
	for _, v := range o.values {
		if column, ok := c.at[v.place]; ok {
			s.values[column] = v.value
		}
	}
	return true
}

// keep remembers the state of a report that the import changes, if there is room.
func (l *ledger) keep(hash uint64, c *comparison, before, after *standing) {
	o := original{period: strings.Clone(before.period), year: before.year}
	for _, place := range c.places {
		was, is := before.values[c.at[place]], after.values[c.at[place]]
		if was != is && (was == was || is == is) {
			o.values = append(o.values, placedValue{place, was})
		}
	}
	if old, ok := l.originals[hash]; ok {
		l.bytes -= old.bytes()
		delete(l.originals, hash)
	}
	if l.bytes+o.bytes() > maxOriginals {
		return
	}
	if l.originals == nil {
		l.originals = map[uint64]original{}
	}
	l.originals[hash] = o
	l.bytes += o.bytes()
}

func (o *original) bytes() int {
	return originalBytes + len(o.period) + originalValueBytes*len(o.values)
}
