package propose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// hasEvents reports whether the rows are corporate actions.
func (r *reports) hasEvents() bool {
	return colkind.Words("event").Ends(noun(r.table())) || colkind.Words("ex-date").In(r.date.name) && !r.isSingle()
}

// addEvents completes the section of corporate actions. If rows are of several kinds, the section
// combines them in the usual way, and asks the user unless the table leaves no doubt.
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
	var labels probe.Values
	if len(kinds) > 0 {
		labels = r.labelsOf(kinds[0])
	}
	// The query ignores a row without a kind, although that row may be a split.
	if !r.hasPlainEvents(labels) || !r.probes.Nulls(r.q, kinds[0].Expr).RuledOut() {
		r.question = fmt.Sprintf("%s can have several rows for a subject and day. Is it right to add up their dividends, and to read a split as "+
			"new shares for each old share?", r.table().Name)
	}
	if !r.date.NotNull() && len(kinds) > 0 {
		r.q.Where = append(r.q.Where, query.Format("%s IS NOT NULL", r.date.Expr))
	}
	r.q.GroupBy = r.identity
	r.combineEvents(kinds, labels.Texts)
}

// hasPlainEvents reports whether the rows are only splits and cash dividends on their ex-dates,
// and the names of the columns tell the new shares from the old.
func (r *reports) hasPlainEvents(labels probe.Values) bool {
	isOther := func(label string) bool { return !colkind.Names("plain-event").Has(label) }
	if !r.enabled() || !colkind.Words("ex-date").In(r.date.name) || !labels.Complete || labels.Blank ||
		!slices.ContainsFunc(labels.Texts, colkind.Names("split-event").Has) || slices.ContainsFunc(labels.Texts, isOther) {
		return false
	}
	t := r.table()
	after, before := shareCounts(t)
	if after == nil || before == nil || !namesDirection(after, before) {
		return false
	}
	others := slices.DeleteFunc(valuesOf(t), func(c *schema.Column) bool { return c == after || c == before })
	return len(others) == 0 || len(others) == 1 && isPlainCash(others[0])
}

// isPlainCash reports whether a column's name says only that it is the amount of a dividend.
func isPlainCash(c *schema.Column) bool {
	words := colkind.Split(c.Name)
	isOther := func(word string) bool { return !colkind.Words("plain-cash").Has(word) }
	return colkind.Words("cash").In(c.Name) && !slices.ContainsFunc(words, isOther)
}

// combineEvents selects one dividend and one split for each subject and day. kindValues are the
// values of the first column in kinds.
func (r *reports) combineEvents(kinds []field, kindValues []string) {
	labels := strings.ToLower(strings.Join(kindValues, " "))
	if len(kinds) > 0 {
		r.note("The values of %s: %.40q", kinds[0].name, kindValues[:min(len(kindValues), 20)])
	}
	ofKind := func(kind string, e query.Expr) query.Expr {
		return query.Format("CASE WHEN lower(%s) LIKE '%%"+kind+"%%' THEN %s END", r.q.Text(kinds[0].Expr), e)
	}
	only := func(kind string, e query.Expr) query.Expr {
		if !strings.Contains(labels, kind) {
			return e
		}
		return ofKind(kind, e)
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
		} else if r.enabled() {
			// The user does not review this query, so only rows of dividends may add their cash.
			cash = ofKind("div", cash)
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
