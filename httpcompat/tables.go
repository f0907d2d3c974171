package httpcompat

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveTables is GET /api/v2/tables.
func serveTables(r *request) (response, error) {
	var c protocol.Catalog
	res, err := r.fetch(protocol.OpTables, protocol.Empty{}, &c)
	res.content = contentOf(c.Tables, render.AppendTables, dataframe.OfCatalog)
	return res, err
}

// servePutTables is POST /api/v2/tables.
func servePutTables(r *request) (response, error) {
	tables, err := r.decoder.Tables(r.body())
	if err != nil {
		return response{}, err
	}
	w := &protocol.PutTables{Tables: tables}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	if w.Tables, err = adoptTables(ctx, r.backend.Handler, tables); err != nil {
		return response{}, err
	}
	displaced := watchShipped(ctx, r.backend.Handler, tables)
	applied, err := r.backend.PutTables(ctx, w)
	if err != nil {
		return response{}, err
	}
	text := render.AppendInteger(nil, `{"count":`, int64(len(tables)))
	if warning := strings.Trim(displaced()+"; "+keptTexts(ctx, r.backend.Handler, tables), "; "); warning != "" {
		text = render.AppendField(text, `,"warning":`, warning)
	}
	return acknowledged(applied, append(text, '}')), nil
}

// adoptTables fits a list with another cluster's numbers to the catalog.
func adoptTables(ctx context.Context, b operation.Handler, tables []protocol.Table) ([]protocol.Table, error) {
	if !slices.ContainsFunc(tables, func(t protocol.Table) bool { return t.Number != 0 }) {
		return tables, nil
	}
	var c protocol.Catalog
	if err := b.Catalog(ctx, &c); err != nil {
		return nil, err
	}
	return byname.Adopt(tables, c.Tables), nil
}

// keptTexts returns a warning if a write gave an existing indicator another title or unit without
// asking to update it; "" = it did not, or the catalog cannot be read now.
func keptTexts(ctx context.Context, b operation.Handler, written []protocol.Table) string {
	repeats := func(in protocol.Indicator) bool { return in.Set == 0 && !in.Retired && in.Title+in.Unit != "" }
	var c protocol.Catalog
	if !slices.ContainsFunc(written, func(t protocol.Table) bool { return slices.ContainsFunc(t.Indicators, repeats) }) ||
		b.Catalog(ctx, &c) != nil {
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
func watchShipped(ctx context.Context, b operation.Handler, written []protocol.Table) (message func() string) {
	var before, after protocol.Catalog
	defines := slices.ContainsFunc(written, func(t protocol.Table) bool { return len(t.Formulas)+len(t.Screens) > 0 })
	watched := !defines && b.Catalog(ctx, &before) == nil && len(shipped.Lost(before.Tables, nil)) > 0
	return func() string {
		if !watched || b.Catalog(ctx, &after) != nil {
			return ""
		}
		return shipped.Lost(before.Tables, after.Tables).Message()
	}
}
