package stream

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// roomPoll is how often a record that waits for room probes the stream.
const roomPoll = 50 * time.Millisecond

// Space describes how full a stream is. The zero value means that nothing is known.
type Space struct {
	Bytes int64 // the size of its records
	Limit int64 // the size at which it is expected to be full; 0 = unknown
	// Full wraps ErrFull from the rejection of any node's record until there is room.
	Full      error
	FullSince time.Time
}

// store appends a record. When the stream has just become full, the record waits for up to half the
// timeout, which is enough to checkpoint a small store. After that, records are rejected at once.
// They are still offered, since nothing else reveals that a server has gained space.
func (l *Log) store(ctx context.Context, record []byte) (uint64, error) {
	for since := time.Now(); ; {
		index, err := l.o.Driver.Append(ctx, record)
		if l.o.Keeper == nil || !errors.Is(err, ErrFull) || !errors.Is(err, ErrNotStored) {
			return index, err
		}
		for full := true; full; {
			space := l.o.Driver.Info().Space
			if full = space.Full != nil; full && space.FullSince.Before(since) {
				since = space.FullSince
			}
			signal(l.kick)
			if time.Since(since) > l.o.Timeout/2 || pause.For(ctx, roomPoll) != nil {
				return 0, err
			}
		}
	}
}

// explainFull adds the remedy to the error of a full stream, which may be nil.
func (l *Log) explainFull(err error) error {
	switch {
	case err == nil:
		return nil
	case l.o.Keeper == nil:
		return fmt.Errorf("%w; set checkpoint.location so that it is trimmed, or raise the limit", l.named(err))
	}
	return fmt.Errorf("%w; writes resume when every shard has saved a checkpoint and the stream is trimmed", l.named(err))
}

// errFull returns the error of a write for which the stream has no room.
func (l *Log) errFull(cause error) error {
	return fmt.Errorf("%w: %w", replica.ErrDiskFull, l.explainFull(cause))
}

// resize lets a driver that has a configured limit apply it to the stream.
func (l *Log) resize() {
	d, ok := l.o.Driver.(interface{ Resize(context.Context) error })
	if !ok {
		return
	}
	for err := d.Resize(l.ctx); err != nil; err = d.Resize(l.ctx) {
		if l.ctx.Err() == nil {
			l.lines.Warn("resize", "the stream does not have the configured limit yet", "error", l.named(err))
		}
		if pause.For(l.ctx, l.o.Timeout) != nil {
			return
		}
	}
	l.lines.Ended("resize", "the stream has the configured limit")
}
