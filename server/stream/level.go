package stream

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// allow is the version gate: it returns nil if every node reads the records of a level. No node
// passes a record above its level, so once the stream has one, the nodes need not be asked.
func (l *Log) allow(ctx context.Context, level uint64) error {
	if level <= max(replica.BaseLevel, l.level.Load()) || l.o.Gate == nil {
		return nil
	}
	return l.o.Gate(ctx, level)
}

// AllowLevel returns nil if every node supports a write level. It is for a write whose level
// depends on the catalog. All later records of this node carry the level, so an older node stops at
// that write instead of applying it differently.
func (l *Log) AllowLevel(ctx context.Context, level uint64) error {
	if level > l.o.Queue.Release.MaxLevel() {
		return protocol.Errorf(protocol.CodeUnsupported, "this program does not support write level %d", level)
	}
	if err := l.allow(ctx, level); err != nil {
		return err
	}
	l.raiseLevel(level)
	return nil
}

// UsedLevel returns the highest write level that this node has seen in the stream, or enabled. It
// may be below the base level while the stream has only records of earlier releases.
func (l *Log) UsedLevel() uint64 { return l.level.Load() }

// EnabledLevel returns the highest level whose records need no gate. On a stream that is UsedLevel.
func (l *Log) EnabledLevel() uint64 { return l.UsedLevel() }

// noteLevel takes the level of a record that is applied. Later records repeat the highest, so a
// node that restarts, or loads a checkpoint, learns it from the last one.
func (l *Log) noteLevel(h *header) { l.raiseLevel(uint64(h.Level)) }

func (l *Log) raiseLevel(level uint64) {
	for known := l.level.Load(); level > known; known = l.level.Load() {
		l.level.CompareAndSwap(known, level)
	}
}
