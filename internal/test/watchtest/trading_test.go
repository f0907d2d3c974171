package watchtest_test

import (
	"fmt"
	"slices"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// market draws the writes of some trading days.
type market struct {
	*rapid.T
	day int64
}

var stocks = []string{"a", "b", "c", "d", "e", "f", "g", "h"}

func (m *market) some(least int) []string {
	return rapid.Permutation(stocks).Draw(m.T, "stocks")[:rapid.IntRange(least, len(stocks)).Draw(m.T, "count")]
}

// put draws small values, so that there are ties.
func (m *market) put(table string, daysAgo int, keys []string, ids ...string) step {
	p := &protocol.Put{Table: table, IDs: ids}
	for _, key := range keys {
		r := protocol.Report{Subject: key, ReportDate: m.day - int64(daysAgo)*protocol.SecondsPerDay}
		for range ids {
			r.Values = append(r.Values, float64(int(1)<<rapid.IntRange(1, 5).Draw(m.T, "value")))
		}
		p.Reports = append(p.Reports, r)
	}
	return step{write: &protocol.Write{Put: p}}
}

func tables(all ...protocol.Table) step {
	return step{write: &protocol.Write{Tables: &protocol.PutTables{Tables: all}}}
}

func (m *market) formulas() step {
	of := func(id string, expressions ...string) protocol.Formula {
		return protocol.Formula{ID: id, Expression: rapid.SampledFrom(expressions).Draw(m.T, id)}
	}
	return tables(protocol.Table{Name: "px", Formulas: []protocol.Formula{
		of("gain", "close / ago(close, 1d) - 1", "close - sum(close, 4d)", `close / of("b", close)`),
		of("pe", "close / finance.eps", "2 * close"),
		of("peak", "close / max(high, 5d, 1)", "close / max(high, 3d)"),
	}})
}

// lists are personal lists that share some plans. The rankings have only formulas, because they
// show a stored column as filed and screens adjust it for splits.
func (m *market) lists() (all []protocol.Message) {
	ids, byGain := []string{"close", "gain", "pe", "peak"}, []protocol.ScreenKey{{Of: "gain"}}
	for i := range 4 {
		all = append(all,
			&protocol.Snapshot{View: protocol.View{Table: "px", IDs: ids[1:], With: protocol.WithSubjects}, Subjects: m.some(1),
				Ranking: protocol.Ranking{Field: "gain", Limit: 3}},
			&protocol.Screen{Table: "px", Columns: columns(ids...), Sort: byGain, Subjects: m.some(2), Offset: 1, Where: fmt.Sprint("close > ", 2+i%2*2)},
			&protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "place", Of: "rank(close)"}}, Subjects: m.some(2)},
			&protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "place", Of: "rank(close)"}}, Where: "place > 1", Only: m.some(1)},
			&protocol.Screen{Table: "px", Columns: columns(ids...), Sort: byGain, Subjects: stocks[:6], Only: m.some(1), Limit: 3})
	}
	return all
}

// tradingDays are plans with ticks, new days, splits, filings, corrections and changed formulas.
var tradingDays = rapid.Custom(func(t *rapid.T) *plan {
	m := &market{T: t, day: protocol.DayStart(firstDay)}
	p := &plan{queries: m.lists(), setup: []step{
		tables(protocol.Table{Name: "finance", Indicators: []protocol.Indicator{{ID: "eps"}}},
			protocol.Table{Name: "actions", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "ratio"}}}),
		tables(protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Splits: "actions.ratio",
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "high", PerShare: true}}}),
		m.formulas(), m.put("finance", 1, stocks[1:], "eps"),
	}}
	for daysAgo := range 7 {
		p.setup = append(p.setup, m.put("px", daysAgo, stocks[1:], "close", "high")) // a is listed later
	}
	events := []string{"day", "day", "split", "split", "filing", "correction", "formulas", "formulas", "kill"}
	for _, event := range rapid.Permutation(events).Draw(t, "events") {
		next := step{action: kill, node: rapid.IntRange(0, 2).Draw(t, "node")}
		switch event {
		case "day":
			next, m.day = step{action: newDay}, m.day+protocol.SecondsPerDay
		case "split":
			next = m.put("actions", rapid.IntRange(-1, 1).Draw(t, "ex-date"), m.some(1), "ratio")
		case "filing":
			next = m.put("finance", 1, m.some(1), "eps")
		case "correction":
			next = m.put("px", 2, m.some(1), "close", "high")
		case "formulas":
			next = m.formulas()
		}
		p.steps = append(p.steps, next, step{action: settle})
		for range rapid.IntRange(1, 3).Draw(t, "ticks") {
			p.steps = append(p.steps, m.put("px", 0, m.some(1), "close", "high"))
		}
		p.steps = append(p.steps, step{action: settle})
	}
	return p
})

// inlined returns a sighting of the table px as one of a screen without formulas, which the oracle
// does not evaluate. The page of a ranking gets the counts that it lacks.
func (s *state) inlined(seen sighting) sighting {
	var q protocol.Screen
	ranking, ranks := seen.query.(*protocol.Snapshot)
	if ranks {
		q = protocol.Screen{Table: ranking.Table, Columns: columns(ranking.IDs...), Subjects: ranking.Subjects, Limit: ranking.Limit,
			Sort: []protocol.ScreenKey{{Of: ranking.Field}}}
	} else if screen, ok := seen.query.(*protocol.Screen); ok {
		q = *screen
	}
	all := s.model.Catalog().Tables
	px := slices.IndexFunc(all, func(t *protocol.Table) bool { return t.Name == "px" })
	if q.Table != "px" || px < 0 {
		return seen
	}
	q.Columns = slices.Clone(q.Columns)
	for i, c := range q.Columns {
		if f := all[px].Formula(c.Of); f != nil {
			q.Columns[i] = protocol.ScreenColumn{As: f.ID, Of: f.Expression}
		}
	}
	if seen.query = &q; ranks && seen.page != nil {
		var counted protocol.ScreenResult
		_ = s.model.Screen(&q, &counted) // the comparison reports it
		counted.Rows, counted.Columns, seen.page = seen.page.Rows, seen.page.Columns, &counted
	}
	return seen
}
