package propose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

// namesEvents reports whether the name of a table says that its rows are corporate actions.
func namesEvents(t *schema.Table) bool {
	words := slices.DeleteFunc(colkind.Split(noun(t)), colkind.Words("event-filler").Has)
	return colkind.Words("event").Ends(strings.Join(words, "_")) || namesSplits(t)
}

// hasEvents reports whether the rows are corporate actions.
func (r *reports) hasEvents() bool {
	t := r.table()
	if namesEvents(t) || colkind.Words("ex-date").In(r.date.name) && !r.isSingle() {
		return true
	}
	if closeOf(t) != nil || t.Find(func(c *schema.Column) bool { return colkind.Words("action-number").In(c.Name) }) == nil {
		return false
	}
	kinds := r.findKinds()
	return kinds != nil && slices.ContainsFunc(kinds.labels, func(label string) bool {
		return colkind.Words("split-action").Has(colkind.Plain(label)) ||
			colkind.Words("kind").Ends(noun(t)) && effectOf(label) == paysCash && colkind.Words("event").In(label)
	})
}

// events writes the feed of a table of corporate actions. It has one split, one dividend and one
// marker of other actions for each subject and day.
type events struct {
	*reports
	bars  *section     // It is nil if no table has their prices.
	kinds *actionKinds // It is nil if all rows are of one kind.
	terms []*terms
	cash  *schema.Column // It is nil if no column has dividends.

	ratioRules []query.Expr // These cases of the marker depend on the ratio of a row.
}

// addEvents completes the section of corporate actions, once the other sections are known.
func (r *reports) addEvents(p *proposal) {
	r.set("cadence", "day", "")
	r.addLayout(r.date)
	r.noteClock()
	e := &events{reports: r, bars: r.barsAmong(p.sections), kinds: r.findKinds(), terms: r.findTerms()}
	if !e.areCorporate() {
		r.ask("the rows of %s do not seem to be splits or dividends. Is there at most one for a subject and day?", r.table().Name)
		r.addValues(valuesOf(r.table()))
		return
	}
	others := e.takeCash()
	var split, dividend query.Expr
	if e.kinds == nil {
		split = e.splitOfAll()
	} else {
		split = e.splitByKind()
	}
	if e.cash != nil {
		dividend = e.inPriceCurrency(e.dividend(), p)
	}
	r.hasSplits = split.SQL != ""
	// An action without a date has not taken effect.
	if !r.date.NotNull() && !r.table().InKey(r.date.via) {
		r.q.Where = append(r.q.Where, query.Format("%s IS NOT NULL", r.date.Expr))
	}
	if e.kinds == nil && (r.q.IsUnique(r.identity) || e.cash == nil && r.probes.Duplicates(r.q, r.identity...).RuledOut()) {
		e.selectRows(split, dividend)
		return
	}
	r.q.GroupBy = r.identity
	r.set("skip-empty", "true", "an action that changes no figure has no report")
	if dividend.SQL != "" {
		r.outputAs(query.Format("sum(%s)", dividend), "dividend")
	}
	if split.SQL != "" { // SQL has no aggregate for products. The cast removes the error of rounding.
		r.outputAs(query.Format("CAST(exp(sum(ln(%s))) AS decimal(24, 12))", validRatio(split)), "split")
	}
	for _, c := range others {
		r.outputAs(query.Format("sum(%s)", r.number(c)), c.Name)
	}
	if e.kinds == nil && split.SQL != "" {
		e.ratioRules = append(e.ratioRules, query.Format("WHEN %s THEN 1", isOutOfRange(split)))
	}
	if marker := e.marker(); marker.SQL != "" {
		r.outputAs(query.Format("max(%s)", marker), record.UnadjustedAction)
	}
}

// areCorporate reports whether more than the word action suggests splits or dividends. Analysts
// take actions too.
func (e *events) areCorporate() bool {
	isKnown := func(label string) bool { return effectOf(label) != unknownEffect }
	return e.kinds == nil || len(e.terms) > 0 || colkind.Words("ex-date").In(e.date.name) || isKnown(noun(e.table())) ||
		slices.ContainsFunc(e.kinds.labels, isKnown)
}

