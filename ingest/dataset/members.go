package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reasons for which a row of memberships is bad.
var (
	ErrNoTopic  = errors.New("the row has neither a topic nor a tag")
	ErrDayOrder = errors.New("to is the first day out, so it must be after from")
	errLastDay  = errors.New("the last day in is before the first day in")
)

// MemberRows is the source of a file of memberships. A record has a subject and its topics or tags
// in Attributes, and no report.
type MemberRows struct {
	*tableSource
	from, to dayColumn
	days     MemberDays
}

// dayColumn is the column from or to.
type dayColumn struct {
	name  string
	field int              // -1 = all rows have the same day, or none
	day   protocol.Instant // of the last row
	last  bool             // the column has the last day in, and day is the day after it
}

// Days returns the first day in and the first day out of the last record.
func (m *MemberRows) Days() (from, to protocol.Instant) { return m.from.day, m.to.day }

// AreLists reports whether the rows are a whole list for each date. Days then has only that date.
func (m *MemberRows) AreLists() bool { return m.days.AsOf != "" }

// read returns the first day in or the first day out that a cell gives.
func (d *dayColumn) read(layout *cells.Layout, t cells.Type, text string) (int64, error) {
	if !d.last {
		return layout.FirstDay(t, text)
	}
	day, err := layout.LastDay(t, text)
	return min(day+protocol.SecondsPerDay, protocol.DayStart(protocol.MaxTime)), err
}

// newMemberRows reads the header. rows is the preview of the table.
func newMemberRows(t *tableSource, rows []Row, o SourceOptions) (Source, error) {
	m := &MemberRows{tableSource: t}
	mapping := *o.Mapping
	mapping.uses = maps.Clone(mapping.uses)
	o.Mapping = &mapping
	rows, err := m.skipTitle(rows, &mapping)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	data := dataInHeader(rows, &mapping)
	header, rows, err := m.readHeader(rows, &o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), t.noteHeader(data, err))
	}
	if err = t.noteHeader(data, m.assemble(header, o)); err != nil {
		return nil, err
	}
	if t.csv != nil && !t.skipCommas {
		t.csv.scan.maxFields = len(header)
	}
	t.watchSections(header, rows)
	fields := slices.DeleteFunc([]int{m.from.field, m.to.field}, func(field int) bool { return field < 0 })
	if layout, ok := cells.LearnLayout(t.textsIn(rows, fields)); ok {
		err = t.layout.Prefer(layout)
	}
	return m, err
}

// assemble prepares for the rows of a header whose columns are found.
func (m *MemberRows) assemble(header []string, o SourceOptions) (err error) {
	if m.Assembler, err = NewAssembler(header, o); err != nil {
		return err
	}
	m.attributesOnly, m.bareSubjects = true, true
	if !m.uses[kindTopics] && !m.uses[kindTag] && m.constants.Set == 0 {
		return fmt.Errorf("%s: %w: there is no column topic or %sKIND; specify the column (-topic COLUMN), or the topic of all rows "+
			"(-topic =NAME)", o.name(), ErrHeader, protocol.TagPrefix)
	}
	return nil
}

// readHeader finds the use of each column, and adds it to the mapping. It returns the header and
// the preview after it.
func (m *MemberRows) readHeader(rows []Row, o *SourceOptions) (header []string, rest []Row, err error) {
	mapping := o.Mapping
	if header, rows, err = m.readNames(rows, mapping); err != nil {
		return nil, nil, err
	}
	if mapping.form.Skip.Units {
		if rows, err = m.skipUnits(rows); err != nil {
			return nil, nil, err
		}
	}
	recase(header, rows, o)
	return header, rows, m.findColumns(header, mapping)
}

// findColumns adds the use of each column to a mapping.
func (m *MemberRows) findColumns(header []string, mapping *Mapping) (err error) {
	if !mapping.provides(kindSubject) && !slices.Contains(header, subjectColumn) {
		return fmt.Errorf("%w: there is no column subject among %s; specify it with -subject", ErrHeader, quoted(header))
	}
	m.days = *mapping.members
	m.from, m.to = dayColumn{field: -1}, dayColumn{field: -1, last: m.days.Through != ""}
	switch {
	case m.AreLists():
		err = m.from.find(header, mapping, "as-of", m.days.AsOf)
	case m.to.last:
		err = cmp.Or(m.from.find(header, mapping, "from", m.days.From), m.to.find(header, mapping, "through", m.days.Through))
	default:
		err = cmp.Or(m.from.find(header, mapping, "from", m.days.From), m.to.find(header, mapping, "to", m.days.To))
	}
	if err != nil {
		return err
	}
	return useMemberColumns(header, mapping)
}

