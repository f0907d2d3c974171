package protocol

import (
	"math"
	"slices"
	"sync"
)

// MaxEntryWrites bounds the writes of one log entry.
const MaxEntryWrites = 65_536

// Entry is one entry of the log: writes that become durable and visible together. It is what nodes
// of a cluster store and send each other; clients never see one.
type Entry struct {
	// Index is the place in the log. It does not travel in the message: the log says it.
	Index uint64
	// Time is the UTC second at which the master stamped the entry; every write of it has it.
	Time   int64
	Writes []*Write
	// Mark is the log's own note of the entry, of at most 64 bytes, which is committed with the
	// applied index. It does not travel.
	Mark string
}

// AppendTo appends the message: the time, and a list in which the operation of each write stands
// before its message, and the surveys and the levels of all writes if one has any. Every write
// must write something.
func (e *Entry) AppendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendInt(dst, e.Time)
	w.wrote(dst, e.Time != 0)
	dst = appendArray(dst, 2*len(e.Writes))
	for _, write := range e.Writes {
		m := write.message()
		if p, ok := m.(*PutSubjects); ok {
			m = p.toLog()
		}
		dst = m.AppendTo(appendUint(dst, uint64(m.Op())))
	}
	w.wrote(dst, len(e.Writes) > 0)
	if slices.ContainsFunc(e.Writes, func(w *Write) bool { return w.Survey != "" }) {
		dst = appendArray(dst, len(e.Writes))
		for _, write := range e.Writes {
			dst = appendBin(dst, []byte(write.Survey))
		}
		w.wrote(dst, true)
	} else {
		dst = appendNil(dst)
		w.wrote(dst, false)
	}
	if slices.ContainsFunc(e.Writes, func(w *Write) bool { return w.Level != 0 }) {
		dst = appendArray(dst, len(e.Writes))
		for _, write := range e.Writes {
			dst = appendUint(dst, write.Level)
		}
		w.wrote(dst, true)
	}
	return w.finish(dst)
}

// Decode reads the message, whose strings borrow from payload, and keeps Index. Nothing of what e
// held is used again.
func (e *Entry) Decode(payload []byte) error {
	*e = Entry{Index: e.Index}
	c := cursor{buf: payload, message: "Entry"}
	f := c.fields(4)
	if f.next(&c, "time") {
		e.Time = c.int64()
	}
	if f.next(&c, "writes") {
		n := c.array(2 * MaxEntryWrites)
		if n%2 != 0 {
			c.fail(CodeProtocol, "an operation without its message")
			n = 0
		}
		if n > 0 {
			e.Writes = make([]*Write, n/2)
		}
		for i := range e.Writes {
			e.Writes[i] = &Write{Time: e.Time}
			e.Writes[i].decode(&c)
		}
	}
	if f.next(&c, "surveys") {
		if n := c.array(MaxEntryWrites); n != len(e.Writes) {
			c.fail(CodeProtocol, "%d surveys for %d writes", n, len(e.Writes))
		}
		for _, w := range e.Writes {
			w.Survey = string(c.bin())
		}
	}
	if f.next(&c, "levels") {
		if n := c.array(MaxEntryWrites); n != len(e.Writes) {
			c.fail(CodeProtocol, "%d levels for %d writes", n, len(e.Writes))
		}
		for _, w := range e.Writes {
			w.Level = c.uint(math.MaxUint16)
		}
	}
	return c.end()
}

// Recycle has later messages decoded into the memory of the entry's Puts, which are gone from its
// writes. Nothing may refer to them any more.
func (e *Entry) Recycle() {
	for _, w := range e.Writes {
		if w.Put != nil {
			w.Put.Recycle()
			w.Put = nil
		}
	}
}

// puts has Puts whose memory is used again: that of one of an import takes more than its message.
var puts = sync.Pool{New: func() any { return new(Put) }}

// PooledPut returns a Put to decode into; Recycle takes it back.
func PooledPut() *Put { return puts.Get().(*Put) }

// Recycle has another message decoded into the memory of the Put, to which nothing may refer any
// more.
func (p *Put) Recycle() { puts.Put(p) }

// Empty reports whether the write writes nothing.
func (w *Write) Empty() bool { return w.message() == nil }

// WriteOf returns the write that carries m.
func WriteOf(m WriteMessage) *Write {
	w := &Write{}
	w.set(m)
	return w
}

// Dry reports whether the write only asks what it would do.
func (w *Write) Dry() bool { return w.Remove != nil && w.Remove.Dry || w.Rename != nil && w.Rename.Dry }

// set makes m what the write carries.
func (w *Write) set(m WriteMessage) {
	switch m := m.(type) {
	case *Put:
		w.Put = m
	case *Delete:
		w.Delete = m
	case *PutSubjects:
		w.Subjects = m
	case *PutTables:
		w.Tables = m
	case *Remove:
		w.Remove = m
	case *Rename:
		w.Rename = m
	case *FeedWrite:
		w.Feed = m
	}
}

// message returns what the write carries; nil where it writes nothing.
func (w *Write) message() WriteMessage {
	switch {
	case w.Put != nil:
		return w.Put
	case w.Delete != nil:
		return w.Delete
	case w.Subjects != nil:
		return w.Subjects
	case w.Tables != nil:
		return w.Tables
	case w.Remove != nil:
		return w.Remove
	case w.Rename != nil:
		return w.Rename
	case w.Feed != nil:
		return w.Feed
	}
	return nil
}

// decode reads an operation and its message.
func (w *Write) decode(c *cursor) {
	c.field = "writes.operation"
	op := Op(c.uint(uint64(MaxOp)))
	if c.err != nil {
		return
	}
	if !op.Writes() {
		c.fail(CodeProtocol, "%s is not a write", op)
		return
	}
	var m WriteMessage
	if op == OpPut {
		m = PooledPut()
	} else {
		m = op.Operation().Request().(WriteMessage)
	}
	w.set(m)
	c.field = ""
	m.decode(c)
	if w.Subjects != nil {
		w.Subjects.fromLog()
	}
}
