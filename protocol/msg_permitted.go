package protocol

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// HasTable reports whether a list of names and numbers of tables has the one of a reference, which
// is either too; "" = table 1.
func (c *Catalog) HasTable(list []string, ref string) bool {
	ref = cmp.Or(ref, "1")
	return slices.Contains(list, ref) || slices.ContainsFunc(c.Tables, func(t *Table) bool {
		number := strconv.FormatUint(uint64(t.Number), 10)
		return ref == t.Name && slices.Contains(list, number) || ref == number && slices.Contains(list, t.Name)
	})
}

// Restrict leaves only the formulas of some tables, and the saved screens that name no others. It
// replaces Tables by copies.
func (c *Catalog) Restrict(permitted []string) {
	forbidden := func(ref string) bool { return !c.HasTable(permitted, ref) }
	c.Tables = slices.Clone(c.Tables)
	for i, shared := range c.Tables {
		t := *shared
		if forbidden(t.Name) {
			t.Formulas, t.Screens = nil, nil
		}
		t.Screens = slices.DeleteFunc(slices.Clone(t.Screens), func(s SavedScreen) bool { return !c.permits(permitted, &t, &s) })
		c.Tables[i] = &t
	}
}

func (c *Catalog) permits(permitted []string, t *Table, s *SavedScreen) bool {
	named := append(lex.UsesOf(Expressions(&s.Screen)...).Tables, t.Name)
	return !slices.ContainsFunc(named, func(ref string) bool { return !c.HasTable(permitted, ref) })
}

// findPermitted is FindSaved with Screen.Permitted.
func findPermitted(tables []*Table, name string, permitted []string) (*Table, *SavedScreen, error) {
	t, s, err := FindSaved(tables, name)
	switch c := (Catalog{Tables: tables}); {
	case len(permitted) == 0:
	case err != nil:
		c.Restrict(permitted) // the error suggests a name
		return FindSaved(c.Tables, name)
	case !c.permits(permitted, t, s):
		return nil, nil, Errorf(CodeForbidden, "saved screen %q names a table that the user may not use; allowed: %s", name, strings.Join(permitted, ", "))
	}
	return t, s, err
}
