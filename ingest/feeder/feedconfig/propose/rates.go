package propose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

const dollar = "USD"

// currenciesOf returns the columns of a table that name currencies, or pairs of them.
func currenciesOf(t *schema.Table) []*schema.Column {
	if code := codeOf(t); code != nil && colkind.Words("currency").Ends(noun(t)) {
		return []*schema.Column{code}
	}
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c *schema.Column) bool {
		if l := t.LinkOf(c); l != nil {
			return !colkind.Words("currency").Ends(noun(l.To))
		}
		return !isText(c) || !colkind.Words("currency").In(c.Name) && !colkind.Words("pair-side").Has(colkind.Fold(c.Name))
	})
}

// rateOf returns the column whose name says that it has exchange rates, or nil.
func rateOf(t *schema.Table) *schema.Column {
	values := valuesOf(t)
	return cmp.Or(best(t, colkind.Names("rate"), func(c *schema.Column) bool { return slices.Contains(values, c) }), t.Find(func(c *schema.Column) bool {
		return slices.Contains(values, c) && (colkind.Words("rate-table").In(c.Name) || namedCurrency(c.Name) != "")
	}))
}

// hasRates reports whether a table has exchange rates.
func (f *family) hasRates(t *schema.Table) bool {
	currencies := currenciesOf(t)
	if len(currencies) == 0 || f.has(t) || f.linkOf(t) != nil || tickerOf(t) != nil || colkind.Words("other-rate").In(t.Bare) {
		return false
	}
	if !isDated(t) {
		return t.IsUnique(currencies...) && rateOf(t) != nil && (colkind.Words("rate-table").In(t.Bare) || colkind.Words("currency").Ends(noun(t)))
	}
	return colkind.Words("rate-table").In(t.Bare) || t.InKey(currencies...) && len(valuesOf(t)) == 1
}

// rates says how a table gives the value of one unit of each currency in a base currency.
type rates struct {
	rows        *query.Query
	code, value query.Expr
	base        string     // It is "" if the base currency is not known.
	hasBase     bool       // The table has rows for the base currency.
	day         query.Expr // Its SQL is "" if the table has only the current rates.
}

func reciprocal(e query.Expr) query.Expr { return query.Format("1e0 / nullif(%s, 0)", e) }

// currencyLiteral quotes a code that isCode.
func currencyLiteral(code string) query.Expr { return query.Expr{SQL: "'" + code + "'"} }

var (
	isCode = regexp.MustCompile(`^[A-Z]{3}$`).MatchString
	// writtenPair matches pairs such as EURUSD and EUR/USD, and captures what precedes the second
	// code.
	writtenPair = regexp.MustCompile(`^([A-Z]{3}\W?)[A-Z]{3}(=X)?$`)
)

// attachRates makes each currency a subject.
func (r *rows) attachRates() {
	t := r.table()
	c := cmp.Or(rateOf(t), valuesOf(t)[0])
	r.owner = currenciesOf(t)
	r.rates = &rates{rows: r.q, code: r.currencyCode(r.q, r.resolve(r.q.Base, r.owner[0]).Expr), value: query.Number(r.q.Base.Column(c))}
	if first, second, found := r.pair(); found {
		r.keepPairsOfBase(first, second, c.Name)
	} else {
		r.findBase(c.Name)
		r.orient(c.Name, namedDirection(c.Name, r.rates.base))
	}
	r.setSubject([]query.Expr{r.currencyKey(r.rates.code)}, "subject")
	r.identity = nil
	for _, c := range r.owner {
		r.identity = append(r.identity, r.q.Base.Column(c))
	}
}

// pair returns the two currencies of a row. By convention, the rate is the price of the first.
func (r *rows) pair() (first, second query.Expr, found bool) {
	first = r.rates.code
	if len(r.owner) > 1 {
		second = r.currencyCode(r.q, r.resolve(r.q.Base, r.owner[1]).Expr)
		if colkind.Words("quote-currency").In(r.owner[0].Name) {
			return second, first, true
		}
		return first, second, true
	}
	start := 0
	for _, text := range r.probes.Values(r.q, first).Texts {
		match := writtenPair.FindStringSubmatch(text)
		if match == nil || cmp.Or(start, len(match[1])) != len(match[1]) {
			return first, second, false
		}
		start = len(match[1])
	}
	return query.Format("substr(%s, 1, 3)", first), query.Format("substr(%s, "+strconv.Itoa(start+1)+", 3)", first), start > 0
}

