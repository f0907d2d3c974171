package engine

import (
	"context"
	"errors"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/cursor"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// page opens a cursor on the newest root, or continues one.
func (r Reader) page(ctx context.Context, q *protocol.Page) (page protocol.PageResult, err error) {
	user := running.From(ctx).User()
	if q.Cursor == "" {
		page, err = r.e.cursors.Open(ctx, r.snapshot(), user, q)
		return page, heldRootError("cursor", err)
	}
	page, err = r.e.cursors.Page(ctx, user, q)
	if errors.Is(err, ErrNotKept) {
		err = cursor.ErrExpired
	}
	return page, err
}

// cursorSnapshot is a held root together with the moment at which it was taken, so that a later
// page sees the same day as the first page. It implements cursor.Snapshot.
type cursorSnapshot struct {
	reader Reader
	// release is nil if the caller of the Reader holds the root.
	release func()
}

func (r Reader) snapshot() *cursorSnapshot {
	s := &cursorSnapshot{reader: r}
	if r.root == nil {
		s.reader.root, s.release = r.e.holdNewest()
		// While a holder is counted, queries give up on views that other queries are building. A
		// snapshot may stay idle for minutes, so it counts only during its calls.
		r.e.derived.Holds.Add(-1)
	}
	s.reader.outset = new(outset)
	s.reader.outset.note(r.e)
	return s
}

func (c *cursorSnapshot) Call(ctx context.Context, call operation.Call) (applied uint64, err error) {
	c.reader.e.derived.Holds.Add(1)
	defer c.reader.e.derived.Holds.Add(-1)
	return c.reader.Call(ctx, call)
}

// Lasts is false on a shard, because the other shards keep a root only for seconds.
func (c *cursorSnapshot) Lasts() bool {
	return c.release != nil && !c.reader.memory && c.reader.root.Share() == nil
}

func (c *cursorSnapshot) BytesBeyond(later cursor.Snapshot) int {
	own, next := c.reader.root, c.reader.e.root.Load()
	// Cursors that were opened at the same time may be listed in either order.
	if other, ok := later.(*cursorSnapshot); ok && other.reader.root.Draft() >= own.Draft() {
		next = other.reader.root
	}
	if next.Epoch() != own.Epoch() {
		return math.MaxInt32 // The store was replaced, so the roots share nothing.
	}
	return own.BytesBeyond(next)
}

func (c *cursorSnapshot) Release() {
	if c.release != nil {
		c.reader.e.derived.Holds.Add(1)
		c.release()
	}
}
