package engine_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// TestAnalyticsAreThoseOfTheOracle compares windows, clocks, fiscal calendars, splits and query
// options with a recomputation, with and without cached columns.
func TestAnalyticsAreThoseOfTheOracle(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func() oracletest.Target{
		"derived columns": screeningChunks(engine.Options{}),
		"in memory":       open,
		"few columns":     screeningChunks(engine.Options{ColumnBytes: 7_000}),
		"little memory":   screeningChunks(engine.Options{HistoryBytes: 700, HeapBytes: 1 << 30, Blocks: newForgetful(3)}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(t *rapid.T) { oracletest.CheckAnalytics(t, open) })
		})
	}
}