// selectRows selects the numbers of a table that has one row for each subject and day.
func (e *events) selectRows(split, dividend query.Expr) {
	if marker := e.marker(); marker.SQL != "" {
		e.outputAs(marker, record.UnadjustedAction)
	}
	if dividend.SQL != "" {
		e.outputAs(dividend, "dividend")
	}
	if c := split.Column; c != nil && colkind.Names("split-ratio").Has(c.Name) && namesSplits(e.table()) {
		e.outputAs(split, c.Name)
	} else if split.SQL != "" {
		e.outputAs(split, "split")
	}
	// The library must not take a ratio that was converted for the split.
	e.addValues(roles.Keep(valuesOf(e.table()), func(c *schema.Column) bool {
		return c != e.cash && (split.SQL == "" || !colkind.Names("split-ratio").Has(c.Name))
	}))
}

// barsAmong returns the daily prices of the section's subjects, or nil.
func (r *reports) barsAmong(sections []*section) *section {
	bars := mainBars(sections, func(s *section) bool {
		return s.hasBars() && s.outputOf("date").SQL != "" && s.outputOf("subject").SQL != "" && s.get("references") == r.get("references")
	})
	if len(bars) == 0 {
		return nil
	}
	return bars[0]
}

// takeCash finds the column of dividends per share, and returns the numbers without a role.
func (e *events) takeCash() (others []*schema.Column) {
	others = roles.Keep(valuesOf(e.table()), func(c *schema.Column) bool {
		return c.Class != schema.Boolean && (e.kinds == nil || c.Name != e.kinds.name) &&
			!slices.ContainsFunc(e.terms, func(t *terms) bool { return slices.Contains(t.columns, c) })
	})
	amounts := roles.Prefer(roles.Keep(others, func(c *schema.Column) bool {
		return colkind.Words("cash").In(c.Name) && !colkind.Words("other-cash").In(c.Name)
	}), func(c *schema.Column) bool { return !colkind.Words("after-tax").In(c.Name) },
		func(c *schema.Column) bool {
			return colkind.Words("cash-only").In(c.Name) || effectOf(c.Name) == paysCash
		})
	if len(amounts) > 0 {
		e.cash = amounts[0]
	}
	return roles.Keep(others, func(c *schema.Column) bool { return c != e.cash })
}

// splitOfAll returns the ratio of a table without kinds. Its SQL is "" if there are no splits.
func (e *events) splitOfAll() query.Expr {
	t, all := e.table(), roles.Prefer(e.terms, (*terms).isSingle)
	if len(all) == 0 && namesSplits(t) {
		question := fmt.Sprintf("no column of %s (%s in the query) is known as a ratio. How many shares does one share become?", t.Name, e.q.Base.Alias)
		return e.askNumber("split", question, "these rows are not splits")
	}
	var ratios, factors []query.Expr
	for _, one := range all {
		does := cmp.Or(effectOf(one.name), effectOf(noun(t)))
		if namesSplits(t) && !does.changesShares() || one.directed && does == unknownEffect {
			does = splitsShares
		} else if does == paysCash {
			does = unknownEffect
		}
		if does == detachesValue {
			e.ratioRules = append(e.ratioRules, query.Format("WHEN %s > 0 THEN 1", one.quotient))
		} else if does != otherEffect {
			ratio := e.ratioOf("split", does, e.q, one, e.bars)
			ratios, factors = append(ratios, ratio), append(factors, query.Format("coalesce(nullif(%s, 0), 1)", ratio))
		}
	}
	switch len(ratios) {
	case 0:
		return query.Expr{}
	case 1:
		return ratios[0]
	}
	return query.Format("nullif(%s, 1)", query.List(factors, " * "))
}

