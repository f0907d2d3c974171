package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// effect is what a kind of corporate action does to a holding.
type effect uint8

const (
	unknownEffect effect = iota
	splitsShares
	mergesShares // A reverse split always leaves fewer shares.
	addsShares   // A bonus issue or a stock dividend always leaves more shares.
	paysCash
	detachesValue // A spin-off or a rights issue lowers the price by an amount that its ratio does not give.
	otherEffect   // It is neither a split nor a dividend, whatever its numbers are.
)

func (e effect) changesShares() bool { return e >= splitsShares && e <= addsShares }

// hasNoAmount reports whether the numbers of a kind are neither a split nor a dividend.
func (e effect) hasNoAmount() bool { return e == detachesValue || e == otherEffect }

// effectOf returns the effect that the words of a kind, or of a name, suggest.
func effectOf(label string) effect {
	has := func(words colkind.WordSet) bool { return words.In(label) || words.Has(colkind.Plain(label)) }
	switch {
	case has(colkind.Words("formal-action")) || saysCancelled(label):
		return otherEffect
	case has(colkind.Words("detaching-action")):
		return detachesValue
	case has(colkind.Words("other-action")):
		return otherEffect
	case has(colkind.Words("reverse-split")):
		return mergesShares
	case has(colkind.Words("split-action")):
		return splitsShares
	case has(colkind.Words("bonus-action")) && !colkind.Words("cash-only").In(label),
		has(colkind.Words("dividend-action")) && colkind.Words("in-shares").In(label) && !colkind.Words("per-share").In(label),
		colkind.Words("in-shares").Has(label):
		return addsShares
	case has(colkind.Words("dividend-action")):
		return paysCash
	}
	return unknownEffect
}

// actionKinds is the column that tells the kinds of corporate actions apart.
type actionKinds struct {
	name   string
	text   query.Expr // It has the kind in lower case, and "" for NULL.
	labels []string   // These are the values of text that SQL can quote in every dialect.
}

// maxKinds bounds the kinds that are examined. A further kind with a ratio is marked.
const maxKinds = 40

// findKinds returns nil if all rows are of one kind. Of several columns, it takes that with the
// most known kinds.
func (r *reports) findKinds() (found *actionKinds) {
	most := -1
	for _, f := range r.matching(func(f field) bool {
		return (f.isText() || f.Class == schema.Integer) && colkind.Words("action-kind").Ends(colkind.Stem(f.name))
	}) {
		k := &actionKinds{name: f.name, text: r.lowerText(f.Expr)}
		values := r.probes.Values(r.q, k.text)
		k.labels = values.Texts
		for _, label := range f.Column.Labels {
			k.labels = append(k.labels, strings.ToLower(strings.TrimSpace(label)))
		}
		k.labels = slices.Compact(slices.Sorted(slices.Values(roles.Keep(k.labels, isPlainLabel))))
		if k.labels = k.labels[:min(len(k.labels), maxKinds)]; values.Blank {
			k.labels = append(k.labels, "")
		}
		if known := len(roles.Keep(k.labels, func(label string) bool { return effectOf(label) != unknownEffect })); known > most {
			found, most = k, known
		}
	}
	return found
}

// lowerText returns a value as trimmed text in lower case, and "" for NULL.
func (s *section) lowerText(e query.Expr) query.Expr {
	text := s.asText(e)
	if !e.NotNull() {
		text = query.Format("coalesce(%s, '')", text)
	}
	return query.Format("lower(trim(%s))", text)
}

// asText is Query.Text without the cast for a column that needs none.
func (s *section) asText(e query.Expr) query.Expr {
	if c := e.Column; c != nil && c.Type() == schema.Text && c.Labels == nil {
		return e
	}
	return s.q.Text(e)
}

// in returns the condition that a row has one of some labels.
func (a *actionKinds) in(labels ...string) query.Expr {
	return query.Format("%s IN (%s)", a.text, literalsOf(labels))
}

// like returns the condition that the kind of a row has some words, in this order.
func (a *actionKinds) like(words ...string) query.Expr {
	return query.Format("%s LIKE %s", a.text, query.Expr{SQL: "'%" + strings.Join(words, "%") + "%'"})
}

// rowsOf returns the rows of a query that have a label.
func (a *actionKinds) rowsOf(q *query.Query, label string) *query.Query {
	rows := q.Select()
	rows.Where = append(rows.Where, a.in(label))
	return rows
}
