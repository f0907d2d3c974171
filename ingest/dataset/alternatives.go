package dataset

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Alternatives are the names under which a source may give one indicator, the preferred name first.
// They are columns, or the concepts of Filings.
type Alternatives struct {
	Indicator string
	Names     []string
}

// readAlternatives reads the section [alternatives].
func (m *mappingParser) readAlternatives(s section) error {
	for _, id := range s.order {
		names := list(s.values[id])
		err := protocol.CheckIndicator(id)
		for _, other := range m.indicators {
			if other == id {
				err = errors.New("[indicators] has this indicator too")
			}
		}
		if len(names) == 0 {
			err = errors.New("expected a list of columns or concepts")
		}
		if err != nil {
			return fmt.Errorf("%s = %s: %w", id, s.values[id], err)
		}
		m.alternatives = append(m.alternatives, Alternatives{id, names})
	}
	if len(m.alternatives) > 0 && m.form.Format != FormatFacts && !m.hasValueColumns() {
		return errors.New("it needs a column for each indicator, or format = companyfacts")
	}
	return nil
}

// hasValueColumns reports whether the options leave each indicator a column of its own.
func (m *mappingParser) hasValueColumns() bool {
	return m.words["indicator"] == "" && m.form.Names != NamesDates && m.form.Names != NamesSubjects
}

// alternativeNames returns the names of all alternatives.
func (m *Mapping) alternativeNames() (names []string) {
	for _, a := range m.alternatives {
		names = append(names, a.Names...)
	}
	return names
}

func (m *Mapping) isAlternative(name string) bool {
	return slices.ContainsFunc(m.alternatives, func(a Alternatives) bool { return slices.Contains(a.Names, name) })
}

func (m *Mapping) hasAlternatives(indicator string) bool {
	return slices.ContainsFunc(m.alternatives, func(a Alternatives) bool { return a.Indicator == indicator })
}

// indicatorsOf returns the indicators that a column fills: its own, and those for which it is the
// first alternative in the header. The choice is made once for the file, so that an empty cell does
// not mix two columns in one series.
func (m *Mapping) indicatorsOf(column string, header []string) (ids []string) {
	if id, ok := m.indicators[column]; ok {
		ids = append(ids, id)
	}
	for _, a := range m.alternatives {
		at := slices.IndexFunc(a.Names, func(name string) bool { return slices.Contains(header, name) && !m.ignores(name) })
		if at >= 0 && a.Names[at] == column {
			ids = append(ids, a.Indicator)
		}
	}
	return ids
}

// keepsConcept reports whether a concept of Filings is passed on under its own name too.
func (m *Mapping) keepsConcept(name string) bool {
	_, listed := m.indicators[name]
	return listed || !m.ignores(name) && (m.ownNames || !m.ignoresAll && !m.isAlternative(name))
}
