package propose

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/schema"
)

// ratePrefix keeps currencies apart from plain tickers, of which USD is one.
const ratePrefix = "'fx:'"

// currenciesOf returns the columns of a table that name currencies.
func currenciesOf(t *schema.Table) []*schema.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c *schema.Column) bool {
		if l := t.LinkOf(c); l != nil {
			return !currencyWords.ends(noun(l.To))
		}
		return !isText(c) || !currencyWords.in(c.Name) && !wordsOf("base quote").has(fold(c.Name))
	})
}

// hasRates reports whether a table has exchange rates.
func (f *family) hasRates(t *schema.Table) bool {
	currencies := currenciesOf(t)
	return len(currencies) > 0 && !f.has(t) && f.linkOf(t) == nil && tickerOf(t) == nil && isDated(t) &&
		(wordsOf("fx forex rate").in(t.Bare) || t.InKey(currencies...) && len(valuesOf(t)) == 1)
}

// attachRates makes each currency a subject. Of pairs, it takes those with the dollar.
func (r *rows) attachRates(f *family) {
	r.owner = currenciesOf(r.table())
	code, rate := r.resolve(r.q.Base, r.owner[0]).Expr, valuesOf(r.table())[0].Name
	if len(r.owner) > 1 {
		other := r.resolve(r.q.Base, r.owner[1]).Expr
		if slices.Equal(r.probes.Values(r.q, code).Texts, []string{"USD"}) {
			code, other = other, code
		}
		r.q.Where = append(r.q.Where, query.Format("%s = 'USD'", other))
	}
	r.ask("each currency of %s would become a subject. Is %s the price of one unit of that currency?", r.table().Name, rate)
	if f.rateTag != "" {
		r.note("Then a price converts as in: close * of(tag(%q), %s.%s). The target currency needs a rate of 1.", f.rateTag, r.name, rate)
	}
	if !f.qualified {
		code = r.q.Concat(query.Format(ratePrefix), code)
	}
	r.setSubject([]query.Expr{code}, "subject")
	// Replication could need statements at the source, and the section should work as it stands.
	if r.q.DB.IsPostgres() && r.isPlain() {
		r.set("poll", pollInterval, "")
	}
}
