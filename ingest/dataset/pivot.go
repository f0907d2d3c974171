package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Limits of files that have one value in each row, or name indicators in rows: all of a file is
// read before the first report is complete, at 16 bytes for each value and about 200 for each
// report.
const (
	MaxPivoted        = 1 << 26 // values
	MaxPivotedReports = 1 << 23
)

// pivot makes a report of all values with the same identity, wherever they stand in the file.
type pivot struct {
	*tableSource
	filled  bool
	rows    int
	groups  []group
	places  map[identity]int32
	subject map[string]*protocol.SubjectUpdate // the last attributes of each
	slots   map[string]int                     // by the name in the file; -1 = ignored
	chunks  [][]cell
	count   int                    // cells
	timed   map[[2]int32]timedCell // by group and slot; only values with a Recency
	signs   subjectCurrencies
	dropped map[string]string // by subject: Record.Dropped

	delisted map[string]protocol.Instant // It has the latest delisting date of each subject.

	next    int
	current []float64 // the values of the report of, or of all its declarations until then
	of      *group
	seen    []int // per indicator the number of the last report that has it

	recases    bool      // A name matches an indicator that has its Spelling.
	keepsEmpty bool      // a row without a value declares its report too
	inherits   bool      // the destination merges declarations that have only what changed
	changes    []float64 // the values of current that the report of has changed, if inherits is set
}

// identity is what makes two values belong to one report.
type identity struct {
	subject, kind string
	date          int64
	declared      protocol.Instant
}

// group is a report with its values as a list of cells.
type group struct {
	identity
	period     string
	year       int32
	shift      Shift
	timing     Timing
	line       int64
	attributes *protocol.SubjectUpdate // of the subject, as of the report's first row; nil = none
	describes  bool                    // no earlier report of the subject has the attributes
	first      int32                   // cell; -1 = none
}

// cell is a value.
type cell struct {
	value float64
	slot  int32
	next  int32 // cell of the same report; -1 = none
}

// cellsPerChunk is the number of cells that are allocated at once.
const cellsPerChunk = 1 << 14

func newPivot(t *tableSource) *pivot {
	return &pivot{tableSource: t, places: map[identity]int32{}, subject: map[string]*protocol.SubjectUpdate{}, slots: map[string]int{},
		timed: map[[2]int32]timedCell{}, signs: subjectCurrencies{}, dropped: map[string]string{},
		delisted: map[string]protocol.Instant{}}
}

// onReadEvery is the number of rows between two calls of SourceOptions.OnRead.
const onReadEvery = 1 << 12

// Next returns the next report. The first call reads the whole file; bad rows come first.
func (p *pivot) Next(rec *Record) error {
	for !p.filled {
		err := p.tableSource.Next(rec)
		if err == io.EOF {
			p.finish()
			break
		}
		if err == nil && rec.Delisted.Given {
			p.noteDelisting(rec)
		}
		if err == nil && rec.Empty {
			err = p.addAttributes(rec)
		} else if err == nil && !rec.NoReport {
			err = p.add(rec)
		}
		if p.rows++; p.rows%onReadEvery == 0 && p.onRead != nil {
			p.onRead(p.rows)
		}
		if err != nil || rec.NoReport && !rec.Empty {
			return err
		}
	}
	for p.next < len(p.groups) {
		g := &p.groups[p.next]
		p.next++
		if p.skipEmpty && g.first < 0 {
			g.fill(rec)
			rec.NoReport, rec.Empty, rec.Delisted = true, true, p.delisted[g.subject]
			return nil
		}
		if changed, overwritten := p.values(g); changed {
			g.fill(rec)
			rec.Guesses, rec.Currencies, rec.Dropped = p.guesses, p.signs.take(g.subject), p.dropped[g.subject]
			rec.Report.Values, rec.Overwritten, rec.TypeWarning = p.current, overwritten, p.typeWarning(g.kind)
			rec.Delisted = p.delisted[g.subject]
			if p.inherits {
				rec.Report.Values = p.changes
			}
			return nil
		}
	}
	return io.EOF
}

// noteDelisting keeps the delisting date of a row for all reports of its subject.
func (p *pivot) noteDelisting(rec *Record) {
	before := p.delisted[rec.Report.Subject]
	if day := rec.Delisted.Seconds; day != NotDelisted && (!before.Given || day > before.Seconds) {
		p.delisted[strings.Clone(rec.Report.Subject)] = rec.Delisted
	}
}

