package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Changes counts what an import changes in the stored data. Each report counts once, however often
// the file repeats it: its state after the import is compared with the state before. The comparison
// precedes each write, so concurrent writes of other clients can make the counts wrong.
type Changes struct {
	Counted bool   // false: there is no Options.Stored to ask
	Inexact bool   // the memory for stored states did not suffice (maxOriginals, Options.MaxIdentities)
	New     int    // reports whose identity was not stored
	Changed int    // stored reports that differ afterwards
	Same    int    // stored reports that are equal afterwards
	Values  int    // values that were added, removed or changed, including those of new reports
	Hiding  string // as in Summary, where a stored declaration is involved
}

func (c *Changes) add(o *Changes) {
	c.Counted, c.Inexact = c.Counted || o.Counted, c.Inexact || o.Inexact
	c.Hiding = cmp.Or(c.Hiding, o.Hiding)
	c.New += o.New
	c.Changed += o.Changed
	c.Same += o.Same
	c.Values += o.Values
}

// compareSubjects is the number of subjects in one query for stored reports. If their reports are
// too many for an answer, fewer are asked at once.
const compareSubjects = 256

// standing is the stored state of an identity.
type standing struct {
	stored bool
	period string
	year   int32
	values []float64 // by column of the comparison; nil = none
}

// candidate is a report of a batch.
type candidate struct {
	last int      // its last row in the batch, which is the one that stays
	now  standing // the stored state at the time of the comparison
}

// comparison compares the reports of a batch with the stored ones.
type comparison struct {
	im      *importer
	query   func(context.Context, *protocol.Period, *protocol.Result) error
	put     *protocol.Put
	ids     []string    // the indicators that are compared: those of the batch first
	asked   []string    // the ids that the table has, for queries
	columns []int       // of asked, in ids
	places  []int       // of asked, in the table
	at      map[int]int // place in the table -> column
	stored  []*protocol.Result
	rows    map[uint64]*candidate
	subject hashedText
	typ     hashedText

	undo     *UndoBudget // It is nil if undo records are not counted.
	byColumn []int       // See placeOf.

	isSparse  bool // Some rows lack columns.
	inherited bool // stored may have inherited values that follow splits (eachDeclared)
}

// compare counts what a write of the batch changes. It returns nil if nothing was compared.
func (i *importer) compare(b *batch, isSparse bool) (*comparison, error) {
	if i.o.Stored == nil || len(b.put.Reports) == 0 {
		return nil, nil
	}
	b.changes.Counted = true
	c := comparison{im: i, query: i.o.Stored, put: &b.put, at: map[int]int{}, isSparse: isSparse}
	if i.o.Undo.watchesReports() {
		c.undo = i.o.Undo
	}
	c.choose()
	if err := c.askStored(); err != nil {
		return nil, fmt.Errorf("compare with the stored data: %w", err)
	}
	if i.o.Unique {
		c.countUnstored(&b.changes)
	}
	c.match()
	if err := c.findHiding(&b.changes); err != nil {
		return nil, fmt.Errorf("compare with the stored declarations: %w", err)
	}
	i.ledger.mu.Lock()
	defer i.ledger.mu.Unlock()
	for hash, row := range c.rows {
		c.count(hash, row, &b.changes)
	}
	if c.undo != nil {
		c.undo.judge(c.undo.spent.bytes)
	}
	return &c, nil
}

// countUnstored counts the reports of subjects for which nothing stored was found as new, and
// removes them from the comparison. No identity may occur twice in the file.
func (c *comparison) countUnstored(changes *Changes) {
	stored := map[string]bool{}
	for _, res := range c.stored {
		for n := range res.Subjects {
			if key := res.Subjects[n].Key; n == 0 || key != res.Subjects[n-1].Key {
				stored[key] = true
			}
		}
	}
	all, rest, has := c.put.Reports, *c.put, false
	rest.Reports, c.put = nil, &rest
	for n := range all {
		if n == 0 || all[n].Subject != all[n-1].Subject {
			has = stored[all[n].Subject]
		}
		switch {
		case !has:
			changes.New++
			c.noteCreated(&all[n])
			changes.Values += valuesIn(all[n : n+1])
		case len(rest.Reports) == n: // nothing is copied until a report is left out
			rest.Reports = all[: n+1 : n+1]
		default:
			rest.Reports = append(rest.Reports, all[n])
		}
	}
}

// valuesIn returns how many values reports have.
func valuesIn(reports []protocol.Report) (n int) {
	for i := range reports {
		for _, v := range reports[i].Values {
			if v == v {
				n++
			}
		}
	}
	return n
}

// match finds the last row of each report of the batch, and the stored states.
func (c *comparison) match() {
	c.rows = make(map[uint64]*candidate, len(c.put.Reports))
	candidates := make([]candidate, len(c.put.Reports))
	for n := range c.put.Reports {
		r := &c.put.Reports[n]
		candidates[n].last = n
		c.rows[c.hash(r.Subject, r.Type, r.ReportDate, r.DeclareDate)] = &candidates[n]
	}
	for _, res := range c.stored {
		for i := range res.Subjects {
			h := &res.Heads[i]
			row := c.rows[c.hash(res.Subjects[i].Key, h.Type, h.ReportDate, h.DeclareDate)]
			if row == nil {
				continue
			}
			row.now = standing{stored: true, period: h.Period, year: h.Year, values: c.none()}
			for j, column := range c.columns {
				row.now.values[column] = res.Value(i, j)
			}
			if c.im.table.Amendments == protocol.AmendmentsMerge {
				c.dropInherited(row, res, i)
			}
		}
	}
}

