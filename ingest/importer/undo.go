package importer

import (
	"cmp"
	"fmt"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Approximate sizes of what a node records for an undo, in bytes and without texts and values.
const (
	undoKeyBytes      = 35 // The key of a subject's records.
	undoStepBytes     = 7  // The identity of a report.
	undoDeclaredBytes = 5  // Its declare date.
	undoRowBytes      = 5  // Its state before or after the import.
	undoValueBytes    = 8
)

// maxOwnReports bounds the memory for the reports that the files of an import have created, which
// take 11 to 21 bytes each. Beyond it, the forecast may be too high.
const maxOwnReports = 16 << 20

// UndoBudget predicts whether the undo records of an import fit into what the destination keeps.
// The files of one import share it, one after another.
type UndoBudget struct {
	// Room is the number of bytes that the records of the current file may take.
	Room int
	// Empty says that the table had no reports before the import, so that none can be replaced.
	Empty bool
	// Continues says that further files follow the current file.
	Continues bool
	// OnExceed is called at most once, before the write whose records probably exceed Room. If the
	// file has a dry run with Options.Forecast, it is called during that dry run.
	OnExceed func()
	// Refuse returns the error that ends a dry run or a mirror, in place of OnExceed, if the import
	// also overwrites stored values. With nil, no import is refused.
	Refuse func() error

	mu       sync.Mutex
	exceeded bool
	// overwrote says that an earlier file has overwritten values, which only the undo restores.
	overwrote bool
	spent     undoSize
	ids       identities
	own       hashSet // The reports that the import has created; changing them needs no record.
}

// NextFile ends the current file, and returns the estimated bytes of the reports that it replaced.
func (u *UndoBudget) NextFile() (spent int) {
	u.overwrote = u.overwrote || u.spent.overwrites
	spent, u.spent = u.spent.bytes, undoSize{}
	return spent
}

// Exceeded reports whether OnExceed has been called.
func (u *UndoBudget) Exceeded() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.exceeded
}

// watchesReports reports whether the reports that an import replaces still need to be counted.
func (u *UndoBudget) watchesReports() bool { return u != nil && !u.Empty && !u.Exceeded() }

// fits reports whether records of an estimated size fit. The estimate may be 2 % too low.
func (u *UndoBudget) fits(bytes int) bool { return bytes+bytes/50 <= u.Room }

// judge calls OnExceed if records of an estimated size do not fit.
func (u *UndoBudget) judge(bytes int) {
	if u == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if bytes > 0 && !u.exceeded && !u.fits(bytes) {
		u.exceeded, u.own = true, hashSet{}
		u.OnExceed()
	}
}

// admit is judge before anything is written, for the records of reports and some further bytes.
func (u *UndoBudget) admit(reports *undoSize, further int) error {
	bytes := reports.bytes + further
	if u != nil && u.Refuse != nil && (reports.overwrites || u.overwrote) && bytes > 0 && !u.fits(bytes) {
		return u.Refuse()
	}
	u.judge(bytes)
	return nil
}

// hash returns the hash of a report's identity. The caller holds mu.
func (u *UndoBudget) hash(t *protocol.Table, r *protocol.Report) uint64 {
	if u.own.limit == 0 {
		u.ids, u.own.limit = newIdentities(t), maxOwnReports
	}
	return u.ids.hash(u.ids.text(r.Subject), u.ids.text(cmp.Or(r.Type, u.ids.defaultType)), r.ReportDate, r.DeclareDate)
}

// undoSize adds up the sizes of undo records.
type undoSize struct {
	bytes    int
	subjects map[string]bool
	// overwrites says that a stored value is changed or removed. Filling a gap needs a record too,
	// but loses nothing.
	overwrites bool
}

// add counts a record of a report, and the key of its subject once.
func (u *undoSize) add(subject string, bytes int) {
	if !u.subjects[subject] {
		if u.subjects == nil {
			u.subjects = map[string]bool{}
		}
		u.subjects[strings.Clone(subject)] = true
		u.bytes += undoKeyBytes + len(subject)
	}
	u.bytes += bytes
}

// recordBytes returns the size of the undo record of a report. states is 1 if the report is removed
// and 2 if it is changed. The record has some values, all within the first width indicators.
func recordBytes(t *protocol.Table, r *protocol.Report, states, width, values int) int {
	bytes := undoStepBytes + len(cmp.Or(r.Type, t.DefaultReportType, protocol.DefaultReportType))
	if r.DeclareDate.Given {
		bytes += undoDeclaredBytes
	}
	return bytes + states*(undoRowBytes+len(r.Period)+(width+7)/8) + values*undoValueBytes
}

