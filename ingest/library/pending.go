package library

import (
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Trial is Count for a catalog that the node does not have yet. columns lists by table what the
// condition reads.
type Trial func(catalog []*protocol.Table, columns map[string][]string, table, where string) (int, error)

// pendingSettings runs the probes of a proposal that includes settings. The guards must suit the
// data under those settings, although the node gets them only together with the formulas.
type pendingSettings struct {
	*Settings
	trial Trial
}

// count counts the subjects of a table that satisfy a condition. It asks the node if the settings
// cannot change the result. p may be nil.
func (p *pendingSettings) count(onNode Count, table *protocol.Table, condition *expression) (int, error) {
	where := condition.text(table)
	if p == nil || len(p.confirmed) == 0 {
		return onNode(table.Name, where)
	}
	if !slices.ContainsFunc(condition.pieces, p.becomesAdjusted) {
		n, err := onNode(table.Name, where)
		if !errors.Is(err, protocol.ErrBadRequest) { // The node rejects a function such as ttm if it needs a pending kind.
			return n, err
		}
	}
	columns := map[string][]string{}
	for _, read := range condition.pieces {
		if read.table != nil {
			columns[read.table.Name] = union(columns[read.table.Name], []string{read.text})
		}
	}
	return p.trial(p.Catalog, columns, table.Name, where)
}

// becomesAdjusted reports whether the settings make splits adjust a column.
func (p *pendingSettings) becomesAdjusted(read piece) bool {
	if read.table == nil {
		return false
	}
	adjustedIn := func(catalog []*protocol.Table) bool {
		c := column{table: byname.Find(catalog, read.table.Name), indicator: indicatorIn(catalog, read.table.Name, read.text)}
		return c.adjustedByNode()
	}
	return adjustedIn(p.Catalog) && !adjustedIn(p.stored)
}
