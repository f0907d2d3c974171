package dataset

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func (m *mappingParser) subject(s section) error {
	column, constant, err := m.place(s, "subject")
	m.prefix, m.keyFields = s.values["prefix"], list(s.values["keys"])
	if len(m.keyFields) != 0 && len(m.keyFields) != 2 {
		return fmt.Errorf("keys = %s: expected the column of the code and the column of the subject", s.values["keys"])
	}
	if _, replaced := m.words["subject"]; !replaced && s.values["without_column"] != "" {
		if column == "" || constant != "" || partOf.MatchString(column) || strings.Contains(column, " + ") {
			return fmt.Errorf("without_column needs one whole column, and no default")
		}
		m.absentKey = m.prefix + s.values["without_column"]
		m.optional = append(m.optional, column)
		err = protocol.CheckName(m.absentKey)
	}
	switch {
	case err != nil:
		return err
	case constant != "":
		m.constantKey = s.values["prefix"] + constant
		return protocol.CheckName(m.constantKey)
	case column != "":
		return m.use(column, action{kind: kindSubject, prefix: s.values["prefix"]})
	case m.canonical || m.form.Names == NamesSubjects || m.form.Names.twoRows():
		return nil
	}
	return errNoColumn
}

func (m *mappingParser) reportDate(s section) error {
	column, constant, err := m.place(s, "date")
	if err != nil {
		return err
	}
	layout, err := m.layout(s.values["layout"])
	m.form.dates = layout
	switch {
	case err != nil:
		return err
	case constant != "":
		m.constantDate = dateText{layout, constant}
		if _, err = layout.Parse(constant); err != nil {
			return fmt.Errorf("%s: %w", constant, err)
		}
		return nil
	case column != "":
		return m.use(column, action{kind: kindReportDate, layout: layout})
	case m.canonical || m.form.Names == NamesDates || m.form.Names.twoRows():
		return nil
	case !m.file.HasSection(s.name) && !m.file.HasSection("indicators") &&
		slices.ContainsFunc([]string{"attributes", "constants", "names"}, m.file.HasSection):
		m.undated = true
		return nil
	}
	return errNoColumn
}

// layout reads a layout of a column; without one that of the file counts.
func (m *mappingParser) layout(text string) (cells.Layout, error) {
	return cells.ParseLayout(cmp.Or(text, m.words["date-layout"]), m.form.clock)
}

func (m *mappingParser) date(k kind, column, text string) error {
	l, err := m.layout(text)
	if err != nil {
		return err
	}
	return m.use(column, action{kind: k, layout: l})
}

func (m *mappingParser) reportTypes(s section) (err error) {
	column, constant, err := m.place(s, "report-type")
	if err != nil {
		return err
	}
	if s.values["column"] = column; constant != "" {
		s.values["default"] = constant
	}
	m.reportType, err = m.translated(s, kindReportType)
	return err
}

func (m *mappingParser) periods(s section) (err error) {
	m.period, err = m.translated(s, kindPeriod)
	return err
}

// translated reads a section whose values may be translated. It returns the default as a constant
// if there is no column.
func (m *mappingParser) translated(s section, k kind) (constant string, err error) {
	act := action{kind: k, fallback: s.values["default"]}
	if act.fallback != "" {
		if err := protocol.CheckName(act.fallback); err != nil {
			return "", fmt.Errorf("default = %s: %w", act.fallback, err)
		}
	}
	if values := m.section(s.name + ".values"); len(values.values) > 0 {
		act.values = values.values
		for from, to := range act.values {
			if err := protocol.CheckName(to); err != nil {
				return "", fmt.Errorf("values: %s = %s: %w", from, to, err)
			}
		}
	}
	if s.values["column"] != "" {
		return "", m.use(s.values["column"], act)
	}
	if act.values != nil {
		return "", fmt.Errorf("column is missing")
	}
	return act.fallback, nil
}

func (m *mappingParser) year(s section) error {
	act := action{kind: kindYear}
	for _, key := range []string{"min", "max"} {
		text := s.values[key]
		if text == "" {
			continue
		}
		year, err := parseYear(text)
		if err != nil || year == 0 {
			return fmt.Errorf("%s = %s: expected a year from 1 to %d", key, text, protocol.MaxYear)
		}
		if key == "min" {
			act.min, act.max = year, protocol.MaxYear
		} else {
			act.max = year
		}
	}
	if act.min > act.max {
		return fmt.Errorf("min = %d is after max = %d", act.min, act.max)
	}
	if s.values["column"] == "" {
		if len(s.order) > 0 {
			return fmt.Errorf("column is missing")
		}
		return nil
	}
	return m.use(s.values["column"], act)
}

