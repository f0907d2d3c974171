package dataset

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Formulas returns the formulas that the mapping offers for the table of an import.
func (m *Mapping) Formulas() []protocol.Formula { return slices.Clone(m.settings.Formulas) }

// formulas reads [formulas]: id = expression | title | unit | format.
func (m *mappingParser) formulas(s section) error {
	for _, id := range s.order {
		parts := strings.Split(s.values[id], "|")
		if len(parts) > 4 {
			return fmt.Errorf("%s: expected expression | title | unit | format", id)
		}
		parts = append(parts, "", "", "")
		for i := range parts {
			parts[i] = strings.TrimSpace(parts[i])
		}
		f := protocol.Formula{ID: id, Expression: parts[0], Title: parts[1], Unit: parts[2], Format: parts[3]}
		if err := f.Check(); err != nil {
			return fmt.Errorf("%s: %w", id, err)
		}
		m.settings.Formulas = append(m.settings.Formulas, f)
	}
	return nil
}
