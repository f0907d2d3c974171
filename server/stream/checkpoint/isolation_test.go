package checkpoint

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

const (
	historyDays, moreDays = 2_500, 10
	uploadFloor           = 0.5
)

var priceSubjects = flag.Int("subjects", 2_000, "subjects of BenchmarkIsolationCheckpoint")

// BenchmarkIsolationCheckpoint reports the bytes that a checkpoint uploads after one more day of
// prices, over the size of the store, as the mean of ten days. "flushed-ratio" is the same for ten
// further days on which the store is also flushed, as by a restart or a scrub.
func BenchmarkIsolationCheckpoint(b *testing.B) {
	var means [2]float64
	for b.Loop() {
		means = measureUploads(b)
	}
	for i, unit := range []string{"ratio", "flushed-ratio"} {
		if b.ReportMetric(means[i], unit); means[i] > uploadFloor {
			b.Errorf("%s is %.3f, above the floor of %v", unit, means[i], uploadFloor)
		}
	}
}

// metered counts all bytes that are sent to a bucket.
type metered struct {
	Bucket
	sent atomic.Int64
}

func (m *metered) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	m.sent.Add(size)
	return m.Bucket.Put(ctx, name, r, size)
}

func (m *metered) Create(ctx context.Context, name string, data []byte) error {
	m.sent.Add(int64(len(data)))
	return m.Bucket.Create(ctx, name, data)
}

func measureUploads(b *testing.B) (means [2]float64) {
	dir, share, bucket := b.TempDir(), protocol.NewShare(0, 1), &metered{Bucket: directory(b.TempDir())}
	st, err := state.Open(dir, store.Options{Logger: quiet}, engine.Options{NoSync: true})
	must(b, err)
	defer st.Close()
	must(b, errors.Join(st.Adopt(cluster), st.SetShare(share), st.SetMember()))
	s := &saver{Keeper: New(Options{Bucket: bucket, Every: time.Nanosecond, Logger: quiet}, st, dir, share),
		trim: func(context.Context, uint64) error { return nil }}
	s.Attach(&testHost{})
	apply := func(w *protocol.Write) {
		outcomes, err := st.Apply(st.Applied()+1, []*protocol.Write{w})
		must(b, errors.Join(append(outcomes, err)...))
	}
	apply(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "px", Cadence: protocol.CadenceDay,
		Indicators: []protocol.Indicator{{ID: "open"}, {ID: "high"}, {ID: "low"}, {ID: "close"}, {ID: "adj_close"}, {ID: "volume"}}}}}})
	var id protocol.ImportID
	var ratios []float64
	day := -historyDays // 0 is the last day of the history
	for reports := range dailyPrices(b, historyDays+2*moreDays) {
		if day++; day > 0 || !id.Given() { // the history is one import, and each later day another
			rand.Read(id[:])
		}
		if apply(&protocol.Write{Put: &protocol.Put{Reports: reports, Import: id}}); day < 0 {
			continue
		}
		if day > moreDays {
			_, err := st.Store().Scrub(func(int) error { return nil })
			must(b, err)
		}
		settle(b, dir, time.Second)
		if must(b, s.cycle(b.Context())); s.newest != st.Applied() {
			b.Fatalf("day %d has no checkpoint", day)
		}
		ratio := float64(bucket.sent.Swap(0)) / float64(s.Status().Bytes)
		if day > 0 {
			ratios = append(ratios, ratio)
			means[(day-1)/moreDays] += ratio / moreDays
		}
	}
	if b.Logf("the store has %d MB; each day: %.3f", s.Status().Bytes/1e6, ratios); day != 2*moreDays {
		b.Fatalf("%d days were measured", day)
	}
	return means
}

// dailyPrices yields the generated reports of each day.
func dailyPrices(b *testing.B, days int) iter.Seq[[]protocol.Report] {
	return func(yield func([]protocol.Report) bool) {
		r, w := io.Pipe()
		defer r.Close()
		go func() {
			w.CloseWithError(generator.GenerateDaily(w, generator.DailyOptions{Subjects: *priceSubjects, Days: days, Seed: 1, ByDate: true}))
		}()
		var day []protocol.Report
		lines := bufio.NewScanner(r)
		for lines.Scan(); lines.Scan(); { // without the header
			cells := strings.Split(lines.Text(), ",")
			date, err := time.Parse(time.DateOnly, cells[1])
			report := protocol.Report{Subject: cells[0], ReportDate: date.Unix(), Values: make([]float64, len(cells)-2)}
			for i := 0; i < len(report.Values) && err == nil; i++ {
				report.Values[i], err = strconv.ParseFloat(cells[i+2], 64)
			}
			if err != nil {
				b.Fatal(err)
			}
			if len(day) > 0 && day[0].ReportDate != report.ReportDate {
				if !yield(day) {
					return
				}
				day = nil
			}
			day = append(day, report)
		}
		must(b, lines.Err())
		yield(day)
	}
}

// settle waits until the data files of a store have not changed for some time.
func settle(t testing.TB, dir string, still time.Duration) {
	for before := "?"; ; time.Sleep(still) {
		names, err := filepath.Glob(filepath.Join(dir, "*.sst"))
		must(t, err)
		now := ""
		for _, name := range names {
			if info, err := os.Stat(name); err == nil {
				now += fmt.Sprintln(name, info.Size())
			}
		}
		if now == before {
			return
		}
		before = now
	}
}
