package write

import (
	"fmt"
	"math"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// clock is the state of eviction. Old blocks go first, equally from all series; whole series go
// only when no block is left on the heap.
type clock struct {
	depth          int // how many of its newest blocks a series keeps when the hand passes
	blocks, series clockHand
	displaced      []displaced // by the last draft
}

func newClock() clock { return clock{depth: math.MaxInt} }

// clockHand points to the chunk that is visited next, and goes round all chunks.
type clockHand struct{ slot, chunk int }

// lap returns the number of steps that takes a hand to every chunk.
func lap(rt *model.Root) int {
	steps := rt.Slots()
	for slot := range rt.Slots() {
		steps += rt.Table(slot).ChunkCount()
	}
	return steps
}

// at returns the chunk that the hand points to, or nil, and the number of its first subject.
func (c *clockHand) at(rt *model.Root) (*model.Chunk, uint32) {
	if c.slot >= rt.Slots() {
		return nil, 0
	}
	return rt.Table(c.slot).Chunk(c.chunk), uint32(c.chunk) << model.ChunkBits
}

// step moves to the next chunk.
func (c *clockHand) step(rt *model.Root) {
	c.chunk++
	for tries := 0; tries <= rt.Slots(); tries++ {
		if c.slot < rt.Slots() && c.chunk < rt.Table(c.slot).ChunkCount() {
			return
		}
		c.chunk = 0
		if c.slot++; c.slot >= rt.Slots() {
			c.slot = 0
		}
	}
}

// HistoryLimit returns how many bytes of history may be on the heap beside the columns of rt.
func (w *Writer) HistoryLimit(rt *model.Root) int {
	room := int64(math.MaxInt64)
	if w.HistoryBytes > 0 {
		room = w.HistoryBytes
	}
	if w.HeapBytes > 0 {
		room = min(room, max(w.HeapBytes-int64(w.Derived.Limit(rt.SubjectLimit()))-int64(rt.ColumnBytes()), 1)) // 0 would read as no limit
	}
	return int(room)
}

// evict moves history from the heap to the block cache until the rest fits. Of whole series, those
// that the newest entry has changed go last.
func (w *Writer) evict(b *model.Builder) {
	next := b.Root()
	limit := w.HistoryLimit(next)
	if next.HistoryBytes() <= limit/2 {
		w.clock.depth = math.MaxInt
	}
	if w.trimBlocks(b, limit) {
		return
	}
	for _, newest := range []bool{false, true} {
		for range lap(next) {
			if w.evictChunk(b, newest, limit); next.HistoryBytes() <= limit {
				return
			}
			w.clock.series.step(next)
		}
	}
}

// slackShare: trimming frees 1/slackShare of the limit more than it must, so that few writes have
// to look for blocks.
const slackShare = 64

// trimBlocks evicts old blocks if the history exceeds the limit, and reports whether it fits then.
// The depth is lowered whenever a lap has not freed enough.
func (w *Writer) trimBlocks(b *model.Builder, limit int) bool {
	next := b.Root()
	if next.HistoryBytes() <= limit {
		return true
	}
	for target := limit - limit/slackShare; hasBlocks(next); {
		deepest := 0
		for range lap(next) {
			if deepest = max(deepest, w.trimChunk(b, target)); next.HistoryBytes() <= target {
				return true
			}
			w.clock.blocks.step(next)
		}
		w.clock.depth = deepest * 7 / 8
	}
	return next.HistoryBytes() <= limit
}

func hasBlocks(rt *model.Root) bool {
	for slot := range rt.Slots() {
		if rt.Table(slot).BlockBytes() > 0 {
			return true
		}
	}
	return false
}

// trimChunk trims the series at the hand until the history is within target. It returns the maximum
// depth of those that it has passed.
func (w *Writer) trimChunk(b *model.Builder, target int) (deepest int) {
	next, slot := b.Root(), w.clock.blocks.slot
	c, first := w.clock.blocks.at(next)
	if c == nil || next.Table(slot).BlockBytes() == 0 {
		return 0
	}
	for row := range model.ChunkRows {
		depth := c.Resident(row).Depth()
		deepest = max(deepest, min(depth, w.clock.depth))
		if depth > w.clock.depth {
			if w.trim(b, slot, first+uint32(row)); next.HistoryBytes() <= target {
				break
			}
		}
	}
	return deepest
}

// evictChunk evicts whole series at the hand until the history is within limit.
func (w *Writer) evictChunk(b *model.Builder, newest bool, limit int) {
	next := b.Root()
	c, first := w.clock.series.at(next)
	for row := 0; c != nil && row < model.ChunkRows; row++ {
		if c.Resident(row) == nil || !newest && c.Summary(row).Version == next.Applied() {
			continue
		}
		if w.evictSeries(b, w.clock.series.slot, first+uint32(row)); next.HistoryBytes() <= limit {
			return
		}
	}
}

// trim evicts the blocks of a series beyond the clock's depth.
func (w *Writer) trim(b *model.Builder, slot int, number uint32) {
	if s, _ := b.Root().Table(slot).Resident(number); s.Depth() > w.clock.depth {
		b.EditTable(slot).Replace(number, w.Pager.Trim(b.Root().SeriesKey(slot, number), s, w.clock.depth))
	}
}

// evictSeries evicts all of a series that is on the heap.
func (w *Writer) evictSeries(b *model.Builder, slot int, number uint32) {
	s, _ := b.Root().Table(slot).Resident(number)
	w.Pager.Evict(b.Root().SeriesKey(slot, number), s)
	b.EditTable(slot).Replace(number, nil)
}

// admitLoaded makes room for a series that was just loaded, or else evicts it.
func (w *Writer) admitLoaded(b *model.Builder, slot int, number uint32) {
	w.trim(b, slot, number)
	if !w.trimBlocks(b, w.HistoryLimit(b.Root())) {
		w.evictSeries(b, slot, number)
	}
}

// fits refuses columns that take more than the heap may have.
func (w *Writer) fits(columns int64) error {
	if w.HeapBytes == 0 || columns <= w.HeapBytes {
		return nil
	}
	return fmt.Errorf("%w: at least %d bytes, and HeapBytes is %d", ErrHeapBytes, columns, w.HeapBytes)
}

// excessError is an ErrHeapBytes that knows the size of all columns.
type excessError struct {
	error
	needed int64
}

func (e excessError) Unwrap() error { return e.error }

// NeededBytes returns the lowest HeapBytes with which the store loads.
func (e excessError) NeededBytes() int64 { return e.needed }

// measureExcess replaces the error of a load that stopped at the limit with an excessError.
func (w *Writer) measureExcess(st *store.Store, stopped error) error {
	needed, err := model.MeasureColumns(st, w.Now())
	if err != nil {
		return fmt.Errorf("%w; measure them: %w", stopped, err)
	}
	return excessError{fmt.Errorf("%w: they take %d bytes, and HeapBytes is %d", ErrHeapBytes, needed, w.HeapBytes), needed}
}
