package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Each shard borrows the series of a benchmark, but only the owner may rank, return or count that
// subject. The benchmark has the highest price, so a second copy of it would shift every page.
func TestShardsNeverCountABorrowedSeries(t *testing.T) {
	const benchmarkPrice = 1_000
	s := marketSplitBy(t, func(table string) bool { return table != "finance" })
	benchmark := splitKey(6)
	relative := fmt.Sprintf("close / of(%q, close)", benchmark)
	tables := []protocol.Table{
		{Name: "px", Formulas: []protocol.Formula{{ID: "rel", Expression: relative}, {ID: "relrank", Expression: "rank(rel)"}}},
		{Name: "months", Cadence: protocol.CadenceMonth, Indicators: []protocol.Indicator{{ID: "close"}},
			Formulas: []protocol.Formula{{ID: "rel", Expression: relative}, {ID: "relrank", Expression: "rank(rel)"}}},
	}
	px, months := &protocol.Put{Table: "px"}, &protocol.Put{Table: "months"}
	for day := range splitDays {
		px.Reports = append(px.Reports,
			protocol.Report{Subject: benchmark, ReportDate: splitDay(day), Values: []float64{benchmarkPrice, 1}})
	}
	// These are the last days of October and November 2023.
	monthEnds := []int64{splitDay(-39), splitDay(-9)}
	for i := range splitSubjects {
		price := float64(1 + i%101)
		if splitKey(i) == benchmark {
			price = benchmarkPrice
		}
		for _, date := range monthEnds {
			months.Reports = append(months.Reports, protocol.Report{Subject: splitKey(i), ReportDate: date, Values: []float64{price}})
		}
	}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: tables}}, {Put: px}, {Put: months}} {
		if _, err := s.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	for table, past := range map[string]int64{"px": splitDay(4), "months": monthEnds[0]} {
		for _, at := range []protocol.Instant{protocol.At(past), {}} {
			for _, q := range queriesAgainstABenchmark(table, benchmark, at, past) {
				// The later runs meet the time index and the caches that the first run has filled.
				for run := range 3 {
					if err := oracletest.Ask(s, q, nil).Err; err != nil {
						t.Errorf("run %d: %s: %.1000v", run, oracletest.Describe(q), err)
					}
				}
			}
		}
		panel := panelOf("rel", "relrank")
		panel.Table = table
		got, err := oracletest.PanelRows(s.next(), panel)
		want, wantErr := oracletest.PanelRows(s.twin, panel)
		if err != nil || wantErr != nil || len(want) == 0 || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("the panel of %s has %d rows (%v), and differs from the %d rows of a full copy (%v)",
				table, len(got), err, len(want), wantErr)
		}
	}
}

// queriesAgainstABenchmark returns a query of each kind that reads the formula rel of a table.
func queriesAgainstABenchmark(table, benchmark string, at protocol.Instant, day int64) []oracletest.Query {
	var queries []oracletest.Query
	var listed []string
	for i := range splitSubjects / 2 {
		listed = append(listed, splitKey(i))
	}
	for _, offset := range []int{0, 200} {
		ofTopic := splitRanking(table, "rel", offset, 5)
		ofTopic.Timestamp = at
		ofList, withCondition := *ofTopic, *ofTopic
		ofList.Topic, ofList.Subjects = "", listed
		withCondition.Where = "rel > 0.05"
		ofUniverse := splitRanking(table, "relrank", offset, 5)
		ofUniverse.Timestamp = at
		queries = append(queries, ofTopic, &ofList, &withCondition, ofUniverse)
	}
	view := protocol.View{Table: table, IDs: []string{"rel"}}
	industries := protocol.Selection{Topic: "all", Kind: "industry"}
	byRel := protocol.Ranking{Field: "rel", Limit: 3}
	screen := protocol.Screen{Table: table, Topic: "all", At: at, Where: "rel > 0.05", Sort: []protocol.ScreenKey{{Of: "relrank"}}}
	undated := screen
	undated.At = protocol.Instant{}
	return append(queries,
		&protocol.SelectSnapshot{View: view, Selection: industries, Timestamp: at, Ranking: byRel},
		&protocol.SelectPeriod{View: view, Selection: industries, Range: protocol.Range{From: protocol.At(day), To: at}, Ranking: byRel},
		&screen,
		&protocol.Explain{Screen: screen, Subject: benchmark},
		&protocol.Groups{Screen: protocol.Screen{Table: table, At: at, Columns: []protocol.ScreenColumn{{As: "total", Of: "max(rel)"}}},
			By: `tag("industry")`},
		&protocol.Backtest{Screen: undated, Dates: []int64{day, day + protocol.SecondsPerDay}},
	)
}
