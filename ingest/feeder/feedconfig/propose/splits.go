package propose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// selectRatio says how to supply the ratio of splits by hand.
const selectRatio = "If its rows are splits, write a query that selects the new shares for each old share AS split, such as 2 for a 2-for-1 split."

// namesSplits reports whether the name of a table says that its rows are splits.
func namesSplits(t *schema.Table) bool {
	return strings.Contains(colkind.Fold(t.Bare), "split") && closeOf(t) == nil
}

// splitsWarning returns a warning if the section has splits and is commented out, and otherwise "".
func (s *section) splitsWarning() string {
	if s.enabled() || s.private || !s.hasOutput("split") && !namesSplits(s.table()) {
		return ""
	}
	return fmt.Sprintf("[feed %s] has the splits. Until you review it and remove its semicolons, P/E and returns are wrong across a split, "+
		"unless your figures are split-adjusted.", s.name)
}

// splitRatio divides in fractions even if both sides are integers. It is NULL if before is 0.
func splitRatio(after, before query.Expr) query.Expr {
	return query.Format("1e0 * %s / nullif(%s, 0)", after, before)
}

// addSplitRatio selects the ratio of splits that are stored as two numbers of shares, or asks for
// it. The two columns stay, so a table that was fed without the ratio loses no indicator.
func (r *reports) addSplitRatio() {
	t := r.table()
	isRatio := func(o query.Output) bool { return colkind.Names("split-ratio").Has(o.Name) }
	if !r.isAction() || slices.ContainsFunc(r.q.Outputs, isRatio) {
		return
	}
	after, before := shareCounts(t)
	if after == nil || before == nil {
		if namesSplits(t) {
			r.check("no column of %s is known as a split ratio, so it will adjust no figure. %s", t.Name, selectRatio)
		}
		return
	}
	name := r.outputAs(splitRatio(query.Number(r.q.Base.Column(after)), query.Number(r.q.Base.Column(before))), "split")
	if !namesDirection(after, before) {
		r.check("%s is %s / %s, and must be 2 for a 2-for-1 split. If it is 0.5, swap the two in the query.", name, after.Name, before.Name)
	}
	if !namesSplits(t) {
		r.check("each row of %s counts as a split of %s shares into %s. If some are other actions, make %s NULL for them in the query.",
			t.Name, before.Name, after.Name, name)
	}
}

// shareCounts returns the columns with the shares after and before a split. Either may be nil.
func shareCounts(t *schema.Table) (after, before *schema.Column) {
	return shareCount(t, colkind.Words("new-share")), shareCount(t, colkind.Words("old-share"))
}

// namesDirection reports whether the names of both columns say which side of a split they count.
func namesDirection(after, before *schema.Column) bool {
	order := colkind.Words("share-order")
	return order.In(after.Name) && order.In(before.Name)
}

// shareCount returns the only column with the shares on one side of a split, or nil. Prices and
// face values do not count, since they change by the inverse of the ratio.
func shareCount(t *schema.Table, side colkind.WordSet) *schema.Column {
	found := roles.Keep(valuesOf(t), func(c *schema.Column) bool { return side.Only(c.Name, colkind.Words("share-filler")) })
	if len(found) != 1 {
		return nil
	}
	return found[0]
}
