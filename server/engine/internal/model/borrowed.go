package model

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Borrowed is the series of a subject of another shard, which the function of reads. It has only
// the columns that one query needs.
type Borrowed struct {
	Slot    int
	Subject uint32
	Series  *series.Series
	Sum     uint64 // of its contents, in place of a version

	origins Origins
}

// inherit gives the filed rows of the series, oldest first, their inherited values.
func (b *Borrowed) inherit(r *Root, rows []protocol.Report) {
	t := r.catalog.Table(b.Slot)
	if t.Amendments != protocol.AmendmentsMerge {
		return
	}
	slices.SortStableFunc(rows, func(x, y protocol.Report) int { // the order of the store
		return cmp.Or(cmp.Compare(x.ReportDate, y.ReportDate), cmp.Compare(x.Type, y.Type))
	})
	var heirs []Heir
	Inherit(t, rows, func(row *protocol.Report, from Sources) {
		typ, _ := r.FindType(row.Type) // the conversion of the rows rejects an unknown type
		heirs = append(heirs, Heir{series.IDOf(row, typ), from})
	})
	b.origins = NewOrigins(heirs)
}

// Borrowed returns a series that WithBorrowed has added, or nil.
func (r *Root) Borrowed(slot int, subject uint32) *Borrowed {
	for i := range r.borrowed {
		if b := &r.borrowed[i]; b.Slot == slot && b.Subject == subject {
			return b
		}
	}
	return nil
}

// WithBorrowed returns a copy of the root, for one query, that has another shard's reports of a
// subject. They are in the table's calendar, so that the query's dates are not narrowed past them,
// but not in its chunks, from which shared views are built.
func (r *Root) WithBorrowed(reader *series.Reader, b Borrowed, rows []protocol.Report) (_ *Root, err error) {
	with := *r
	with.periods = slices.Clip(r.periods)
	periods := map[string]uint32{}
	c := r.Converter(b.Slot)
	c.Names = func(row *protocol.Report) (typ, period uint32, ok bool) {
		if period, ok = periods[row.Period]; !ok {
			period, with.periods = uint32(len(with.periods)), append(with.periods, row.Period)
			periods[row.Period] = period
		}
		typ, ok = r.FindType(row.Type) // all shards know all report types
		return typ, period, ok
	}
	b.inherit(r, rows)
	if b.Series, err = c.Flat(rows, protocol.Stamp{}); err != nil {
		return nil, err
	}
	table := *r.tables[b.Slot]
	table.calendar = table.calendar.with(reader.Open(b.Series), nil)
	with.tables = slices.Clone(r.tables)
	with.tables[b.Slot], with.borrowed = &table, append(slices.Clip(r.borrowed), b)
	return &with, nil
}

// WithEnds returns a copy of the root, for one query, that knows the day of the newest report on
// any shard for the split tables in some slots.
func (r *Root) WithEnds(days map[int]int64) *Root {
	with := *r
	with.ends = days
	return &with
}

// SharedEnd returns a day that WithEnds has added.
func (r *Root) SharedEnd(slot int) (day int64, ok bool) {
	day, ok = r.ends[slot]
	return day, ok
}
