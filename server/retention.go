package server

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	expireTimeout = time.Minute      // of one log entry that drops expired reports
	expireEvery   = time.Second      // at which a shard looks for its own expired reports
	expirePause   = 10 * time.Second // after it has failed to drop them
)

// dropExpired appends log entries until no table has expired reports left; each drops a bounded
// batch. It outlasts the request that began it, and other writes do not wait for it. After a
// failure the next write continues.
func (n *Node) dropExpired(ctx context.Context) { n.expire(context.WithoutCancel(ctx)) }

// expire is dropExpired until ctx ends. It returns false after a failure.
func (n *Node) expire(ctx context.Context) bool {
	e := n.engine
	for table, left := e.Backlog(); left && n.expiring.CompareAndSwap(false, true); table, left = e.Backlog() {
		step, cancel := context.WithTimeout(ctx, expireTimeout)
		_, err := n.submit(step, &protocol.Write{Level: n.writeLevel(), Remove: &protocol.Remove{Kind: protocol.RemoveExpired, Table: table}})
		cancel()
		if n.expiring.Store(false); err != nil {
			if ctx.Err() == nil {
				n.o.Logger.Warn("expired reports remain until the next write to their table", "table", table, "error", err)
			}
			return false
		}
	}
	return true
}

// startExpiring has a node of a shard drop its own expired reports of split tables. The node that
// appended the write continues only while its shard has some.
func (n *Node) startExpiring() {
	if !n.share.Split() {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	n.closers = append(n.closers, func() error { cancel(); <-done; return nil })
	wait := func(d time.Duration) bool {
		select {
		case <-time.After(d):
			return true
		case <-ctx.Done():
			return false
		}
	}
	go func() {
		defer close(done)
		for wait(expireEvery) {
			// The cause is usually a shard that is down, for which writes should not wait either.
			if !n.unready.Load() && !n.expire(ctx) && n.expiring.CompareAndSwap(false, true) {
				wait(expirePause)
				n.expiring.Store(false)
			}
		}
	}()
}
