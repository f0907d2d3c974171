package server

import (
	"errors"
	"flag"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var deleteSubjects = flag.Int("delete-subjects", 5_000, "subjects of BenchmarkIsolationDelete, each with 920 daily reports")

const (
	deleteDays     = 920
	deleteFloor    = 3
	deleteAim      = 1
	importInFlight = 8 // as in the import command
)

// BenchmarkIsolationDelete divides the longest wait of a write to another table while an indicator
// is counted, deleted and purged by the longest wait during the import of its reports. The ratio is
// the median of the rounds; run it with -benchtime 3x.
func BenchmarkIsolationDelete(b *testing.B) {
	ratio := removalRatio(b, protocol.Remove{Kind: protocol.RemoveIndicator, Table: "px", Indicator: "open"}, 0)
	if ratio > deleteAim {
		b.Logf("the ratio of %.2f MISSES the aim of %d", ratio, deleteAim)
	}
	if ratio > deleteFloor {
		b.Fatalf("the ratio is %.2f, above the floor of %d", ratio, deleteFloor)
	}
}

// BenchmarkOtherRemovals is BenchmarkIsolationDelete for other writes that span a table.
func BenchmarkOtherRemovals(b *testing.B) {
	for name, r := range map[string]protocol.Remove{
		"table":         {Kind: protocol.RemoveTable, Table: "px"},
		"undo":          {Kind: protocol.RemoveImport, Import: protocol.ImportID{1}, Undo: true},
		"declare dates": {Kind: protocol.RemoveReports, Table: "px", Undeclared: true},
		"dates":         {Kind: protocol.RemoveReports, Table: "px", Range: protocol.Range{To: protocol.At(day(2022))}},
	} {
		b.Run(name, func(b *testing.B) { removalRatio(b, r, 0) })
	}
	b.Run("undo of corrections", func(b *testing.B) {
		removalRatio(b, protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{2}, Undo: true}, *deleteSubjects*deleteDays/5)
	})
}

// removalRatio first has a second import correct so many reports.
func removalRatio(b *testing.B, r protocol.Remove, corrected int) float64 {
	var ratios []float64
	for b.Loop() {
		n, err := Open(Options{Dir: b.TempDir(), Catalog: finance(), Logger: quiet()})
		if err != nil {
			b.Fatal(err)
		}
		importing := longestWriteWait(b, n, func() error { return importPrices(b, n) })
		for first := 0; first < corrected; first += importer.DefaultBatchRows {
			p := priceBatch(first, min(first+importer.DefaultBatchRows, corrected))
			p.Import = protocol.ImportID{2}
			for i := range p.Reports {
				p.Reports[i].Values[0]++
			}
			if _, err := n.Put(b.Context(), p); err != nil {
				b.Fatal(err)
			}
		}
		began := time.Now()
		removing := longestWriteWait(b, n, func() error { return removeAndPurge(b, n, r) })
		b.Logf("longest wait: %v during the import, %v during the %v of the removal", importing, removing, time.Since(began))
		if err := n.Close(); err != nil {
			b.Fatal(err)
		}
		ratios = append(ratios, float64(removing)/float64(importing))
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "ratio")
	b.ReportMetric(ratios[len(ratios)-1]-ratios[0], "spread")
	return ratios[len(ratios)/2]
}

// longestWriteWait writes single reports to the first table while work runs.
func longestWriteWait(b *testing.B, n *Node, work func() error) (longest time.Duration) {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for {
		began := time.Now()
		if _, err := n.Put(b.Context(), &protocol.Put{Reports: []protocol.Report{{Subject: "x", Values: []float64{1}}}}); err != nil {
			b.Fatal(err)
		}
		longest = max(longest, time.Since(began))
		select {
		case err := <-done:
			if err != nil {
				b.Fatal(err)
			}
			return longest
		case <-time.After(2 * time.Millisecond):
		}
	}
}

// importPrices writes as the import command does: in batches, several at a time.
func importPrices(b *testing.B, n *Node) error {
	px := protocol.Table{Name: "px", Cadence: protocol.CadenceDay,
		Indicators: []protocol.Indicator{{ID: "open"}, {ID: "high"}, {ID: "low"}, {ID: "close"}, {ID: "volume"}}}
	_, err := n.PutTables(b.Context(), &protocol.PutTables{Tables: []protocol.Table{px}})
	var batches atomic.Int64
	done, total := make(chan error), *deleteSubjects*deleteDays
	for range importInFlight {
		go func() {
			var err error
			for err == nil {
				first := int(batches.Add(1)-1) * importer.DefaultBatchRows
				if first >= total {
					break
				}
				_, err = n.Put(b.Context(), priceBatch(first, min(first+importer.DefaultBatchRows, total)))
			}
			done <- err
		}()
	}
	for range importInFlight {
		err = errors.Join(err, <-done)
	}
	return err
}

func priceBatch(first, end int) *protocol.Put {
	p, random := &protocol.Put{Table: "px", Import: protocol.ImportID{1}, Undoable: true}, rand.New(rand.NewPCG(uint64(first), 0))
	price := func() float64 { return float64(1_000+random.IntN(500)) / 100 }
	for i := first; i < end; i++ {
		p.Reports = append(p.Reports, protocol.Report{Subject: subject(i / deleteDays), ReportDate: day(2020) + int64(i%deleteDays)*protocol.SecondsPerDay,
			Values: []float64{price(), price(), price(), price(), float64(random.IntN(1e6))}})
	}
	return p
}

// removeAndPurge counts and removes as the delete command does, and waits for the purge.
func removeAndPurge(b *testing.B, n *Node, r protocol.Remove) (err error) {
	var removed protocol.Removed
	before := n.engine.Stats().Values
	for _, r.Dry = range []bool{true, false} {
		if removed, err = n.Remove(b.Context(), &r); err != nil {
			return err
		}
	}
	for n.engine.Unpurged() > 0 {
		time.Sleep(10 * time.Millisecond)
	}
	if removed.Values+removed.Restored == 0 || n.engine.Stats().Values != before-removed.Values {
		return errors.New("the values that were counted were not removed")
	}
	return nil
}
