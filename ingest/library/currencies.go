package library

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// These tags name the currency of a stock's prices, and that of its statements.
	priceCurrencyTag     = "currency"
	reportingCurrencyTag = "reporting_currency"

	dollar = "USD"
	// No currency is worth this many units of a strong currency, so a larger rate is inverted.
	maxRateInStrongCurrency = 5
)

var strongCurrencies = []string{dollar, "EUR", "GBP", "CHF"}

// ReadCurrencies lets a proposal read the currencies of the stocks and their rates from a source.
// Without this call, all amounts count as being in one currency.
func (o *Options) ReadCurrencies(ctx context.Context, source Screener) {
	o.readColumn = func(table, of string) (map[string]cellValue, error) { return readColumn(ctx, source, table, of) }
}

// cellValue is the value of a number, or the first text of a tag.
type cellValue struct {
	number float64
	text   string
}

// readColumn returns the values of an expression by subject. It leaves out missing values.
func readColumn(ctx context.Context, source Screener, table, of string) (map[string]cellValue, error) {
	values := map[string]cellValue{}
	q := protocol.Screen{Table: table, Where: of + " is not missing", Limit: protocol.MaxLimit,
		Columns: []protocol.ScreenColumn{{As: columnPrefix + "value", Of: of}}}
	for ; ; q.Offset += q.Limit {
		var page protocol.ScreenResult
		if err := source.Screen(ctx, &q, &page); err != nil {
			return nil, fmt.Errorf("read %s in table %s: %w", of, table, err)
		}
		for i, row := range page.Rows {
			if c := &page.Columns[0]; c.Type == protocol.ValueSet {
				values[row.Subject] = cellValue{text: slices.Min(c.Sets[i].Texts)}
			} else {
				values[row.Subject] = cellValue{number: c.Numbers[i]}
			}
		}
		if len(page.Rows) < q.Limit {
			return values, nil
		}
	}
}

// currencies is what the data says about the currencies of the stocks. A currency is written as
// the stocks' tags spell it, such as fx:EUR or EUR.
type currencies struct {
	stocks map[string]bool // These stocks have one of the two tags.
	// priced has the currencies of prices, and all adds those of statements. Both begin with the
	// most common currency.
	priced, all []string

	rates *column            // It is nil if there are no usable rates.
	keys  map[string]string  // It has the subject of the table of rates for each code.
	last  map[string]float64 // It has the latest rate for each code.
	base  string             // The rates are in this currency. It is "" if the data does not say.
	fault string             // It says why a table of rates is not usable.
}

// codeOf returns a currency without its prefix, such as EUR for fx:EUR.
func codeOf(currency string) string {
	return strings.ToUpper(currency[strings.LastIndexByte(currency, ':')+1:])
}

// findCurrencies returns nil if no stock names a currency.
func (e *expander) findCurrencies() (*currencies, error) {
	if e.o.readColumn == nil || e.prices == nil || e.count == nil {
		return nil, nil
	}
	c := &currencies{stocks: map[string]bool{}}
	for _, kind := range []string{priceCurrencyTag, reportingCurrencyTag} {
		tags, err := e.o.readColumn(e.prices.Name, tagCall(kind))
		// A query fails if no subject has a tag of the kind. The user may also lack the right to
		// read a table that -role names.
		if err != nil && !errors.Is(err, protocol.ErrBadRequest) && !errors.Is(err, protocol.ErrForbidden) {
			return nil, err
		}
		counts := map[string]int{}
		for stock, tag := range tags {
			c.stocks[stock] = true
			counts[tag.text]++
		}
		byCount := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
		if kind == priceCurrencyTag {
			c.priced = byCount
		}
		c.all = union(c.all, byCount)
	}
	if len(c.all) == 0 {
		return nil, nil
	}
	return c, e.findRates(c)
}

