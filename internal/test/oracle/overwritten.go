package oracle

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// inOrder rejects the undo or delete of an import that a newer one has overwritten (rule 35).
func (m *Model) inOrder(r *protocol.Remove) error {
	if r == nil || r.Kind != protocol.RemoveImport {
		return nil
	}
	at := slices.IndexFunc(m.imports, func(o *imported) bool { return o.ID == r.Import })
	if at < 0 {
		return nil
	}
	var c check
	for _, newer := range m.imports[at+1:] {
		c.badIf(newer.Undo == protocol.UndoAvailable && m.overwrote(m.imports[at], newer, r.Undo), "import %s must be undone first", newer.ID)
	}
	return c.err()
}

// overwrote reports whether a newer import stands in the way of an undo, or else of a delete.
func (m *Model) overwrote(older, newer *imported, undo bool) bool {
	for _, s := range newer.steps {
		if _, created := older.rows[s.id]; created {
			return true
		}
	}
	if !undo {
		return false
	}
	for _, first := range older.steps {
		if first.before != nil && first.after == nil {
			if _, created := newer.rows[first.id]; created {
				return true
			}
			continue
		}
		for _, second := range newer.steps {
			if second.id == first.id && m.replaces(first, second) {
				return true
			}
		}
	}
	return false
}

// replaces reports whether the second step changes or removes a part as the first one wrote it.
func (m *Model) replaces(first, second step) bool {
	original, written := m.partsOf(first)
	found, left := m.partsOf(second)
	removed := second.before != nil && second.after == nil
	for _, part := range slices.AppendSeq(slices.Collect(maps.Keys(original)), maps.Keys(written)) {
		if original[part] != written[part] && written[part] == found[part] && (removed || found[part] != left[part]) {
			return true
		}
	}
	return false
}

// partsOf returns the fingerprints of all that an undo restores separately, before and after a
// step.
func (m *Model) partsOf(s step) (before, after map[string]string) {
	if s.id.table == 0 {
		return attributeParts(s.was), attributeParts(s.is)
	}
	t := m.tableNamed(fmt.Sprint(s.id.table))
	return reportParts(t, s.before), reportParts(t, s.after)
}

func reportParts(t *protocol.Table, r *protocol.Report) map[string]string {
	if r == nil {
		return nil
	}
	parts := map[string]string{"period": r.Period, "year": fingerprint(yearOf(r))}
	for column, indicator := range t.Indicators {
		if !indicator.Retired {
			parts[fmt.Sprint("column ", column)] = fingerprint(math.Float64bits(value(r, column)))
		}
	}
	return parts
}

func attributeParts(a *attributes) map[string]string {
	if a == nil {
		return nil
	}
	parts := map[string]string{"name": a.Name, "status": a.Status, "listing date": a.ListingDate, "category": a.Category,
		"fiscal year end": fingerprint(a.FiscalYearEnd), "topics": fingerprint(a.Topics)}
	for _, tag := range a.Tags {
		ofKind := slices.DeleteFunc(slices.Clone(a.Tags), func(other protocol.Tag) bool { return other.Kind != tag.Kind })
		parts["tag "+tag.Kind] = fingerprint(ofKind)
	}
	for _, d := range a.days {
		parts[fmt.Sprint("day ", d.day)] = fingerprint([]dated{d})
	}
	return parts
}