// find finds the column that an option names, or else the column with the usual name.
func (d *dayColumn) find(header []string, m *Mapping, usual, option string) error {
	if text, ok := strings.CutPrefix(option, "="); ok {
		day, err := d.read(&m.form.dates, cells.Text, text)
		if err != nil { // the layout is that of the file
			day, err = d.read(&cells.Layout{Clock: m.form.clock}, cells.Text, text)
		}
		if err != nil {
			return fmt.Errorf("-member-%s %s: %w", usual, option, err)
		}
		d.day = protocol.At(day)
		return nil
	}
	if option != "" {
		if d.name, d.field = option, slices.Index(header, option); d.field < 0 {
			return fmt.Errorf("%w: -member-%s: there is no column %q among %s; write a day for all rows with =, such as "+
				"=2023-12-31", ErrHeader, usual, option, quoted(header))
		}
		return nil
	}
	if d.field = slices.IndexFunc(header, func(name string) bool { return folded(name) == usual && !m.Mentions(name) }); d.field >= 0 {
		d.name = header[d.field]
		m.uses[d.name] = []*action{{kind: kindIgnore, column: d.name}}
	}
	return nil
}

// useMemberColumns gives a use to the columns that the mapping does not mention. An unknown column
// is an error, because it may hold the days.
func useMemberColumns(header []string, m *Mapping) error {
	var unknown []string
	for _, name := range header {
		if name == "" || m.Mentions(name) || name == subjectColumn && !m.provides(kindSubject) {
			continue
		}
		act := &action{kind: kindIgnore, column: name}
		tag, isTag := strings.CutPrefix(reservedFor(name), protocol.TagPrefix)
		switch {
		case isTag:
			if err := protocol.CheckName(tag); err != nil {
				return fmt.Errorf("%w: column %q: %w", ErrHeader, shown(name), err)
			}
			act.kind, act.tag = kindTag, tag
		case folded(name) == "topic" || folded(name) == "topics":
			act.kind = kindTopics
		case !m.ignoresAll:
			unknown = append(unknown, name)
		}
		m.uses[name] = []*action{act}
	}
	if unknown != nil {
		return fmt.Errorf("%w %s: -members reads subject, topic, %sKIND, from and to; name other columns with -subject, -topic, "+
			"-member-from or -member-to, or skip them with -ignore", ErrUnknownColumn, quoted(unknown), protocol.TagPrefix)
	}
	return nil
}

// Next is that of Source.
func (m *MemberRows) Next(rec *Record) error {
	if err := m.tableSource.Next(rec); err != nil {
		return err
	}
	if err := m.complete(rec); err != nil {
		return withIdentity(err, identityOf(rec))
	}
	return nil
}

// complete checks the record of the current row, and reads its days.
func (m *MemberRows) complete(rec *Record) error {
	if rec.Attributes.Set == 0 {
		return &RowError{File: m.file, Line: rec.Line, Reason: ErrNoTopic, Skip: m.skipNoSubject}
	}
	for _, column := range []*dayColumn{&m.from, &m.to} {
		if err := m.readDay(column); err != nil {
			return m.bad(rec.Line, column.name, m.row.text(column.field), err)
		}
	}
	switch from, to := m.Days(); {
	case m.AreLists() && !from.Given:
		return m.bad(rec.Line, m.from.name, "", fmt.Errorf("%w: each row needs the date of its list", ErrEmpty))
	case !from.Given || !to.Given || to.Seconds > from.Seconds:
		rec.Guesses = m.guesses
		return nil
	case m.to.last:
		return m.bad(rec.Line, "", "", fmt.Errorf("from %s, through %s: %w", cells.Day(from.Seconds), cells.Day(to.Seconds-1), errLastDay))
	case to.Seconds == from.Seconds:
		return m.bad(rec.Line, "", "", fmt.Errorf("from %s, to %[1]s: %w; if it is the last day in, name its column with -member-through",
			cells.Day(from.Seconds), ErrDayOrder))
	default:
		return m.bad(rec.Line, "", "", fmt.Errorf("from %s, to %s: %w", cells.Day(from.Seconds), cells.Day(to.Seconds), ErrDayOrder))
	}
}

// readDay reads the day of the current row.
func (m *MemberRows) readDay(c *dayColumn) error {
	if c.field < 0 {
		return nil
	}
	c.day = protocol.Instant{}
	text := m.row.text(c.field)
	word, _, _ := strings.Cut(text, " ") // a database's unusable time is followed by the reason
	switch {
	case word == "-infinity" && c == &m.from, word == "infinity" && c == &m.to: // PostgreSQL's open ends
		return nil
	case text == "" || text == "NaT" || m.numbers.IsMissing(text) || m.declaredEmpty(text):
		return nil
	case text == "99991231": // databases end an open interval so, and days of digits end in 2099
		c.day = protocol.At(protocol.DayStart(protocol.MaxTime))
		return nil
	case text == "0":
		return errors.New("it would be 1970-01-01; if it means no day, add -missing 0")
	}
	day, err := c.read(&m.layout, cells.TypeAt(m.row.Types, c.field), text)
	c.day = protocol.At(day)
	if err == nil && day > protocol.MinTime && day < protocol.DayStart(protocol.MaxTime) && m.layout.AssumesUTC(text) {
		m.guess(guessZone, text)
	}
	return err
}
