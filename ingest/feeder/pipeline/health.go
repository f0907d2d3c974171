package pipeline

import (
	"sync/atomic"
	"time"
)

// Health is what the other feeds of a process see of a feed. It is safe for concurrent use.
type Health struct {
	busySince atomic.Pointer[time.Time]
	blocker   atomic.Pointer[error]
	absentAt  atomic.Pointer[time.Time]

	isStreaming atomic.Bool
}

// SetStreaming notes whether a replicated feed follows its stream, and so misses no change.
func (h *Health) SetStreaming(streaming bool) { h.isStreaming.Store(streaming) }

// Block notes why the feed needs an operator; nil = it does not.
func (h *Health) Block(reason error) { h.blocker.Store(&reason) }

// Blocker returns the reason of the last Block.
func (h *Health) Blocker() error {
	if reason := h.blocker.Load(); reason != nil {
		return *reason
	}
	return nil
}

// SetBusy notes whether the feed is about to read, or is reading, its source by a query.
func (h *Health) SetBusy(busy bool) {
	if busy {
		h.busySince.Store(new(time.Now()))
	} else {
		h.busySince.Store(nil)
	}
}

// IsBusy returns the argument of the last SetBusy.
func (h *Health) IsBusy() bool { return h.busySince.Load() != nil }

// NoteAbsence notes that the source's table is missing or was replaced.
func (h *Health) NoteAbsence() { h.absentAt.Store(new(time.Now())) }

// WasAbsent reports whether NoteAbsence was called within some time.
func (h *Health) WasAbsent(within time.Duration) bool {
	at := h.absentAt.Load()
	return at != nil && time.Since(*at) < within
}
