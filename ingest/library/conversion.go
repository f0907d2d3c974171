package library

import (
	"fmt"
	"slices"
	"strings"
)

// maxSpelledCurrencies limits the currencies that a formula names one by one, so that it stays
// within the size of an expression. The least common currencies are left out.
const maxSpelledCurrencies = 24

func tagCall(kind string) string { return "tag(" + quoteText(kind) + ")" }

func hasTag(kind, text string) string { return tagCall(kind) + " = " + quoteText(text) }

// currencyTerm resolves the placeholders about currencies that sets.yaml explains. kind is the tag
// of {rate_of KIND}.
func (e *expander) currencyTerm(name, kind string) (_ *expression, err error) {
	if e.naming != proposedNames { // A query fails if it names a tag that no subject has.
		return nil, lack{}
	}
	if !e.searchedCurrencies {
		e.searchedCurrencies = true
		if e.currencies, err = e.findCurrencies(); err != nil {
			return nil, err
		}
	}
	c := e.currencies
	switch {
	case c == nil, name == "sole_currency" && len(c.priced) > 1:
		return nil, lack{}
	case name == "sole_currency":
		return literal(quoteText(c.all[0])), nil
	case name == "same_currency":
		return c.sameCurrency(), nil
	}
	return e.rateOf(kind)
}

// spelled returns the currencies that a formula may name, in an order that does not change with
// the number of their stocks.
func (c *currencies) spelled() []string {
	return slices.Sorted(slices.Values(c.all[:min(len(c.all), maxSpelledCurrencies)]))
}

// sameCurrency returns the condition that both tags of a stock name one currency. An expression
// cannot compare two tags, so the condition lists the currencies.
func (c *currencies) sameCurrency() *expression {
	var pairs []string
	for _, currency := range c.spelled() {
		pairs = append(pairs, hasTag(priceCurrencyTag, currency)+" and "+hasTag(reportingCurrencyTag, currency))
	}
	return &expression{pieces: []piece{{text: strings.Join(pairs, " or ")}}, compound: true}
}

// rateOf returns the value, in the currency of market_cap, of one unit of the currency in a tag.
func (e *expander) rateOf(kind string) (*expression, error) {
	c, unit := e.currencies, e.currencies.unit()
	out := literal("missing")
	if c.rates != nil && (unit == c.base || c.isListed(unit)) {
		rate, err := e.role(findRole("rate"), "")
		if err != nil {
			return nil, err
		}
		out = c.lookUp(kind, rate)
		if c.base != "" && unit != c.base {
			out = oneFor(kind, c.base, out)
		}
		if unit != c.base {
			out = concat(out, literal(" / "), c.rateOfSubject(unit, rate))
		}
	}
	if unit == "" {
		out.notes = []string{fmt.Sprintf("market_cap and enterprise_value are in the base currency of %s.", c.rates)}
		return out, nil
	}
	out = oneFor(kind, unit, out)
	out.notes = []string{fmt.Sprintf("market_cap and enterprise_value are in %s.", codeOf(unit))}
	return out, nil
}

// lookUp returns the stored rate of the currency in a tag. A tag that is not the key of its
// currency, such as EUR for fx:EUR, needs a case of its own.
func (c *currencies) lookUp(kind string, rate *expression) *expression {
	var cases []*expression
	for _, currency := range c.spelled() {
		if c.isListed(currency) && c.keys[codeOf(currency)] != currency {
			cases = append(cases, literal("if("+hasTag(kind, currency)+", "), c.rateOfSubject(currency, rate), literal(", "))
		}
	}
	brackets := strings.Repeat(")", len(cases)/3)
	return concat(append(cases, literal("of("+tagCall(kind)+", "), rate, literal(")"+brackets))...)
}

func (c *currencies) rateOfSubject(currency string, rate *expression) *expression {
	return concat(literal("of("+quoteText(c.keys[codeOf(currency)])+", "), rate, literal(")"))
}

// oneFor returns 1 for the stocks whose tag names a currency, and another rate for all others.
func oneFor(kind, currency string, other *expression) *expression {
	return concat(literal("if("+hasTag(kind, currency)+", 1, "), other, literal(")"))
}
