package job

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// planKinds gives the indicators the kind ytd if the values of the database are year to date. The
// built-in table calls them flows, so ttm would count the first quarter four times.
func (m *migration) planKinds(ctx context.Context) error {
	growth := m.survey.Growth
	if m.o.KeepKinds || !growth.ShowsYearToDate() {
		return nil
	}
	var ids, existing, kinds []string
	for _, id := range sqlitedb.Indicators {
		ytd := protocol.Indicator{ID: id, Kind: protocol.MeasureYTD}
		switch at := slices.IndexFunc(m.table.Indicators, func(in protocol.Indicator) bool { return in.ID == id && !in.Retired }); {
		case at < 0:
			m.indicators[id] = ytd
		case m.table.Indicators[at].Kind == protocol.MeasureYTD:
			continue
		default:
			m.change.Indicators = append(m.change.Indicators, ytd)
			existing, kinds = append(existing, id), append(kinds, id+"=ytd")
		}
		ids = append(ids, id)
	}
	if len(ids) == 0 {
		return nil
	}
	evidence := fmt.Sprintf("the values look year to date (the income grows like a total in %d of %d steps within a year)", growth.Cumulative, growth.Steps)
	stored, err := hasValues(ctx, m.target, m.table.Name, existing)
	if err != nil {
		return fmt.Errorf("read the values of table %s: %w", m.table.Name, err)
	}
	if stored {
		return m.refuse("%s, but table %s has values of %s under another kind. If those are year to date too, first %s\n"+
			"If the database has single quarters, add -keep-kinds. If only the table has, import into another -table",
			evidence, m.table.Name, strings.Join(existing, " or "), m.runCatalogSet(kinds...))
	}
	m.note("%s, so the kind of %s %s ytd; if they are single quarters, use catalog set to make it flow", evidence,
		strings.Join(ids, " and "), m.tense("is now", "would become"))
	return nil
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
