package propose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// ratePrefix keeps currencies apart from plain tickers, of which USD is one.
const ratePrefix = "'fx:'"

// currenciesOf returns the columns of a table that name currencies.
func currenciesOf(t *schema.Table) []*schema.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c *schema.Column) bool {
		if l := t.LinkOf(c); l != nil {
			return !colkind.Words("currency").Ends(noun(l.To))
		}
		return !isText(c) || !colkind.Words("currency").In(c.Name) && !colkind.Words("pair-side").Has(colkind.Fold(c.Name))
	})
}

// hasRates reports whether a table has exchange rates.
func (f *family) hasRates(t *schema.Table) bool {
	currencies := currenciesOf(t)
	return len(currencies) > 0 && !f.has(t) && f.linkOf(t) == nil && tickerOf(t) == nil && isDated(t) &&
		(colkind.Words("rate-table").In(t.Bare) || t.InKey(currencies...) && len(valuesOf(t)) == 1)
}

// rate says how a table of exchange rates gives the price of one unit of each currency.
type rate struct {
	code, price query.Expr
	name        string      // of the indicator
	inverted    bool        // some rows have the units that one dollar buys
	dollar      *query.Expr // the key of the dollar; nil = the table has its rows
}

func (r *rate) invert(price query.Expr) { r.price, r.name, r.inverted = price, "usd", true }

func reciprocal(e query.Expr) query.Expr { return query.Format("1e0 / nullif(%s, 0)", e) }

func isDollar(code query.Expr) query.Expr { return query.Format("%s = 'USD'", code) }

// isPerDollar reports whether the name of a rate says that it is the units that one dollar buys.
func isPerDollar(name string) bool {
	return slices.ContainsFunc(colkind.Words("per-dollar"), func(part string) bool { return strings.Contains(colkind.Fold(name), part) })
}

// attachRates makes each currency a subject.
func (r *rows) attachRates(f *family) {
	t := r.table()
	values := valuesOf(t)
	c := cmp.Or(best(t, colkind.Names("rate"), func(c *schema.Column) bool { return slices.Contains(values, c) }), values[0])
	r.owner = currenciesOf(t)
	r.rate = &rate{code: r.resolve(r.q.Base, r.owner[0]).Expr, price: query.Number(r.q.Base.Column(c)), name: c.Name}
	if len(r.owner) > 1 {
		r.keepDollarPairs()
	} else if isPerDollar(c.Name) {
		r.rate.invert(reciprocal(r.rate.price))
	}
	key, dollar, unit := r.rate.code, query.Format("'USD'"), ""
	if !f.qualified {
		key, dollar = r.q.Concat(query.Format(ratePrefix), key), r.q.Concat(query.Format(ratePrefix), dollar)
	}
	codes := r.probes.Values(r.q, r.rate.code)
	if r.rate.code.Class == schema.Text && codes.Rows > 0 && !slices.Contains(codes.Texts, "USD") {
		r.rate.dollar, unit = &dollar, ", in USD"
	}
	r.ask("each currency of %s would become a subject. Is %s the price of one unit of that currency%s?", t.Name, r.rate.name, unit)
	if f.rateTag != "" {
		r.note("Then a price converts as in: close * of(tag(%q), %s.%s).", f.rateTag, r.name, r.rate.name)
	}
	if r.rate.dollar == nil {
		r.note("The target currency needs a rate of 1.")
	}
	r.setSubject([]query.Expr{key}, "subject")
}

// keepDollarPairs selects the pairs with the dollar. A rate is the price of its base currency, so
// that of USD/JPY is inverted, unless the table has pairs in both directions.
func (r *rows) keepDollarPairs() {
	base, quote := r.rate.code, r.resolve(r.q.Base, r.owner[1]).Expr
	if colkind.Words("quote-currency").In(r.owner[0].Name) {
		base, quote = quote, base
	}
	against := func(code, other query.Expr) []string {
		q := r.q.Select()
		q.Where = append(q.Where, isDollar(other), query.Format("%s <> 'USD'", code))
		return r.probes.Values(q, code).Texts
	}
	direct, inverse, price := against(base, quote), against(quote, base), r.rate.price
	switch {
	case len(inverse) == 0 || slices.ContainsFunc(inverse, func(code string) bool { return slices.Contains(direct, code) }):
		r.rate.code, r.q.Where = base, append(r.q.Where, isDollar(quote))
	case len(direct) == 0:
		r.rate.code, r.q.Where = quote, append(r.q.Where, isDollar(base))
		r.rate.invert(reciprocal(price))
	default:
		const either = "CASE WHEN %s THEN %s ELSE %s END"
		r.q.Where = append(r.q.Where, query.Format("'USD' IN (%s, %s)", base, quote))
		r.rate.code = query.Format(either, isDollar(quote), base, quote)
		r.rate.code.Class = schema.Text
		r.rate.invert(query.Format(either, isDollar(quote), price, reciprocal(price)))
	}
}

// addRate selects the rate. If the table lacks the dollar, that gets a rate of 1 on each date.
func (r *reports) addRate() {
	identity := len(r.q.Outputs)
	r.outputAs(r.rate.price, r.rate.name)
	switch {
	case r.rate.dollar != nil:
		ones := r.q.Select()
		ones.Outputs = slices.Clone(r.q.Outputs)
		ones.Outputs[0].Expr, ones.Outputs[identity].Expr = *r.rate.dollar, query.Format("1")
		for _, o := range ones.Outputs[1:identity] {
			ones.GroupBy = append(ones.GroupBy, o.Expr)
		}
		if !r.date.NotNull() {
			ones.Where = append(ones.Where, query.Format("%s IS NOT NULL", r.date.Expr))
		}
		r.q.Union, r.q.Where = ones, append(r.q.Where, query.Format("%s <> 'USD'", r.rate.code))
	case !r.rate.inverted:
		r.addValues(valuesOf(r.table()))
	}
	// Replication could need statements at the source, and the section should work as it stands.
	if r.q.DB.IsPostgres() && r.isPlain() {
		r.set("poll", pollInterval, "")
	}
}
