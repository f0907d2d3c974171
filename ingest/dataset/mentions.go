package dataset

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Mentions reports whether the mapping uses or ignores a column by name, alone or as part of a
// joined one.
func (m *Mapping) Mentions(column string) bool {
	if m == nil {
		return false
	}
	for name := range m.uses {
		if slices.Contains(strings.Split(name, " + "), column) {
			return true
		}
	}
	return m.mentions(column)
}

// SubjectColumn returns the column of subjects, and a function that returns the key of a numeric
// code in it.
func (m *Mapping) SubjectColumn() (column string, key func(code string) string) {
	column, prefix, pad := subjectColumn, "", m.Form().pad
	if m != nil {
		for name, actions := range m.uses {
			if at := slices.IndexFunc(actions, func(act *action) bool { return act.kind == kindSubject }); at >= 0 {
				column, prefix = name, actions[at].prefix
			}
		}
	}
	return column, func(code string) string { return prefix + keycode.Pad(code, pad) }
}

// Expects reports whether the mapping, the canonical format or a table says what a column is, in
// any letter case. Any other column is a new indicator or an error.
func (m *Mapping) Expects(column string, t *protocol.Table) bool {
	if m == nil {
		m = &Mapping{canonical: true}
	}
	names := slices.AppendSeq(list(m.ignored), maps.Keys(m.indicators))
	for name := range m.uses {
		names = append(names, strings.Split(name, " + ")...)
	}
	if m.ignoresAll || m.mentions(column) || slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, column) }) {
		return true
	}
	if m.builtIn && m.UseOf(column) == UseValue { // a vendor's figure, whatever its SQL type is
		return true
	}
	known, reserved := newColumns(t, false), reservedFor(column)
	return m.canonical && reserved != "" && (reserved == column || identifies(reserved)) ||
		(m.canonical || m.ownNames) && (known.has(column) || known.otherCase(column) != "")
}
