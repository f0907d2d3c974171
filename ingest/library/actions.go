package library

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
)

// An unadjusted action, such as a spin-off, changes the price or the shares of a stock by an amount
// that no split ratio gives. A marker on its ex-date makes the figures across that date missing. A
// catalog without a column of markers gets no such guard.

const (
	markerRole = "unadjusted_action"
	// markerDays is the helper that turns the markers of a table into the numbers of their days.
	markerDays = "unadjusted_action_day"
)

// markerColumns returns the columns of markers, those of the preferred table first. They may have
// no values yet. Each counts, since splits and other actions may come from different tables.
func (l *layout) markerColumns() (found []*column) {
	r := findRole(markerRole)
	if c, isChosen := l.overrides[r]; isChosen && c != nil {
		return []*column{c}
	}
	holder, _ := tableref.Ratios(l.catalog, l.prices.Splits)
	for _, t := range l.catalog {
		switch {
		case t != holder && (!slices.Contains(l.tables, t) || l.isOtherMarket(t)), cadenceOf(t) != r.cadence():
		case t == l.preferred:
			found = slices.Concat(r.matches(t), found)
		default:
			found = append(found, r.matches(t)...)
		}
	}
	return found
}

// firstMarker returns the column of the role of markers.
func (l *layout) firstMarker() (*column, error) {
	if all := l.markerColumns(); len(all) > 0 {
		return all[0], nil
	}
	return nil, lack{markerRole}
}

// lastAction returns the number of the day of a stock's last marker within a span. The span ends at
// the stock's latest bar, which may be long before the query's date.
func (e *expander) lastAction(span string) (*expression, error) {
	r := findRole(markerRole)
	first, err := e.column(r)
	if err != nil {
		return nil, err
	}
	if e.naming != proposedNames {
		return nil, lack{}
	}
	use := func(c *column) {
		e.found[r] = c
		delete(e.expanded, markerRole)
	}
	defer use(first)
	var latest *expression
	for _, c := range e.markerColumns() {
		if e.markerDays[c.table] == nil {
			use(c)
			if e.markerDays[c.table], err = e.formula(load().formulas[markerDays]); err != nil {
				return nil, err
			}
		}
		day := concat(literal("last("), e.markerDays[c.table], literal(", last "+span+")"))
		if latest != nil {
			day = concat(literal("max(coalesce("), latest, literal(", 0), coalesce("), day, literal(", 0))"))
		}
		latest = day
	}
	return concat(literal("last("), latest, literal(", 1d)")), nil
}

// guardActions makes the body of a formula missing while an unadjusted action lies after the first
// bar that the formula reads.
func (e *expander) guardActions(f formula, body *expression) (*expression, error) {
	if f.isHelper { // The formulas that read it have a longer span.
		return body, nil
	}
	firstBar := f.FirstBar
	if firstBar == "" {
		firstBar = "ago({bar_day}, " + f.Span + ")"
	}
	crosses, err := e.fill(fmt.Sprintf("{last_action %dy} > coalesce(%s, 0)", yearsAround(f.Span), firstBar))
	if errors.As(err, new(lack)) {
		return body, nil
	} else if err != nil {
		return nil, err
	}
	if lacksFactor, err := e.applies(alternative{Unless: "allows_for_actions"}); err != nil {
		return nil, err
	} else if !lacksFactor && !body.unadjusted {
		return body, nil
	}
	return missingIf(crosses, body), nil
}

// yearsAround returns a number of years that covers the bars of a span, and a halt of half a year.
func yearsAround(span string) int {
	calendarDays := map[byte]float64{'d': 1.5, 'w': 7, 'm': 31, 'y': 366}
	n, err := strconv.Atoi(span[:len(span)-1])
	if err != nil {
		panic("BUG: the library has the span " + span)
	}
	return int(float64(n)*calendarDays[span[len(span)-1]]+183)/365 + 1
}

func missingIf(condition, body *expression) *expression {
	return concat(literal("if("), condition, literal(", missing, "), body, literal(")"))
}
