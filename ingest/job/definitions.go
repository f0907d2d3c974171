package job

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// fileDefinitions are the formulas and saved screens that come with a file. They are written after
// its rows, which create the topics and tags that they name, and never replace existing ones.
type fileDefinitions struct {
	described *protocol.Table    // of -catalog, or embedded in the file; may be nil
	offered   []protocol.Formula // by a mapping or the generated market
	wasEmpty  bool               // the table existed without reports
	isNew     bool               // An earlier file of this command has created the table, so this file may still give it settings.
	offering  bool               // This command has begun to offer formulas, some of which may need the columns of a later file.
	continues bool               // Further files follow, so an offered formula that lacks a column is no warning yet.
	optional  bool               // the user has not asked for them, so those that the table cannot have are no warning
}

// Definer reads and changes the catalog of a destination.
type Definer interface {
	destination.Catalog
	PutTables(context.Context, *protocol.PutTables) error
}

// OfferFormulas adds the formulas of a mapping to a table, unless it has had them before.
func OfferFormulas(ctx context.Context, report Messages, d Definer, path, table string, formulas []protocol.Formula) error {
	return (&fileDefinitions{offered: formulas}).write(ctx, report, d, path, table)
}

// write adds the definitions that a table lacks. The rows are worth having without them, so one
// that the destination rejects is only reported.
func (f *fileDefinitions) write(ctx context.Context, report Messages, d Definer, path, table string) error {
	var wanted protocol.Table
	if f.described != nil {
		wanted = *f.described
	}
	if f.described == nil && len(f.offered) == 0 {
		return nil
	}
	tables, err := d.Tables(ctx)
	if err != nil {
		return err
	}
	at, err := destination.FindTable(tables, table)
	if err != nil {
		return nil //nolint:nilerr // a file without rows creates no table
	}
	f.wasEmpty = f.wasEmpty || f.isNew
	if tables, err = f.settle(ctx, report, d, path, tables, at); err != nil {
		return err
	}
	// Offer them once: if the table has one of these formulas, the user has deleted the others.
	if f.offering || !slices.ContainsFunc(f.offered, func(o protocol.Formula) bool { return tables[at].Formula(o.ID) != nil }) {
		f.offering = len(f.offered) > 0
		wanted.Formulas = slices.Concat(wanted.Formulas, f.offered)
	}
	warn := func(err error) { report.Warnf(path, "not defined: %v", err) }
	put := func(change protocol.Table, done string) error {
		change.Name = tables[at].Name
		err := d.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{change}})
		switch {
		case err == nil:
			report.Infof(path, "%s", done)
		case !isRejection(err):
			return fmt.Errorf("the rows are imported, but not the formulas and saved screens: %w", err)
		case f.described != nil:
			warn(err)
		default:
			report.Infof(path, "its formulas are not defined: %v", err)
		}
		return nil
	}
	formulas, rejected := definable(tables, at, wanted.Formulas)
	for _, err := range rejected {
		if !f.optional && (!f.continues || f.described != nil) {
			warn(err)
		}
	}
	if len(formulas) > 0 {
		var ids []string
		for i := range formulas {
			ids = append(ids, formulas[i].ID)
		}
		err = put(protocol.Table{Formulas: formulas}, fmt.Sprintf("new formulas: %v", ids))
	}
	for i := range wanted.Screens {
		name := wanted.Screens[i].Name
		switch owner, _, _ := protocol.FindSaved(tables, name); {
		case err != nil, owner == tables[at]:
		case owner != nil:
			// A node would let a screen of the sample give way, and so move it to this table.
			warn(fmt.Errorf("saved screen %q: table %q has a screen of that name", name, owner.Name))
		default:
			err = put(protocol.Table{Screens: wanted.Screens[i : i+1]}, "new saved screen: "+name)
		}
	}
	return err
}

// warnOfKeptTexts names the indicators whose described texts were not applied. An import does not
// change an indicator that exists, which includes those of a new node's built-in catalog.
func warnOfKeptTexts(report Messages, path string, described, table *protocol.Table) {
	differs := func(given, kept string) bool { return given != "" && given != kept }
	var ids []string
	for _, d := range described.Indicators {
		if slices.ContainsFunc(table.Indicators, func(in protocol.Indicator) bool {
			return in.ID == d.ID && (differs(d.Title, in.Title) || differs(d.Unit, in.Unit) || differs(d.Format, in.Format))
		}) {
			ids = append(ids, d.ID)
		}
	}
	if len(ids) > 0 {
		report.Warnf(path, "existing indicators keep their title, unit and format, which differ from the file's: %q; "+
			"change them with kamaitachi catalog set", ids)
	}
}

// isRejection reports whether the destination has answered that it does not take a write.
func isRejection(err error) bool {
	return slices.ContainsFunc([]error{protocol.ErrForbidden, protocol.ErrBadRequest, protocol.ErrNotFound, protocol.ErrUnknownIndicator},
		func(kind error) bool { return errors.Is(err, kind) })
}

// definable returns the formulas that a table lacks and can have, and why it cannot have the
// others. A formula may refer to one that follows it.
func definable(tables []*protocol.Table, at int, formulas []protocol.Formula) (good []protocol.Formula, rejected []error) {
	check := func(formulas []protocol.Formula) error {
		_, err := engine.GrowTables(tables, &protocol.PutTables{Tables: []protocol.Table{{Name: tables[at].Name, Formulas: formulas}}})
		return err
	}
	left := slices.DeleteFunc(slices.Clone(formulas), func(f protocol.Formula) bool { return f.Delete || tables[at].Formula(f.ID) != nil })
	if check(left) == nil {
		return left, nil
	}
	for before := -1; len(good) > before; {
		before, rejected = len(good), nil
		left = slices.DeleteFunc(left, func(f protocol.Formula) bool {
			err := check(append(good, f))
			if err == nil {
				good = append(good, f)
			} else {
				rejected = append(rejected, err)
			}
			return err == nil
		})
	}
	return good, rejected
}
