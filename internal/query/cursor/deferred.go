package cursor

import (
	"container/list"
	"context"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
)

// A cursor of a screen begins with only its first page, and a snapshot of the data. The request for
// a later page completes the cursor: it computes all remaining pages and releases the snapshot.
//
// Such a cursor reserves the estimated memory of its pages, so it expires when a complete cursor
// would. Its snapshot takes more memory with each write. If the snapshots outgrow the reservations
// and the free memory of the store, the oldest cursors are completed in the background. A write
// therefore never ends a cursor.

// Snapshot is the data of one applied index, as of one moment.
type Snapshot interface {
	operation.Caller
	// Lasts reports whether the snapshot stays readable until Release, whatever other nodes do.
	Lasts() bool
	// BytesBeyond estimates the memory that the snapshot does not share with a later snapshot, or
	// with the newest data if later is nil. It may be called after Release.
	BytesBeyond(later Snapshot) int
	Release()
}

// checkEvery is the interval at which the memory of the snapshots is measured.
const checkEvery = 100 * time.Millisecond

// deferral is what a cursor needs to compute its later pages.
type deferral struct {
	data  Snapshot
	pages *laterPages
	// reserved is the part of the cursor's bytes that stands for the later pages.
	reserved int
	// turn is full while a goroutine may compute the pages.
	turn chan struct{}

	// Store.mu guards these two fields. While computing is set, only the computing goroutine may
	// release the snapshot.
	listed    *list.Element
	computing bool

	// Only checkSnapshots uses these two fields. retained is the memory of the snapshot beyond that
	// of the cursor whose ID is measuredAgainst.
	retained        int
	measuredAgainst string
}

// mayDefer returns the deferral of a cursor's later pages, or nil if they must be computed now. The
// cursor has so many bytes, and the later pages are estimated to take so many more.
func (s *Store) mayDefer(data Snapshot, pages *laterPages, size, estimate int) *deferral {
	s.mu.Lock()
	defer s.mu.Unlock()
	// A result that may be too large is computed at once, so that the first request is rejected.
	if !data.Lasts() || s.overdrawn || size+estimate > s.MaxBytes/4 {
		return nil
	}
	return &deferral{data: data, pages: pages, reserved: estimate, turn: make(chan struct{}, 1)}
}

// beginDeferring lists a new cursor that has a deferral. The caller holds mu.
func (s *Store) beginDeferring(c *cursor) {
	c.bytes += c.deferred.reserved
	c.deferred.listed = s.deferring.PushBack(c)
	if !s.watching {
		s.watching = true
		time.AfterFunc(checkEvery, s.checkSnapshots)
	}
}

// endDeferring drops the deferral of a cursor, if it has one. The caller holds mu.
func (s *Store) endDeferring(c *cursor) {
	d := c.deferred
	if d == nil {
		return
	}
	c.deferred = nil
	s.deferring.Remove(d.listed)
	if !d.computing {
		d.data.Release()
	}
}

// complete computes the deferred pages of a cursor, unless the cursor is complete or removed. After
// an error it may be called again.
func (s *Store) complete(ctx context.Context, c *cursor) (err error) {
	s.mu.Lock()
	d := c.deferred
	s.mu.Unlock()
	if d == nil {
		return nil
	}
	query := running.From(ctx)
	query.Idle(func() {
		select {
		case d.turn <- struct{}{}:
		case <-ctx.Done():
			err = query.Cause(ctx.Err())
		}
	})
	if err != nil {
		return err
	}
	defer func() { <-d.turn }()
	s.mu.Lock()
	d.computing = c.deferred != nil
	needed := d.computing
	pages := encodedPages{list: slices.Clone(c.pages), bytes: c.bytes - d.reserved, limit: s.MaxBytes / 2, query: query}
	s.mu.Unlock()
	if !needed {
		return nil
	}
	err = d.pages.each(ctx, d.data.Call, pages.add)
	s.mu.Lock()
	defer s.mu.Unlock()
	d.computing = false
	switch {
	case c.deferred == nil: // The cursor was removed meanwhile.
		d.data.Release()
	case err == nil:
		s.endDeferring(c)
		s.users[c.owner.account()].bytes += pages.bytes - c.bytes
		s.bytes += pages.bytes - c.bytes
		c.pages, c.bytes = pages.list, pages.bytes
		s.makeRoom(0)
	}
	return err
}

// completeUnasked completes a cursor for which no request waits. If that fails, the cursor expires.
func (s *Store) completeUnasked(c *cursor) {
	query := running.Begin(context.Background(), running.Origin{User: c.owner.user})
	defer query.End()
	if s.complete(query, c) == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byID[c.id]; e != nil {
		s.remove(e)
	}
}

// Complete computes all deferred pages, so that the cursors outlast their snapshots.
func (s *Store) Complete() {
	cursors, _, _ := s.listDeferring()
	for _, c := range cursors {
		s.completeUnasked(c)
	}
}

// listDeferring returns the cursors that have deferrals, the oldest first, with those deferrals.
// room is the memory that their snapshots may take.
func (s *Store) listDeferring() (cursors []*cursor, deferrals []*deferral, room int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	room = s.MaxBytes - s.bytes
	for e := s.deferring.Front(); e != nil; e = e.Next() {
		c := e.Value.(*cursor)
		cursors, deferrals = append(cursors, c), append(deferrals, c.deferred)
		room += c.deferred.reserved
	}
	return cursors, deferrals, room
}

// checkSnapshots completes the oldest cursors until the remaining snapshots fit into memory. It
// schedules itself again while any cursor has a deferral.
func (s *Store) checkSnapshots() {
	for {
		oldest := s.oldestIfOverdrawn()
		if oldest == nil {
			break
		}
		s.mu.Lock()
		s.overdrawn = true
		s.mu.Unlock()
		s.completeUnasked(oldest)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.overdrawn = false
	s.watching = s.deferring.Len() > 0
	if s.watching {
		time.AfterFunc(checkEvery, s.checkSnapshots)
	}
}

// oldestIfOverdrawn returns the oldest cursor with a deferral if the snapshots take too much
// memory, and otherwise nil.
func (s *Store) oldestIfOverdrawn() *cursor {
	cursors, deferrals, room := s.listDeferring()
	for i, d := range deferrals {
		if i == len(deferrals)-1 {
			d.retained, d.measuredAgainst = d.data.BytesBeyond(nil), ""
		} else if d.measuredAgainst != cursors[i+1].id {
			d.retained, d.measuredAgainst = d.data.BytesBeyond(deferrals[i+1].data), cursors[i+1].id
		}
		room -= d.retained
		if room < 0 {
			return cursors[0]
		}
	}
	return nil
}
