package protocol

import "math"

// This file is the hand-written codec of WatchEvent, which is frequent because a node sends an
// event for each watch whenever its result changes. It follows the conventions of hot_queries.go,
// and tests check that it agrees with the wire tags.

// AppendTo appends the message.
func (w *WatchEvent) AppendTo(dst []byte) []byte {
	dst, f := beginFields(dst)
	dst = appendUint(dst, uint64(w.Kind))
	f.wrote(dst, w.Kind != 0)
	// Data has its default if it is encoded as an empty array, which takes one byte.
	lenIfEmpty := len(dst) + 1
	dst = w.Data.AppendTo(dst)
	f.wrote(dst, len(dst) > lenIfEmpty)
	dst = appendArray(dst, len(w.Changes))
	for i := range w.Changes {
		dst = w.Changes[i].appendTo(dst)
	}
	f.wrote(dst, len(w.Changes) > 0)
	dst = appendUint(dst, uint64(w.Heartbeat))
	f.wrote(dst, w.Heartbeat != 0)
	if w.Stale != (Staleness{}) {
		dst = w.Stale.appendTo(dst)
		f.wrote(dst, true)
	}
	return f.finish(dst)
}

// Decode reads the message. The message does not point into payload, which the caller may reuse.
func (w *WatchEvent) Decode(payload []byte) error {
	*w = WatchEvent{Data: ScreenResult{Rows: w.Data.Rows[:0], Columns: w.Data.Columns[:0]}, Changes: w.Changes[:0]}
	c := (&cursor{buf: payload, message: "WatchEvent"}).own()
	f := c.fields(5)
	if f.next(&c, "kind") {
		w.Kind = WatchKind(c.uint(math.MaxUint8))
	}
	if f.next(&c, "data") {
		w.Data.decode(&c)
	}
	if f.next(&c, "changes") {
		w.Changes = resize(w.Changes, c.array(maxRowChanges))
		for i := range w.Changes {
			w.Changes[i].decode(&c)
		}
	}
	if f.next(&c, "heartbeat") {
		w.Heartbeat = uint32(c.uint(math.MaxUint32))
	}
	if f.next(&c, "stale") {
		w.Stale = c.staleness()
	}
	return c.end()
}

func (s Staleness) appendTo(dst []byte) []byte {
	dst, f := beginFields(dst)
	dst = appendString(dst, s.Code)
	f.wrote(dst, s.Code != "")
	dst = appendInt(dst, s.Since)
	f.wrote(dst, s.Since != 0)
	dst = appendString(dst, s.Message)
	f.wrote(dst, s.Message != "")
	return f.finish(dst)
}

func (c *cursor) staleness() (s Staleness) {
	f := c.fields(3)
	if f.next(c, "stale.code") {
		s.Code = c.str()
	}
	if f.next(c, "stale.since") {
		s.Since = c.int64()
	}
	if f.next(c, "stale.message") {
		s.Message = c.str()
	}
	return s
}

// boolBit returns 1 for true and 0 for false.
func boolBit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

func (r *RowChange) appendTo(dst []byte) []byte {
	// The four flags are encoded as the bits of one integer.
	flags := boolBit(r.Entered) | boolBit(r.Left)<<1 | boolBit(r.Moved)<<2 | boolBit(r.Changed)<<3
	dst, f := beginFields(dst)
	dst = append(dst, byte(flags))
	f.wrote(dst, flags != 0)
	dst = appendString(dst, r.Subject)
	f.wrote(dst, r.Subject != "")
	dst = appendInt(dst, int64(r.From))
	f.wrote(dst, r.From != 0)
	dst = appendInt(dst, int64(r.To))
	f.wrote(dst, r.To != 0)
	return f.finish(dst)
}

func (r *RowChange) decode(c *cursor) {
	*r = RowChange{}
	c.field = "changes"
	f := c.fields(4)
	if f.next(c, "changes.is") {
		is := c.uint(1<<4 - 1)
		r.Entered = is&1 != 0
		r.Left = is&2 != 0
		r.Moved = is&4 != 0
		r.Changed = is&8 != 0
	}
	if f.next(c, "changes.subject") {
		r.Subject = c.str()
	}
	if f.next(c, "changes.from") {
		r.From = c.count()
	}
	if f.next(c, "changes.to") {
		r.To = c.count()
	}
}
