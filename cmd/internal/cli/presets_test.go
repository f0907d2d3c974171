package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/test/misleading"
)

// The presets of the console are the saved screens. The test of docs/guides/screens.md runs those
// of the sample.
func TestPresetsOfTheLiveMarketDoNotMislead(t *testing.T) {
	n, now := openNode(t, nil), time.Now()
	written := func(_ uint64, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	market, subjects, history := generator.NewLive(now)
	written(n.PutSubjects(t.Context(), subjects))
	written(n.PutTables(t.Context(), generator.LiveTables()))
	for _, put := range append(history, market.Tick(now)...) {
		written(n.Put(t.Context(), put))
	}
	// The console backtests the last 1,000 trading days.
	months := now.AddDate(0, 0, -1400).Format("2006-01") + ".." + now.AddDate(0, -2, 0).Format("2006-01")
	commands := []string{fmt.Sprintf("backtest -saved value -price close -at %d-11..%d-11 -known-at at", now.Year()-3, now.Year()-1)}
	for _, table := range generator.LiveTables().Tables {
		for _, preset := range table.Screens {
			commands = append(commands, "screen -saved "+preset.Name, "backtest -price close -limit 20 -known-at at -at "+months+" -saved "+preset.Name)
		}
	}
	for _, command := range commands {
		status, _, errs := run(t, []string{addrVariable + "=" + n.Addr().String()}, strings.Fields(command)...)
		if status != 0 {
			t.Errorf("%s: %s", command, errs)
		}
		misleading.Check(t, command, errs)
	}
}
