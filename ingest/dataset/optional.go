package dataset

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// optionalColumns reads which of the mapping's columns a file may lack. A column that the user
// names in a flag must exist.
func (m *mappingParser) optionalColumns(s section) error {
	for _, column := range list(s.values["columns"]) {
		if slices.ContainsFunc(m.uses[column], func(act *action) bool { return act.kind == kindSubject || act.kind == kindReportDate }) {
			return fmt.Errorf("column %s has the subject or the report date, which every row needs", column)
		}
		if !namesColumn(m.flags, column) {
			m.optional = append(m.optional, column)
		}
	}
	return nil
}

// optionalNotes reads what a user must know of a file that lacks a column.
func (m *mappingParser) optionalNotes(s section) error {
	for _, column := range s.order {
		if !m.mentions(column) {
			return fmt.Errorf("the mapping has no column %s", column)
		}
	}
	m.absentNotes = s.values
	return nil
}

// noteAbsent passes on the notes about the columns that a header lacks.
func (m *Mapping) noteAbsent(header []string, note func(text string)) {
	for _, column := range slices.Sorted(maps.Keys(m.absentNotes)) {
		if note != nil && !slices.Contains(header, column) {
			note(fmt.Sprintf("the file has no column %s: %s", column, m.absentNotes[column]))
		}
	}
}

// withoutColumn reads the report type of files that lack its column.
func (m *mappingParser) withoutColumn(s section) error {
	if m.absentType = s.values["without_column"]; m.absentType == "" {
		return nil
	}
	if s.values["column"] == "" {
		return errors.New("column is missing")
	}
	if err := protocol.CheckName(m.absentType); err != nil {
		return fmt.Errorf("without_column = %s: %w", m.absentType, err)
	}
	return nil
}

// namesColumn reports whether one of the options gives a column its role.
func namesColumn(words map[string]string, column string) bool {
	return column != "" && (slices.Contains(list(words["declare-date"]), column) ||
		slices.Contains([]string{words["subject"], words["date"], words["report-type"]}, column))
}

// withoutNamed returns a list of columns without those to which an option gives a role.
func (m *mappingParser) withoutNamed(columns string) string {
	names := slices.DeleteFunc(strings.Split(columns, ","), func(name string) bool { return namesColumn(m.words, strings.TrimSpace(name)) })
	return strings.Join(names, ",")
}

// ignoredColumns returns the list of the section [ignore], adjusted to the options: without the
// columns that they use, and with the declare-date columns that they replace.
func (m *mappingParser) ignoredColumns(s section) (columns string, ok bool) {
	var names []string
	if listed, ok := s.values["columns"]; ok {
		names = slices.DeleteFunc(strings.Split(listed, ","), func(name string) bool { return namesColumn(m.words, strings.TrimSpace(name)) })
	}
	for _, name := range m.replaced {
		name = partOf.ReplaceAllString(name, "$1")
		if _, used := m.indicators[name]; name != "" && !used && m.uses[name] == nil {
			names = append(names, name)
		}
	}
	return strings.Join(names, ","), len(names) > 0
}

// excuse removes the optional columns from those that the file lacks.
func (c *compilation) excuse(missing []string) []string {
	if !c.a.uses[kindReportType] && c.a.reportType == "" {
		c.a.reportType = c.absentType
	}
	return slices.DeleteFunc(missing, func(name string) bool { return slices.Contains(c.optional, name) })
}
