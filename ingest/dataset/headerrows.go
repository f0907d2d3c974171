package dataset

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of the rows around the column names.
const (
	maxTitleRows = 30 // before them
	maxLabelRows = 3  // after them
)

// columnsOf returns the columns that the mapping uses for a kind of field.
func (m *Mapping) columnsOf(k kind) (names []string) {
	if m == nil {
		return nil
	}
	for name, actions := range m.uses {
		if slices.ContainsFunc(actions, func(act *action) bool { return act.kind == k }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// provides reports whether the mapping supplies a field, so that no canonical column has to.
func (m *Mapping) provides(k kind) bool {
	switch {
	case m.Empty():
		return false
	case k == kindSubject && (m.constantKey != "" || m.form.Names == NamesSubjects):
		return true
	case k == kindReportDate && (m.constantDate.given() || m.form.Names == NamesDates || m.members != nil):
		return true
	}
	return !m.canonical || m.columnsOf(k) != nil
}

// keyColumns returns the names of the columns by which the header is recognized: those of the
// subjects and the dates, or else that of the indicators.
func (m *Mapping) keyColumns() (names []string) {
	for _, name := range []string{subjectColumn, protocol.ReportDateField} {
		if !m.provides(canonical[name]) {
			names = append(names, name)
		}
		for _, column := range m.columnsOf(canonical[name]) {
			names = append(names, strings.Split(column, " + ")...)
		}
	}
	if names == nil {
		names = m.columnsOf(kindIndicator)
	}
	return slices.DeleteFunc(names, placeName.MatchString)
}

// countKeys returns how many of the names a row has, in any letter case.
func countKeys(row *Row, keys []string) (n int) {
	for _, key := range keys {
		key = folded(key)
		if slices.ContainsFunc(row.Fields, func(f []byte) bool { return folded(borrow(f)) == key }) {
			n++
		}
	}
	return n
}

// skipTitle consumes the rows before the header: a title, export details or group names. It does so
// only if the first row has none of the key columns and a later one has all. It returns the preview
// from the header on.
func (t *tableSource) skipTitle(rows []Row, m *Mapping) ([]Row, error) {
	keys := m.keyColumns()
	if len(keys) == 0 || len(rows) == 0 || m.Form().Header != nil || countKeys(&rows[0], keys) > 0 {
		return rows, nil
	}
	for i := range rows[:min(len(rows), maxTitleRows)] {
		if countKeys(&rows[i], keys) == len(keys) {
			return rows[i:], t.skipTo(rows[i].Line)
		}
	}
	return rows, nil
}

// titleHint returns advice for a bad header that may be a title, where the mapping names no column
// by which skipTitle could find the header. rows is the preview of the table.
func (t *tableSource) titleHint(rows []Row, m *Mapping) string {
	if !t.laidOut || len(m.keyColumns()) > 0 || m.Form().Header != nil {
		return ""
	}
	at := slices.IndexFunc(rows[:min(len(rows), maxTitleRows)], func(r Row) bool { return countFilled(r.Fields) > 1 })
	if at < 1 {
		return ""
	}
	return fmt.Sprintf("; if the header is on line %d, below a title, add -skip %d", rows[at].Line, rows[at].Line-1)
}

// skipUnits consumes the line after the header, even if it is blank, and returns the preview after
// it.
func (t *tableSource) skipUnits(rows []Row) ([]Row, error) {
	if err := t.table.Next(&t.row); err != nil && err != io.EOF {
		return nil, err
	}
	if len(rows) > 0 && !blank(t.row.Fields) {
		rows = rows[1:]
	}
	return rows, nil
}

// skipLabels consumes further header rows, such as the titles and units under CSMAR's codes, and
// returns the preview after them. continued is set if such a row was already skipped.
func (t *tableSource) skipLabels(rows []Row, continued bool) ([]Row, error) {
	for n := 0; n < maxLabelRows && len(rows) > 0 && t.isLabels(&rows[0], continued || n > 0); n++ {
		if err := t.read(); err != nil {
			return nil, t.unreadable(err)
		}
		rows = rows[1:]
	}
	return rows, nil
}

// isLabels reports whether a row belongs to the header: it has a word in place of the date, and no
// number. The first such row must also have a word for every value.
func (a *Assembler) isLabels(row *Row, continued bool) bool {
	dates, values := a.fieldsOf(kindReportDate), a.valueFields()
	isWord := func(i int) bool {
		text := row.text(i)
		_, err := a.numbers.Parse(text)
		return cells.TypeAt(row.Types, i) == cells.Text && err != nil && !cells.IsErrorValue(text) && strings.ContainsFunc(text, unicode.IsLetter)
	}
	for _, i := range dates {
		if !isWord(i) || strings.ContainsFunc(row.text(i), unicode.IsDigit) {
			return false
		}
	}
	for _, i := range values {
		if empty := row.text(i) == "" || a.numbers.IsMissing(row.text(i)); !isWord(i) && (!continued || !empty) {
			return false
		}
	}
	return len(dates) > 0 && len(values) > 0
}

// fieldsOf returns the fields of a row that are used as one of some kinds, alone or joined.
func (a *Assembler) fieldsOf(kinds ...kind) (fields []int) {
	for i, actions := range a.actions {
		switch {
		case !slices.ContainsFunc(actions, func(act *action) bool { return slices.Contains(kinds, act.kind) }):
		case i < a.width:
			fields = append(fields, i)
		default:
			fields = append(fields, a.joined[i-a.width].fields...)
		}
	}
	return fields
}

// valueFields returns the fields of a row that hold values of indicators.
func (a *Assembler) valueFields() []int {
	fields := a.fieldsOf(kindValue, kindCell)
	for i := range a.spread {
		fields = append(fields, a.spread[i].field)
	}
	return fields
}
