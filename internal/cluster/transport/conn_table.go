package transport

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// callTable holds the calls in flight on one connection by request id. An id has the index of the
// call's entry in its low bits and the number of that entry's uses above them: finding a call is
// one look-up, and a late reply never meets a newer call.
//
// The entry of an abandoned call stays taken until its reply comes, since the node counts it.
type callTable struct {
	entries []tableEntry
	free    []int // entries to use again
	width   int   // bits of an entry's index
	others  int   // of all entries that are taken
	live    int   // calls whose caller waits
}

type tableEntry struct {
	uses    uint64
	taken   bool
	hedged  bool   // it was sent to another node too
	aborted bool   // the node has been told that nobody waits
	hedge   *hedge // nil = none is under way
	others  int    // as call.others
	more    int    // replies that follow after the next one
	op      protocol.Op
	began   int64 // as call.began, so that a look at all entries stays in the table
	call    *call // nil in a taken entry: abandoned
}

// newCallTable returns a table for at most limit calls.
func newCallTable(limit int) callTable { return callTable{width: bits.Len(uint(limit))} }

// used returns the number of entries that are taken.
func (ct *callTable) used() int { return len(ct.entries) - len(ct.free) }

// queries returns the number of requests in flight, with each query of a bundle.
func (ct *callTable) queries() int { return ct.used() + ct.others }

// put takes an entry for the call and returns its id, which is not 0.
func (ct *callTable) put(c *call) uint64 {
	if n := len(ct.free); n > 0 {
		c.entry = ct.free[n-1]
		ct.free = ct.free[:n-1]
	} else {
		c.entry = len(ct.entries)
		ct.entries = append(ct.entries, tableEntry{})
	}
	e := &ct.entries[c.entry]
	e.uses++
	e.taken, e.hedged, e.began, e.call, e.more = true, false, c.began, c, 0
	e.op, e.aborted = c.op, false
	e.others, ct.others = c.others, ct.others+c.others
	if c.parts != nil {
		e.more = c.parts.replies - 1
	}
	c.state = callInFlight
	if !c.ping {
		ct.live++
	}
	return ct.idOf(c.entry)
}

// idOf returns the id of the call in entry i.
func (ct *callTable) idOf(i int) uint64 { return ct.entries[i].uses<<ct.width | uint64(i) }

// find returns the entry of an id that is in use, or nil.
func (ct *callTable) find(id uint64) *tableEntry {
	i := id & (1<<ct.width - 1)
	if i >= uint64(len(ct.entries)) {
		return nil
	}
	if e := &ct.entries[i]; e.taken && e.uses == id>>ct.width {
		return e
	}
	return nil
}

// undo takes back the put of a call whose request did not enter the stream.
func (ct *callTable) undo(c *call) {
	ct.abandon(c)
	ct.release(c.entry)
}

// release frees entry i, which has no call.
func (ct *callTable) release(i int) {
	e := &ct.entries[i]
	e.taken, ct.others = false, ct.others-e.others
	ct.free = append(ct.free, i)
}

// abandon parts the call from its entry, which stays taken.
func (ct *callTable) abandon(c *call) {
	e := &ct.entries[c.entry]
	if e.call = nil; e.hedge != nil {
		e.hedge.needless.Store(true)
		e.hedge = nil
	}
	c.state = callIdle
	if !c.ping {
		ct.live--
	}
}

// part takes a reply that others follow, and returns whose it is; nil = the call was abandoned. ok
// is false for the last reply of a request.
func (ct *callTable) part(h *protocol.ReplyHeader) (to *parts, ok bool) {
	e := ct.find(h.ID)
	if e == nil || e.more == 0 || h.Code != protocol.CodeOK {
		return nil, false
	}
	if e.more--; e.call != nil {
		to = e.call.parts
	}
	return to, true
}

// take frees the entry of a reply. The call is nil where it was abandoned; known is false for an id
// that is not in use.
func (ct *callTable) take(id uint64) (c *call, known bool) {
	e := ct.find(id)
	if e == nil {
		return nil, false
	}
	if c = e.call; c != nil {
		ct.abandon(c)
	}
	ct.release(int(id & (1<<ct.width - 1)))
	return c, true
}
