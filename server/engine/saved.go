package engine

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// resolveSaved is fillSaved, and also checks the parameters.
func resolveSaved(rt *derived.Root, sc *scratch, q protocol.Screening) (protocol.Screening, error) {
	q, err := fillSaved(rt, sc, q)
	if err != nil {
		return nil, err
	}
	return q, screen.CheckParams(q)
}

// fillSaved returns a request, or a copy in which the saved screen that it names is filled in.
// The screen and the data are thus of one root.
func fillSaved(rt *derived.Root, sc *scratch, q protocol.Screening) (protocol.Screening, error) {
	if err := screen.CheckFilters(q); err != nil {
		return nil, err
	}
	if q.Question().Saved == "" {
		return q, nil
	}
	switch q := q.(type) {
	case *protocol.Groups:
		return nil, notSaved(&q.Screen, "groups")
	case *protocol.Panel: // it has its own dates and knowledge, and all matches
		b, own := protocol.Backtest{Screen: q.Screen, Dates: []int64{0}, Known: protocol.KnownLatest}, *q
		if err := savedscreen.ResolveBacktest(&b, rt.Catalog().CopyTables(), sc.today(rt)); err != nil {
			return nil, err
		}
		own.Screen = b.Screen
		own.Sort, own.TopPer, own.Offset, own.Limit = q.Sort, q.TopPer, q.Offset, q.Limit
		own.Params = override.UsedParams(&own)
		return &own, screen.CheckParams(&b)
	case *protocol.Backtest:
		if len(q.Dates) == 0 { // it is rejected: a client must know how many responses follow
			return q, nil
		}
	}
	own := operation.Copy(q)
	if err := savedscreen.Resolve(own, rt.Catalog().CopyTables(), sc.today(rt)); err != nil {
		return nil, err
	}
	return own, nil
}

// notSaved rejects a saved screen in a kind of request that cannot run one.
func notSaved(q *protocol.Screen, kind string) error {
	if q.Saved == "" {
		return nil
	}
	return validate.BadRequest("saved: not allowed in %s; read the screen from the catalog and send its fields", kind)
}

// checkSaved rejects a valid write that saves a screen or a formula which cannot run, or breaks one
// that can. The outcome depends on topics, tags and this version's language, so only the node that
// orders writes checks it, and applying a log entry does not.
func checkSaved(rt *model.Root, w *protocol.Write) error {
	next, err := catalogAfter(rt, w)
	if next == nil || err != nil {
		return err
	}
	before, after := rt.WithCatalog(rt.Catalog()), rt.WithCatalog(next)
	if err := checkFormulaPeriods(before, after); err != nil {
		return err
	}
	for slot, t := range next.CopyTables() {
		for i := range t.Screens {
			s := &t.Screens[i]
			err := screen.CheckSaved(after, slot, &s.Screen)
			switch {
			case err == nil:
			case !hasScreen(rt.Catalog(), t.Name, s):
				return fmt.Errorf("saved screen %q: %w", s.Name, err)
			case screen.CheckSaved(before, slot, &s.Screen) == nil:
				return validate.BadRequest("saved screen %q would no longer run (%v); replace or delete it first", s.Name, err)
			}
		}
	}
	return nil
}

// checkFormulaPeriods rejects a catalog in which a formula combines periods of different lengths,
// unless the same formula already does so.
func checkFormulaPeriods(before, after *model.Root) error {
	for slot, t := range after.Catalog().CopyTables() {
		for i, f := range t.Formulas {
			err := after.CheckPeriods(after.Catalog().Formula(slot, len(t.Indicators)+i), nil)
			if err == nil {
				continue
			}
			stored := findFormula(before.Catalog(), t.Name, f)
			if stored == nil {
				return err
			}
			if before.CheckPeriods(stored, nil) == nil {
				return validate.BadRequest("a formula would no longer run (%v); replace or delete it first", err)
			}
		}
	}
	return nil
}

// findFormula returns the formula of a table that has the ID and the expression of f, or nil.
func findFormula(c *model.Catalog, table string, f protocol.Formula) *model.Formula {
	slot, ok := c.Find(table)
	if !ok {
		return nil
	}
	t := c.Table(slot)
	i := slices.IndexFunc(t.Formulas, func(have protocol.Formula) bool { return have.ID == f.ID && have.Expression == f.Expression })
	if i < 0 {
		return nil
	}
	return c.Formula(slot, len(t.Indicators)+i)
}

// hasScreen reports whether a table has this very screen. A write may repeat a screen that has
// stopped running, for example because its topic is gone.
func hasScreen(c *model.Catalog, table string, s *protocol.SavedScreen) bool {
	slot, ok := c.Find(table)
	return ok && slices.ContainsFunc(c.Table(slot).Screens, func(stored protocol.SavedScreen) bool { return stored.Equal(s) })
}

// catalogAfter returns the catalog after a valid write, or nil if the write does not change it.
func catalogAfter(rt *model.Root, w *protocol.Write) (*model.Catalog, error) {
	c := rt.Catalog()
	if w.Tables != nil {
		return write.GrowCatalog(c, w.Tables, rt.Applied()+1)
	}
	if w.Remove == nil || w.Remove.Kind != protocol.RemoveIndicator && w.Remove.Kind != protocol.RemoveTable {
		return nil, nil
	}
	slot, err := c.Slot(w.Remove.Table)
	if err != nil {
		return nil, err
	}
	tables := c.CopyTables()
	if tables[slot] = model.DeletedTable; w.Remove.Kind == protocol.RemoveIndicator {
		column, err := c.Column(slot, w.Remove.Indicator)
		if err != nil {
			return nil, err
		}
		t := *c.Table(slot)
		t.Indicators = slices.Clone(t.Indicators)
		t.Indicators[column].Retired, tables[slot] = true, &t
	}
	return model.NewCatalog(tables, rt.Applied()+1), nil
}
