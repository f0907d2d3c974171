package destination

import (
	"context"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// withStoredSplits returns a write in which the setting splits has the form that a node reads.
// Files and mappings name the table of the ratios, even if that name has a dot.
func withStoredSplits(ctx context.Context, d Catalog, w *protocol.PutTables) (*protocol.PutTables, error) {
	if !slices.ContainsFunc(w.Tables, func(t protocol.Table) bool { return strings.Count(t.Splits, ".") > 1 }) {
		return w, nil
	}
	catalog, err := d.Tables(ctx)
	if err != nil {
		return nil, err
	}
	stored := *w
	stored.Tables = slices.Clone(w.Tables)
	for i := range stored.Tables {
		stored.Tables[i].Splits = byname.StoredSplits(catalog, stored.Tables[i].Splits)
	}
	return &stored, nil
}
