package notices

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Memo lets the audits of many dates share what they find out about a subject, so that most dates
// read no series. Its zero value is empty. It is valid for one root and one query.
type Memo struct {
	date   asof.Date
	tables [][]*[model.ChunkRows]remembered // by slot and chunk
}

// remembered is what a Memo knows of one series.
type remembered struct {
	// The current report and the facts hold before these values of at and known_at.
	untilAt, untilKnown int64
	current             series.Report
	found, reported     bool            // current was searched for; it exists
	facts               [factCount]int8 // each plus 1; 0 = not computed

	late, hasLate bool // see mayDeclareLate
}

// fact is a small number that depends only on the visible reports of a series.
type fact int

const (
	factQuarter fact = iota
	factAssumed
	factAlternates
	factRival
	factCount
)

// maxScanned bounds the reports that are read to learn for how long a report stays current.
const maxScanned = 512

// moveTo sets the date. What is remembered holds only while each date extends the previous date.
func (m *Memo) moveTo(date asof.Date) {
	if !date.Extends(m.date) {
		m.tables = nil
	}
	m.date = date
}

func (m *Memo) of(slot int, number uint32) *remembered {
	chunk := int(number >> model.ChunkBits)
	if slot >= len(m.tables) || chunk >= len(m.tables[slot]) || m.tables[slot][chunk] == nil {
		m.addChunk(slot, chunk)
	}
	return &m.tables[slot][chunk][number&model.ChunkMask]
}

func (m *Memo) addChunk(slot, chunk int) {
	for slot >= len(m.tables) {
		m.tables = append(m.tables, nil)
	}
	for chunk >= len(m.tables[slot]) {
		m.tables[slot] = append(m.tables[slot], nil)
	}
	m.tables[slot][chunk] = new([model.ChunkRows]remembered)
}

// appendCurrent is pit.Table.AppendCurrent, with the exception that Audit.Current describes.
func (m *Memo) appendCurrent(dst []pit.Current, d *pit.Table, numbers []uint32) []pit.Current {
	if d.Estimates.Given {
		// An estimate also changes when its period ends, so nothing is remembered.
		for _, n := range numbers {
			*m.of(d.Slot, n) = remembered{}
		}
		return d.AppendCurrent(dst, numbers)
	}
	// An untilKnown of series.Latest means for ever, also for a date without that limit.
	known := min(m.date.Known, series.Latest-1)
	for _, n := range numbers {
		r := m.of(d.Slot, n)
		if !r.found || m.date.At >= r.untilAt || known >= r.untilKnown {
			r.found, r.reported, r.facts = true, false, [factCount]int8{}
			r.untilAt, r.untilKnown = series.Latest, series.Latest
			d.WithSeries(n, func(of series.Cursor) { m.search(r, d, of) })
		}
		if r.reported {
			dst = append(dst, pit.Current{Number: n, Report: r.current})
		}
	}
	return dst
}

// search finds the current report of a series, and when another report becomes visible.
func (m *Memo) search(r *remembered, d *pit.Table, of series.Cursor) {
	first := of.Search(m.date.At)
	row := of.NewestFrom(first, &d.Filter, d.From)
	if r.reported = row >= 0 && !d.Empty; r.reported {
		r.current = of.Report(row)
	}
	switch {
	case r.reported && d.Rules().Daily:
		r.untilAt = sameTypeUntil(of, r.current)
		return
	case of.Len()-first > maxScanned:
		r.untilAt = m.date.At
		return
	case first > 0:
		r.untilAt = of.Date(first - 1)
	}
	for row := first; row < of.Len(); row++ {
		if report := of.Report(row); !d.Filter.Knows(report) {
			// A report of a day that is not over may be due already, and is then searched for
			// again.
			r.untilKnown = min(r.untilKnown, d.Filter.KnownFrom(report))
		}
	}
}

// sameTypeUntil returns a time before which all reports from the date of one on have its type.
func sameTypeUntil(of series.Cursor, current series.Report) int64 {
	end := of.Search(current.Date - 1)
	if of.Regular(0, end) {
		return series.Latest
	}
	for row := end - 1; row >= 0; row-- {
		if r := of.Report(row); r.Type() != current.Type() || end-row > maxScanned {
			return r.Date
		}
	}
	return series.Latest
}

// recall returns a fact of a subject that Audit.Current has just returned.
func (a *Audit) recall(f fact, d *pit.Table, number uint32, compute func(series.Cursor) int8) int8 {
	value := new(int8)
	if a.Panel {
		value = &a.Memo.of(d.Slot, number).facts[f]
	}
	if *value == 0 {
		*value = 1
		d.WithSeries(number, func(of series.Cursor) { *value += compute(of) })
	}
	return *value - 1
}

// holds is recall for a fact that is true or false.
func (a *Audit) holds(f fact, d *pit.Table, number uint32, test func(series.Cursor) bool) bool {
	return a.recall(f, d, number, func(of series.Cursor) int8 {
		if test(of) {
			return 1
		}
		return 0
	}) == 1
}
