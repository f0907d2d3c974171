// Package freshness proves that a node has the writes of its cluster.
//
// A read barrier that succeeds shows that the node has every write which was acknowledged before
// the barrier began. A node that has lost its master or its stream, or is far behind, completes no
// barrier in time. An idle cluster needs no write for the proof.
package freshness

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// Limit is the age of the last proof at which a node is behind. It outlasts an election.
	Limit = 15 * time.Second

	proofInterval = time.Second
	retryInterval = proofInterval / 10
)

const message = "the node has lost its master or its stream, or is far behind; use another node, and see kamaitachi status"

// Monitor holds the last proof of a node. It is safe for concurrent use. A nil Monitor is that of
// a standalone node, which is always current.
type Monitor struct {
	proven atomic.Pointer[time.Time]
}

// New returns a monitor that counts from now, since a node serves no query before it has caught up
// once.
func New() *Monitor {
	m := &Monitor{}
	m.proven.Store(new(time.Now()))
	return m
}

// Staleness returns the state at the present time, which the caller passes. It depends on no
// goroutine, so the first response of a process that was frozen is right too.
func (m *Monitor) Staleness(now time.Time) protocol.Staleness {
	if m == nil {
		return protocol.Staleness{}
	}
	proven := m.proven.Load()
	if now.Sub(*proven) <= Limit {
		return protocol.Staleness{}
	}
	return protocol.Staleness{Code: protocol.NoticeNodeBehind, Since: proven.Unix(), Message: message}
}

// Run renews the proof until ctx ends, and logs each change of the state. Barriers overlap, so that
// a steady lag is not counted twice.
func (m *Monitor) Run(ctx context.Context, barrier func(context.Context) error, log *slog.Logger) {
	var proofs sync.WaitGroup
	defer proofs.Wait()
	wasStale := false
	for pause.For(ctx, proofInterval) == nil {
		proofs.Go(func() { m.prove(ctx, barrier) })
		stale := m.Staleness(time.Now()).IsStale()
		switch {
		case stale && !wasStale:
			log.Warn("the node is not current: it has no master or no stream, or is far behind", "since", *m.proven.Load())
		case wasStale && !stale:
			log.Info("the node is current again")
		}
		wasStale = stale
	}
}

// prove tries a barrier until it succeeds, or the next proof has begun.
func (m *Monitor) prove(ctx context.Context, barrier func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, Limit)
	defer cancel()
	began := time.Now()
	for barrier(ctx) != nil {
		if pause.For(ctx, retryInterval) != nil || time.Since(began) >= proofInterval {
			return
		}
	}
	for {
		last := m.proven.Load()
		if !began.After(*last) || m.proven.CompareAndSwap(last, &began) {
			return
		}
	}
}

// Stat returns the state of a node or gateway as a metric.
func Stat(s protocol.Staleness) protocol.Stat {
	if s.IsStale() {
		return protocol.Stat{Name: "current"}
	}
	return protocol.Stat{Name: "current", Number: 1}
}
