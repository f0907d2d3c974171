package httpcompat

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// resolveSaved fills in the saved screen that a request names, if it names one. The response
// depends on its dates and grouping, and the user's permission on its tables.
func (e *exchange) resolveSaved(q protocol.Screening) error {
	if q.Question().Saved == "" {
		return nil
	}
	ctx, cancel := e.querying()
	defer cancel()
	return operation.Handler(e.call).ResolveSaved(ctx, q)
}

// keptTexts returns a warning if a write gave an existing indicator another title or unit without
// asking to update it; "" = it did not, or the catalog cannot be read now.
func (e *exchange) keptTexts(ctx context.Context, written []protocol.Table) string {
	repeats := func(in protocol.Indicator) bool { return in.Set == 0 && !in.Retired && in.Title+in.Unit != "" }
	var c protocol.Catalog
	if !slices.ContainsFunc(written, func(t protocol.Table) bool { return slices.ContainsFunc(t.Indicators, repeats) }) ||
		e.backend().Catalog(ctx, &c) != nil {
		return ""
	}
	stored := map[[2]string]*protocol.Indicator{}
	for _, t := range c.Tables {
		for i := range t.Indicators {
			stored[[2]string{t.Name, t.Indicators[i].ID}] = &t.Indicators[i]
		}
	}
	for i := range written {
		for _, in := range written[i].Indicators {
			have := stored[[2]string{written[i].Name, in.ID}]
			if have != nil && repeats(in) && (in.Title != "" && in.Title != have.Title || in.Unit != "" && in.Unit != have.Unit) {
				return fmt.Sprintf("indicator %s of table %s keeps its title and unit; set update to true to change them", in.ID, written[i].Name)
			}
		}
	}
	return ""
}

// watchShipped returns a function that names the sample definitions which have given way to a write
// in the meantime. A user who may not read the catalog is not told.
func (e *exchange) watchShipped(ctx context.Context, written []protocol.Table) (message func() string) {
	var before, after protocol.Catalog
	defines := slices.ContainsFunc(written, func(t protocol.Table) bool { return len(t.Formulas)+len(t.Screens) > 0 })
	watched := !defines && e.backend().Catalog(ctx, &before) == nil && len(shipped.Lost(before.Tables, nil)) > 0
	return func() string {
		if !watched || e.backend().Catalog(ctx, &after) != nil {
			return ""
		}
		return shipped.Lost(before.Tables, after.Tables).Message()
	}
}
