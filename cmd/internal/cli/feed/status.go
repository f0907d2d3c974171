package feed

import (
	"math"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// status is what a feeder reports with its writes and in its metrics.
type status struct {
	failure     atomic.Pointer[string]    // nil = the feed makes progress
	behindSince atomic.Pointer[time.Time] // from which changes may be missing; nil = none is
	slotBytes   atomic.Int64
	lastSuccess atomic.Int64 // Unix seconds

	puts, removals, subjects, rejected atomic.Int64
	advances, copies, failures         atomic.Int64
}

func (s *status) fail(err error) {
	s.failure.Store(new(protocol.FeedText(err.Error())))
	s.failures.Add(1)
}

func (s *status) resume() { s.failure.Store(nil) }

// fallBehind notes that changes may be missing from a time on, unless earlier ones are.
func (s *status) fallBehind(since time.Time) { s.behindSince.CompareAndSwap(nil, &since) }

func (s *status) lagMillis() int64 {
	if since := s.behindSince.Load(); since != nil {
		return max(0, time.Since(*since).Milliseconds())
	}
	return 0
}

func (s *status) report(heartbeat time.Duration) protocol.FeedStatus {
	r := protocol.FeedStatus{LagMillis: s.lagMillis(), SlotBytes: s.slotBytes.Load(), Interval: int64(math.Ceil(heartbeat.Seconds()))}
	if text := s.failure.Load(); text != nil {
		r.Error = *text
	}
	return r
}

// count counts an acknowledged write.
func (s *status) count(w *protocol.FeedWrite) {
	s.puts.Add(int64(len(w.Put.Reports)))
	s.removals.Add(int64(len(w.Removals)))
	s.subjects.Add(int64(len(w.Subjects)))
	if w.Status.Error == "" {
		s.lastSuccess.Store(time.Now().Unix())
	}
}

// Metrics returns the handler of the feeders' Prometheus metrics. Unlike those of the nodes, they
// are current while the cluster is unreachable.
func Metrics(feeders []*Feeder) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	for _, f := range feeders {
		f.register(registry)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		families, err := registry.Gather()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
		for _, family := range families {
			if _, err := expfmt.MetricFamilyToText(w, family); err != nil {
				return // the client is gone
			}
		}
	})
}

func (f *Feeder) register(registry *prometheus.Registry) {
	s := &f.status
	options := func(name, help string) prometheus.Opts {
		return prometheus.Opts{Name: "kamaitachi_feeder_" + name, Help: help, ConstLabels: prometheus.Labels{"feed": f.o.Name}}
	}
	counter := func(name, help string, n *atomic.Int64) prometheus.Collector {
		return prometheus.NewCounterFunc(prometheus.CounterOpts(options(name, help)), func() float64 { return float64(n.Load()) })
	}
	gauge := func(name, help string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts(options(name, help)), value)
	}
	registry.MustRegister(
		counter("reports_written_total", "Reports written.", &s.puts),
		counter("reports_removed_total", "Removals of reports.", &s.removals),
		counter("subject_updates_total", "Updates of subjects.", &s.subjects),
		counter("rows_rejected_total", "Invalid rows of the source.", &s.rejected),
		counter("copies_total", "Completed copies and full comparisons.", &s.copies),
		counter("errors_total", "Errors that interrupted the feed.", &s.failures),
		gauge("lag_seconds", "How far the table is behind its source.", func() float64 { return float64(s.lagMillis()) / 1000 }),
		gauge("slot_bytes", "Log that the source retains for the feed.", func() float64 { return float64(s.slotBytes.Load()) }),
		gauge("last_success_timestamp_seconds", "Time of the last write without an error; 0 = never.",
			func() float64 { return float64(s.lastSuccess.Load()) }))
}
