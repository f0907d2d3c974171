package write

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// scope is a table, or its subjects with a tag.
type scope struct {
	slot int
	tag  protocol.Tag // zero = the whole table
}

// changeFinder finds the scopes in which a Put changes a value. It compares reports only until each
// scope has a change, so a tick pays for a few subjects.
//
// A removal is no change, nor is a report that repeats the stored one, nor a new report without any
// value. The time of a quote does not count as a value.
type changeFinder struct {
	d         *draft
	keep      *columnMerger
	edit      *tableEdit
	width     int
	quoteTime int            // the column; negative = the table has no quotes
	pending   []protocol.Tag // of the scopes without a change so far
	known     int            // the length of d.changed before the Put
	repeats   bool           // a row may have replaced an earlier row of the draft

	// Of the current subject.
	number uint32
	rows   *staged
	wanted bool // it is in a pending scope
	opened bool
	before series.Cursor // its series before the draft
}

func newChangeFinder(d *draft, keep *columnMerger, edit *tableEdit) changeFinder {
	info := d.next.Catalog().Table(keep.slot)
	c := changeFinder{d: d, keep: keep, edit: edit, width: len(info.Indicators), quoteTime: d.next.QuoteTime(keep.slot)}
	c.known = len(d.changed)
	watch := func(tag protocol.Tag) {
		if !slices.Contains(c.pending, tag) && !slices.Contains(d.changed, scope{keep.slot, tag}) {
			c.pending = append(c.pending, tag)
		}
	}
	watch(protocol.Tag{})
	for i := range info.Calendars {
		if info.Calendars[i].Every != "" {
			watch(info.Calendars[i].Tag)
		}
	}
	return c
}

// begin starts a run of reports of one subject.
func (c *changeFinder) begin(number uint32, rows *staged) {
	c.number, c.rows, c.opened = number, rows, false
	c.wanted = slices.ContainsFunc(c.pending, c.covers)
}

func (c *changeFinder) covers(tag protocol.Tag) bool {
	return tag == protocol.Tag{} || slices.Contains(c.d.next.Subject(c.number).Tags, tag)
}

// inspect takes a report of the current subject, with its values in table order. It fails only if
// the store does.
func (c *changeFinder) inspect(id series.ID, values []float64) error {
	if !c.wanted {
		return nil
	}
	return c.compare(id, values)
}

// noteRepeat takes every report of the current subject before it is staged.
func (c *changeFinder) noteRepeat(id series.ID) {
	if len(c.rows.edits) > 0 && id.Date <= c.rows.latest {
		c.repeats = true
	}
}

// confirm takes the reports of the Put once all are staged. A row that a later one has replaced is
// no change, so if there may be such rows, it searches the changed scopes again by the last row of
// each report. It fails only if the store does.
func (c *changeFinder) confirm(reports []protocol.Report, defaultType string) error {
	if !c.repeats {
		return nil
	}
	c.pending = c.pending[:0]
	for _, s := range c.d.changed[c.known:] {
		c.pending = append(c.pending, s.tag)
	}
	c.d.changed = c.d.changed[:c.known]
	for i := 0; i < len(reports) && len(c.pending) > 0; i++ {
		r := reports[i]
		if i == 0 || r.Subject != reports[i-1].Subject {
			number, _ := c.d.next.Find(r.Subject) // staging has added it
			c.begin(number, c.edit.staged(number))
		}
		if !c.wanted {
			continue
		}
		r.Type = cmp.Or(r.Type, defaultType)
		id := c.d.w.identityOf(&r)
		last, _ := c.rows.lastEdit(id)
		if err := c.compare(id, last.Values); err != nil {
			return err
		}
	}
	return nil
}

// compare is the part of inspect that is not inlined.
func (c *changeFinder) compare(id series.ID, values []float64) error {
	differs, err := c.differs(id, &replaced{values: values})
	if !differs || err != nil {
		return err
	}
	c.wanted = false
	c.pending = slices.DeleteFunc(c.pending, func(tag protocol.Tag) bool {
		covered := c.covers(tag)
		if covered {
			c.d.changed = append(c.d.changed, scope{c.keep.slot, tag})
		}
		return covered
	})
	return nil
}

// differs compares a report with the series before the draft, so that removing a report and writing
// it again is no change either.
func (c *changeFinder) differs(id series.ID, next *replaced) (bool, error) {
	stored := c.edit.base.Summary(c.number)
	isQuote := c.quoteTime >= 0 && !protocol.IsMissing(next.value(c.quoteTime))
	old := replaced{residue: c.keep.residue}
	if stored.Reports > 0 && (id.Date <= stored.Newest.Date || isQuote) {
		if err := c.open(stored); err != nil {
			return false, err
		}
		if i := c.d.w.editor().Find(c.before, id); i >= 0 {
			old.base, old.at = c.before, i
		} else if i = c.before.Search(id.Date); isQuote && i < c.before.Len() {
			old.base, old.at = c.before, i
			return c.differsFromEarlier(next, &old), nil
		}
	}
	for column := range c.width {
		if column != c.quoteTime && math.Float64bits(next.value(column)) != math.Float64bits(old.value(column)) {
			return true, nil
		}
	}
	return false, nil
}

// differsFromEarlier compares the first quote of a day with the report before it. That may be a
// bar, which has other columns, so only the values that both have count.
func (c *changeFinder) differsFromEarlier(quote, earlier *replaced) bool {
	hasValue, compared := false, false
	for column := range c.width {
		a, b := quote.value(column), earlier.value(column)
		if column == c.quoteTime || protocol.IsMissing(a) {
			continue
		}
		if hasValue = true; protocol.IsMissing(b) {
			continue
		}
		if compared = true; a != b {
			return true
		}
	}
	return hasValue && !compared
}

// open sets before. The merger owns what is read, and releases it when it holds another subject.
func (c *changeFinder) open(stored series.Summary) (err error) {
	if c.opened {
		return nil
	}
	if err := c.keep.hold(c.number, c.rows); err != nil {
		return err
	}
	c.opened, c.before = true, c.keep.base
	if c.rows.whole != nil || c.rows.redo != nil || c.rows.base.Reports != stored.Reports { // the draft has removed reports
		if c.before, err = c.d.base.OpenSeries(c.d.reader, c.keep.slot, c.number); err == nil {
			c.before = c.d.asFiled(c.keep.slot, c.number, c.before)
		}
	}
	return err
}
