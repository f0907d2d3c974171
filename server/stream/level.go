package stream

import (
	"context"
	"errors"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// baseLevel is the write level of release 0.2.0, the first that reads a stream.
const baseLevel = 7

// allow is the version gate: it returns nil if every node reads records and formats of a level. No
// node passes a record above its level, so once the stream has one, the nodes need not be asked.
func (l *Log) allow(ctx context.Context, level uint64) error {
	if level <= max(baseLevel, l.level.Load()) || l.o.Gate == nil {
		return nil
	}
	return l.o.Gate(ctx, level)
}

// AllowSteps returns nil if every node can apply the steps of long writes.
func (l *Log) AllowSteps(ctx context.Context) error {
	return l.allow(ctx, replica.WriteLevel(logstep.Sample()))
}

// AllowLevel returns nil if every node supports a write level. It is for a write that needs a
// higher level than replica.WriteLevel can tell without the catalog. All later records of this
// node carry the level, so an older node stops at that write instead of applying it differently.
func (l *Log) AllowLevel(ctx context.Context, level uint64) error {
	if level > replica.MaxWriteLevel() {
		return protocol.Errorf(protocol.CodeUnsupported, "this program does not support write level %d", level)
	}
	if err := l.allow(ctx, level); err != nil {
		return err
	}
	l.raiseLevel(level)
	return nil
}

// UsedLevel returns the highest write level that this node has seen in the stream, or enabled.
func (l *Log) UsedLevel() uint64 { return l.level.Load() }

// noteLevel takes the level of a record that is applied. Later records repeat the highest, so a
// node that restarts, or loads a checkpoint, learns it from the last one.
func (l *Log) noteLevel(h *header) { l.raiseLevel(uint64(h.Level)) }

func (l *Log) raiseLevel(level uint64) {
	for known := l.level.Load(); level > max(baseLevel, known); known = l.level.Load() {
		l.level.CompareAndSwap(known, level)
	}
}

// levelOfStore returns the write level that a node needs to open the store in dir. A node stops at
// a record above its level, so a restore must not require more than its data use. All later levels
// show in the catalog or in the format.
func levelOfStore(dir string, logger *slog.Logger) (uint16, error) {
	st, err := store.Open(dir, store.Options{ReadOnly: true, Logger: logger})
	if err != nil {
		return 0, err
	}
	tables, err := st.Tables()
	level := replica.StoredLevel(tables, st.RequiresSteps(), st.RequiresHiding())
	return uint16(max(level, baseLevel)), errors.Join(err, st.Close())
}
