package engine

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// tableEdit gathers what one log entry changes in one table, by subject, so that each touched
// series and chunk is copied once however many rows the entry has.
type tableEdit struct {
	base   *table
	series map[uint32]*staged
	own    map[int]bool // chunks that are copies, once finish has made them
}

// table returns the edit of a table.
func (d *draft) table(slot int) *tableEdit {
	edit, ok := d.tables[slot]
	if !ok {
		edit = &tableEdit{base: d.next.tables[slot], series: map[uint32]*staged{}, own: map[int]bool{}}
		d.tables[slot] = edit
	}
	return edit
}

// staged is the next state of one series.
type staged struct {
	base  summary // of the series before; zero when there was none or it was deleted in this entry
	whole *series // what replaces that of the root, if not nil
	edits []rowEdit
	// latest is the latest report date of edits, if there are any.
	latest int64
	last   map[identity]rowEdit // the last edit of each identity; nil until there are many and one is asked for
	stamp  protocol.Stamp       // its Create counts without a base only, or where it was given
	given  bool                 // a write gave stamp.Create
	// restamp says that the store does not have the stamp of whole: it comes from edits of this
	// draft.
	restamp bool
	// Of the first settled edits, replaced are known to replace a report (draft.settleRows).
	settled, replaced int
}

type rowEdit struct {
	report
	values []float64
}

func (t *tableEdit) staged(number uint32) *staged {
	s, ok := t.series[number]
	if !ok {
		s = &staged{base: t.base.summaryOf(number)}
		t.series[number] = s
	}
	return s
}

// rows returns how many rows a subject has at most.
func (t *tableEdit) rows(number uint32) int {
	if s, ok := t.series[number]; ok {
		return s.rows() - s.replaced
	}
	return int(t.base.summaryOf(number).reports)
}

func (s *staged) rows() int { return int(s.base.reports) + len(s.edits) }

func (s *staged) add(r report, values []float64, time int64) {
	if s.rows() == 0 {
		s.stamp.Create = time
	}
	s.stamp.Update = time
	edit := rowEdit{report: r, values: values}
	if len(s.edits) == 0 || r.date > s.latest {
		s.latest = r.date
	}
	s.edits = append(s.edits, edit)
	if s.last != nil {
		s.last[identityOf(r)] = edit
	}
}

// stampAs takes over the times that a write gives.
func (s *staged) stampAs(p *protocol.Put) {
	if p.CreateTime.Given {
		s.stamp.Create, s.given = p.CreateTime.Seconds, true
	}
	if p.UpdateTime.Given {
		s.stamp.Update = p.UpdateTime.Seconds
	}
}

// forget drops all rows.
func (s *staged) forget() { *s = staged{} }

// replace replaces whatever there is by a series (nil = none).
func (s *staged) replace(by *series) {
	*s = staged{whole: by, base: by.summary(0), restamp: s.restamp || len(s.edits) > 0}
	if by != nil {
		s.stamp = by.stamp
	}
}

// finish returns the table with all staged series in place, and writes their stamps to the batch.
// It fails where a series has to be read from the store and cannot.
func (t *tableEdit) finish(d *draft, slot int) (*table, error) {
	info := d.next.catalog.tables[slot]
	next := *t.base
	next.chunks = slices.Clone(next.chunks)
	for number, staged := range t.series {
		base, err := d.baseOf(slot, number, staged)
		if err != nil {
			return nil, err
		}
		after := staged.merge(base, &d.e.shapes, d.e.compareReports)
		c, row := next.writable(int(number>>chunkBits), t.own), int(number&chunkMask)
		next.count(c, row, -1)
		existed := c.sums.of(row).reports > 0
		next.set(c, row, after, d.next.applied, &d.e.shapes)
		next.count(c, row, 1)
		subject := d.next.subject(number)
		if subject == nil { // it was removed, and its stamp with it
			d.sc.arena.reset()
			continue
		}
		key := subject.Key
		switch {
		case after == nil && existed:
			d.batch.DeleteStamp(info.Number, key)
		case after != nil && (base == nil || staged.restamp || after.stamp != base.stamp): // a second may see many writes of a subject
			d.batch.PutStamp(info.Number, key, after.stamp)
		}
		d.sc.arena.reset()
	}
	return &next, nil
}

