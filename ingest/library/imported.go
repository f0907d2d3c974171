package library

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// An import that brings a split, or the values around one, tests the flags as the library does. It
// makes the settings that the data confirms, and clears the flags of values that turn out to be
// adjusted already. It presumes nothing.

// SplitChange is what the splits show about the settings of one table.
type SplitChange struct {
	// Table has the settings in the form of a write, and Arguments as `catalog set` takes them.
	Table     protocol.Table
	Arguments string
	// Clears says that a flag is cleared, because its values stay level at the splits.
	Clears bool
}

// SplitChanges returns the changes that the reports of an import call for, in their own table and
// in the tables that their split ratios apply to.
func SplitChanges(ctx context.Context, source destination.Source, table string, written *check.Written) ([]SplitChange, error) {
	scope := written.Scope()
	if len(scope.Subjects) == 0 {
		return nil, nil
	}
	catalog, err := source.Tables(ctx)
	t := byname.Find(catalog, table)
	if err != nil || t == nil {
		return nil, err
	}
	var all []SplitChange
	for _, other := range catalog {
		for _, ratios := range ratiosFor(other, catalog) {
			bringsRatios := ratios.table == t && slices.Contains(scope.IDs, ratios.indicator.ID)
			if other != t && !bringsRatios {
				continue
			}
			meets, err := written.MeetsSplit(ctx, source, t, ratios.table, ratios.indicator.ID)
			var change *SplitChange
			if meets && err == nil {
				change, err = splitChange(ctx, source, catalog, other, ratios.table)
			}
			// The user may not read a table, or only the user can say which columns are meant.
			if err != nil && !errors.Is(err, protocol.ErrForbidden) && !errors.As(err, new(ambiguity)) {
				return nil, err
			}
			if change != nil {
				all = append(all, *change)
				break
			}
		}
	}
	return all, nil
}

// ratiosFor returns the columns of split ratios that may apply to a table. There are none if the
// table has no column that splits change. Bars never take the ratios of a table of other bars.
func ratiosFor(t *protocol.Table, catalog []*protocol.Table) (found []*column) {
	if !slices.ContainsFunc(load().roles, func(r *role) bool { return r.Flag != "" && len(r.matches(t)) > 0 }) {
		return nil
	}
	if holder, id := tableref.Ratios(catalog, t.Splits); holder != nil {
		return []*column{{table: holder, indicator: indicatorIn(catalog, holder.Name, id)}}
	}
	for _, holder := range catalog {
		if holder.Cadence == protocol.CadenceDay && (holder == t || !hasClose(holder) || !hasClose(t)) {
			found = append(found, findRole("split").matches(holder)...)
		}
	}
	return found
}

func hasClose(t *protocol.Table) bool {
	return t.Cadence.Monthly() && len(findRole("close").matches(t)) > 0
}

// splitChange tests the columns of a table on the ratios of another, which may be the same. It
// returns nil if nothing changes. The other tables of the catalog play no part, except for the
// prices that use those ratios, which vouch for them, and for cumulative factors, beside which
// prices get no flag.
func splitChange(ctx context.Context, source destination.Source, catalog []*protocol.Table, t, holder *protocol.Table) (*SplitChange, error) {
	o := Options{Tables: []string{t.Name, holder.Name}, preferred: t}
	if at := slices.IndexFunc(catalog, func(prices *protocol.Table) bool {
		named, _ := tableref.Ratios(catalog, prices.Splits)
		return named == holder && hasClose(prices)
	}); at >= 0 && !hasClose(t) && !hasClose(holder) {
		o.Tables = append(o.Tables, catalog[at].Name)
	}
	for _, other := range catalog {
		if hasClose(t) && !hasClose(other) && len(findRole("adj_factor").matches(other)) > 0 {
			o.Tables = append(o.Tables, other.Name)
		}
	}
	i, err := newInference(source, catalog, CountIn(ctx, source), Sets(), &o)
	if err == nil {
		err = i.inferFlags(ctx, &o)
	}
	if err != nil {
		return nil, err
	}
	change := SplitChange{Table: *i.confirmed.table(t.Name)}
	change.Arguments = arguments(&change.Table)
	for _, in := range i.adjustedTwice.table(t.Name).Indicators {
		cleared := in.ID + "=not_" + string(dataset.FlagOf(*indicatorIn(catalog, t.Name, in.ID)))
		change.Arguments = strings.TrimSpace(change.Arguments + " " + shellword.Operands(cleared))
		change.Table.Indicators, change.Clears = append(change.Table.Indicators, in), true
	}
	if change.Arguments == "" {
		return nil, nil
	}
	return &change, nil
}