// attributeBytes returns an upper bound of the undo records of some updates, if they replace
// attributes of a similar size.
func attributeBytes(updates []protocol.SubjectUpdate) (bytes int) {
	for n := range updates {
		bytes += undoKeyBytes + 2*(updateBytes(&updates[n])-subjectOverhead/2)
	}
	return bytes
}

// noteCreated remembers a report that the import creates, for the files that follow.
func (c *comparison) noteCreated(r *protocol.Report) {
	u := c.undo
	if u == nil || !u.Continues || c.im.o.DryRun {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.own.add(u.hash(&c.im.table, r))
}

// noteChanged adds the undo record of a stored report to a size, unless the report stays the same
// or the import has created it.
func (c *comparison) noteChanged(size *undoSize, r *protocol.Report, before, after *standing) {
	values, width, overwrites := 0, 0, false
	for column, is := range after.values {
		was := before.values[column]
		if sameValue(was, is) {
			continue
		}
		width = max(width, c.placeOf(column)+1)
		values++
		overwrites = overwrites || !protocol.IsMissing(was)
		if !protocol.IsMissing(was) && !protocol.IsMissing(is) {
			values++
		}
	}
	if values == 0 && before.period == after.period && before.year == after.year {
		return
	}
	u := c.undo
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.own.has(u.hash(&c.im.table, r)) {
		size.add(r.Subject, recordBytes(&c.im.table, r, 2, width, values))
		size.overwrites = size.overwrites || overwrites
	}
}

// placeOf returns the place of a column among the table's indicators. A new indicator goes to the
// end.
func (c *comparison) placeOf(column int) int {
	if c.byColumn == nil {
		c.byColumn = make([]int, len(c.ids))
		for n := range c.byColumn {
			c.byColumn[n] = len(c.im.table.Indicators)
		}
		for n, place := range c.places {
			c.byColumn[c.columns[n]] = place
		}
	}
	return c.byColumn[column]
}

// forecast is what a dry run knows of the undo records of its file. Most files fit even if they
// change every value, so the stored reports are read only once that upper bound does not fit.
type forecast struct {
	bound      int  // The upper bound for the reports, until exact is set.
	exact      bool // All batches so far are counted in reports.
	reports    undoSize
	attributes int
}

// forecastUndo adds a batch of a dry run to the forecast, before Options.Keep takes the batch.
func (i *importer) forecastUndo(b *batch) error {
	u, f := i.o.Undo, &i.forecast
	if u == nil || i.o.Forecast == nil {
		return nil
	}
	f.attributes += attributeBytes(b.subjects.Subjects)
	pending := []*batch{b}
	if !f.exact {
		f.bound += i.undoBound(b)
		if kept := i.o.Keep; kept != nil { // The comparison can wait only while the batches are kept.
			if kept.takes(b) && u.fits(f.bound+f.attributes) {
				return nil
			}
			pending = append(pending, kept.batches...)
		}
		f.exact = true
	}
	for _, next := range pending {
		// Beyond the limit, a later batch may still be the first that overwrites a value.
		if len(next.put.Reports) == 0 || u.Empty || u.Refuse == nil && u.Exceeded() {
			continue
		}
		if err := i.forecastChanges(next); err != nil {
			return fmt.Errorf("compare with the stored data: %w", err)
		}
		if err := u.admit(&f.reports, f.attributes); err != nil {
			return err
		}
	}
	return u.admit(&f.reports, f.attributes)
}

// undoBound returns the size of the undo records of a batch that changes every value.
func (i *importer) undoBound(b *batch) (bytes int) {
	if i.o.Undo.Empty {
		return 0
	}
	width, values := len(i.table.Indicators)+len(b.put.IDs), 2*len(b.put.IDs)
	if b.put.Keep&protocol.KeepColumns == 0 {
		values += len(i.table.Indicators)
	}
	for n := range b.put.Reports {
		r := &b.put.Reports[n]
		bytes += recordBytes(&i.table, r, 2, width, values)
		if b.flags[n]&rowFresh != 0 {
			bytes += undoKeyBytes + len(r.Subject)
		}
	}
	return bytes
}

// forecastChanges counts the undo records of the stored reports that a batch changes.
func (i *importer) forecastChanges(b *batch) error {
	c := comparison{im: i, query: i.o.Forecast, put: &b.put, at: map[int]int{}, undo: i.o.Undo}
	c.choose()
	if err := c.askStored(); err != nil || len(c.stored) == 0 {
		return err
	}
	c.match()
	for _, row := range c.rows {
		if r := &b.put.Reports[row.last]; row.now.stored {
			after := c.after(r, &row.now, &row.now)
			c.noteChanged(&i.forecast.reports, r, &row.now, &after)
		}
	}
	return nil
}
