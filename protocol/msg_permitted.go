package protocol

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// HasTable reports whether list includes the table that ref refers to. Both ref and the elements of
// list may be names or numbers of tables. An empty ref means table 1.
func (c *Catalog) HasTable(list []string, ref string) bool {
	ref = cmp.Or(ref, "1")
	return slices.Contains(list, ref) || slices.ContainsFunc(c.Tables, func(t *Table) bool {
		number := strconv.FormatUint(uint64(t.Number), 10)
		return ref == t.Name && slices.Contains(list, number) || ref == number && slices.Contains(list, t.Name)
	})
}

// Restrict hides what a user with the given permitted tables may not see: the formulas of all other
// tables, and the saved screens that refer to any other table. It replaces c.Tables with copies,
// because the tables may be shared.
func (c *Catalog) Restrict(permitted []string) {
	forbidden := func(ref string) bool { return !c.HasTable(permitted, ref) }
	c.Tables = slices.Clone(c.Tables)
	for i, shared := range c.Tables {
		t := *shared
		if forbidden(t.Name) {
			t.Formulas, t.Screens = nil, nil
		}
		t.Screens = slices.DeleteFunc(slices.Clone(t.Screens), func(s SavedScreen) bool {
			return !c.permits(permitted, &t, &s)
		})
		c.Tables[i] = &t
	}
}

// permits reports whether the saved screen s of table t refers only to permitted tables.
func (c *Catalog) permits(permitted []string, t *Table, s *SavedScreen) bool {
	named := append(lex.UsesOf(Expressions(&s.Screen)...).Tables, t.Name)
	return !slices.ContainsFunc(named, func(ref string) bool { return !c.HasTable(permitted, ref) })
}

// findPermitted is like FindSaved, but rejects a screen that refers to a table which is not
// permitted. An empty list permits all tables.
func findPermitted(tables []*Table, name string, permitted []string) (*Table, *SavedScreen, error) {
	t, s, err := FindSaved(tables, name)
	c := Catalog{Tables: tables}
	switch {
	case len(permitted) == 0:
		// All tables are permitted.
	case err != nil:
		// The error suggests similar names, so repeat the search among the screens that the user
		// may see.
		c.Restrict(permitted)
		return FindSaved(c.Tables, name)
	case !c.permits(permitted, t, s):
		return nil, nil, Errorf(CodeForbidden,
			"saved screen %q names a table that the user may not use; allowed: %s",
			name, strings.Join(permitted, ", "))
	}
	return t, s, err
}
