package destination

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOneMoreDayOfflineLoadsFewReports(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "db")
	storeDays(t, dir)
	l, err := OpenLocal(dir, false)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	next := generator.TradingDays(1)[0] + protocol.SecondsPerDay
	if err := l.Put(t.Context(), &protocol.Put{Table: "t", Reports: []protocol.Report{{Subject: "33:00000001", ReportDate: next}}}); err != nil {
		t.Fatal(err)
	}
	if loaded := l.engine.Stats().Reports; loaded > 20*7 {
		t.Errorf("%d reports are loaded", loaded)
	}
	remove := &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "t", Subjects: []string{"33:00000001"}}}
	if outcomes, err := l.engine.Apply(l.engine.Applied()+1, []*protocol.Write{remove}); err != nil || outcomes[0] == nil {
		t.Errorf("a delete was applied without the history: %v", err)
	}
}

// storeDays writes 400 daily reports of 20 subjects into the table t of a new data directory.
func storeDays(t *testing.T, dir string) {
	t.Helper()
	l, err := OpenLocal(dir, false)
	if err != nil {
		t.Fatal(err)
	}
	table := protocol.Table{Name: "t", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}}}
	w := &protocol.Put{Table: "t", IDs: []string{"close"}}
	for _, day := range generator.TradingDays(400) {
		for i := range 20 {
			w.Reports = append(w.Reports, protocol.Report{Subject: fmt.Sprintf("33:%08d", i+1), ReportDate: day, Values: []float64{1}})
		}
	}
	err = errors.Join(l.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}), l.Put(t.Context(), w), l.Sync(), l.Close())
	if err != nil {
		t.Fatal(err)
	}
}
