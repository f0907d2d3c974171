package job

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// legacyKinds gives the indicators of a legacy database the kind ytd if its values are year to
// date. The built-in table calls them flows, so ttm would count the first quarter four times.
type legacyKinds struct {
	examined bool
	table    string
	ids      []string // that need the kind; nil = there is nothing to do
	growth   dataset.Growth
	obstacle string // why the import leaves the kind alone; "" = it sets the kind
}

// legacySource is a database of the legacy server.
type legacySource interface {
	Growth(context.Context) (dataset.Growth, error)
}

// examine decides what to do. It must run before the first row is written, and ignores later calls.
func (l *legacyKinds) examine(ctx context.Context, d destination.Target, src dataset.Source, table *protocol.Table) (err error) {
	db, legacy := src.(legacySource)
	if !legacy || l.examined {
		return nil
	}
	l.examined, l.table = true, table.Name
	ids := slices.Clone(src.Columns())
	var existing []string
	for in := range destination.Indicators(table) {
		if at := slices.Index(ids, in.ID); at >= 0 && in.Kind == protocol.MeasureYTD {
			ids = slices.Delete(ids, at, at+1)
		} else if at >= 0 {
			existing = append(existing, in.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	if l.growth, err = db.Growth(ctx); err != nil || !l.growth.SuggestsYearToDate() {
		return err
	}
	l.ids = ids
	if !l.growth.ShowsYearToDate() {
		l.obstacle = "the evidence is weak"
	} else if stored, err := hasValues(ctx, d, table.Name, existing); err != nil {
		l.obstacle = fmt.Sprintf("the stored values cannot be read (%v)", err)
	} else if stored {
		l.obstacle = "the table already had values of these indicators"
	}
	return nil
}

// settle sets the kind after the rows are written, or warns with the command that does.
func (l *legacyKinds) settle(ctx context.Context, report Messages, d destination.Target, path string, dryRun bool) {
	if l.ids == nil {
		return
	}
	change, kinds := protocol.Table{Name: l.table}, []string{}
	for _, id := range l.ids {
		change.Indicators = append(change.Indicators, protocol.Indicator{ID: id, Kind: protocol.MeasureYTD})
		kinds = append(kinds, id+"=ytd")
	}
	command := "kamaitachi catalog set -table " + shellword.Quote(l.table) + " " + shellword.Operands(kinds...)
	verb := "would become"
	if l.obstacle == "" && !dryRun {
		verb = "is now"
		if err := cmp.Or(d.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{change}}), d.Sync()); err != nil {
			l.obstacle = fmt.Sprintf("the change failed (%v)", err)
		}
	}
	names := strings.Join(l.ids, " and ")
	evidence := fmt.Sprintf("the income grows like a total in %d of %d steps within a year", l.growth.Cumulative, l.growth.Steps)
	if l.obstacle == "" {
		report.Infof(path, "the values look year to date (%s), so the kind of %s %s ytd; if they are single quarters, use catalog set to "+
			"make it flow", evidence, names, verb)
		return
	}
	report.Warnf(path, "the values look year to date (%s), but the kind of %s is unchanged, because %s. If all stored values are "+
		"year to date, ttm and sq are wrong until an admin runs this against the node: %s", evidence, names, l.obstacle, command)
}

// hasValues reports whether any report of a table has a value of the indicators.
func hasValues(ctx context.Context, d destination.Target, table string, ids []string) (bool, error) {
	if len(ids) == 0 {
		return false, nil
	}
	for page, err := range destination.Reports(ctx, d, table, ids) {
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(page.Values, func(v float64) bool { return !math.IsNaN(v) }) {
			return true, nil
		}
	}
	return false, nil
}
