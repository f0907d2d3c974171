package transport

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// callTable holds the calls in flight on one connection, by request ID. The low bits of an ID are
// the index of the call's entry, and the high bits count how often that entry has been used.
// Finding a call therefore takes one array access, and a late response can never match a newer
// call.
//
// The entry of an abandoned call stays taken until its response arrives, because the node still
// counts the request as in flight.
type callTable struct {
	entries []tableEntry
	// free lists the indexes of the entries that can be reused.
	free []int
	// indexBits is the number of low bits of an ID that hold the index.
	indexBits int
	// extraQueries is the sum of extraQueries over all taken entries.
	extraQueries int
	// live counts the calls that a caller still waits for.
	live int
}

// tableEntry is the state of one request in flight.
type tableEntry struct {
	uses  uint64
	taken bool
	// hedged is set once a hedge has been created for the request.
	hedged bool
	// aborted is set once an ABORT has been sent for the request.
	aborted bool
	// hedge is the request's hedge while the caller still waits, or nil.
	hedge *hedge
	// extraQueries is a copy of call.extraQueries.
	extraQueries int
	// partsLeft is the number of responses that are still expected before the last response.
	partsLeft int
	op        protocol.Op
	// began is a copy of call.began, so that a scan of the table need not load each call.
	began int64
	// call is nil in a taken entry if the call was abandoned.
	call *call
}

// newCallTable returns a table for at most limit calls.
func newCallTable(limit int) callTable { return callTable{indexBits: bits.Len(uint(limit))} }

// used returns the number of entries that are taken.
func (ct *callTable) used() int { return len(ct.entries) - len(ct.free) }

// queries returns the number of requests in flight, counting each query of a bundle separately.
func (ct *callTable) queries() int { return ct.used() + ct.extraQueries }

// put reserves an entry for the call and returns its request ID, which is never 0.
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
	e.taken = true
	e.hedged, e.aborted = false, false
	e.call = c
	e.op = c.op
	e.began = c.began
	e.partsLeft = 0
	e.extraQueries = c.extraQueries
	ct.extraQueries += c.extraQueries
	if c.parts != nil {
		e.partsLeft = c.parts.replies - 1
	}
	c.state = callInFlight
	if !c.noCaller {
		ct.live++
	}
	return ct.idOf(c.entry)
}

// idOf returns the request ID of entry i.
func (ct *callTable) idOf(i int) uint64 { return ct.entries[i].uses<<ct.indexBits | uint64(i) }

// find returns the entry of a request ID, or nil if that ID is not in flight.
func (ct *callTable) find(id uint64) *tableEntry {
	i := id & (1<<ct.indexBits - 1)
	if i >= uint64(len(ct.entries)) {
		return nil
	}
	if e := &ct.entries[i]; e.taken && e.uses == id>>ct.indexBits {
		return e
	}
	return nil
}

// undo reverts put for a call whose request never entered the write buffer.
func (ct *callTable) undo(c *call) {
	ct.abandon(c)
	ct.release(c.entry)
}

// release frees entry i, whose call must already be detached.
func (ct *callTable) release(i int) {
	e := &ct.entries[i]
	e.taken = false
	ct.extraQueries -= e.extraQueries
	ct.free = append(ct.free, i)
}

// abandon detaches the call from its entry and cancels its hedge. The entry stays taken.
func (ct *callTable) abandon(c *call) {
	e := &ct.entries[c.entry]
	e.call = nil
	if e.hedge != nil {
		e.hedge.obsolete.Store(true)
		e.hedge = nil
	}
	c.state = callIdle
	if !c.noCaller {
		ct.live--
	}
}

// takePart accounts for a response that is not the last of its request, and returns the queue that
// receives it. The queue is nil if the call was abandoned. ok is false for a last response, an
// error or an unknown ID, all of which go to take.
func (ct *callTable) takePart(h *protocol.ReplyHeader) (queue *partialResponses, ok bool) {
	e := ct.find(h.ID)
	if e == nil || e.partsLeft == 0 || h.Code != protocol.CodeOK {
		return nil, false
	}
	e.partsLeft--
	if e.call != nil {
		queue = e.call.parts
	}
	return queue, true
}

// take frees the entry of a request whose last response has arrived, and returns its call. The call
// is nil if it was abandoned. known is false if the ID is not in flight.
func (ct *callTable) take(id uint64) (c *call, known bool) {
	e := ct.find(id)
	if e == nil {
		return nil, false
	}
	c = e.call
	if c != nil {
		ct.abandon(c)
	}
	ct.release(int(id & (1<<ct.indexBits - 1)))
	return c, true
}
