package polling

import "github.com/kamaitachi/kamaitachi/ingest/feeder/source"

// horizon finds the earliest time that a row can have if it is not committed yet. A source does not
// disclose the start of every transaction, but one that the previous reading has lacked cannot have
// begun before that reading. The exception is a script, whose transactions all have the start of
// the first. So an undated transaction inherits the start of its process's previous transaction.
// All times are Unix seconds by the source's clock.
type horizon struct {
	readAt  int64             // The previous reading began at this time.
	oldest  int64             // Nothing that a successor may continue had begun earlier.
	starts  map[string]int64  // These are the estimates of the previous reading, by ID.
	scripts map[string]script // The key is a process.

	// longest limits the age of an inherited start, in seconds, because a connection that is always
	// busy looks like an endless script. With 0 there is no limit.
	longest int64
}

// script is the undated transactions that one process has run without a visible break.
type script struct {
	start  int64
	paused bool // The last reading has found no transaction of the process.
}

// newHorizon returns a horizon that dates the undated transactions of its first reading at a time.
func newHorizon(earliest, longest int64) *horizon {
	return &horizon{readAt: earliest, oldest: earliest, longest: longest}
}

// advance takes the transactions that were read after the time now, and returns the horizon.
func (h *horizon) advance(now int64, open []source.Transaction) int64 {
	next := horizon{readAt: now, oldest: now, starts: map[string]int64{}, scripts: map[string]script{}, longest: h.longest}
	earliest := now
	for _, t := range open {
		start := h.startOf(t)
		next.starts[t.ID], earliest = start, min(earliest, start)
		if !t.Successor { // Otherwise a chain of successors would hold the horizon for ever.
			next.oldest = min(next.oldest, start)
		}
		if t.Process != "" && t.Began == 0 {
			next.scripts[t.Process] = script{start: start}
		}
	}
	// One reading may fall between two transactions of a script, so it takes two to end the script.
	for process, s := range h.scripts {
		if _, runs := next.scripts[process]; !runs && !s.paused {
			next.scripts[process] = script{start: s.start, paused: true}
			earliest = min(earliest, s.start)
		}
	}
	*h = next
	return earliest
}

// startOf returns a time that is no later than the start of a transaction.
func (h *horizon) startOf(t source.Transaction) int64 {
	start, known := h.starts[t.ID]
	previous, continues := h.scripts[t.Process]
	switch {
	case t.Began != 0 && !t.Successor:
		return t.Began
	case known:
		return start
	case continues && h.longest > 0:
		return max(previous.start, h.readAt-h.longest)
	case continues:
		return previous.start
	case !t.Successor:
		return h.readAt
	case t.Began == 0:
		return h.oldest
	}
	return min(h.oldest, t.Began)
}
