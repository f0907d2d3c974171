package backtest

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// screen returns the screen at the dates that open a period. Of its columns it keeps the named
// ones, which its other expressions may use.
func (r *run) screen() protocol.Backtest {
	q := r.q.Backtest
	q.Dates = q.Dates[:len(r.periods)]
	q.Columns = slices.DeleteFunc(slices.Clone(q.Columns), func(c protocol.ScreenColumn) bool { return c.As == "" })
	return q
}

// eachDate runs a screen, and calls visit with the result of each period.
func (r *run) eachDate(q *protocol.Backtest, visit func(period int32, result *protocol.ScreenResult) error) error {
	var result protocol.ScreenResult
	period := int32(-1)
	return r.source.Backtest(q, &result, func() error {
		if r.positions += len(result.Rows); r.positions > r.maxValues {
			return protocol.Errorf(protocol.CodeTooLarge, "the backtest has more than %d holdings and matches over all its dates; "+
				"use fewer dates or a narrower condition", r.maxValues)
		}
		period++
		return visit(period, &result)
	})
}

// subjectOf returns the index of a subject, which it adds if it is new.
func (r *run) subjectOf(key string) int32 {
	i, ok := r.byKey[key]
	if !ok {
		i = int32(len(r.subjects))
		r.byKey[key], r.subjects = i, append(r.subjects, subject{key: key})
	}
	return i
}

// findHoldings runs the screen as it was given.
func (r *run) findHoldings() error {
	q := r.screen()
	if r.q.Weight != "" {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: "weight of holding", Of: r.q.Weight})
	}
	var found [][]protocol.Notice
	err := r.eachDate(&q, func(period int32, result *protocol.ScreenResult) error {
		p := &r.periods[period]
		p.total, r.applied, found = result.Total, result.Applied, append(found, slices.Clone(result.Notices))
		if err := r.reserve(len(result.Rows) * holdingBytes); err != nil {
			return err
		}
		p.holdings = make([]holding, 0, len(result.Rows))
		for _, row := range result.Rows {
			p.holdings = append(p.holdings, holding{subject: r.subjectOf(row.Subject), name: row.Name, weight: 1, trade: trade{note: NotBought}})
		}
		if r.q.Weight != "" {
			return p.setWeights(result)
		}
		return nil
	})
	r.notices = NoticesOfDates(q.Dates, found)
	return err
}

// findMatches gets the first sort key of every subject that satisfies the condition, page by page.
func (r *run) findMatches() error {
	if len(r.q.Sort) == 0 {
		return nil
	}
	q := r.screen()
	q.Columns = append(q.Columns, protocol.ScreenColumn{As: "sort key", Of: q.Sort[0].Of})
	q.Sort, q.TopPer, q.Limit, q.Notices = nil, protocol.TopPer{}, protocol.MaxLimit, false
	largest := slices.MaxFunc(r.periods, func(a, b period) int { return cmp.Compare(a.total, b.total) }).total
	for q.Offset = 0; q.Offset == 0 || q.Offset < largest; q.Offset += protocol.MaxLimit {
		if err := r.eachDate(&q, r.addMatches); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) addMatches(period int32, result *protocol.ScreenResult) error {
	keys, p := &result.Columns[len(result.Columns)-1], &r.periods[period]
	r.dropUnranked(p, result.Rows, keys)
	if keys.Type == protocol.ValueText {
		if r.q.Quantiles != 0 {
			return badRequest("quantiles: the first sort key is a text, expected a number or a date")
		}
		return nil
	}
	r.quantiles = cmp.Or(r.q.Quantiles, protocol.DefaultQuantiles)
	for i, key := range keys.Numbers {
		if !protocol.IsMissing(key) {
			n := r.subjectOf(result.Rows[i].Subject)
			r.subjects[n].matches = append(r.subjects[n].matches, slot{period, int32(len(p.matches))})
			p.matches = append(p.matches, match{key, protocol.Missing})
		}
	}
	return r.reserve(len(keys.Numbers) * matchBytes)
}

// dropUnranked removes the holdings that lack the first sort key. A screen lists them last, in an
// order that says nothing about them.
func (r *run) dropUnranked(p *period, rows []protocol.ScreenRow, keys *protocol.ScreenValues) {
	unranked := map[string]bool{}
	for i := range rows {
		if text := keys.Type == protocol.ValueText; text && keys.Texts[i] == "" || !text && protocol.IsMissing(keys.Numbers[i]) {
			unranked[rows[i].Subject] = true
		}
	}
	p.holdings = slices.DeleteFunc(p.holdings, func(h holding) bool { return unranked[r.subjects[h.subject].key] })
}
