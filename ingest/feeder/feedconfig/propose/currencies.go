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

// The library converts amounts by two tags of a subject. Each has the key of a currency, which is
// also the subject of that currency's rates.
const (
	priceCurrencyTag     = "currency"
	reportingCurrencyTag = "reporting_currency"
)

// currencyKey returns the key of the currency with a code. The prefix keeps currencies apart from
// tickers, of which USD is one.
func (s *section) currencyKey(code query.Expr) query.Expr {
	return s.q.Concat(query.Format("'fx:'"), code)
}

// currencyCode returns a column of codes in capitals, and NULL for a blank. GBp means pence, so a
// column that has both cases in one code is not converted.
func (s *section) currencyCode(q *query.Query, e query.Expr) query.Expr {
	v, code := s.probes.Values(q, e), e
	isLower := func(text string) bool { return text != strings.ToUpper(text) }
	isMixed := func(text string) bool { return isLower(text) && text != strings.ToLower(text) }
	if slices.ContainsFunc(v.Texts, isLower) && !slices.ContainsFunc(v.Texts, isMixed) {
		code = query.Format("upper(%s)", s.q.Text(code))
	}
	if v.Blank {
		code = query.Format("nullif(%s, '')", code)
	}
	code.Class = schema.Text
	return code
}

// namesCurrency reports whether a name is that of the currency of prices or of statements.
func namesCurrency(name string) bool {
	return colkind.Words("currency").Ends(colkind.Stem(name)) && !colkind.Words("other-currency").In(name)
}

// chooseCurrencyTags turns the tags of currencies into those that the library reads. tags has the
// subject's own tags first, and then those of its exchange.
func (d *describer) chooseCurrencyTags(tags []tag) {
	tags = roles.Keep(tags, func(t tag) bool { return namesCurrency(t.Name) })
	isReporting := func(t tag) bool { return colkind.Words("reporting-currency").In(t.Name) }
	prices, reporting := slices.DeleteFunc(slices.Clone(tags), isReporting), roles.Keep(tags, isReporting)
	// The currency of a country is not that of the prices, unless nothing else is known.
	prices = roles.Prefer(prices, func(t tag) bool { return slices.Contains(d.own, t.of) || colkind.Words("venue").Ends(noun(t.of.Table)) })
	if len(reporting) == 0 && len(prices) > 1 && !slices.ContainsFunc(d.tables, d.family.hasStatementCurrency) {
		reporting = roles.Keep(prices[1:], func(t tag) bool { return t.of != d.q.Base && d.family.has(t.of.Table) })
	}
	if len(prices) > 0 {
		d.family.priceCurrency = d.retag(prices[0], priceCurrencyTag)
	}
	if len(reporting) > 0 {
		d.family.reportingCurrency = d.retag(reporting[0], reportingCurrencyTag)
	}
}

// retag replaces a tag of codes by one of keys with another name, and returns the codes.
func (d *describer) retag(old tag, name string) (code query.Expr) {
	replaced := func(o query.Output) bool { return o.Name == old.Name || strings.EqualFold(o.Name, name) }
	d.q.Outputs = slices.DeleteFunc(d.q.Outputs, replaced)
	d.tags = slices.DeleteFunc(d.tags, func(t tag) bool { return replaced(t.Output) })
	code = d.currencyCode(d.q, old.Expr)
	d.tag(d.currencyKey(code), name, old.of)
	return code
}

// hasStatementCurrency reports whether a table may have statements that name their currency.
func (f *family) hasStatementCurrency(t *schema.Table) bool {
	return !f.has(t) && f.linkOf(t) != nil && isDated(t) && lastOf(t) == nil && !namesEvents(t) && len(currenciesOf(t)) > 0
}

// currencyField returns the field that names the currency of a row's amounts.
func (r *rows) currencyField() (field, bool) {
	found := roles.Keep(r.fields, func(f field) bool { return f.isText() && namesCurrency(f.name) })
	if len(found) == 0 {
		return field{}, false
	}
	return found[0], true
}

