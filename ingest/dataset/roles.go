package dataset

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Role is a column that gives a part of each report's identity.
type Role struct {
	// Option is the option that names the column: subject, date, declare-date or report-type. It is
	// "" for the time of the declare date and for known_by, which only a mapping can name.
	Option string
	Column string
	Part   string // the bytes that are used, such as "[0:8]"; "" = all
}

// Roles returns the columns that identify a report: those of the subject, the report date, the
// declare date in their order of preference, and the report type.
func (m *Mapping) Roles() (roles []Role) {
	options := map[kind]string{kindSubject: "subject", kindReportDate: "date", kindDeclareDate: "declare-date", kindReportType: "report-type"}
	var actions []*action
	for _, column := range slices.Sorted(maps.Keys(m.uses)) {
		actions = append(actions, m.uses[column]...)
	}
	slices.SortStableFunc(actions, func(a, b *action) int { return cmp.Or(cmp.Compare(a.kind, b.kind), a.rank-b.rank) })
	for _, act := range actions {
		if act.kind < kindSubject || act.kind > kindReportType {
			continue
		}
		r := Role{Option: options[act.kind], Column: act.column}
		if act.to != 0 {
			r.Part = fmt.Sprintf("[%d:%d]", act.from, act.to)
		} else if act.from != 0 {
			r.Part = fmt.Sprintf("[%d:]", act.from)
		}
		roles = append(roles, r)
	}
	return roles
}

// Use is what a mapping does with a column.
type Use uint8

// The uses of a column.
const (
	UseNone    Use = iota // the mapping rejects the column
	UseIgnored            // it lists the column as one without a use
	UseField              // the column has a subject, a date, a report type or an attribute
	UseValue              // the mapping names the column as an indicator, or gives it a kind or unit
	UseOwnName            // it does not know the column, and imports it as an indicator
)

// UseOf returns what the mapping does with a column, in any letter case.
func (m *Mapping) UseOf(column string) Use {
	among := func(names []string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, column) })
	}
	var fields []string
	for name := range m.uses {
		fields = append(fields, strings.Split(name, " + ")...)
	}
	switch id := m.ownName(column, &columns{}); {
	case among(fields):
		return UseField
	case !m.IsLong() && among(slices.AppendSeq(m.alternativeNames(), maps.Keys(m.indicators))):
		return UseValue
	case m.ignores(column) || among(list(m.ignored)) || m.ignoresAll && !m.ownNames:
		return UseIgnored
	case !m.ownNames || m.IsLong():
		return UseNone
	case lookUp(m.kinds, id) != 0 || lookUp(m.units, id) != "":
		return UseValue
	}
	return UseOwnName
}

// HasKnownBy reports whether a column corrects the declare dates. The option declare-date would
// turn that off.
func (m *Mapping) HasKnownBy() bool { return m.knownBy }