// fill fills rec with all of a report but its values.
func (g *group) fill(rec *Record) {
	*rec = Record{Line: g.line, Shift: g.shift, Timing: g.timing}
	rec.Report = protocol.Report{Subject: g.subject, ReportDate: g.date, Type: g.kind, DeclareDate: g.declared, Period: g.period, Year: g.year}
	if g.describes {
		rec.Attributes = *g.attributes
	}
	rec.Attributes.Key = g.subject
}

// addTopics gives the report's attributes the topics of a later row.
func (g *group) addTopics(row *protocol.SubjectUpdate) {
	for _, topic := range row.Topics {
		if g.attributes != nil && slices.Contains(g.attributes.Topics, topic) {
			continue
		}
		own := protocol.SubjectUpdate{Effective: row.Effective}
		if g.attributes != nil {
			own = *g.attributes // other reports of the subject may share it
		}
		own.Topics = append(slices.Clip(own.Topics), strings.Clone(topic))
		own.Set |= protocol.FieldTopics
		g.attributes, g.describes = &own, true
	}
}

// lacking returns a tag of a later row that the report's attributes lack, or "".
func (g *group) lacking(row *protocol.SubjectUpdate) string {
	for _, tag := range row.Tags {
		if tag.Text != "" && (g.attributes == nil || !slices.Contains(g.attributes.Tags, tag)) {
			return tag.Text
		}
	}
	return ""
}

// add adds the value of a row.
func (p *pivot) add(rec *Record) error {
	if p.value != p.value && !p.keepsEmpty {
		return nil
	}
	slot, err := p.slotOf(p.indicator)
	if err != nil {
		return p.bad(rec.Line, p.mapping.named, p.indicator, err)
	}
	if slot < 0 {
		return nil
	}
	if p.count == MaxPivoted {
		return fmt.Errorf("%s:%d: %w: the file has more than %d values in long format (indicator names in rows); "+
			"import it in parts", p.file, rec.Line, ErrTooMany,
			MaxPivoted)
	}
	r := &rec.Report
	key := identity{r.Subject, r.Type, r.ReportDate, r.DeclareDate}
	place, ok := p.places[key]
	if !ok {
		place = int32(len(p.groups))
		if err := p.addGroup(p.group(rec)); err != nil {
			return err
		}
		p.places[p.groups[place].identity] = place
	} else if g := &p.groups[place]; rec.Attributes.Set&(protocol.FieldTopics|protocol.FieldTags) != 0 {
		g.addTopics(&rec.Attributes)
		if item := g.lacking(&rec.Attributes); item != "" && p.dropped[g.subject] == "" {
			p.dropped[g.subject] = strings.Clone(item)
		}
	}
	if p.value != p.value || p.dates.Zone.Given() && p.merge(place, int32(slot), rec.Timing) {
		return nil
	}
	if p.count%cellsPerChunk == 0 {
		p.chunks = append(p.chunks, make([]cell, cellsPerChunk))
	}
	g := &p.groups[place]
	*p.at(int32(p.count)) = cell{p.value, int32(slot), g.first}
	g.first = int32(p.count)
	p.count++
	p.signs.add(g.subject, slot, rec)
	return nil
}

// addAttributes keeps the new attributes of an empty row as a group without cells, so that they
// apply in the order of the file.
func (p *pivot) addAttributes(rec *Record) error {
	if g := p.group(rec); g.describes {
		return p.addGroup(g)
	}
	return nil
}

func (p *pivot) addGroup(g group) error {
	if len(p.groups) == MaxPivotedReports {
		return fmt.Errorf("%s:%d: %w: the file has more than %d reports in long format (indicator names in rows); "+
			"import it in parts", p.file, g.line, ErrTooMany, MaxPivotedReports)
	}
	p.groups = append(p.groups, g)
	return nil
}

// timedCell is the cell with the latest time of a value.
type timedCell struct {
	recency Recency
	cell    int32
}

// merge reports whether a group has the current value at another time of its day, and then keeps
// the later value. Otherwise the caller must add the value as the next cell.
func (p *pivot) merge(place, slot int32, timing Timing) bool {
	g, key := &p.groups[place], [2]int32{place, slot}
	g.timing.Add(timing)
	old, known := p.timed[key]
	if !known || old.recency == timing.Recency {
		if timing.Recency != 0 {
			p.timed[key] = timedCell{timing.Recency, int32(p.count)}
		}
		return false
	}
	g.timing.Merged++
	if old.recency < timing.Recency {
		p.timed[key], p.at(old.cell).value = timedCell{timing.Recency, old.cell}, p.value
	}
	return true
}