// dropInherited removes from a stored report, which is row i of a result, the values that the
// file's row lacks and that the previous declaration shows too. The report keeps showing them.
func (c *comparison) dropInherited(row *candidate, res *protocol.Result, i int) {
	h, previous := &res.Heads[i], -1
	for _, step := range [...]int{-1, 1} { // the reports of one subject and date are adjacent
		for k := i + step; k >= 0 && k < len(res.Heads) && res.Heads[k].ReportDate == h.ReportDate && res.Subjects[k].Key == res.Subjects[i].Key; k += step {
			declared := res.Heads[k].DeclareDate
			passesOn := res.Heads[k].Type == h.Type && declared.Before(h.DeclareDate) && (declared.Given || h.DeclareDate.Seconds >= h.ReportDate)
			if passesOn && (previous < 0 || res.Heads[previous].DeclareDate.Before(declared)) {
				previous = k
			}
		}
	}
	for j := 0; previous >= 0 && j < len(c.columns); j++ {
		if !c.inherited && dataset.FlagOf(c.im.o.Table.Indicators[c.places[j]]) != "" {
			continue
		}
		if column := c.columns[j]; protocol.IsMissing(valueAt(c.put.Reports[row.last].Values, column)) && res.Value(previous, j) == res.Value(i, j) {
			row.now.values[column] = protocol.Missing
		}
	}
}

// hash returns the hash of an identity.
func (c *comparison) hash(subject, typ string, date int64, declared protocol.Instant) uint64 {
	ids := &c.im.seen.identities
	if typ == "" {
		typ = ids.defaultType
	}
	return ids.hash(c.subject.of(ids, subject), c.typ.of(ids, typ), date, declared)
}

// choose sets the columns that are compared: those of the batch, and those that a replacing write
// clears.
func (c *comparison) choose() {
	table := &c.im.o.Table
	c.ids = slices.Clone(c.put.IDs)
	places := map[string]int{} // by id and code
	for place, ind := range table.Indicators {
		if ind.Retired {
			continue
		}
		places[ind.ID] = place
		if ind.Code != "" {
			places[ind.Code] = place
		}
	}
	for column, id := range c.ids {
		if place, ok := places[id]; ok {
			c.choosePlace(place, column)
		}
	}
	if c.put.Keep&protocol.KeepColumns != 0 {
		return
	}
	for place, ind := range table.Indicators {
		if _, ok := c.at[place]; !ok && !ind.Retired {
			c.choosePlace(place, len(c.ids))
			c.ids = append(c.ids, ind.ID)
		}
	}
}

func (c *comparison) choosePlace(place, column int) {
	c.asked, c.columns = append(c.asked, c.im.o.Table.Indicators[place].ID), append(c.columns, column)
	c.places, c.at[place] = append(c.places, place), column
}

// none returns a missing value for each column that is compared.
func (c *comparison) none() []float64 {
	values := make([]float64, len(c.ids))
	for i := range values {
		values[i] = protocol.Missing
	}
	return values
}

// count counts what a report of the batch changes. It replaces the earlier count of the same
// report.
func (c *comparison) count(hash uint64, row *candidate, changes *Changes) {
	l := &c.im.ledger
	before := row.now
	old, again := l.tally(hash)
	if again && !c.im.o.DryRun {
		before.values = slices.Clone(before.values)
		changes.Inexact = !l.original(hash, old, c, &before) || changes.Inexact
	}
	if again && c.im.o.DryRun && c.isSparse { // A dry run cannot see what the earlier rows have left.
		changes.Inexact = true
	}
	if !before.stored {
		before.values = c.none()
	}
	after := c.after(&c.put.Reports[row.last], &before, &row.now)
	now := tally{kind: kindSame}
	for i, v := range after.values {
		if was := before.values[i]; v != was && (v == v || was == was) {
			now.values++
		}
	}
	switch {
	case !before.stored:
		now.kind = kindNew
		c.noteCreated(&c.put.Reports[row.last])
	case now.values > 0 || before.period != after.period || before.year != after.year:
		now.kind = kindChanged
		if c.undo != nil && !again {
			c.noteChanged(&c.undo.spent, &c.put.Reports[row.last], &before, &after)
		}
	}
	if c.im.o.Unique {
		now.addTo(changes, 1)
		return
	}
	if again {
		old.addTo(changes, -1)
	} else if l.counted.full() {
		changes.Inexact = true // it may have come before
	}
	now.addTo(changes, 1)
	l.note(hash, now)
	if now.kind == kindChanged && !c.im.o.DryRun {
		l.keep(hash, c, &before, &after)
	}
}

// after returns the stored state of a report after its row is written. before precedes the import,
// and now includes its earlier batches, whose values stay where this row lacks their keys.
func (c *comparison) after(r *protocol.Report, before, now *standing) standing {
	keep := c.put.Keep
	after := standing{stored: true, period: r.Period, year: r.Year, values: c.none()}
	if keep&protocol.KeepPeriod != 0 && after.period == "" {
		after.period = now.period
	}
	if keep&protocol.KeepYear != 0 && after.year == 0 {
		after.year = now.year
	}
	if after.year == 0 {
		after.year = times.Year(r.ReportDate)
	}
	copy(after.values, r.Values)
	if keep&protocol.KeepColumns != 0 {
		copy(after.values[len(c.put.IDs):], before.values[len(c.put.IDs):])
		for column := range c.put.IDs {
			if isAbsent(r, column) {
				after.values[column] = valueAt(now.values, column)
			}
		}
	}
	return after
}
