//go:build unix

package engine_test

import (
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

const (
	tickSubjects = 5_000
	tickDays     = 300
)

// BenchmarkTick decodes, checks and durably applies a Put that replaces today's open, high, low and
// close of all subjects, two per second of the log. cpu-ns/row covers the whole process. Run it
// with -benchtime 300x or more, so that it includes collections, flushes and compactions.
func BenchmarkTick(b *testing.B) {
	b.Run("sorted", func(b *testing.B) { benchmarkTick(b, 0, false) })
	b.Run("shuffled", func(b *testing.B) { benchmarkTick(b, 0, true) })
	b.Run("merged", func(b *testing.B) { benchmarkTick(b, protocol.Merge, false) })
}

func benchmarkTick(b *testing.B, keep protocol.Keep, shuffled bool) {
	rnd := rand.New(rand.NewPCG(1, 2))
	e := openTickMarket(b, rnd)
	var payloads [4][]byte
	for i := range payloads {
		p := protocol.Put{IDs: []string{"open", "high", "low", "close"}, Keep: keep}
		for n := range tickSubjects {
			p.Reports = append(p.Reports, tickReport(rnd, n, tickDays-1, len(p.IDs)))
		}
		if shuffled {
			rnd.Shuffle(tickSubjects, func(i, j int) { p.Reports[i], p.Reports[j] = p.Reports[j], p.Reports[i] })
		}
		payloads[i] = p.AppendTo(nil)
	}
	w, before := &protocol.Write{Put: &protocol.Put{}}, processCPU(b)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if err := w.Put.Decode(payloads[i%len(payloads)]); err != nil {
			b.Fatal(err)
		}
		if err := e.Check(w); err != nil {
			b.Fatal(err)
		}
		w.Time = int64(2 + i/2)
		if outcomes, err := e.Apply(e.Applied()+1, []*protocol.Write{w}); err != nil || outcomes[0] != nil {
			b.Fatal(outcomes, err)
		}
	}
	b.ReportMetric(float64(processCPU(b)-before)/float64(b.N*tickSubjects), "cpu-ns/row")
}

// openTickMarket writes the last days one by one, so that the heads of the series have their mean
// length.
func openTickMarket(b *testing.B, rnd *rand.Rand) *engine.Engine {
	st, err := store.Open(b.TempDir(), store.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { st.Close() })
	e, err := engine.Open(st, engine.Options{})
	if err != nil {
		b.Fatal(err)
	}
	px := protocol.Table{Name: "px", Cadence: protocol.CadenceDay,
		Indicators: []protocol.Indicator{{ID: "open"}, {ID: "high"}, {ID: "low"}, {ID: "close"}, {ID: "volume"}}}
	apply(b, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{px}}})
	put := func(firstSubject, subjects, firstDay, days int) {
		var p protocol.Put
		for i := range subjects * days {
			p.Reports = append(p.Reports, tickReport(rnd, firstSubject+i/days, firstDay+i%days, len(px.Indicators)))
		}
		apply(b, e, &protocol.Write{Put: &p})
	}
	const imported, batch = tickDays - 12, 50
	for n := 0; n < tickSubjects; n += batch {
		put(n, batch, 0, imported)
	}
	for day := imported; day < tickDays; day++ {
		put(0, tickSubjects, day, 1)
	}
	return e
}

func tickReport(rnd *rand.Rand, subject, day, columns int) protocol.Report {
	r := protocol.Report{Subject: marketKey(subject), ReportDate: int64(20_000+day) * protocol.SecondsPerDay, Values: make([]float64, columns)}
	for i := range r.Values {
		r.Values[i] = float64(1_000+rnd.IntN(500)) / 100
	}
	return r
}

func processCPU(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