// constant reads the attributes of all subjects. An assembler reads them, so that constants obey
// the rules of fields.
func (m *mappingParser) constant(s section) error {
	var a assembler
	for _, key := range s.order {
		act, err := attributeAction(key)
		if err == nil && (act.kind == kindEffective || act.kind == kindDelistingDate) {
			err = fmt.Errorf("the day comes from a column: it belongs in [attributes]")
		}
		if err == nil {
			err = a.set(act, s.values[key])
		}
		if err != nil {
			return fmt.Errorf("%s = %s: %w", key, s.values[key], err)
		}
	}
	column, constant, err := m.place(section{}, "topic")
	if err == nil && constant != "" {
		a.update.Topics = nil
		err = a.set(&action{kind: kindTopics}, constant)
	}
	if err == nil && column != "" {
		err = m.use(column, action{kind: kindTopics})
	}
	m.constants = a.update
	return err
}

func (m *mappingParser) attributes(s section) error {
	for _, key := range s.order {
		act, err := attributeAction(key)
		if err == nil && s.values[key] == "" {
			err = fmt.Errorf("column is missing")
		}
		if err == nil {
			err = m.use(s.values[key], *act)
		}
		if err != nil {
			return fmt.Errorf("%s = %s: %w", key, s.values[key], err)
		}
	}
	return nil
}

// attributeAction returns the action of an attribute of subjects.
func attributeAction(name string) (*action, error) {
	if tag, ok := strings.CutPrefix(name, protocol.TagPrefix); ok {
		return &action{kind: kindTag, tag: tag}, checkTagKind(tag)
	}
	if k := canonical[name]; k >= kindName && k <= kindTopics {
		return &action{kind: k}, nil
	}
	return nil, fmt.Errorf("no such attribute; expected name, status, listing_date, delisting_date, category, fiscal_year_end, "+
		"effective, topics or %sKIND", protocol.TagPrefix)
}

func (m *mappingParser) names(s section) error {
	if len(s.order) == 0 {
		return nil
	}
	for _, key := range []string{"file", "key", "name", "column"} {
		if s.values[key] == "" {
			return fmt.Errorf("%s is missing", key)
		}
	}
	m.join = &join{file: s.values["file"], key: s.values["key"], name: s.values["name"]}
	return m.use(s.values["column"], action{kind: kindJoin})
}

// calculation matches a calculation in place of a name: v * 10000.
var calculation = regexp.MustCompile(`\s[*/]\s*[0-9.]+(e[+-]?[0-9]+)?$|^[0-9.]+\s*[*/]\s`)

func (m *mappingParser) values(s section) error {
	for _, column := range s.order {
		if column == "*" && (s.values[column] == "*" || s.values[column] == "lower(*)") {
			m.ownNames, m.lowerCase = true, s.values[column] != "*"
			continue
		}
		err := protocol.CheckIndicator(s.values[column])
		if calculation.MatchString(s.values[column]) {
			err = ErrCalculation
		}
		if err != nil {
			return fmt.Errorf("%s = %s: %w", column, s.values[column], err)
		}
		m.indicators[column] = s.values[column]
	}
	return nil
}

func (m *mappingParser) ignore(s section) error {
	columns, ok := m.ignoredColumns(s)
	if word, given := m.words["ignore"]; given { // beside those of the mapping
		if _, isFlag := m.flags["ignore"]; !isFlag { // as in the section, an option may use such a column
			word = m.withoutNamed(word)
		}
		if ok {
			word = columns + "," + word
		}
		columns, ok = word, true
	}
	for column := range strings.SplitSeq(columns, ",") {
		column = strings.TrimSpace(column)
		if slices.Contains(m.optional, column) { // as if the file lacked it
			delete(m.uses, column)
			delete(m.indicators, column)
		}
		if _, used := m.indicators[column]; used || m.uses[column] != nil {
			return fmt.Errorf("column %s is in use", column)
		}
		m.ignoresAll = m.ignoresAll || column == "*"
	}
	if ok { // an empty one is a column without a name
		m.ignored = joinedList(columns)
	}
	return nil
}

// ignores reports whether a column is listed as one without a use. A name that has commas itself is
// listed as it stands.
func (m *Mapping) ignores(column string) bool { return strings.Contains(m.ignored, joinedList(column)) }

// joinedList returns the parts of a list between commas, without the spaces around them.
func joinedList(list string) string {
	text := ","
	for part := range strings.SplitSeq(list, ",") {
		text += strings.TrimSpace(part) + ","
	}
	return text
}

// LeavesOut reports whether a column is not read. One that cannot be read, since it has no simple
// values, is also left out where the user leaves out all columns without a use.
func (m *Mapping) LeavesOut(column string, unreadable bool) bool {
	return m != nil && (m.ignores(column) || unreadable && m.ignoresAll)
}
