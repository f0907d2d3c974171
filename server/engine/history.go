package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Blocks keeps encoded history off the Go heap and may forget any of them at any time. *cache.Store
// is one.
type Blocks interface {
	// Get appends the value of key to dst, or returns dst as it was and false.
	Get(dst, key []byte) ([]byte, bool)
	// Set keeps a copy of value.
	Set(key, value []byte)
}

// maxCommit is how long readSeries waits for a committed entry to be published.
const maxCommit = 10 * time.Second

// HistoryStats is what an engine counts of the history that is not on its heap, since it was
// opened.
type HistoryStats struct {
	BlockHits   uint64 // blocks and series that were found in Options.Blocks
	BlockMisses uint64 // those that were not
	Reads       uint64 // blocks and series read from the store, by queries and writes
	Misses      uint64 // queries that read the store (docs/internals/spec/semantics.md, rule 24)
}

// HistoryStats returns the counts of this moment.
func (e *Engine) HistoryStats() HistoryStats {
	s := e.pager.Stats()
	return HistoryStats{BlockHits: s.BlockHits, BlockMisses: s.BlockMisses, Reads: e.seriesReads.Load(), Misses: s.Misses}
}

// readSeries is the series.Source of the engine.
func (e *Engine) readSeries(q series.Request) (*series.Series, error) {
	s, err := e.readNewest(q)
	if errors.Is(err, series.ErrMoved) {
		return e.readKept(&q)
	}
	return s, err
}

// readNewest reads a series from the store as it is now.
//
// The store shows the state at its own applied index, which may be ahead of the published root. So
// the rows are the requested ones only if the root of that index still has them.
func (e *Engine) readNewest(q series.Request) (*series.Series, error) {
	rt, key := e.root.Load(), q.Key
	if !rt.Serves(&q) {
		return nil, series.ErrMoved
	}
	e.seriesReads.Add(1)
	info, subject := rt.Catalog().Table(key.Slot), rt.Subject(key.Subject).Key
	rows, stamp, applied, err := rt.ReadRows(&q)
	if err == nil {
		rt, err = e.seen(key.Epoch, applied)
	}
	switch {
	case e.root.Load().Epoch() != key.Epoch:
		return nil, series.ErrMoved // the store was replaced, and perhaps closed
	case err != nil:
		return nil, fmt.Errorf("read the history of %q in table %q: %w", subject, info.Name, err)
	case !rt.Serves(&q):
		return nil, series.ErrMoved
	}
	return flatSeries(&rt.Root, &q, rows, stamp)
}

// flatSeries converts the rows that the store had for a request at the index of a root.
func flatSeries(rt *model.Root, q *series.Request, rows []protocol.Report, stamp protocol.Stamp) (*series.Series, error) {
	info := rt.Catalog().Table(q.Slot)
	model.Inherit(info, rows, nil)
	s, err := rt.Converter(q.Slot).Flat(rows, stamp)
	if want := rt.Table(q.Slot).Summary(q.Subject).Reports; err == nil && q.Block == 0 && len(rows) != int(want) {
		err = fmt.Errorf("%w: found %d of %d rows", ErrDamaged, len(rows), want)
	}
	if err != nil {
		return nil, fmt.Errorf("table %q, subject %q: %w", info.Name, rt.Subject(q.Subject).Key, err)
	}
	return s, nil
}

// seen returns a root of the epoch that shows the log entry of that index, which is on disk, or the
// first of another epoch.
func (e *Engine) seen(epoch, index uint64) (*derived.Root, error) {
	ctx, cancel := context.WithTimeout(context.Background(), maxCommit)
	defer cancel()
	return e.await(ctx, func(rt *derived.Root) bool { return rt.Applied() >= index || rt.Epoch() != epoch })
}
