package stream

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// inFlight is the number of entries that a node appends at once: one is stored while the other is
// applied.
const inFlight = 2

// result is what applying a record of this node gave.
type result struct {
	index    uint64
	outcomes []error
	writes   []*protocol.Write // as they were applied, with Time and Removed
}

// Append implements replica.Log. It returns when the service has acknowledged the entry and this
// node has applied it. If ctx ends while the write is in the queue, the write is withdrawn.
func (l *Log) Append(ctx context.Context, w *protocol.Write) (uint64, error) {
	if w.Empty() {
		return 0, protocol.Errorf(protocol.CodeBadRequest, "the write is empty")
	}
	if err := l.Writable(); err != nil {
		return 0, err
	}
	if err := l.allow(ctx, l.o.Queue.Release.WriteLevel(w)); err != nil {
		return 0, err
	}
	return l.queue.Append(ctx, w)
}

// send turns queued writes into entries until the queue is closed and empty.
func (l *Log) send() {
	slots := make(chan struct{}, inFlight)
	for {
		slots <- struct{}{}
		group, more := l.queue.Next(func() bool { return len(slots) > 1 })
		if !more {
			return
		}
		l.sending.Go(func() {
			l.appendGroup(group)
			<-slots
			l.queue.Wake()
		})
	}
}

// appendGroup appends writes as one entry, or as several if they exceed the size of a record.
func (l *Log) appendGroup(group replica.Group) {
	writes, size := group.Writes()
	h := l.header(kindEntry)
	for _, w := range writes {
		h.Level = max(h.Level, uint16(l.o.Queue.Release.WriteLevel(w)))
	}
	entry := protocol.Entry{Time: h.Time, Writes: writes}
	record := entry.AppendTo(newRecord(size))
	if limit := int(l.maxRecord.Load()); len(record) > limit {
		if len(writes) == 1 {
			group.Fail(protocol.Errorf(protocol.CodeTooLarge, "the write takes %d bytes in the log, whose records are limited to %d; "+
				"write fewer rows at once, or raise max_payload of the NATS servers or jetstream.max_bytes", len(record), limit))
			return
		}
		first, second := group.Halves()
		l.appendGroup(first)
		l.appendGroup(second)
		return
	}
	r, err := l.submit(l.ctx, h, record)
	if err != nil {
		group.Fail(err)
		return
	}
	for i, w := range writes {
		w.Time, w.Removed = r.writes[i].Time, r.writes[i].Removed
	}
	group.Finish(r.index, r.outcomes)
}

// header returns the header of a new record. It has at least the base level, so a node that is too
// old stops before it.
func (l *Log) header(k kind) header {
	at := l.current().at
	h := header{Version: formatVersion, Kind: k, Shards: uint16(l.o.Shards), Cluster: l.cluster, Time: l.o.Queue.Now().Unix(),
		Level: uint16(max(replica.BaseLevel, l.level.Load())), Base: at.index, BaseChain: at.chain}
	rand.Read(h.Nonce[:]) // it never returns an error
	return h
}

// submit appends a record and waits until this node has applied it.
func (l *Log) submit(ctx context.Context, h header, record []byte) (result, error) {
	if err := l.Writable(); err != nil {
		return result{}, err
	}
	done := make(chan result, 1)
	l.mu.Lock()
	l.waiting[h.Nonce] = done
	l.mu.Unlock()
	defer l.deliver(h.Nonce, result{}) // forgets the nonce
	index, err := l.store(ctx, h.seal(record))
	switch {
	case len(done) > 0: // even if the acknowledgement was lost
		return <-done, nil
	case errors.Is(err, ErrNotStored) && errors.Is(err, ErrFull):
		return result{}, l.errFull(err)
	case errors.Is(err, ErrNotStored):
		return result{}, errUnavailable(l.named(err))
	case err != nil:
		return result{}, errUnknown(l.named(err))
	case index <= h.Base:
		err = fmt.Errorf("%w: a new record got index %d, but this node has applied %d; %s", ErrRecreated, index, h.Base, adviceLost)
		l.fail(err)
		return result{}, errUnknown(l.named(err))
	}
	r, err := l.await(ctx, h.Kind, index, done)
	if err != nil {
		return r, errUnknown(fmt.Errorf("it is stored at index %d, but this node cannot report its outcome: %w", index, err))
	}
	return r, nil
}

