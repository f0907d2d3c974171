package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A linearizable read must see every write that any node acknowledged or showed before the read
// began. The master knows such an index: that of its newest committed entry, under two conditions.
// It must have applied an entry of its own term, so that it knows everything that earlier masters
// committed. And a majority of the voters must confirm, after the index was read, that it still is
// the master (quorum.go). Every node, the master too, then waits until it has applied
// the index: a slave may have applied an entry, and shown it, before the master has.

// Barrier implements Log.
func (r *Raft) Barrier(ctx context.Context) error {
	var index uint64
	var err error
	if r.leads() {
		index, err = r.readIndex(ctx)
	} else {
		index, err = r.ahead.do(ctx, r.workers.spawn, r.askMaster)
	}
	if err != nil {
		return err
	}
	return r.o.Machine.WaitApplied(ctx, index)
}

// readIndex returns, on the master, the index that a linearizable read must see.
func (r *Raft) readIndex(ctx context.Context) (uint64, error) {
	if err := r.awaitMark(ctx); err != nil {
		return 0, err
	}
	return r.verify.do(ctx, r.workers.spawn, func() (uint64, error) {
		term := r.marked.Load()
		index := r.lib().CommitIndex()
		err := r.confirmLead(term)
		switch {
		case err == nil:
			return index, nil
		case errors.Is(err, raft.ErrNotLeader):
			return 0, r.notMaster()
		}
		return 0, fmt.Errorf("%w: %w", ErrNoQuorum, err)
	})
}

// askMaster asks the master for the index of a linearizable read.
func (r *Raft) askMaster() (uint64, error) {
	address, _ := r.leader()
	if address == "" {
		return 0, fmt.Errorf("%w: there is no master", ErrNoQuorum)
	}
	// The timeout includes the wait for other requests to a master that hangs.
	ctx, cancel := context.WithTimeout(r.ctx, controlTimeout)
	defer cancel()
	return r.askIndexOf(ctx, address)
}

// askIndexOf asks the node at an address, which must be the master, for that index.
func (r *Raft) askIndexOf(ctx context.Context, address string) (uint64, error) {
	answer, err := r.control.ask(ctx, address, askIndex, nil)
	if err == nil && len(answer) != 8 {
		err = fmt.Errorf("invalid index of %d bytes", len(answer))
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrNoQuorum, err)
	}
	return binary.BigEndian.Uint64(answer), nil
}

// Lead returns nil once this node is the master and has applied everything that earlier masters
// acknowledged. On another node it returns protocol.ErrNotMaster with the master's native address.
func (r *Raft) Lead(ctx context.Context) error {
	if r.leads() && r.marked.Load() == r.lib().CurrentTerm() {
		return nil
	}
	return r.awaitMark(ctx)
}

// awaitMark waits until this node, as master, has applied an entry of its own term.
func (r *Raft) awaitMark(ctx context.Context) error {
	for {
		rung := r.notifier.Changed()
		if !r.leads() {
			return r.notMaster()
		}
		if r.marked.Load() == r.lib().CurrentTerm() {
			return nil
		}
		r.mark()
		select {
		case <-rung:
		case <-time.After(markEvery): // it may have lost its leadership, or hand it over
		case <-r.ctx.Done():
			return ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// markEvery is the time between two attempts of a master to apply an entry of its own term.
const markEvery = 50 * time.Millisecond

// mark makes a master apply an entry of its own term, without writes. It does not wait. Waiters are
// woken only by success: while leadership is handed over each attempt fails at once.
func (r *Raft) mark() {
	term := r.lib().CurrentTerm()
	if r.marked.Load() == term || !r.marking.CompareAndSwap(false, true) {
		return
	}
	started := r.workers.spawn(func() {
		defer r.marking.Store(false)
		future := r.lib().Apply((&protocol.Entry{}).AppendTo(nil), r.o.Election)
		if err := future.Error(); err != nil {
			return // it lost its leadership, or tries again soon
		}
		if res := future.Response().(result); res.err == nil && r.lib().CurrentTerm() == term {
			r.marked.Store(term)
			r.notifier.Notify()
		}
	})
	if !started {
		r.marking.Store(false)
	}
}

// markAgain applies an entry after a restore. Like an election, a restore commits an entry of the
// library that no machine sees, so reads would wait for its index until the next write.
func (r *Raft) markAgain() {
	if err := r.lib().Apply((&protocol.Entry{}).AppendTo(nil), r.o.Election).Error(); err != nil {
		r.marked.Store(0) // if this node still leads, mark repeats it
	}
}
