package engine_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// target is an engine over a store in memory that can be reopened.
type target struct {
	*engine.Engine
	fs      vfs.FS
	store   *store.Store
	options engine.Options
	ordered bool // every ranking of a topic makes an order, and an as-of view if need be
	stood   *engine.Stats
	lists   sync.Pool // of *engine.Lists
}

func open() oracletest.Target {
	t := &target{fs: vfs.NewMem()}
	if err := t.open(); err != nil {
		panic(fmt.Sprintf("open an empty engine: %v", err))
	}
	return t
}

func (t *target) open() (err error) {
	if t.store, err = store.Open("data", store.Options{FS: t.fs}); err != nil {
		return err
	}
	if t.Engine, err = engine.Open(t.store, t.options); err != nil {
		return err
	}
	t.lists = sync.Pool{New: func() any { return t.NewLists() }}
	if t.ordered {
		t.IndexAll()
	}
	return nil
}

// Apply is one log entry of one write; what Check says must be what Apply says.
func (t *target) Apply(w *protocol.Write) (uint64, error) {
	index := t.Applied() + 1
	checked := t.Check(w)
	outcomes, err := t.Engine.Apply(index, []*protocol.Write{w})
	if err != nil {
		return index, err
	}
	if (checked == nil) != (outcomes[0] == nil) {
		return index, fmt.Errorf("Check says %v, Apply says %v", checked, outcomes[0])
	}
	return index, outcomes[0]
}

func (t *target) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	return t.Engine.Screen(context.Background(), q, r)
}

func (t *target) Groups(q *protocol.Groups, l *protocol.GroupList) error {
	return t.Engine.Groups(context.Background(), q, l)
}

func (t *target) Backtest(q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	return t.Engine.Backtest(context.Background(), q, r, each)
}

func (t *target) Explain(q *protocol.Explain, e *protocol.Explanation) error {
	return t.Engine.Explain(context.Background(), q, e)
}

func (t *target) Close() error {
	if t.stood != nil {
		s := t.Stats()
		t.stood.Orders += s.Orders
		t.stood.Pasts += s.Pasts
		t.stood.Ranks += s.Ranks
	}
	return t.store.Close()
}

func (t *target) Reopen() error {
	if err := t.store.Close(); err != nil {
		return err
	}
	return t.open()
}

func TestEngineAnswersAsTheOracle(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) { oracletest.Check(t, open) })
}

func TestEngineShowsOneMomentWhileWritesAreApplied(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { oracletest.CheckRacing(t, 2, open) })
}
