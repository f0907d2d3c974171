package propose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/colkind"
)

// hasEvents reports whether the rows are corporate actions.
func (r *reports) hasEvents() bool {
	return colkind.Words("event").Ends(noun(r.table())) || colkind.Words("ex-date").In(r.date.name) && !r.isSingle()
}

// addEvents completes the section of corporate actions. If rows are of several kinds, only the user
// knows how they combine, so the section suggests the usual way.
func (r *reports) addEvents() {
	r.set("cadence", "day", "")
	r.addLayout(r.date)
	r.noteClock()
	kinds := r.matching(func(f field) bool { return f.isText() && colkind.Words("kind").Ends(colkind.Stem(f.name)) })
	if len(kinds) == 0 {
		r.prove()
		if r.enabled() || !r.probes.Duplicates(r.q, r.identity...).Found {
			r.addValues(valuesOf(r.table()))
			return
		}
	}
	r.question = fmt.Sprintf("%s can have several rows for a subject and day. Is it right to add up their dividends, and to read a split as "+
		"new shares for each old share?", r.table().Name)
	if !r.date.NotNull() && len(kinds) > 0 {
		r.q.Where = append(r.q.Where, query.Format("%s IS NOT NULL", r.date.Expr))
	}
	r.q.GroupBy = r.identity
	r.combineEvents(kinds)
}

func (r *reports) combineEvents(kinds []field) {
	var labels string
	if len(kinds) > 0 {
		all := kinds[0].Column.Labels
		if all == nil {
			all = r.probes.Values(r.q, kinds[0].Expr).Texts
		}
		labels = strings.ToLower(strings.Join(all, " "))
		r.note("The values of %s: %.40q", kinds[0].name, all[:min(len(all), 20)])
	}
	only := func(kind string, e query.Expr) query.Expr {
		if !strings.Contains(labels, kind) {
			return e
		}
		return query.Format("CASE WHEN lower(%s) LIKE '%%"+kind+"%%' THEN %s END", r.q.Text(kinds[0].Expr), e)
	}
	values := slices.DeleteFunc(valuesOf(r.table()), func(c *schema.Column) bool { return c.Class == schema.Boolean })
	take := func(w colkind.WordSet) (e query.Expr, found bool) {
		at := slices.IndexFunc(values, func(c *schema.Column) bool { return w.In(c.Name) })
		if at >= 0 {
			e = query.Number(r.q.Base.Column(values[at]))
			values = slices.Delete(values, at, at+1)
		}
		return e, at >= 0
	}
	ratio, hasRatio := take(colkind.Words("new-share"))
	if !hasRatio {
		ratio, hasRatio = take(colkind.Words("ratio"))
	} else if old, found := take(colkind.Words("old-share")); found {
		ratio = splitRatio(ratio, old)
	}
	if cash, found := take(colkind.Words("cash")); found {
		if !hasRatio && strings.Contains(labels, "split") { // one column has both
			ratio, hasRatio = cash, true
			cash = only("div", cash)
		}
		r.outputAs(query.Format("sum(%s)", cash), "dividend")
	}
	if hasRatio {
		r.outputAs(query.Format("max(%s)", only("split", ratio)), "split")
	}
	for _, c := range values {
		r.outputAs(query.Format("sum(%s)", query.Number(r.q.Base.Column(c))), c.Name)
	}
}
