// Package tableref resolves references to the tables of a catalog. A reference is a table's name or
// its number.
package tableref

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Is reports whether a reference stands for a table.
func Is(ref string, t *protocol.Table) bool {
	return ref == t.Name || strings.TrimLeft(ref, "0") == strconv.FormatUint(uint64(t.Number), 10)
}

// Find returns the table of a reference, or nil.
func Find(catalog []*protocol.Table, ref string) *protocol.Table {
	for _, t := range catalog {
		if Is(ref, t) {
			return t
		}
	}
	return nil
}

// Ratios returns the table and the indicator that a stored setting splits names, or nil if the
// catalog lacks them.
func Ratios(catalog []*protocol.Table, setting string) (holder *protocol.Table, id string) {
	for _, t := range catalog {
		if column := RatiosColumn(t, setting); column >= 0 {
			return t, t.Indicators[column].ID
		}
	}
	return nil, ""
}

// RatiosColumn returns the index of the indicator of a table that a stored setting splits names, or
// -1. The setting's table ends at the first dot, so a node stores a name with a dot as a number.
func RatiosColumn(t *protocol.Table, setting string) int {
	ref, id, ok := strings.Cut(setting, ".")
	if !ok || !Is(ref, t) {
		return -1
	}
	return slices.IndexFunc(t.Indicators, func(in protocol.Indicator) bool { return in.ID == id && !in.Retired })
}
