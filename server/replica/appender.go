package replica

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sentGroup is a group of writes that form one entry, on its way to a majority.
type sentGroup struct {
	group  []*queued
	future raft.ApplyFuture
}

// Append implements Log. Only the master orders writes; on another node the error is
// protocol.ErrNotMaster with the master's native address. A write is acknowledged when a majority
// has it on disk and this node has applied it. An error that matches protocol.ErrUnknownOutcome
// means that the write may still be carried out; after every other error nothing was written.
//
// If ctx ends while the write is in the queue, the write is withdrawn. Once it is in an entry
// Append waits for the outcome, at most until the node loses its leadership.
func (r *Raft) Append(ctx context.Context, w *protocol.Write) (uint64, error) {
	if w.Empty() {
		return 0, protocol.Errorf(protocol.CodeBadRequest, "the write is empty")
	}
	if !r.leads() {
		return 0, r.notMaster()
	}
	if err := r.awaitFormed(ctx); err != nil {
		return 0, err
	}
	if err := r.room(); err != nil {
		return 0, err
	}
	if err := r.AllowLevel(ctx, r.o.Log.Release.WriteLevel(w)); err != nil {
		return 0, err
	}
	return r.queue.Append(ctx, w)
}

// leads reports whether this node considers itself the master.
func (r *Raft) leads() bool { return r.lib().State() == raft.Leader }

// awaitFormed waits until the cluster has had the expected number of voters.
func (r *Raft) awaitFormed(ctx context.Context) error {
	select {
	case <-r.formed:
		return nil
	default:
	}
	select {
	case <-r.formed:
		return nil
	case <-r.ctx.Done():
		return ErrClosed
	case <-ctx.Done():
		voters, _ := count(r.members())
		return fmt.Errorf("%w: %d voters have joined, %d are expected: %w", ErrForming, voters, r.o.Expect, ctx.Err())
	}
}

// busy reports whether an entry is on its way, besides the one that is being gathered and has its
// slot.
func (r *Raft) busy() bool { return len(r.slots) > 1 }

// sendEntries turns the queued writes into entries and passes them to the library, until the queue
// is closed and empty.
func (r *Raft) sendEntries() {
	defer close(r.sent)
	for {
		// before the queue is read, so that writes that arrive meanwhile join the entry
		r.slots <- struct{}{}
		r.gather(r.busy)
		group, more := r.take(nil)
		switch {
		case !more:
			return
		case len(group) == 0:
			<-r.slots
			<-r.wake
		default:
			r.time = max(r.time, r.o.Log.Now().Unix())
			data := r.encode(group)
			r.inFlight.add(group)
			crashpoint.At(crashpoint.EntryMade)
			r.sent <- sentGroup{group, r.lib().Apply(data, 0)}
		}
	}
}

func (r *Raft) encode(group []*queued) []byte {
	e, size := protocol.Entry{Time: r.time, Writes: make([]*protocol.Write, len(group))}, 0
	for i, one := range group {
		e.Writes[i] = one.write
		size += one.bytes
	}
	if !r.baseEnabled() {
		e.Writes = append(e.Writes, baseStamp())
	}
	return e.AppendTo(make([]byte, 0, size))
}

// acknowledge answers the writers of each entry, in order.
func (r *Raft) acknowledge() {
	for g := range r.sent {
		err := g.future.Error()
		r.inFlight.remove()
		r.expect(len(g.group))
		<-r.slots
		r.signal()
		var res result
		if err == nil {
			res = g.future.Response().(result)
			if res.err == nil {
				r.count(len(g.group))
			} else {
				err = fmt.Errorf("%w: %w", ErrUnknown, res.err)
			}
		} else {
			err = r.refusal(err)
		}
		crashpoint.At(crashpoint.Answering)
		for i, e := range g.group {
			if err != nil {
				e.finish(0, nil, err)
			} else {
				e.write.Removed = res.writes[i].Removed
				e.finish(g.future.Index(), res.outcomes[i], nil)
			}
		}
	}
}

// refusal translates an error of the library for a writer.
func (r *Raft) refusal(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return r.notMaster()
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrHandover
	case errors.Is(err, raft.ErrLeadershipLost):
		return ErrLeadershipLost
	}
	// the entry may be in the log whatever the error is
	return fmt.Errorf("%w: %w", ErrLeadershipLost, err)
}