// findRates looks for the daily table whose subjects are currencies.
func (e *expander) findRates(c *currencies) error {
	r := findRole("rate")
	for _, candidate := range e.rateColumns(r) {
		rates, err := e.o.readColumn(candidate.table.Name, candidate.in(candidate.table))
		if err != nil {
			return err
		}
		keys, last := map[string]string{}, map[string]float64{}
		hasStocks, hasCurrencies := false, false
		for key, rate := range rates {
			code := codeOf(key)
			keys[code], last[code] = key, rate.number*cmp.Or(candidate.name.Scale, 1)
			hasStocks = hasStocks || c.stocks[key]
			hasCurrencies = hasCurrencies || strings.HasPrefix(key, "fx:") || slices.Contains(c.all, key) || slices.Contains(c.all, "fx:"+key)
		}
		if hasStocks || !hasCurrencies {
			continue
		}
		c.keys, c.last = keys, last
		c.base = c.baseOf(candidate)
		if c.areInverted(candidate) {
			c.fault = fmt.Sprintf(" The rates in %s look inverted.", candidate)
			continue
		}
		c.rates, c.fault, e.found[r] = candidate, "", candidate
		return nil
	}
	return nil
}

// rateColumns returns the columns that may hold rates: those with a name of the role, and the only
// column of a table.
func (l *layout) rateColumns(r *role) (found []*column) {
	if c, chosen := l.overrides[r]; chosen && c != nil {
		return []*column{c}
	} else if chosen {
		return nil
	}
	var unnamed []*column
	for _, t := range l.tables {
		if t == l.prices || t.Cadence != protocol.CadenceDay {
			continue
		}
		named, all := r.matches(t), slices.Collect(destination.Indicators(t))
		if len(named) == 0 && len(all) == 1 {
			unnamed = append(unnamed, &column{table: t, indicator: all[0]})
		}
		found = append(found, named...)
	}
	return append(found, unnamed...)
}

// baseOf returns the currency in which some rates are, or "". The name of their column may say it,
// or a rate of 1. Otherwise it is a currency of the stocks that has no rates, provided that no
// other currency is as likely: the only such currency or the most common one, and either the dollar
// or one against which the dollar has a rate.
func (c *currencies) baseOf(rates *column) string {
	usual := union(slices.Clone(c.all), []string{c.spell(dollar), c.spell("EUR")})
	for _, currency := range usual {
		if slices.ContainsFunc(word.FindAllString(rates.indicator.ID, -1), func(w string) bool { return strings.EqualFold(w, codeOf(currency)) }) {
			return currency
		}
	}
	for _, currency := range usual {
		if c.last[codeOf(currency)] == 1 {
			return currency
		}
	}
	lacking := slices.DeleteFunc(slices.Clone(c.all), c.isListed)
	standsOut := len(lacking) == 1 || len(lacking) > 1 && lacking[0] == c.all[0]
	if standsOut && (codeOf(lacking[0]) == dollar || c.isListed(dollar)) {
		return lacking[0]
	}
	return ""
}

// spell returns a code with the prefix of the most common currency.
func (c *currencies) spell(code string) string {
	return c.all[0][:strings.LastIndexByte(c.all[0], ':')+1] + code
}

// isListed reports whether the table of rates has a currency.
func (c *currencies) isListed(currency string) bool { return c.keys[codeOf(currency)] != "" }

// areInverted reports whether a column has the units of each currency for one unit of the base.
func (c *currencies) areInverted(rates *column) bool {
	isTooLarge := func(currency string) bool { return c.last[codeOf(currency)] > maxRateInStrongCurrency }
	return c.base != "" && strings.HasSuffix(fold(rates.indicator.ID), fold("per"+codeOf(c.base))) ||
		slices.Contains(strongCurrencies, codeOf(c.base)) && slices.ContainsFunc(c.all, isTooLarge)
}

// unit returns the currency of market_cap: the base if prices in several currencies are converted,
// and otherwise the most common currency. It is "" for a base without a name.
func (c *currencies) unit() string {
	if len(c.priced) > 1 && c.rates != nil {
		return c.base
	}
	return c.all[0]
}

// hasRate reports whether the value of a currency in the base is known.
func (c *currencies) hasRate(currency string) bool {
	return c.rates != nil && (currency == c.base || c.isListed(currency))
}

// advice returns a sentence about the currencies that cannot be converted, or "". c may be nil.
func (c *currencies) advice() string {
	if c == nil || len(c.all) == 1 {
		return ""
	}
	lacking := slices.DeleteFunc(slices.Clone(c.all), c.hasRate)
	if len(lacking) == 0 {
		return ""
	}
	return fmt.Sprintf("There are no rates of %s, so the figures that need them are missing.%s Load the daily value of one unit of each currency "+
		"in one base currency, and 1 for the base (docs/guides/library.md#currencies).",
		strings.Join(lacking, ", "), c.fault)
}