// addCurrencyFeeds proposes a feed for each tag that the subjects lack, if their prices or
// statements name the currency. Of several such tables, it reads that with the most numbers.
func (p *proposal) addCurrencyFeeds() {
	for _, want := range []struct {
		tag   string
		known query.Expr
		fits  func(*section) bool
	}{
		{priceCurrencyTag, p.family.priceCurrency, (*section).hasBars},
		{reportingCurrencyTag, p.family.reportingCurrency, func(s *section) bool { return s.enabled() && s.get("cadence") == "quarter" }},
	} {
		sources := roles.Keep(p.sections, func(s *section) bool { return s.currency.SQL != "" && want.fits(s) })
		if want.known.SQL != "" || len(sources) == 0 {
			continue
		}
		from := slices.MaxFunc(sources, func(a, b *section) int { return len(a.q.Outputs) - len(b.q.Outputs) })
		s := p.newSection(from.table(), from.name+"_currency")
		s.q = from.q.Select()
		subject, code := from.outputOf("subject"), from.currencyCode(from.q, from.currency)
		code = s.asText(code)
		least, most := query.Format("min(%s)", code), query.Format("max(%s)", code)
		both := s.q.Concat(least, query.Format("'+'"), most)
		s.set("subject", s.outputAs(subject, from.get("subject")), "")
		s.set("references", from.get("references"), "")
		s.set("tags", s.outputAs(s.currencyKey(query.Format("CASE WHEN %s = %s THEN %s ELSE %s END", least, most, least, both)), want.tag), "")
		s.q.GroupBy = []query.Expr{subject}
		s.note("A subject whose rows have several currencies gets a key without rates, so the figures that would mix them are missing.")
		p.sections = append(p.sections, s)
	}
}

// inPriceCurrency converts the dividend of a row if some are paid in another currency than that of
// the prices. Without rates, it asks.
func (e *events) inPriceCurrency(dividend query.Expr, p *proposal) query.Expr {
	paidIn, found := e.currencyField()
	if !found || p.family.priceCurrency.SQL == "" || e.get("references") == "" {
		return dividend
	}
	subjects := p.sections[0]
	id, price := subjects.outputOf("id"), subjects.q.Text(p.family.priceCurrency)
	paid := e.q.Text(e.currencyCode(e.q, paidIn.Expr))
	differing, _ := e.probes.Query(fmt.Sprintf("SELECT paid.c2, listed.c2 FROM (%s) paid JOIN (%s) listed ON listed.c1 = paid.c1 "+
		"WHERE paid.c2 <> listed.c2 AND paid.c3 > 0 LIMIT 1", e.q.Select(e.outputOf("subject"), paid, dividend), subjects.q.Select(id, price)))
	if len(differing) == 0 {
		return dividend
	}
	at := slices.IndexFunc(p.sections, func(s *section) bool { return s.rates != nil && s.rates.canConvert() })
	if at < 0 || !e.date.isTyped() {
		question := fmt.Sprintf("some dividends are paid in %.8q, but their prices are in %.8q. By which factor is %s converted?",
			differing[0][0], differing[0][1], e.cash.Name)
		return query.Format("%s * %s", dividend, e.askNumber("dividend_rate", question, "feed no dividends", answer{query.Format("1"), "it is converted already"}))
	}
	rates := p.sections[at].rates
	listed := query.Format("(SELECT c2 FROM (%s) listed WHERE c1 = %s)", query.Expr{SQL: subjects.q.Select(id, price).String()}, e.outputOf("subject"))
	e.note("Dividends in another currency than the prices are converted at the rates of their ex-dates.")
	return query.Format("%s * CASE WHEN %s <> %s\n THEN %s\n / %s ELSE 1 END", dividend, paid, listed, rates.on(paid, e.date.Expr), rates.on(listed, e.date.Expr))
}
