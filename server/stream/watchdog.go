package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// The watchdog probes the stream probesPerTimeout times within Options.Timeout, and checks its
// settings once.
const probesPerTimeout = 10

// watch probes the stream, periodically and for Barrier, until the log is closed or fails.
func (l *Log) watch() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for checked := time.Now(); ; timer.Reset(l.o.Timeout / probesPerTimeout) {
		select {
		case <-timer.C:
		case <-l.kick:
		case <-l.ctx.Done():
			return
		}
		_, _, err := l.probe(l.ctx)
		if err == nil && time.Since(checked) > l.o.Timeout {
			checked, err = time.Now(), l.checkSettings(l.ctx)
		}
		switch h := l.current(); {
		case l.ctx.Err() != nil:
			return
		case permanent(err):
			l.fail(err)
			return
		default:
			l.report(&h)
		}
	}
}

// report logs the beginning and the end of each condition.
func (l *Log) report(h *health) {
	if err := cmp.Or(h.unsafe, h.lost, h.unreachable); err != nil {
		l.lines.Warn("unusable", "the log is unusable; reads continue, and writes fail", "error", l.named(err))
	} else {
		l.lines.Ended("unusable", "the log is usable again")
	}
	if err := l.explainFull(l.o.Driver.Info().Space.Full); err != nil {
		l.lines.Warn("full", "the stream is full; reads continue, and writes fail", "error", err)
	} else {
		l.lines.Ended("full", "the stream has room again")
	}
	if err := h.unready(); err != nil && h.caughtUp {
		l.lines.Warn("unready", "the node serves no queries", "reason", err)
	} else {
		l.lines.Ended("unready", "the node has caught up with the log again")
	}
}

// probe reads the bounds of the stream and compares them with the applied index. A stream may lack
// records for a moment while its servers recover, so only a loss that lasts is permanent.
func (l *Log) probe(ctx context.Context) (first, last uint64, err error) {
	l.mu.Lock()
	l.health.probes++
	number, applied, began := l.health.probes, l.health.at.index, time.Now()
	l.mu.Unlock()
	first, last, err = l.o.Driver.Bounds(ctx)
	lost := errors.Is(err, ErrNoStream)
	if err == nil && last < applied {
		lost, err = true, fmt.Errorf("the stream ends at index %d", last)
	}
	if lost {
		err = fmt.Errorf("%w, but this node has applied %d records", err, applied)
	}
	l.update(func(h *health) {
		switch {
		case lost && h.lost != nil && began.Sub(h.lostSince) > l.o.Timeout:
			err = fmt.Errorf("%w: %w; %s", ErrRecreated, err, adviceLost)
		case number < h.probed: // a later probe has succeeded
		case lost && h.lost == nil:
			h.lost, h.lostSince = err, began
		case err != nil:
			h.unreachable = err
		default:
			if h.lost != nil {
				signal(l.reopen) // other records may have taken the place of lost ones
			}
			h.first, h.last, h.probed, h.probedAt, h.lost, h.unreachable = first, last, number, began, nil, nil
			h.track(l.o.MaxLag)
		}
	})
	return first, last, err
}

// Barrier implements replica.Log. It waits for the end of the stream, as a probe that began after
// the call reports it. Concurrent calls share probes.
func (l *Log) Barrier(ctx context.Context) error {
	wanted := l.current().probes + 1
	signal(l.kick)
	timeout := time.NewTimer(l.o.Timeout)
	defer timeout.Stop()
	for {
		changed := l.changed.Changed()
		h := l.current()
		if h.probed >= wanted {
			return l.WaitApplied(ctx, h.last)
		}
		select {
		case <-changed:
		case <-timeout.C:
			return fmt.Errorf("%w: %w", protocol.Errorf(protocol.CodeUnavailable, "the end of the log is unknown"),
				l.named(cmp.Or(h.lost, h.unreachable, errSilent)))
		case <-ctx.Done():
			return ctx.Err()
		case <-l.ctx.Done():
			return l.stopped()
		}
	}
}

var errSilent = errors.New("the service does not respond")

// WaitApplied waits until the record index is applied, including its call of Options.OnHold.
func (l *Log) WaitApplied(ctx context.Context, index uint64) error {
	for {
		changed := l.changed.Changed()
		if l.current().at.index >= index {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-l.ctx.Done():
			return l.stopped()
		}
	}
}

// stopped returns the error of a log that was closed or has failed.
func (l *Log) stopped() error {
	if err := l.current().failed; err != nil {
		return fmt.Errorf("%w: %w", replica.ErrFailed, err)
	}
	return replica.ErrClosed
}
