package write

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// define applies the formulas and saved screens of a write, in their order, to a copy of a table.
func define(t, by *protocol.Table) error {
	t.Formulas, t.Screens = slices.Clone(t.Formulas), slices.Clone(t.Screens)
	for _, f := range by.Formulas {
		if err := putFormula(t, f); err != nil {
			return fmt.Errorf("formula %.80q: %w", f.ID, err)
		}
	}
	for i := range by.Screens {
		if err := putScreen(t, &by.Screens[i]); err != nil {
			return fmt.Errorf("saved screen %.80q: %w", by.Screens[i].Name, err)
		}
	}
	return nil
}

func putFormula(t *protocol.Table, f protocol.Formula) error {
	if err := f.Check(); err != nil {
		return err
	}
	for _, text := range [...]*string{&f.ID, &f.Expression, &f.Title, &f.Unit, &f.Format, &f.Topic, &f.Fresh} {
		*text = strings.Clone(*text) // the write borrows from its frame
	}
	switch at := slices.IndexFunc(t.Formulas, func(have protocol.Formula) bool { return have.ID == f.ID }); {
	case f.Delete && at < 0:
		var ids []string
		for i := range t.Formulas {
			ids = append(ids, t.Formulas[i].ID)
		}
		return protocol.Errorf(protocol.CodeUnknownIndicator, "the table has no such formula%s", suggest.Hint(f.ID, slices.Values(ids)))
	case f.Delete:
		t.Formulas = slices.Delete(t.Formulas, at, at+1)
	case at >= 0:
		t.Formulas[at] = f
	case len(t.Formulas) >= protocol.MaxFormulas:
		return validate.BadRequest("at most %d formulas are allowed in a table", protocol.MaxFormulas)
	default:
		t.Formulas = append(t.Formulas, f)
	}
	return nil
}

func putScreen(t *protocol.Table, by *protocol.SavedScreen) error {
	if err := by.Check(); err != nil {
		return err
	}
	var s protocol.SavedScreen
	if err := s.Decode(by.AppendTo(nil)); err != nil { // a deep copy, within the limits of the encoding
		return validate.BadRequest("%v", err)
	}
	switch at := slices.IndexFunc(t.Screens, func(have protocol.SavedScreen) bool { return have.Name == s.Name }); {
	case s.Delete && at < 0:
		return protocol.Errorf(protocol.CodeNotFound, "the table has no such screen")
	case s.Delete:
		t.Screens = slices.Delete(t.Screens, at, at+1)
	case at >= 0:
		t.Screens[at] = s
	default:
		t.Screens = append(t.Screens, s)
	}
	return nil
}

// checkScreenNames checks what holds for the saved screens of all tables together. It runs after a
// whole write, which may therefore move a screen to another table.
func checkScreenNames(tables []*protocol.Table) error {
	owners := map[string]string{}
	for _, t := range tables {
		for i := range t.Screens {
			name := t.Screens[i].Name
			if other, taken := owners[name]; taken {
				return validate.BadRequest("saved screen %q: tables %q and %q cannot both have one of this name; delete the existing one, or "+
					"choose another name", name, min(other, t.Name), max(other, t.Name))
			}
			owners[name] = t.Name
		}
	}
	if len(owners) > protocol.MaxSavedScreens {
		return validate.BadRequest("%d saved screens, at most %d are allowed", len(owners), protocol.MaxSavedScreens)
	}
	return nil
}

// checkUnread rejects deleting an indicator that a formula reads. A dry run disregards the shipped
// formulas that a node deletes before the real one.
func checkUnread(c *model.Catalog, r *protocol.Remove, slot, column int) (err error) {
	if gone := shipped.Reading(c.CopyTables(), r); r.Dry && gone != nil {
		if c, err = GrowCatalog(c, gone.DeletedIn(&protocol.PutTables{}), c.Version()); err != nil {
			return err
		}
	}
	return c.CheckDeletion(slot, column)
}

func sameDefinitions(a, b *protocol.Table) bool {
	return slices.Equal(a.Formulas, b.Formulas) &&
		slices.EqualFunc(a.Screens, b.Screens, func(x, y protocol.SavedScreen) bool { return x.Equal(&y) })
}
