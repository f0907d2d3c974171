package propose

import (
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
)

// The query of a table of actions marks each action that may move the price by an amount which no
// split ratio gives: see record.UnadjustedAction. Its rules also cover kinds that arrive later.

// marker returns 1 for such an action, and otherwise NULL. Its SQL is "" if there can be none.
// It follows splitOfAll or splitByKind.
func (e *events) marker() query.Expr {
	does, rules := effectOf(noun(e.table())), e.ratioRules
	switch {
	case does == detachesValue:
		return query.Format("1")
	case e.kinds != nil:
		detaching := roles.Keep(e.kinds.labels, func(label string) bool { return effectOf(label) == detachesValue })
		if does == paysCash && len(detaching)+len(rules) == 0 {
			break
		}
		rules = slices.Concat(e.kindRules(detaching), rules)
	}
	if len(rules) == 0 {
		return query.Expr{}
	}
	return query.Format("CASE %s END", query.List(rules, "\n  "))
}

// kindRules returns the cases that a kind decides alone. detaching has the present labels of
// spin-offs and rights issues.
func (e *events) kindRules(detaching []string) []query.Expr {
	k := e.kinds
	// A word in another script would be an error in a database whose encoding lacks it.
	codes := roles.Keep(colkind.Words("detaching-action"), func(word string) bool { return word[0] < utf8.RuneSelf })
	return []query.Expr{
		query.Format("WHEN %s OR %s\n  OR %s AND NOT (%s) THEN NULL", k.like("meeting"), k.like("cancel"), k.like("name"), k.like("split")),
		query.Format("WHEN %s\n  OR %s OR %s THEN 1", k.in(slices.Concat(detaching, codes)...), k.like("spin"), k.like("rights")),
	}
}

// markBadRatio marks the rows of a kind that changes the number of shares, if their ratio is
// unusable. A scrip dividend without a ratio is a choice of the holder, which leaves the price.
func (e *events) markBadRatio(label string, does effect, t *terms) {
	isBad := query.Format("%s IS NULL", validRatio(t.quotient))
	if does == addsShares {
		isBad = isOutOfRange(t.quotient)
	}
	e.ratioRules = append(e.ratioRules, query.Format("WHEN %s AND %s THEN 1", e.kinds.in(label), isBad))
}

// markUnknownKinds marks the rows that have a ratio, but none of some labels. A ratio of 1 changes
// nothing, unless it counts the additional shares of a bonus issue.
func (e *events) markUnknownKinds(known []string, quotient query.Expr) {
	k := e.kinds
	if len(known) > 0 {
		e.ratioRules = append(e.ratioRules, query.Format("WHEN %s THEN NULL", k.in(known...)))
	}
	e.ratioRules = append(e.ratioRules, query.Format("WHEN %s NOT IN (0, 1)\n  OR %s = 1 AND %s THEN 1", quotient, quotient, k.like("bonus")))
}

// validRatio is NULL unless a ratio is positive and finite. The logarithm or the cast of any other
// ratio would fail the query for all subjects.
func validRatio(ratio query.Expr) query.Expr {
	return query.Format("nullif(nullif(least(greatest(%s, 0), 1e9), 1e9), 0)", ratio)
}

// isOutOfRange is true for a ratio that is neither valid, nor NULL or 0, which stand for no split.
func isOutOfRange(ratio query.Expr) query.Expr {
	return query.Format("%s NOT BETWEEN 0 AND 1e9", ratio)
}
