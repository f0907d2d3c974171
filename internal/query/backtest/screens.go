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
	q.Dates, q.Limit = q.Dates[:len(r.periods)], protocol.PageLimit(q.Limit, protocol.DefaultLimit, protocol.MaxLimit)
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

// weightColumn names the column that computes the weights.
const weightColumn = "weight of holding"

// runScreen runs the screen as it was given, for its holdings, notices and matches.
func (r *run) runScreen() error {
	q := r.screen()
	if r.q.Weight != "" {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: weightColumn, Of: r.q.Weight})
	}
	date := 0
	var matches matchBatch
	result, batch := new(protocol.ScreenResult), &matches.PanelBatch
	if len(q.Sort) == 0 {
		batch = nil
	}
	err := r.source.Backtest(&q, result, batch, func() error {
		p := &r.periods[date]
		p.universe, p.total, p.notices = result.Universe, result.Total, slices.Clone(result.Notices)
		r.applied, date = result.Applied, date+1
		if err := r.addHoldings(p, result); err != nil || len(matches.Columns) == 0 {
			return err
		}
		return r.addMatches(&matches)
	})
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
	for row := range result.Rows {
		p.holdings = append(p.holdings, r.newHolding(&result.Rows[row], 1))
	}
	if r.q.Weight != "" {
		return p.setWeights(result)
	}
	return nil
}

// newHolding returns the holding of a row, which is not bought yet.
func (r *run) newHolding(row *protocol.ScreenRow, weight float64) holding {
	i := r.subjectOf(row.Subject)
	if !r.subjects[i].listed {
		r.subjects[i].listed, r.listed = true, append(r.listed, i)
	}
	return holding{subject: i, name: row.Name, weight: weight, trade: trade{note: NotBought}}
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
			r.rankHoldings(b.period)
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
	if ranked {
		r.periods[period].ranked++
	} else {
		s.unranked = protocol.Some(period)
	}
}

// rankHoldings gives the holdings of a period the first sort keys that have been read so far. It
// removes the holdings that lack that key: a screen lists them last, in an order that says nothing
// about them.
func (r *run) rankHoldings(period int32) {
	p := &r.periods[period]
	p.holdings = slices.DeleteFunc(p.holdings, func(h holding) bool { return r.subjects[h.subject].unranked == protocol.Some(period) })
	for i, h := range p.holdings {
		if s := &r.subjects[h.subject]; s.matches > 0 && s.last.period == period {
			p.holdings[i].key = p.matches[s.last.index].key
		}
	}
}
