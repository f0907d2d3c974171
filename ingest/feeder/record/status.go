package record

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Status is what a feeder reports with its writes and in its metrics.
type Status struct {
	failure     atomic.Pointer[failure]   // nil = the feed makes progress
	behind      atomic.Pointer[horizon]   // nil = no change is missing
	stageDue    atomic.Pointer[time.Time] // nil = no stage polls a second table
	quotesDue   atomic.Pointer[time.Time] // The last proof of the quotes lasts until then. It may be nil.
	explanation atomic.Pointer[string]    // This is the reason of the last Writer.Explain. It may be nil.
	sourceLag   atomic.Int64              // nanoseconds by which the source is behind its own primary
	sourceStop  atomic.Pointer[time.Time] // from when it has not followed that primary; nil = it does
	slotBytes   atomic.Int64
	lastSuccess atomic.Int64 // Unix seconds

	puts, removals, subjects, rejected atomic.Int64
	advances, copies, polls, failures  atomic.Int64
}

// horizon is the time from which changes may be missing.
type horizon struct {
	since time.Time
	grace time.Duration // until the next proof is due; a younger horizon is no lag
}

func (s *Status) fail(err error) {
	s.SetFailure(err)
	s.failures.Add(1)
}

// CountFailure counts an error that does not interrupt the feed.
func (s *Status) CountFailure() { s.failures.Add(1) }

// CountCopy counts a completed copy or full comparison.
func (s *Status) CountCopy() { s.copies.Add(1) }

// CountPoll counts a completed poll.
func (s *Status) CountPoll() { s.polls.Add(1) }

// CountRejected counts a bad row, and returns the total.
func (s *Status) CountRejected() int64 { return s.rejected.Add(1) }

// Advances returns the number of writes that have made progress.
func (s *Status) Advances() int64 { return s.advances.Load() }

// SubjectUpdates returns the number of updates of subjects that were written.
func (s *Status) SubjectUpdates() int64 { return s.subjects.Load() }

// ReportChanges returns the numbers of reports that were written and removed.
func (s *Status) ReportChanges() (puts, removals int64) { return s.puts.Load(), s.removals.Load() }

// SetSourceLag notes the lag of a source that is a replica, which adds to the feed's own.
func (s *Status) SetSourceLag(lag time.Duration) { s.sourceLag.Store(int64(lag)) }

// SetSourceStop notes from when a replica has not followed its primary; nil = it follows.
func (s *Status) SetSourceStop(since *time.Time) { s.sourceStop.Store(since) }

// SetStageDue notes from when the polled table of a stage is late, however current the feed's is.
func (s *Status) SetStageDue(due time.Time) { s.stageDue.Store(&due) }

// AwaitStage makes that table as late as the feed, unless it has been polled.
func (s *Status) AwaitStage() { s.stageDue.CompareAndSwap(nil, new(time.Now().Add(-s.Lag()))) }

// SetSlotBytes notes how much log the source retains for the feed.
func (s *Status) SetSlotBytes(n int64) { s.slotBytes.Store(n) }

// SetBehind notes from when changes may be missing; nil = none is.
func (s *Status) SetBehind(since *time.Time) {
	if since == nil {
		s.behind.Store(nil)
		return
	}
	s.behind.Store(&horizon{since: *since})
}

// Confirm notes a proof that the table has all changes up to a time. The lag is the age of the
// newest proof, or 0 while that age is within grace.
func (s *Status) Confirm(asOf time.Time, grace time.Duration) {
	if old := s.behind.Load(); old == nil || asOf.After(old.since) {
		s.behind.Store(&horizon{since: asOf, grace: grace})
	}
}

// IsConfirmed reports whether the table is known to have all changes up to a time.
func (s *Status) IsConfirmed(asOf time.Time) bool {
	h := s.behind.Load()
	return h != nil && !h.since.Before(asOf)
}

// Resume ends the state "failing" with the next write.
func (s *Status) Resume() { s.failure.Store(nil) }

// FallBehind notes that changes may be missing from a time on, unless earlier ones are.
func (s *Status) FallBehind(since time.Time) { s.behind.CompareAndSwap(nil, &horizon{since: since}) }

// Lag returns how far the table may be behind its source.
func (s *Status) Lag() (lag time.Duration) {
	if h := s.behind.Load(); h != nil && time.Since(h.since) > h.grace {
		lag = time.Since(h.since)
	}
	if due := s.stageDue.Load(); due != nil {
		lag = max(lag, time.Since(*due))
	}
	lag += time.Duration(s.sourceLag.Load())
	if since := s.sourceStop.Load(); since != nil {
		lag = max(lag, time.Since(*since))
	}
	return lag
}

// report returns the status for a write.
func (r *Record) report() protocol.FeedStatus {
	s := &r.Status
	lag, failed := s.Lag(), s.failure.Load()
	status := protocol.FeedStatus{LagMillis: lag.Milliseconds(), SlotBytes: s.slotBytes.Load(), Interval: int64(math.Ceil(r.o.Heartbeat.Seconds()))}
	if status.Error = r.vouchForQuotes(lag, failed); status.Error == "" && failed != nil {
		status.Error = failed.text
	}
	return status
}

// count counts an acknowledged write.
func (s *Status) count(w *protocol.FeedWrite) {
	s.puts.Add(int64(len(w.Put.Reports)))
	s.removals.Add(int64(len(w.Removals)))
	s.subjects.Add(int64(len(w.Subjects)))
	if w.Status.Error == "" {
		s.lastSuccess.Store(time.Now().Unix())
	}
}

// Register adds the metrics of the feed to a registry.
func (r *Record) Register(registry *prometheus.Registry) {
	s := &r.Status
	options := func(name, help string) prometheus.Opts {
		return prometheus.Opts{Name: "kamaitachi_feeder_" + name, Help: help, ConstLabels: prometheus.Labels{"feed": r.o.Name}}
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
		counter("polls_total", "Completed polls.", &s.polls),
		counter("errors_total", "Errors that interrupted the feed.", &s.failures),
		gauge("lag_seconds", "How far the table is behind its source.", func() float64 { return s.Lag().Seconds() }),
		gauge("slot_bytes", "Log that the source retains for the feed.", func() float64 { return float64(s.slotBytes.Load()) }),
		gauge("last_success_timestamp_seconds", "Time of the last write without an error; 0 = never.",
			func() float64 { return float64(s.lastSuccess.Load()) }))
}