// splitByKind returns the ratio of the kinds that change the number of shares. Its SQL is "" if
// the table has no ratios.
func (e *events) splitByKind() (split query.Expr) {
	k, all := e.kinds, e.terms
	var cases, quotients []query.Expr
	var known, ignored []string
	for _, label := range e.expectedLabels() {
		does, rows := effectOf(label), k.rowsOf(e.q, label)
		t := e.termsOf(does, rows)
		switch {
		case does.hasNoAmount() || does == paysCash && (len(e.terms) == 0 || t != nil && isPriceFactor(label, t)):
			known, ignored = append(known, label), append(ignored, label)
			continue
		case t == nil:
			if len(e.terms) > 0 && does == splitsShares { // Nothing shows how to read the ratio of its first row.
				e.ratioRules = append(e.ratioRules, query.Format("WHEN %s THEN 1", k.in(label)))
			}
			continue
		case does == paysCash:
			does = unknownEffect
		}
		known = append(known, label)
		if does.changesShares() {
			e.markBadRatio(label, does, t)
		}
		cases = append(cases, query.Format("\n  WHEN %s THEN %s", literalsOf([]string{label}), e.ratioOf(label, does, rows, t, e.bars)))
		if len(all) == 0 { // One column has both the dividends and the ratios.
			all = []*terms{t}
		}
	}
	if len(all) == 0 {
		return split
	}
	if ignored = roles.Keep(ignored, func(label string) bool { return effectOf(label).hasNoAmount() }); len(ignored) > 0 {
		e.note("These values of %s are neither splits nor dividends: %.40q", k.name, ignored)
	}
	for _, t := range all {
		quotients = append(quotients, t.quotient)
	}
	quotient := quotients[0]
	if len(quotients) > 1 {
		quotient = query.Format("coalesce(%s)", query.List(quotients, ", "))
	}
	split = query.Format("1e0 * NULL")
	if len(cases) > 0 {
		split = query.Format("CASE %s%s END", k.text, query.List(cases, ""))
	}
	e.markUnknownKinds(known, quotient)
	return split
}

// expectedLabels returns the kinds that the table has, and the usual names of the splits that it
// may get.
func (e *events) expectedLabels() []string {
	labels := slices.Clone(e.kinds.labels)
	for _, usual := range []string{"split", "reverse_split"} {
		if !slices.ContainsFunc(e.kinds.labels, func(label string) bool { return effectOf(label) == effectOf(usual) }) {
			labels = append(labels, usual)
		}
	}
	return labels
}

// termsOf returns the terms that the rows of one kind have, or nil. A kind without such rows gets
// terms only if it needs no prices to read them.
func (e *events) termsOf(does effect, rows *query.Query) *terms {
	candidates := e.terms
	if e.cash != nil && does.changesShares() {
		candidates = append(slices.Clip(candidates), e.singleTerms(e.cash))
	}
	for _, t := range candidates {
		if slices.ContainsFunc(e.quotients(rows, t), func(q float64) bool { return q != 1 || does == addsShares }) {
			return t
		}
	}
	if len(e.terms) > 0 && (does == mergesShares || does == splitsShares && e.terms[0].directed) {
		return e.terms[0]
	}
	return nil
}

// isPriceFactor reports whether the ratio of a dividend is no number of shares.
func isPriceFactor(label string, t *terms) bool {
	return colkind.Words("cash-only").In(label) || strings.Contains(colkind.Fold(t.name), "factor")
}

// dividend returns the cash of a row that is a dividend. A kind that arrives later counts if its
// name says dividend.
func (e *events) dividend() query.Expr {
	k, cash := e.kinds, e.number(e.cash)
	if k == nil {
		return cash
	}
	onlyDividends := effectOf(noun(e.table())) == paysCash
	var cases []query.Expr
	for _, label := range k.labels {
		does, rows, amount := effectOf(label), k.rowsOf(e.q, label), cash
		switch byDefault := onlyDividends || strings.Contains(label, "div"); {
		case does.hasNoAmount() || does.changesShares():
			if amount = query.Format("NULL"); !byDefault {
				continue
			}
		case byDefault:
			continue
		case does == paysCash || strings.Contains(colkind.Fold(e.cash.Name), "div"):
		case len(e.quotients(rows, e.singleTerms(e.cash))) == 0:
			continue
		default:
			question := fmt.Sprintf("the kind %q has a %s. What is its dividend per share?", label, e.cash.Name)
			amount = e.askNumber("dividend_"+label, question, "these rows are not dividends", answer{cash, "they are dividends"})
		}
		cases = append(cases, query.Format("WHEN %s THEN %s\n  ", k.in(label), amount))
	}
	switch {
	case !onlyDividends:
		return query.Format("CASE %sWHEN %s THEN %s END", query.List(cases, ""), k.like("div"), cash)
	case len(cases) > 0:
		return query.Format("CASE %sELSE %s END", query.List(cases, ""), cash)
	}
	return cash
}
