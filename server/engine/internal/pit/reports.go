package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// Reports is the reports of a block's subjects at a place.
type Reports struct {
	place expr.Place
	table *Table
	shown *model.Table // has the reports; nil = the other fields have them

	looked    bool      // the series have been searched
	indexed   expr.Bits // the rows whose reports are in the section
	searched  expr.Bits // the rows whose reports were found in their series
	unbatched expr.Bits // those of searched that the batch lacks

	section timeindex.Section
	rows    [expr.BlockSize]int32         // of searched: the positions in the series
	heads   [expr.BlockSize]series.Report // of searched
	batch   series.Batch
}

// reset releases the data of the previous place.
func (r *Reports) reset() {
	r.table, r.shown, r.looked = nil, nil, false
	r.indexed, r.searched, r.unbatched = expr.Bits{}, expr.Bits{}, expr.Bits{}
	r.section.Reset()
	r.batch.Reset()
}

// Current returns the current reports in the table of a slot. They are valid until Begin.
func (b *Block) Current(slot int) *Reports { return b.place(expr.Place{Table: slot}) }

// Sought iterates over the tables in which the block has looked for current reports.
func (b *Block) Sought(yield func(*Table) bool) {
	for _, p := range b.reports[:b.used] {
		if p.place.Earlier == 0 && p.shown == nil && !yield(p.table) {
			return
		}
	}
}

// AppendCurrent appends the current reports of the members in a table that is not shown.
func (b *Block) AppendCurrent(dst []Current, slot int) []Current {
	p := b.Current(slot)
	rows := b.Members.And(p.indexed.Or(p.searched))
	for i := range rows.Rows {
		dst = append(dst, Current{b.Number(i), p.head(i)})
	}
	return dst
}

// place returns the reports at a place, whatever age they have.
func (b *Block) place(at expr.Place) *Reports {
	p := b.seek(at)
	if p.shown == nil && !p.looked {
		b.look(p)
	}
	return p
}

// seek is place without any search in a series.
func (b *Block) seek(at expr.Place) *Reports {
	at = expr.Place{Table: at.Table, Earlier: at.Earlier}
	for _, p := range b.reports[:b.used] {
		if p.place == at {
			return p
		}
	}
	if b.used == len(b.reports) {
		b.reports = append(b.reports, new(Reports))
	}
	p := b.reports[b.used]
	b.used++
	p.reset()
	p.place, p.table = at, b.reader.Table(at.Table)
	if at.Earlier == 0 {
		p.shown = p.table.Shown
	}
	if at.Earlier == 0 && b.Chunk >= 0 && !b.Sparse && p.table.Past() && p.table.seek(&p.section, b.Chunk, true) {
		p.indexed = p.section.Reported
	}
	return p
}

// has reports whether a subject has a report.
func (r *Reports) has(b *Block, i int) bool {
	if r.shown == nil {
		return r.indexed.Has(i) || r.searched.Has(i)
	}
	c, row := r.shown.ChunkOf(b.Number(i))
	return c != nil && c.Date(row) != series.NoDate
}

// Report returns the report of row i of the block, if it has one.
func (r *Reports) Report(b *Block, i int) (_ series.Report, ok bool) {
	if r.shown == nil {
		return r.head(i), r.has(b, i)
	}
	c, row := r.shown.ChunkOf(b.Number(i))
	if c == nil || c.Date(row) == series.NoDate {
		return series.Report{}, false
	}
	return c.Summary(row).Newest, true
}

// head returns the report of a row that has one, unless the reports are shown.
func (r *Reports) head(i int) series.Report {
	if r.indexed.Has(i) {
		return r.section.Report(i)
	}
	return r.heads[i]
}

// position returns the position of a row's report in its series, or noReport if it has none or the
// reports are shown.
func (r *Reports) position(i int) int {
	switch {
	case r.indexed.Has(i):
		return r.section.Position(i)
	case r.searched.Has(i):
		return int(r.rows[i])
	}
	return noReport
}

// look searches the series of those members whose reports the time index lacks.
func (b *Block) look(p *Reports) {
	var from *Reports // where the place counts from
	if at := p.place; at.Earlier != 0 {
		at.Earlier = 0
		from = b.place(at)
	}
	p.looked = true
	batched, rows := from != nil, b.Members
	if p.section.Valid() {
		rows = rows.And(p.section.Changed)
	}
	for i := range rows.Rows {
		if p.searched.Has(i) {
			continue
		}
		of := p.table.open(b.Number(i))
		if !of.Exists() {
			continue
		}
		position := b.lookIn(of, p, from, i)
		if position != noReport {
			p.set(i, position, of.Report(position))
			if !p.batch.Add(i, of, position) {
				p.unbatched.Set(i)
			}
		}
		of.Release()
		// A result tells where the others are likely to be, unless its subject was delisted before.
		if !batched && (position > 0 || p.table.To == series.Latest) {
			b.lookAfter(p, &rows, i)
			batched = true
		}
	}
}

// set stores the report that was found for a row.
func (r *Reports) set(i, position int, head series.Report) {
	r.rows[i], r.heads[i] = int32(position), head
	r.searched.Set(i)
}

// lookAfter finds those current reports of the rows after one row that a batch can find.
func (b *Block) lookAfter(p *Reports, rows *expr.Bits, after int) {
	var resident [expr.BlockSize]*series.Series
	var theirRows [expr.BlockSize]uint8
	d, n := p.table, 0
	for i := range rows.Rows {
		if of, _ := d.Base.Resident(b.Number(i)); of != nil && i > after {
			resident[n], theirRows[n] = of, uint8(i)
			n++
		}
	}
	p.batch.Find(&series.Search{Series: resident[:n], Rows: theirRows[:n], From: d.From, To: d.To, Filter: &d.Filter, Near: b.near}, p.set)
}

// lookIn returns the row of a series that a place stands for, or -1.
func (b *Block) lookIn(of series.Cursor, p, from *Reports, i int) int {
	d, at := p.table, &p.place
	if from == nil {
		b.near = of.SearchNear(d.To, b.near)
		return of.NewestFrom(b.near, &d.Filter, d.From)
	}
	r, ok := from.Report(b, i)
	if !ok {
		return -1
	}
	return b.reader.calendars.earlier(d, of, b.Number(i), r, at.Earlier)
}

// Positions implements expr.Source.
func (b *Block) Positions(at expr.Place, dst []float64) []float64 {
	p := b.place(at)
	for i := range dst {
		position := noReport
		if p.shown == nil {
			position = p.position(i)
		} else if b.Members.Has(i) && p.has(b, i) {
			if of := p.table.open(b.Number(i)); of.Exists() {
				position = b.lookIn(of, p, nil, i)
				of.Release()
			}
		}
		dst[i] = positionValue(position)
	}
	if at.Within.N > 0 {
		b.DropAbsent(at, dst)
	}
	return dst
}
