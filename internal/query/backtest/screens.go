package backtest

import (
	"cmp"
	"slices"
	"strings"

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

// count adds holdings or matches, and rejects too many.
func (r *run) count(positions int) error {
	if r.positions += positions; r.positions > r.maxValues {
		return protocol.Errorf(protocol.CodeTooLarge, "the backtest has more than %d holdings and matches over all its dates; "+
			"use fewer dates or a narrower condition", r.maxValues)
	}
	return nil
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

// runScreen runs the screen as it was given, for its holdings, notices and matches.
func (r *run) runScreen() error {
	q := r.screen()
	if r.q.Weight != "" {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: "weight of holding", Of: r.q.Weight})
	}
	var found [][]protocol.Notice
	var matches matchBatch
	result, batch := new(protocol.ScreenResult), &matches.PanelBatch
	if len(q.Sort) == 0 {
		batch = nil
	}
	err := r.source.Backtest(&q, result, batch, func() error {
		p := &r.periods[len(found)]
		p.universe, p.rows = result.Universe, len(result.Rows)
		p.total, r.applied, found = result.Total, result.Applied, append(found, slices.Clone(result.Notices))
		if err := r.addHoldings(p, result); err != nil || len(matches.Columns) == 0 {
			return err
		}
		return r.addMatches(&matches)
	})
	r.notices = NoticesOfDates(q.Dates, found)
	if err != nil || batch == nil || len(matches.Columns) > 0 {
		return err
	}
	// The table is split, and only a panel gathers the matches of all shards.
	return r.source.Panel(r.panel(), batch, func() error {
		matches.subjects = matches.subjects[:0]
		return r.addMatches(&matches)
	})
}

// addHoldings makes the rows of a result the holdings of a period.
func (r *run) addHoldings(p *period, result *protocol.ScreenResult) error {
	if err := cmp.Or(r.count(len(result.Rows)), r.reserve(len(result.Rows)*holdingBytes)); err != nil {
		return err
	}
	p.holdings = make([]holding, 0, len(result.Rows))
	for _, row := range result.Rows {
		i := r.subjectOf(row.Subject)
		if !r.subjects[i].listed {
			r.subjects[i].listed, r.listed = true, append(r.listed, i)
		}
		p.holdings = append(p.holdings, holding{subject: i, name: row.Name, weight: 1, trade: trade{note: NotBought}})
	}
	if r.q.Weight != "" {
		return p.setWeights(result)
	}
	return nil
}

// matchBatch is the next subjects that satisfy the condition, with the first sort key as the last
// column.
type matchBatch struct {
	protocol.PanelBatch
	subjects []int32 // of the Keys that have been looked up
	period   int32   // of the last row that was added
}

func (r *run) addMatches(b *matchBatch) error {
	keys := &b.Columns[len(b.Columns)-1]
	if keys.Type == protocol.ValueNumber || keys.Type == protocol.ValueDate {
		r.quantiles = cmp.Or(r.q.Quantiles, protocol.DefaultQuantiles)
	} else if r.q.Quantiles != 0 {
		return badRequest("quantiles: the first sort key is a text, expected a number or a date")
	}
	if err := cmp.Or(r.count(len(b.Times)), r.reserve(len(keys.Numbers)*matchBytes)); err != nil {
		return err
	}
	for _, key := range b.Keys[len(b.subjects):] {
		b.subjects = append(b.subjects, r.subjectOf(key))
	}
	for row, at := range b.Times {
		for r.q.Dates[b.period] < at {
			b.period++
		}
		r.addMatch(b.period, &r.subjects[b.subjects[b.Subjects[row]]], keys, row)
		if row+1 == len(b.Times) || b.Times[row+1] != at {
			r.dropUnranked(b.period)
		}
	}
	return nil
}

// panel returns the request for the matches. Its last column is the first sort key.
func (r *run) panel() *protocol.Panel {
	b := r.screen()
	q := &protocol.Panel{Screen: b.Screen, Dates: b.Dates, Known: b.Known, Lag: b.Lag}
	q.Columns = append(mentioned(q.Columns, q.Where, q.Among, q.Sort[0].Of), protocol.ScreenColumn{As: "sort key", Of: q.Sort[0].Of})
	q.Sort, q.TopPer, q.Offset, q.Limit, q.Notices = nil, protocol.TopPer{}, 0, 0, false
	return q
}

// mentioned returns the columns whose names occur in some expressions, or in such a column. The
// others need not be computed for every match.
func mentioned(columns []protocol.ScreenColumn, expressions ...string) (kept []protocol.ScreenColumn) {
	found := make([]bool, len(columns))
	for next := 0; next < len(expressions); next++ {
		for i, c := range columns {
			if !found[i] && strings.Contains(expressions[next], strings.ReplaceAll(c.As, "`", "``")) {
				found[i], expressions = true, append(expressions, c.Of)
			}
		}
	}
	for i, c := range columns {
		if found[i] {
			kept = append(kept, c)
		}
	}
	return kept
}

func (r *run) addMatch(period int32, s *subject, keys *protocol.PanelValues, row int) {
	var ranked bool
	switch p := &r.periods[period]; {
	case keys.Type == protocol.ValueText:
		ranked = keys.Texts[row] != ""
	case keys.Type == protocol.ValueSet:
		ranked = len(keys.Sets[row].Texts) > 0
	case !protocol.IsMissing(keys.Numbers[row]):
		if p.matches == nil {
			p.matches = make([]match, 0, p.total)
		}
		at := slot{period, int32(len(p.matches))}
		if s.matches == 0 {
			s.first = at
		} else {
			r.periods[s.last.period].matches[s.last.index].next = at
		}
		s.last, s.matches = at, s.matches+1
		p.matches, ranked = append(p.matches, match{key: keys.Numbers[row], earned: protocol.Missing}), true
	}
	if !ranked {
		s.unranked = protocol.Some(period)
	}
}

// dropUnranked removes the holdings that lack the first sort key. A screen lists them last, in an
// order that says nothing about them.
func (r *run) dropUnranked(period int32) {
	p := &r.periods[period]
	p.holdings = slices.DeleteFunc(p.holdings, func(h holding) bool { return r.subjects[h.subject].unranked == protocol.Some(period) })
}
