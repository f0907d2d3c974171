package engine_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// Each formula reads the two before it, and no node has a cache.
func TestAFormulaOfTheUniverseIsEvaluatedOncePerQuery(t *testing.T) {
	const depth = 10
	s := layout{shards: 2, split: allSplit, options: engine.Options{ColumnBytes: 1}}.open()
	defer s.Close()
	table := protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "u0"}}}
	put := &protocol.Put{Table: "px"}
	for i := range depth {
		table.Formulas = append(table.Formulas, protocol.Formula{ID: fmt.Sprint("u", i+1), Expression: fmt.Sprintf("pct(u%d + u%d)", i, max(i-1, 0))})
		for day := range 2 {
			put.Reports = append(put.Reports, protocol.Report{Subject: splitKey(i), ReportDate: splitDay(day), Values: []float64{float64((i + day) % 7)}})
		}
	}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Put: put}} {
		if _, err := s.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	link, view := &tap{to: s.shares[1]}, protocol.View{Table: "px", IDs: []string{"u10", "u3"}}
	s.shares[0].SetShards(link)
	for q, moments := range map[oracletest.Query]int{
		&protocol.Screen{Table: "px", Among: "u4 >= 0", Where: "u10 > 0", Columns: []protocol.ScreenColumn{{Of: "u9"}}}: 1,
		&protocol.Snapshot{View: view, Subjects: []string{splitKey(1), splitKey(2)}, Where: "u5 >= 0"}:                  1,
		&protocol.Period{View: view, Subjects: []string{splitKey(1), splitKey(2)}}:                                      2,
	} {
		got := oracletest.Ask(s.shares[0], q, nil)
		diff, messages := oracletest.DiffAnswers(oracletest.Ask(s.twin, q, nil), got), link.drain()
		if _, ok := q.(protocol.Query); ok {
			moments *= 2 // the target also runs it for encoding only
		}
		if n := strings.Count(messages, "< sample:"); got.Err != nil || diff != "" || n != depth*moments {
			t.Errorf("%s: %d evaluations, want %d; %v %s", oracletest.Describe(q), n, depth*moments, got.Err, diff)
		}
	}
}

// How many runs an explanation takes depends on the history of its subject, which one shard has.
func TestShardsExplainInSeveralRuns(t *testing.T) {
	s := splitMarket(t)
	const volatility = "mean(stdev(close / ago(close, 1d), 20d), 60d)"
	for i := range 4 {
		q := &protocol.Explain{Subject: splitKey(i % 2), Screen: protocol.Screen{Table: "px", Among: "lot >= 0", At: protocol.At(splitDay(3 * i)),
			Where:    fmt.Sprintf("pct(%s / max(%[1]s, 1y, 1)) < 0.5 and pct(lot) > 0.1", volatility),
			Subjects: []string{splitKey(0), splitKey(1), subjectOf(0), subjectOf(1), subjectOf(2), subjectOf(3)}}}
		if err := s.Explain(q, new(protocol.Explanation)); err != nil {
			t.Errorf("%.500v", err)
		}
	}
}

func TestAMemoryReaderOfAShardComputesReturnsOfWholeTables(t *testing.T) {
	for _, split := range []bool{false, true} {
		s := layout{shards: 2, split: func(string) bool { return split }}.open()
		defer s.Close()
		table := protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}}}
		put := &protocol.Put{Table: "px"}
		for day := range 3 {
			put.Reports = append(put.Reports, protocol.Report{Subject: splitKey(0), ReportDate: splitDay(day), Values: []float64{float64(1 + day)}})
		}
		for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Put: put}} {
			if _, err := s.Apply(w); err != nil {
				t.Fatal(err)
			}
		}
		q := &protocol.Returns{Price: "close"}
		q.Table, q.Known, q.Dates = "px", protocol.KnownAtDate, []int64{splitDay(0), splitDay(1)}
		if err := s.shares[0].Returns(t.Context(), q, new(protocol.Performance)); err != nil {
			t.Fatal(err)
		}
		err := s.shares[0].Memory().Returns(t.Context(), q, new(protocol.Performance))
		if split && !errors.Is(err, engine.ErrNotResident) || !split && err != nil {
			t.Errorf("split %v: %v", split, err)
		}
	}
}
