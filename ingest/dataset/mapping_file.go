package dataset

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Faults of sections, which come wrapped with the section.
var (
	errNoColumn = errors.New("column is missing; give a constant for all rows with =, such as -subject =ID or -date =2023-12-31")
	errTwice    = errors.New("set both in [file] and in this section")
)

// fileKeys returns the keys of section [file].
func fileKeys() string {
	var names []string
	for _, w := range Words {
		names = append(names, w.Name)
	}
	return strings.Join(names, " ")
}

// openingWords are the words that leave the columns and cells of a file canonical.
const openingWords = "format encoding sheet merged query path days " + DuplicatesWord + " " + SkipEmptyWord

// readForm reads the words that say how the cells of the file are found and written.
func (m *mappingParser) readForm(s section) error {
	m.words = maps.Clone(s.values)
	maps.Copy(m.words, m.flags)
	m.canonical = true
	for _, name := range []string{"subject", "report_date", "indicators"} {
		m.canonical = m.canonical && !m.file.HasSection(name)
	}
	m.plain = m.name == ""
	for _, w := range Words {
		text, ok := m.words[w.Name]
		if !ok {
			continue
		}
		m.plain = m.plain && (hasWord(openingWords, w.Name) || w.Name == "pad" && text == "0")
		if err := m.form.set(w.Name, text); err != nil {
			return fmt.Errorf("%s: %w", m.called(w.Name), err)
		}
	}
	if err := m.form.numbers.Validate(); err != nil {
		return err
	}
	layout, err := m.layout("")
	m.form.dates = layout
	if err != nil {
		return fmt.Errorf("%s: %w", m.called("date-layout"), err)
	}
	return nil
}

// called returns a word with its value, as the user gave it: on the command line or in the mapping.
func (m *mappingParser) called(word string) string {
	if _, ok := m.flags[word]; ok {
		return "-" + word + " " + m.words[word]
	}
	return "[file]: " + word + " = " + m.words[word]
}

// place returns where a section says that something is: in a column, or one text for all rows. A
// word of the same meaning may say so instead.
func (m *mappingParser) place(s section, word string) (column, constant string, err error) {
	column, constant = s.values["column"], s.values["default"]
	text, ok := m.words[word]
	if !ok {
		return column, constant, nil
	}
	if _, flag := m.flags[word]; !flag && (column != "" || constant != "") {
		return "", "", errTwice
	}
	if constant, ok = strings.CutPrefix(text, "="); ok {
		return "", constant, nil
	}
	return text, "", nil
}

// shape reads which indicators the values belong to, where the names of the columns do not say it.
func (m *mappingParser) shape(section) error {
	column, id, err := m.place(section{}, "indicator")
	value := m.words["value"]
	if err == nil && id != "" {
		err = protocol.CheckIndicator(id)
	}
	spread := m.form.Names == NamesDates || m.form.Names == NamesSubjects
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", m.called("indicator"), err)
	case spread && value != "":
		return fmt.Errorf("%s: the values are in the columns whose names are %s", m.called("value"), m.form.Names)
	case spread && column == "" && id == "":
		return fmt.Errorf("%s: specify the indicator of the values: -indicator =ID, or -indicator COLUMN if a "+
			"column names it", m.called("columns"))
	case !spread && column != "" && value == "":
		return fmt.Errorf("%s: specify the value column: -value COLUMN", m.called("indicator"))
	case !spread && column == "" && value != "":
		if id == "" {
			return fmt.Errorf("%s: specify the indicator of the values: -indicator =ID", m.called("value"))
		}
		m.indicators[value] = id
		return nil
	case !spread && id != "":
		return fmt.Errorf("%s: specify the value column: -value COLUMN", m.called("indicator"))
	}
	m.named, m.value, m.valueID = column, value, id
	if column != "" {
		if err := m.use(column, action{kind: kindIndicator}); err != nil {
			return err
		}
	}
	if value != "" {
		return m.use(value, action{kind: kindCell})
	}
	return nil
}