// group returns the report of a row, without values.
func (p *pivot) group(rec *Record) group {
	r := &rec.Report
	g := group{identity: identity{strings.Clone(r.Subject), r.Type, r.ReportDate, r.DeclareDate}, period: r.Period, year: r.Year, line: rec.Line, first: -1,
		shift: rec.Shift, timing: rec.Timing, attributes: p.subject[r.Subject]}
	if rec.Attributes.Set != 0 && (g.attributes == nil || !sameAttributes(g.attributes, &rec.Attributes)) {
		g.attributes, g.describes = new(CloneAttributes(&rec.Attributes)), true
		p.subject[g.subject] = g.attributes
	}
	return g
}

func (p *pivot) at(i int32) *cell { return &p.chunks[i/cellsPerChunk][i%cellsPerChunk] }

// slotOf returns the column of an indicator by its name in the file; -1 = it is ignored.
func (p *pivot) slotOf(name string) (int, error) {
	if slot, ok := p.slots[name]; ok {
		return slot, nil
	}
	if name == "" {
		return 0, ErrEmpty
	}
	m := p.mapping
	id, listed := m.indicators[name]
	if !listed {
		id, listed = name, m.hasAlternatives(name)
	}
	if !listed {
		id = m.ownName(p.plainName(name), p.columns)
	}
	if !listed && p.recases && !m.ignoresAll {
		id = cmp.Or(p.columns.otherCase(id), id)
	}
	slot := -1
	switch {
	case !listed && m.ignores(name):
	case !listed && !m.canonical && !m.ownNames && !m.ignoresAll:
		return 0, m.unmentioned([]string{strings.Clone(name)})
	case !listed && !m.canonical && !m.ownNames:
	case !listed && m.ignoresAll && !p.columns.create && !p.columns.has(id):
	default:
		var err error
		slot, _, err = p.columns.resolve(strings.Clone(id))
		switch {
		case errors.Is(err, errNoIndicator):
			return 0, p.columns.unknown([]string{strings.Clone(id)})
		case err != nil:
			return 0, err
		}
	}
	p.slots[strings.Clone(name)] = slot
	return slot, nil
}

// finish ends the reading. Declarations that have only what changed are put in order.
func (p *pivot) finish() {
	p.filled = true
	p.places, p.subject, p.timed = nil, nil, nil
	p.current, p.seen = make([]float64, len(p.columns.ids)), make([]int, len(p.columns.ids))
	if !p.mapping.changesOnly {
		return
	}
	if p.inherits {
		p.changes = make([]float64, len(p.current))
	}
	slices.SortStableFunc(p.groups, func(a, b group) int {
		return cmp.Or(cmp.Compare(a.subject, b.subject), cmp.Compare(a.date, b.date), cmp.Compare(a.kind, b.kind), compareInstants(a.declared, b.declared))
	})
}

// compareInstants orders declare dates; an absent one comes first.
func compareInstants(a, b protocol.Instant) int {
	switch {
	case a.Before(b):
		return -1
	case b.Before(a):
		return 1
	}
	return 0
}

// values sets the current values to those of a report. It reports whether there is something to
// write: where declarations have only what changed, one that changes nothing is none. Of several
// values of one indicator the last one counts, which comes first; overwritten counts the others, if
// they differ.
func (p *pivot) values(g *group) (changed bool, overwritten int) {
	continued := p.mapping.changesOnly && p.of != nil && p.of.subject == g.subject && p.of.date == g.date && p.of.kind == g.kind
	if !continued {
		for i := range p.current {
			p.current[i] = protocol.Missing
		}
	} else if g.period == "" && g.year == 0 { // a later filing repeats a value: it is still of that period
		g.period, g.year = p.of.period, p.of.year
	}
	p.of = g
	for i := range p.changes {
		p.changes[i] = protocol.Missing
	}
	for i := g.first; i >= 0; {
		c := p.at(i)
		i = c.next
		switch {
		case p.seen[c.slot] != p.next:
			if p.inherits && p.current[c.slot] != c.value {
				p.changes[c.slot] = c.value
			}
			changed = changed || p.current[c.slot] != c.value
			p.seen[c.slot], p.current[c.slot] = p.next, c.value
		case p.current[c.slot] != c.value:
			overwritten++
		}
	}
	return changed || !continued, overwritten
}

// sameAttributes reports whether two updates of one subject set the same.
func sameAttributes(a, b *protocol.SubjectUpdate) bool {
	return a.Set == b.Set && a.Effective == b.Effective && a.Name == b.Name && a.Status == b.Status && a.ListingDate == b.ListingDate &&
		a.Category == b.Category && a.FiscalYearEnd == b.FiscalYearEnd && slices.Equal(a.Topics, b.Topics) && slices.Equal(a.Tags, b.Tags)
}
