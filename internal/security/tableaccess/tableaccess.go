// Package tableaccess decides which tables and definitions a user who is restricted to some tables
// may use (docs/internals/spec/access.md#restricted-users).
//
// In all functions, tables are those of the catalog, and permitted lists the user's tables by their
// names or numbers.
package tableaccess

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Permits reports whether ref, a name or a number, refers to a permitted table. An empty ref means
// table 1.
func Permits(tables []*protocol.Table, permitted []string, ref string) bool {
	ref = cmp.Or(ref, "1")
	return slices.Contains(permitted, ref) || slices.ContainsFunc(tables, func(t *protocol.Table) bool {
		number := strconv.FormatUint(uint64(t.Number), 10)
		return ref == t.Name && slices.Contains(permitted, number) || ref == number && slices.Contains(permitted, t.Name)
	})
}

// PermitsScreen reports whether the saved screen s of table t refers only to permitted tables.
func PermitsScreen(tables []*protocol.Table, permitted []string, t *protocol.Table, s *protocol.SavedScreen) bool {
	named := append(lex.UsesOf(protocol.Expressions(&s.Screen)...).Tables, t.Name)
	return !slices.ContainsFunc(named, func(ref string) bool { return !Permits(tables, permitted, ref) })
}

// Restrict returns copies of the tables without what the user may not see: the formulas of all
// forbidden tables, and the saved screens that refer to any forbidden table.
func Restrict(tables []*protocol.Table, permitted []string) []*protocol.Table {
	restricted := slices.Clone(tables)
	for i, shared := range tables {
		t := *shared
		if !Permits(tables, permitted, t.Name) {
			t.Formulas, t.Screens = nil, nil
		}
		t.Screens = slices.DeleteFunc(slices.Clone(t.Screens), func(s protocol.SavedScreen) bool {
			return !PermitsScreen(tables, permitted, &t, &s)
		})
		restricted[i] = &t
	}
	return restricted
}
