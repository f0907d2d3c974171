package dataset

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Indicator returns a new indicator with the kind, the unit and the flag that the mapping gives it.
// The mapping lists names, and patterns in which * matches any text. m may be nil.
func (m *Mapping) Indicator(id string) protocol.Indicator {
	if m == nil {
		return protocol.Indicator{ID: id}
	}
	return protocol.Indicator{ID: id, Kind: lookUp(m.kinds, id), Unit: lookUp(m.units, id),
		PerShare: matchesAny(m.perShare, id), Shares: matchesAny(m.shares, id)}
}

// matchesAny reports whether an indicator has one of some names or patterns.
func matchesAny(patterns []string, id string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, id) })
}

// describe reads the kinds of indicators. The mapping must list each of them, unless it imports
// columns under their own names.
func (m *mappingParser) describe(s section) error {
	m.kinds = map[string]protocol.Measure{}
	listed := slices.Collect(maps.Values(m.indicators))
	for _, a := range m.alternatives {
		listed = append(listed, a.Indicator)
	}
	for _, key := range s.order {
		var said protocol.Indicator
		if err := said.SetKind(s.values[key]); err != nil {
			return fmt.Errorf("%s = %s: %w", key, s.values[key], err)
		}
		for _, id := range list(key) {
			if !m.ownNames && !m.canonical && !slices.ContainsFunc(listed, func(name string) bool { return matches(id, name) }) {
				return fmt.Errorf("%s = %s: [indicators] has no such indicator", id, s.values[key])
			}
			if said.PerShare {
				m.perShare = append(m.perShare, id)
			} else if said.Shares {
				m.shares = append(m.shares, id)
			} else if said.NotPerShare || said.NotShares {
				m.unflagged = append(m.unflagged, id)
			}
			if matchesAny(m.perShare, id) && matchesAny(m.shares, id) {
				return fmt.Errorf("%s is both per_share and shares", id)
			}
			if said.Kind == protocol.MeasureUnknown {
				continue
			}
			if old, ok := m.kinds[id]; ok && old != said.Kind {
				return fmt.Errorf("%s is both %s and %s", id, old, said.Kind)
			}
			m.kinds[id] = said.Kind
		}
	}
	return nil
}

func (m *mappingParser) readUnits(s section) error {
	m.units = map[string]string{}
	for _, key := range s.order {
		unit := s.values[key]
		if err := protocol.CheckText(unit); err != nil {
			return fmt.Errorf("%s = %s: %w", key, unit, err)
		}
		for _, id := range list(key) {
			if old, ok := m.units[id]; ok && old != unit {
				return fmt.Errorf("%s is in both %s and %s", id, old, unit)
			}
			m.units[id] = unit
		}
	}
	return nil
}

// lookUp returns the value of a name, or else of the longest pattern that matches it. It is zero if
// patterns of that length disagree.
func lookUp[V comparable](values map[string]V, id string) V {
	found, ok := values[id]
	if ok {
		return found
	}
	longest := -1
	for pattern, v := range values {
		n := len(pattern) - strings.Count(pattern, "*")
		switch {
		case n == len(pattern) || n < longest || !matches(pattern, id):
		case n > longest:
			longest, found = n, v
		case v != found:
			found = *new(V)
		}
	}
	return found
}

// matches reports whether a name fits a pattern in which * matches any text.
func matches(pattern, name string) bool {
	prefix, pattern, wild := strings.Cut(pattern, "*")
	name, ok := strings.CutPrefix(name, prefix)
	if !ok || !wild {
		return ok && name == ""
	}
	parts := strings.Split(pattern, "*")
	for _, part := range parts[:len(parts)-1] {
		if _, name, ok = strings.Cut(name, part); !ok {
			return false
		}
	}
	return strings.HasSuffix(name, parts[len(parts)-1])
}
