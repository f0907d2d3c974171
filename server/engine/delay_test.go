package engine_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestADelayedWatchMovesOnAtTheMarketsMidnight(t *testing.T) {
	const day = protocol.SecondsPerDay
	const today, shanghaiMidnight = 19_000 * day, 19_000*day + 16*3600
	var now oracletest.Clock
	now.Store(shanghaiMidnight - 1)
	e := bounded(engine.Options{Clock: &now})().(*target)
	defer e.Close()
	table := protocol.Table{Name: "px", MarketZone: "Asia/Shanghai", Indicators: []protocol.Indicator{{ID: "close"}},
		Screens: []protocol.SavedScreen{{Name: "delayed", Known: protocol.KnownAtDate, Lag: -1}}}
	apply(t, e.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
	for _, knownAt := range []int64{today - 1, today + day - 1} {
		scope, err := e.Tracker().Scope(&protocol.Screen{Saved: "delayed"})
		if err != nil {
			t.Fatal(err)
		}
		if got := scope.Query.(*protocol.Screen).KnownAt; got != protocol.At(knownAt) || !scope.Valid() {
			t.Errorf("the watch knows what was declared by %v, want %d; it is valid: %t", got, knownAt, scope.Valid())
		}
		now.Store(now.Now().Unix() + day)
		if scope.Valid() {
			t.Error("the scope outlasts its day")
		}
	}
}