// baseOf returns the series that a staged one changes, or nil.
func (d *draft) baseOf(slot int, number uint32, s *staged) (*series, error) {
	switch {
	case s.whole != nil:
		return s.whole, nil
	case s.base.reports == 0:
		return nil, nil
	}
	c, row := d.base.tables[slot].chunkOf(number)
	if c.series[row] != nil {
		return c.series[row], nil
	}
	return d.e.borrow(d.base, slot, number, d.sc)
}

// writable returns a chunk that may be written to.
func (t *table) writable(i int, own map[int]bool) *chunk {
	for len(t.chunks) <= i {
		t.chunks = append(t.chunks, nil)
	}
	if !own[i] {
		own[i] = true
		if t.chunks[i] == nil {
			t.chunks[i] = newChunk()
		} else {
			t.columns -= t.chunks[i].bytes()
			t.chunks[i] = t.chunks[i].clone()
		}
		t.columns += t.chunks[i].bytes()
	}
	return t.chunks[i]
}

// count adds (sign 1) or takes away (-1) what the series of a row holds.
func (t *table) count(c *chunk, row, sign int) {
	sum := c.sums.of(row)
	if sum.reports == 0 {
		return
	}
	t.series += sign
	t.reports += sign * int(sum.reports)
	t.values += sign * int(sum.present)
	t.history += sign * c.series[row].bytes()
}

// compareReports orders newest first: by date, declare date and type name, all descending.
func (e *Engine) compareReports(a, b report) int {
	switch {
	case a.date != b.date:
		return descending(a.date, b.date)
	case a.declare != b.declare:
		return descending(a.declare, b.declare)
	case a.typ() == b.typ():
		return 0
	}
	return strings.Compare(e.types.texts[b.typ()], e.types.texts[a.typ()])
}

func descending(a, b int64) int {
	if a > b {
		return -1
	}
	return 1
}

// merge returns base (nil = none) with the edits in place, or nil when nothing is left. Of edits
// with one identity the last wins, and an edit replaces the base's row of the same identity.
func (s *staged) merge(base *series, all *shapes, compare func(a, b report) int) *series {
	if s.rows() == 0 {
		return nil
	}
	s.sort(compare)
	if base == nil {
		base = newSeries(noShape, 0)
	} else if !s.given {
		s.stamp.Create = base.stamp.Create
	}
	out := newSeries(s.shape(base.shape, all), s.rows())
	out.stamp = s.stamp
	i, end := 0, int(base.count)
	for j, edit := range s.edits {
		if j+1 < len(s.edits) && compare(edit.report, s.edits[j+1].report) == 0 {
			continue // written again later in this entry
		}
		from := i
		for i < end && compare(base.report(i), edit.report) < 0 {
			i++
		}
		out.appendAll(base, from, i)
		if i < end && compare(base.report(i), edit.report) == 0 {
			i++
		}
		out.appendTable(edit.report, edit.values)
	}
	out.appendAll(base, i, end)
	return out
}

// sort puts the edits in the order of a series, newest first. Files mostly have the oldest first.
func (s *staged) sort(compare func(a, b report) int) {
	for i := 1; i < len(s.edits); i++ {
		if compare(s.edits[i].report, s.edits[i-1].report) >= 0 {
			slices.SortStableFunc(s.edits, func(a, b rowEdit) int { return compare(a.report, b.report) })
			return
		}
	}
	slices.Reverse(s.edits)
}

// shape returns the shape of base and all edits.
func (s *staged) shape(base *shape, all *shapes) *shape {
	mask := make([]uint64, len(base.mask), len(base.mask)+4)
	copy(mask, base.mask)
	for i := range s.edits {
		for need := maskWords(len(s.edits[i].values)); len(mask) < need; {
			mask = append(mask, 0)
		}
		markPresent(mask, s.edits[i].values)
	}
	return all.of(mask, base)
}
