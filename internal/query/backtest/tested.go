package backtest

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A period before the first data or after the last data tests nothing. Its return of 0 would dilute
// every statistic, so the result leaves it out. A period in which the condition is false does
// count, because the screen has then decided to hold nothing.

// dropUntested removes the periods at both ends that lack data. If no period remains, a notice says
// what is lacking.
func (r *run) dropUntested() error {
	first, last := slices.IndexFunc(r.periods, period.invests), len(r.periods)-1
	for last >= 0 && !r.periods[last].invests() {
		last--
	}
	var unmatched []*period
	for i := range r.periods {
		switch p := &r.periods[i]; {
		case first <= i && i <= last || p.lacks != "":
		case len(p.holdings) > 0:
			p.lacks = "no holding has a price"
		case p.total > 0 && p.ranked == 0 && len(r.q.Sort) > 0:
			p.lacks = "no match has the first sort key"
		case p.universe == 0 && r.q.Among == "":
			p.lacks = "no subject has a report"
		case p.total == 0:
			unmatched = append(unmatched, p)
		}
	}
	if err := r.findUnknownConditions(unmatched); err != nil {
		return err
	}
	closing := r.periods[len(r.periods)-1]
	for len(r.periods) > 0 && r.periods[0].lacks != "" {
		r.periods, r.q.Dates = r.periods[1:], r.q.Dates[1:]
	}
	for len(r.periods) > 0 && r.periods[len(r.periods)-1].lacks != "" {
		r.periods = r.periods[:len(r.periods)-1]
	}
	found := make([][]protocol.Notice, len(r.periods))
	for i := range r.periods {
		found[i] = r.periods[i].notices
	}
	r.notices = NoticesOfDates(r.q.Dates[:len(r.periods)], found)
	if len(r.periods) == 0 && r.q.Notices {
		r.setNotice(protocol.NoticeMissingData, 1, "no period has the data for a test; in the last one, from %s, %s; "+
			"choose other dates, or import the data", dayText(closing.from), closing.lacks)
	}
	return nil
}

// invests reports whether any holding of the period was bought.
func (p period) invests() bool {
	return slices.ContainsFunc(p.holdings, func(h holding) bool { return h.note != NotBought })
}

// findUnknownConditions marks those of some periods without matches in which a part of the
// condition or of the option among is unknown for all subjects, as before a window has its history.
func (r *run) findUnknownConditions(periods []*period) error {
	if len(periods) == 0 {
		return nil
	}
	q := r.screen()
	q.Dates, q.Notices = datesOf(periods), false
	q.Sort, q.TopPer, q.Offset, q.Limit = nil, protocol.TopPer{}, 0, 1
	if err := r.findUnknown(q, periods); err != nil {
		return err
	}
	q.Where, q.Among = q.Among, ""
	return r.findUnknown(q, periods)
}

// findUnknown does the work of findUnknownConditions for q.Where. The periods are those of q.Dates.
func (r *run) findUnknown(q protocol.Backtest, periods []*period) error {
	if q.Where == "" {
		return nil
	}
	params, err := expr.ParseParams(string(q.Params))
	if err != nil {
		return err
	}
	tree, err := expr.Bind(q.Where, params)
	if err != nil {
		return err
	}
	for _, part := range tree.Conjuncts() {
		q.Where = "(" + part + ") is not missing"
		result, date := new(protocol.ScreenResult), 0
		err := r.source.Backtest(&q, result, nil, func() error {
			if p := periods[date]; p.lacks == "" && result.Total == 0 && (result.Universe > 0 || q.Among == "") {
				p.lacks = fmt.Sprintf("no subject has the values for %.200s", part)
			}
			date++
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// datesOf returns the times at which the screen runs for some periods.
func datesOf(periods []*period) []int64 {
	dates := make([]int64, len(periods))
	for i, p := range periods {
		dates[i] = p.at
	}
	return dates
}
