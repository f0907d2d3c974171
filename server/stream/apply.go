package stream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// readAhead bounds the records that are read but not applied, and so those of one commit.
	readAhead = 16
	// historySize is how far back the base of a record can be verified.
	historySize = 4_096
	// farBehind is the lag, in records, above which a shard combines entries into one commit. Below
	// it, other shards may ask for the root of any index, so each entry gets its own.
	farBehind = 256
	// holdAge is the age beyond which no backup waits for a hold record.
	holdAge = 10 * time.Minute
)

var (
	errStalled = errors.New("no record arrived although the stream has more")
	errSuspect = errors.New("the stream seemed to lack records")
)

// run applies the stream until the log is closed or fails. Whenever reading is interrupted, it
// verifies its position before it continues.
func (l *Log) run() {
	err := l.follow()
	for l.ctx.Err() == nil {
		if permanent(err) {
			l.fail(err)
			return
		}
		l.lines.Report(slog.LevelInfo, "reader", "reopening the reader of the log", "applied", l.current().at.index, "reason", err)
		if pause.For(l.ctx, retryEvery) != nil {
			return
		}
		if err = l.align(l.ctx); err == nil {
			l.update(func(h *health) { h.reopened++ })
			err = l.follow()
		}
	}
}

// follow applies records until reading fails or stalls.
func (l *Log) follow() error {
	ctx, cancel := context.WithCancel(l.ctx)
	records, from := make(chan Record, readAhead), l.current().at.index+1
	var ended error // valid once records is closed
	go func() {
		defer close(records)
		ended = l.o.Driver.Follow(ctx, from, func(r Record) error {
			select {
			case records <- r:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	defer func() {
		cancel()
		for range records { // until the reader has ended
		}
	}()
	stall := time.NewTicker(l.o.Timeout)
	defer stall.Stop()
	for starved := false; ; {
		select {
		case r, ok := <-records:
			if !ok {
				if errors.Is(ended, ErrTrimmed) {
					l.missing = l.current().at.index + 1
				}
				return ended
			}
			if err := l.apply(l.gather(r, records)); err != nil {
				return err
			}
			starved = false
			stall.Reset(l.o.Timeout)
		case <-stall.C:
			if starved && len(records) == 0 {
				return errStalled
			}
			h := l.current()
			starved = h.last > h.at.index
		case <-l.reopen:
			return errSuspect
		}
	}
}

// gather adds the records that may share a commit with the first, and have already arrived.
func (l *Log) gather(first Record, more <-chan Record) []Record {
	records := []Record{first}
	if l.o.Shards > 1 && l.current().last <= first.Index+readAhead+farBehind {
		return records
	}
	for range len(more) {
		records = append(records, <-more)
	}
	return records
}

// step is a verified record.
type step struct {
	envelope
	at    position
	entry protocol.Entry // without writes, unless the record is an entry
}

// apply applies records in order, with as few commits as their kinds allow. It stops exactly before
// a record that fails a check.
func (l *Log) apply(records []Record) error {
	var batch []step
	at := l.current().at
	for _, r := range records {
		s, err := l.verify(at, r)
		switch {
		case err != nil:
			return errors.Join(l.commit(batch), err)
		case s.Kind == kindInstall:
			if err = l.commit(batch); err == nil {
				err = l.install(&s)
			}
			batch = nil
		case s.Kind == kindHold:
			err, batch = l.commit(append(batch, s)), nil
		default:
			batch = append(batch, s)
		}
		if err != nil {
			return err
		}
		at = s.at
	}
	return l.commit(batch)
}

// verify decodes the record that must follow a position.
func (l *Log) verify(at position, r Record) (s step, err error) {
	if r.Index != at.index+1 {
		if r.Index > at.index {
			l.missing = r.Index - 1
		}
		return s, fmt.Errorf("%w: record %d follows record %d", ErrTrimmed, r.Index, at.index)
	}
	if s.envelope, err = unseal(r); err != nil {
		return s, err
	}
	if err := l.checkOrigin(r.Index, &s.envelope); err != nil {
		return s, err
	}
	if err := s.supported(r.Index, l.o.Queue.Release.MaxLevel()); err != nil {
		return s, err
	}
	if (s.Kind == kindGenesis) != (r.Index == 1) {
		return s, fmt.Errorf("%w: record %d is out of place, since exactly the first record is a genesis; %s", ErrRecreated, r.Index, adviceLost)
	}
	if base := l.history[s.Base%historySize]; s.Base >= r.Index || base.index == s.Base && base.chain != s.BaseChain {
		return s, fmt.Errorf("%w: the node that appended record %d had applied another history up to index %d; %s", ErrRecreated, r.Index,
			s.Base, adviceLost)
	}
	s.at, s.entry.Index = at.next(&s.envelope), r.Index
	if s.Kind == kindEntry {
		if err := s.entry.Decode(s.payload); newer.IsExtension(err) {
			return s, fmt.Errorf("%w: record %d: %w; %s", ErrNewer, r.Index, err, adviceUpgrade)
		} else if err != nil {
			return s, fmt.Errorf("%w: record %d cannot be decoded: %w", ErrDamaged, r.Index, err)
		}
	}
	l.history[r.Index%historySize] = s.at
	l.noteLevel(&s.header)
	return s, nil
}

// commit applies steps at once, and passes the outcomes to the writers on this node.
func (l *Log) commit(batch []step) error {
	if len(batch) == 0 {
		return nil
	}
	entries := make([]protocol.Entry, len(batch))
	for i := range batch {
		e := &entries[i]
		*e = batch[i].entry
		l.time = max(l.time, e.Time) // the clocks of the appenders differ
		e.Time, e.Mark = l.time, batch[i].at.mark()
		for _, w := range e.Writes {
			w.Time = l.time
		}
	}
	outcomes, err := l.applyAll(entries)
	if err != nil {
		return fmt.Errorf("%w from record %d: %w", errMachine, entries[0].Index, err)
	}
	last := &batch[len(batch)-1]
	if last.Kind == kindHold && l.o.OnHold != nil && l.o.Queue.Now().Sub(time.Unix(last.Time, 0)) < holdAge {
		l.o.OnHold(last.at.index)
	}
	for i := range entries {
		l.applied.Add(int64(headerSize + len(batch[i].payload)))
		entries[i].Recycle() // the machine keeps nothing of them
		l.deliver(batch[i].Nonce, result{entries[i].Index, outcomes[i], entries[i].Writes})
	}
	l.publish(last.at)
	return nil
}

// applyAll calls the machine. A panic is a failure, since an entry may be half applied.
func (l *Log) applyAll(entries []protocol.Entry) (outcomes [][]error, err error) {
	defer func() {
		if p := recover(); p != nil {
			l.lines.Panic("applying log entries", p, "from", entries[0].Index)
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return l.o.Machine.ApplyAll(entries)
}

var errSuperseded = errors.New("a checkpoint has replaced the state")

// install replaces the state with staged data. After an error the record is read again.
func (l *Log) install(s *step) error {
	index := s.at.index
	if l.o.Keeper == nil {
		return fmt.Errorf("%w: record %d restores a backup from the checkpoints; set checkpoint.location as on the other nodes",
			ErrNoCheckpoint, index)
	}
	if err := l.o.Keeper.Install(l.ctx, string(s.payload), index); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("%w: %w", ErrNoCheckpoint, err)
		}
		err = fmt.Errorf("install the backup that record %d restores: %w", index, err)
		if permanent(err) && l.bridge(l.ctx, index, index) == nil {
			return errSuperseded
		}
		l.update(func(h *health) { h.restoring = err })
		return err
	}
	if applied := l.o.Machine.Applied(); applied != index {
		return fmt.Errorf("%w: the backup of record %d was installed at index %d", errMachine, index, applied)
	}
	l.deliver(s.Nonce, result{index: index})
	return l.load()
}
