package stream

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/server/replica"
)

// health is what a Log knows about the stream and its own progress.
type health struct {
	at          position // applied
	first, last uint64   // the bounds of the stream at the latest successful probe
	probes      uint64   // number of probes begun
	probed      uint64   // number of the latest successful one
	probedAt    time.Time
	reopened    uint64

	// goal was the end of the stream at goalAt. It advances only once it is applied, so its age is
	// how far the node is behind.
	goal     uint64
	goalAt   time.Time
	lagging  bool
	caughtUp bool // at least once

	failed      error // why the log has stopped
	unsafe      error // why the settings are rejected
	lost        error // the stream lacks applied records, since lostSince
	lostSince   time.Time
	unreachable error // of the latest probe
	restoring   error // why the state is not replaced yet
}

// track updates lagging. A node that cannot reach the stream remains as it was.
func (h *health) track(maxLag time.Duration) {
	onTime := func() bool { return h.at.index >= h.goal && time.Since(h.goalAt) <= maxLag }
	wasOnTime := onTime()
	if h.at.index >= h.goal {
		h.goal, h.goalAt = h.last, h.probedAt
	}
	switch {
	case wasOnTime || onTime():
		h.lagging, h.caughtUp = false, true
	case h.at.index < h.goal && h.probedAt.Sub(h.goalAt) > maxLag:
		h.lagging = true
	}
}

// unready returns why the node must not serve queries, or nil.
func (h *health) unready() error {
	if err := cmp.Or(h.failed, h.restoring); err != nil || !h.lagging {
		return err
	}
	return fmt.Errorf("it is behind the log, at index %d of %d", h.at.index, max(h.last, h.at.index))
}

func (l *Log) current() health {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.health
}

func (l *Log) update(change func(*health)) {
	l.mu.Lock()
	change(&l.health)
	l.mu.Unlock()
	l.changed.Notify()
}

// publish records that the state is at a position.
func (l *Log) publish(at position) {
	l.update(func(h *health) {
		h.at, h.restoring = at, nil
		h.track(l.o.MaxLag)
	})
}

// problem returns why the stream cannot be written, or nil. A short outage, such as an election, is
// left to the retries of the driver.
func (l *Log) problem(h *health) error {
	if h.failed != nil {
		return h.failed
	}
	if h.unreachable != nil && time.Since(h.probedAt) > l.o.Timeout {
		return l.named(cmp.Or(h.lost, h.unreachable))
	}
	return l.named(cmp.Or(h.lost, h.unsafe))
}

// obstacle returns why this node cannot write, or nil.
func (l *Log) obstacle(h *health) error {
	if err := l.problem(h); err != nil {
		return err
	}
	if err := h.unready(); err != nil {
		return fmt.Errorf("the node is not ready: %w", err)
	}
	return nil
}

// Writable returns the error with which Append would reject any write now, or nil.
func (l *Log) Writable() error {
	h := l.current()
	if err := l.obstacle(&h); errors.Is(err, ErrFull) {
		return fmt.Errorf("%w: %w", replica.ErrDiskFull, err)
	} else if err != nil {
		return errUnavailable(err)
	}
	return nil
}

// Ready returns why the node must not serve queries, or nil.
func (l *Log) Ready() error {
	h := l.current()
	return h.unready()
}

// Changed returns a channel that is closed when Ready or Status may have changed.
func (l *Log) Changed() <-chan struct{} { return l.changed.Changed() }

// Status is a node's view of its stream.
type Status struct {
	Info
	First, Last uint64        // indexes of the oldest and the newest record, as last seen
	Applied     uint64        // never above Last
	Reopened    uint64        // times the reader was reopened
	Problem     error         // why the stream cannot be written; nil = it can
	Checkpoints *KeeperStatus // nil = there are none
	// AppliedBytes is the size of the records that this process has applied.
	AppliedBytes int64
}

// Status returns the current view, without contacting the service.
func (l *Log) Status() Status {
	h := l.current()
	s := Status{Info: l.o.Driver.Info(), First: h.first, Last: max(h.last, h.at.index), Applied: h.at.index, Reopened: h.reopened,
		AppliedBytes: l.applied.Load()}
	s.Problem = cmp.Or(l.problem(&h), l.explainFull(s.Space.Full))
	if l.o.Keeper != nil {
		checkpoints := l.o.Keeper.Status()
		s.Checkpoints = &checkpoints
	}
	return s
}
