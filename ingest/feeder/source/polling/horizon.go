package polling

import "github.com/kamaitachi/kamaitachi/ingest/feeder/source"

// horizon finds the earliest time that a row can have if it is not committed yet. A source does not
// disclose the start of every transaction, but one that the previous reading has lacked cannot have
// begun before that reading. All times are Unix seconds by the source's clock.
type horizon struct {
	readAt int64            // The previous reading began at this time.
	oldest int64            // Nothing that a successor may continue had begun earlier.
	starts map[string]int64 // These are the estimates of the previous reading, by ID.
}

// newHorizon returns a horizon that dates the undated transactions of its first reading at a time.
func newHorizon(earliest int64) *horizon { return &horizon{readAt: earliest, oldest: earliest} }

// advance takes the transactions that were read after the time now, and returns the horizon.
func (h *horizon) advance(now int64, open []source.Transaction) int64 {
	next, earliest := horizon{readAt: now, oldest: now, starts: map[string]int64{}}, now
	for _, t := range open {
		start := h.startOf(t)
		next.starts[t.ID], earliest = start, min(earliest, start)
		if !t.Successor { // Otherwise a chain of successors would hold the horizon for ever.
			next.oldest = min(next.oldest, start)
		}
	}
	*h = next
	return earliest
}

// startOf returns a time that is no later than the start of a transaction.
func (h *horizon) startOf(t source.Transaction) int64 {
	start, known := h.starts[t.ID]
	switch {
	case t.Began != 0 && !t.Successor:
		return t.Began
	case known:
		return start
	case !t.Successor:
		return h.readAt
	case t.Began == 0:
		return h.oldest
	}
	return min(h.oldest, t.Began)
}