// keepPairsOfBase selects the pairs with the currency that has the most partners. A pair that
// begins with it is inverted, unless the table also has the opposite pair.
func (r *rows) keepPairsOfBase(first, second query.Expr, column string) {
	partners, pairs := map[string][]string{}, map[[2]string]bool{}
	for _, text := range r.probes.Values(r.q, r.q.Concat(first, query.Format("' '"), second)).Texts {
		if a, b, _ := strings.Cut(text, " "); isCode(a) && isCode(b) && a != b {
			if pairs[[2]string{a, b}] = true; !pairs[[2]string{b, a}] {
				partners[a], partners[b] = append(partners[a], b), append(partners[b], a)
			}
		}
	}
	base := dollar
	for code, others := range partners {
		if more := len(others) - len(partners[base]); more > 0 || more == 0 && base != dollar && code < base {
			base = code
		}
	}
	inverted := roles.Keep(partners[base], func(code string) bool { return !pairs[[2]string{code, base}] })
	rates, literal := r.rates, currencyLiteral(base)
	direct := query.Format("%s = %s", second, literal)
	switch rates.base = base; len(inverted) {
	case 0:
		rates.code, r.q.Where = first, append(r.q.Where, direct)
	case len(partners[base]):
		rates.code, rates.value, r.q.Where = second, reciprocal(rates.value), append(r.q.Where, query.Format("%s = %s", first, literal))
	default:
		// Of two opposite pairs, only the direct one is read.
		opposite := query.Format("%s = %s", first, literal)
		if both := roles.Keep(partners[base], func(code string) bool { return pairs[[2]string{code, base}] && pairs[[2]string{base, code}] }); len(both) > 0 {
			opposite = query.Format("%s AND lower(%s) NOT IN (%s)", opposite, r.q.Text(second), literalsOf(both))
		}
		const either = "CASE WHEN %s THEN %s ELSE %s END"
		r.q.Where = append(r.q.Where, query.Format("(%s OR %s)", direct, opposite))
		rates.code, rates.value = query.Format(either, direct, first, second), query.Format(either, direct, rates.value, reciprocal(rates.value))
	}
	rates.code.Class = schema.Text
	r.orient(column, perUnit)
}

// findBase finds the base currency of a table with one currency in each row: that whose rate is
// always 1, or that which the column names, or else the dollar if it has no rates.
func (r *rows) findBase(column string) {
	ranges := r.rateRanges()
	r.rates.base = cmp.Or(namedCurrency(column), namedCurrency(r.table().Bare))
	if _, listed := ranges[dollar]; !listed && r.rates.base == "" {
		r.rates.base = dollar
	}
	for _, code := range sortedCodes(ranges) {
		if ranges[code] == (valueRange{1, 1}) && (!r.rates.hasBase || code == dollar) && (r.rates.base == "" || code == r.rates.base || code == dollar) {
			r.rates.base, r.rates.hasBase = code, true
		}
	}
}

// orient inverts rates that are the units for one unit of the base currency. It asks if neither the
// name nor the sizes of the rates show that, or if they contradict each other.
func (r *rows) orient(column string, named direction) {
	rates := r.rates
	seen := directionOf(r.rateRanges(), rates.base)
	switch {
	case named != unknownDirection && seen != unknownDirection && named != seen, cmp.Or(named, seen) == unknownDirection:
		unit := cmp.Or(rates.base, "the base currency")
		rates.value = r.askNumber("rate", fmt.Sprintf("the data does not show which way %s is quoted. What is one unit of a currency worth in %s?", column, unit),
			"feed no rates", answer{rates.value, "it is that value"}, answer{reciprocal(rates.value), "it is the units for one " + unit})
	case cmp.Or(named, seen) == perBase:
		rates.value = reciprocal(rates.value)
	}
}

// rateRanges returns the smallest and the largest rate of each currency.
func (r *rows) rateRanges() map[string]valueRange {
	ranges := map[string]valueRange{}
	cells, _ := r.probes.Query(fmt.Sprintf("SELECT c1, min(c2), max(c2) FROM (%s) probe WHERE c2 > 0 GROUP BY c1 LIMIT 1000", r.q.Select(r.rates.code, r.rates.value)))
	for _, row := range cells {
		low, _ := strconv.ParseFloat(row[1], 64) // They are positive numbers.
		high, _ := strconv.ParseFloat(row[2], 64)
		if code := strings.TrimSpace(row[0]); isCode(code) {
			ranges[code] = valueRange{low, high}
		}
	}
	return ranges
}

// addRate selects the rate under the name of the base currency. If the table lacks that currency,
// it gets a rate of 1 on each date.
func (r *rows) addRate() {
	identity, rates := len(r.q.Outputs), r.rates
	r.outputAs(rates.value, strings.ToLower(cmp.Or(rates.base, "rate")))
	if rates.hasBase || rates.base == "" {
		return
	}
	base, ones := currencyLiteral(rates.base), r.q.Select()
	ones.Outputs, ones.Distinct = slices.Clone(r.q.Outputs), true
	ones.Outputs[0].Expr, ones.Outputs[identity].Expr = currencyLiteral("fx:"+rates.base), query.Format("1")
	if rates.day.SQL != "" && !rates.day.NotNull() {
		ones.Where = append(ones.Where, query.Format("%s IS NOT NULL", rates.day))
	}
	r.q.Union, r.q.Where = ones, append(r.q.Where, query.Format("%s <> %s", rates.code, base))
}

// canConvert reports whether another query can read the rates of a day.
func (r *rates) canConvert() bool {
	return r.day.Column != nil && r.day.Column.Dates == nil && r.base != "" && !strings.Contains(r.value.SQL, "${")
}

// on returns the latest rate of a currency on a day.
func (r *rates) on(code, day query.Expr) query.Expr {
	rows := query.Expr{SQL: r.rows.Select(r.rows.Text(r.code), r.day, r.value).String()}
	return query.Format("CASE %s WHEN %s THEN 1 ELSE (SELECT c3 FROM (%s) fx\n WHERE c1 = %s AND c2 <= %s ORDER BY c2 DESC LIMIT 1) END",
		code, currencyLiteral(r.base), rows, code, day)
}