// await waits for the result of a stored record. It gives up if the node cannot follow the stream,
// except for an install record, which may take any time.
func (l *Log) await(ctx context.Context, k kind, index uint64, done <-chan result) (result, error) {
	tick := time.NewTicker(l.o.Timeout)
	defer tick.Stop()
	for overdue := false; ; {
		changed := l.changed.Changed()
		h := l.current() // results are delivered before the position moves
		switch {
		case len(done) > 0:
			return <-done, nil
		case h.at.index >= index:
			return result{}, errSuperseded
		case h.failed != nil:
			return result{}, h.failed
		case overdue && k != kindInstall && l.obstacle(&h) != nil:
			return result{}, l.obstacle(&h)
		}
		select {
		case r := <-done:
			return r, nil
		case <-changed:
		case <-tick.C:
			overdue = true
		case <-ctx.Done():
			return result{}, errors.Join(l.current().failed, ctx.Err())
		case <-l.ctx.Done():
			return result{}, errors.Join(l.current().failed, l.ctx.Err())
		}
	}
}

// deliver passes a result to the goroutine that appended the record, if it waits on this node.
func (l *Log) deliver(nonce id, r result) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if done := l.waiting[nonce]; done != nil {
		delete(l.waiting, nonce)
		done <- r
	}
}

func errUnavailable(cause error) error {
	return fmt.Errorf("%w: %w", protocol.Errorf(protocol.CodeUnavailable, "nothing was written"), cause)
}

func errUnknown(cause error) error {
	return fmt.Errorf("%w: %w", protocol.Errorf(protocol.CodeUnknownOutcome, "the write may or may not be applied"), cause)
}

// Hold appends a hold record, at which every node calls Options.OnHold. It returns the index of the
// record once this node has.
func (l *Log) Hold(ctx context.Context) (index uint64, err error) {
	r, err := l.submit(ctx, l.header(kindHold), newRecord(0))
	return r.index, err
}

// Installable returns nil if Install can work, once this node has applied all earlier writes.
func (l *Log) Installable(ctx context.Context) error {
	if l.o.Keeper == nil {
		return protocol.Errorf(protocol.CodeUnsupported, "the nodes receive a restored backup through their checkpoints, and this "+
			"cluster has none; set checkpoint.location on every node")
	}
	if err := l.Writable(); err != nil {
		return err
	}
	return l.Barrier(ctx)
}

// Install implements replica.Log. It stages the files beside the checkpoints and appends a record
// that names them.
func (l *Log) Install(ctx context.Context, dir string) (uint64, error) {
	return l.InstallIf(ctx, dir, func() error { return nil })
}

// InstallIf is Install, unless allowed returns an error. It calls allowed after the staging, which
// may take hours.
func (l *Log) InstallIf(ctx context.Context, dir string, allowed func() error) (uint64, error) {
	if err := l.Installable(ctx); err != nil {
		return 0, err
	}
	tables, err := store.ReadTables(dir, l.logger)
	if err != nil {
		return 0, fmt.Errorf("read the catalog of the backup: %w", err)
	}
	level := l.o.Queue.Release.StoredLevel(tables)
	if err := l.allow(ctx, level); err != nil {
		return 0, err
	}
	name, err := l.o.Keeper.Stage(ctx, dir)
	if err != nil {
		return 0, errUnavailable(fmt.Errorf("upload the backup to the checkpoints: %w", err))
	}
	if err := allowed(); err != nil {
		return 0, err
	}
	h := l.header(kindInstall)
	h.Level = max(h.Level, uint16(level))
	r, err := l.submit(ctx, h, append(newRecord(len(name)), name...))
	return r.index, err
}
