package dataset

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reasons for which a row of memberships is bad.
var (
	ErrNoTopic  = errors.New("the row has neither a topic nor a tag")
	ErrDayOrder = errors.New("to is the first day out, so it must be after from")
)

// MemberRows is the source of a file of memberships. A record has a subject and its topics or tags
// in Attributes, and no report.
type MemberRows struct {
	*tableSource
	from, to dayColumn
}

// dayColumn is the column from or to.
type dayColumn struct {
	name  string
	field int              // -1 = all rows have the same day, or none
	day   protocol.Instant // of the last row
}

// Days returns the first day in and the first day out of the last record.
func (m *MemberRows) Days() (from, to protocol.Instant) { return m.from.day, m.to.day }

// newMemberRows reads the header. rows is the preview of the table.
func newMemberRows(t *tableSource, rows []Row, o SourceOptions) (Source, error) {
	m := &MemberRows{tableSource: t}
	mapping := *o.Mapping
	mapping.uses = maps.Clone(mapping.uses)
	o.Mapping = &mapping
	header, rows, err := m.readHeader(rows, &o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	if err = m.assemble(header, o); err != nil {
		return nil, err
	}
	if t.csv != nil && !t.skipCommas {
		t.csv.scan.maxFields = len(header)
	}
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
	if rows, err = m.skipTitle(rows, mapping); err != nil {
		return nil, nil, err
	}
	if header, err = m.header(mapping); err != nil {
		return nil, nil, err
	}
	rows = rows[min(1, len(rows)):]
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
	if m.from, err = findDayColumn(header, mapping, "from", mapping.members.From); err != nil {
		return err
	}
	if m.to, err = findDayColumn(header, mapping, "to", mapping.members.To); err != nil {
		return err
	}
	return useMemberColumns(header, mapping)
}

// findDayColumn returns the column that an option names, or else the column with the usual name.
func findDayColumn(header []string, m *Mapping, usual, option string) (dayColumn, error) {
	if text, ok := strings.CutPrefix(option, "="); ok {
		day, err := m.form.dates.FirstDay(cells.Text, text)
		if err != nil { // the layout is that of the file
			day, err = (&cells.Layout{Clock: m.form.clock}).FirstDay(cells.Text, text)
		}
		if err != nil {
			return dayColumn{}, fmt.Errorf("-member-%s %s: %w", usual, option, err)
		}
		return dayColumn{field: -1, day: protocol.At(day)}, nil
	}
	if option != "" {
		field := slices.Index(header, option)
		if field < 0 {
			return dayColumn{}, fmt.Errorf("%w: -member-%s: there is no column %q among %s; write a day for all rows with =, such as "+
				"=2023-12-31", ErrHeader, usual, option, quoted(header))
		}
		return dayColumn{name: option, field: field}, nil
	}
	for field, name := range header {
		if folded(name) == usual && !m.Mentions(name) {
			m.uses[name] = []*action{{kind: kindIgnore, column: name}}
			return dayColumn{name: name, field: field}, nil
		}
	}
	return dayColumn{field: -1}, nil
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
	return m.complete(rec)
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
	if from, to := m.Days(); from.Given && to.Given && to.Seconds <= from.Seconds {
		return m.bad(rec.Line, "", "", fmt.Errorf("from %s, to %s: %w", cells.Day(from.Seconds), cells.Day(to.Seconds), ErrDayOrder))
	}
	rec.Guesses = m.guesses
	return nil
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
	day, err := m.layout.FirstDay(cells.TypeAt(m.row.Types, c.field), text)
	c.day = protocol.At(day)
	if err == nil && day > protocol.MinTime && day < protocol.DayStart(protocol.MaxTime) && m.layout.AssumesUTC(text) {
		m.guess(guessZone, text)
	}
	return err
}
