package watch

import (
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Feed is the current page of one query, with its watchers. Only its Source calls its methods.
type Feed struct {
	hub      *Hub
	key      feedKey
	query    protocol.Message
	plan     *plan
	place    int     // in plan.feeds
	subjects []int32 // of its list, by their ids in the plan
	follower Follower
	ended    atomic.Bool

	mu       sync.Mutex
	watchers []*Watcher
	page     *page  // nil before the first Publish
	change   *Event // from the previous page, if several watchers share it
	whole    *Event // the same for those without a page; nil until one needs it
	admitted int    // bytes of the last page that was checked against the limits
	index    uint64 // the newest index at which page is known to be the result
	wanted   uint64 // the highest index that a watcher has required of its first page
	beats    uint64 // heartbeats so far
	silent   int    // sweeps of the hub since the last event
	err      error  // why the feed has ended; nil = it runs

	stale *protocol.Staleness // of its pages; nil = they are current

	memoBytes int // The hub counts so much for the memo of its source.

	endUser string      // who began it; immutable
	shared  atomic.Bool // somebody else has joined
}

// Query returns the decoded query, which must not be changed.
func (f *Feed) Query() protocol.Message { return f.query }

// EndUser returns the end user to whom the feed belongs, or "" once anybody else has watched it.
func (f *Feed) EndUser() string {
	if f.shared.Load() {
		return ""
	}
	return f.endUser
}

// Followed gives the feed its follower. Source.Follow calls it.
func (f *Feed) Followed(by Follower) { f.follower = by }

// MinIndex returns the index that the feed must reach to serve all its watchers.
func (f *Feed) MinIndex() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return max(f.index, f.wanted)
}

// Behind reports whether a watcher waits for a higher index than was published.
func (f *Feed) Behind() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.wanted > f.index
}

// Do runs work. An error or a panic ends the feed.
func (f *Feed) Do(work func() error) {
	if err := f.hub.guarded(work); err != nil {
		f.End(err)
	}
}

// Go is Do on a goroutine for which Hub.Close waits.
func (f *Feed) Go(work func() error) { f.hub.spawn(func() { f.Do(work) }) }

// Round holds back the signals of some feeds, so that the events of a connection leave in one
// write. The zero value is empty.
type Round struct{ due []*Watcher }

// Flush signals the watchers of all that was published, and empties the round.
func (r *Round) Flush() {
	for _, w := range r.due {
		w.signal()
	}
	clear(r.due)
	r.due = r.due[:0]
}

func (r *Round) add(w *Watcher) {
	if r.due = append(r.due, w); w.mark != nil {
		w.mark()
	}
}

// Publish records the result at an index, of which the source keeps a copy. A lower index than the
// last one is ignored. The error is that of a memory limit.
func (f *Feed) Publish(r *Round, result *protocol.ScreenResult, index uint64) error {
	p := f.pageOf(result)
	p.copies = 2 // decoded, and the message from which its texts borrow
	return f.publish(r, p, index)
}

func (f *Feed) pageOf(result *protocol.ScreenResult) *page {
	var previous []*Row
	if f.mu.Lock(); f.page != nil {
		previous = f.page.rows
	}
	f.mu.Unlock()
	return f.plan.pageOf(result, previous, nil)
}

func (f *Feed) publish(r *Round, next *page, index uint64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hub.updates.Add(1); f.err != nil || index < f.index {
		return nil
	}
	next.stale = f.stale
	if f.page.equal(next) {
		f.confirmLocked(r, index)
		return nil
	}
	if len(f.watchers) > 1 {
		next.copies++
	}
	own, whole := next.use(1)
	// A running feed is not ended for the small changes in size that most updates bring.
	full := f.hub.room(own)
	f.hub.count(own)
	if next.refs = 1; f.page == nil || whole > 2*f.admitted {
		if f.admitted = whole; full != nil {
			f.release(next)
			return full
		}
	}
	f.replace(r, next, full != nil)
	f.index = index
	return nil
}

// SetStaleness sets the state of the current page and of later ones. If the state differs, watchers
// get an event without changes.
func (f *Feed) SetStaleness(r *Round, s protocol.Staleness) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil || s == stalenessOf(f.stale) {
		return
	}
	if f.stale != nil {
		f.stale = nil
		f.hub.staleFeeds.Add(-1)
	}
	if s.IsStale() {
		f.stale = new(s)
		f.hub.staleFeeds.Add(1)
	}
	if old := f.page; old != nil {
		next := &page{Counts: old.Counts, layout: old.layout, rows: old.rows, stale: f.stale, copies: old.copies}
		f.retain(next)
		f.replace(r, next, false)
	}
}

func stalenessOf(s *protocol.Staleness) protocol.Staleness {
	if s == nil {
		return protocol.Staleness{}
	}
	return *s
}

// replace makes next the current page. Over the memory limit, watchers that are two or more pages
// behind give up their page, and will get a whole one.
func (f *Feed) replace(r *Round, next *page, crowded bool) {
	previous := f.page
	if f.page, f.change, f.whole, f.silent = next, nil, nil, 0; previous != nil {
		if next.number = previous.number + 1; len(f.watchers) > 1 {
			f.change = f.eventFrom(previous)
		}
	}
	f.release(previous)
	for _, w := range f.watchers {
		if crowded && w.page != previous {
			f.release(w.page)
			w.page = nil
		}
		r.add(w)
	}
}

// eventFrom returns the event that leads from a page, or from none, to the current one; f.mu is
// held.
func (f *Feed) eventFrom(old *page) *Event {
	if old != nil && !old.sameFrame(f.page) {
		old = nil
	}
	for _, known := range [...]*Event{f.change, f.whole} {
		if known != nil && known.old == old {
			return known
		}
	}
	e := &Event{old: old, page: f.page}
	if old == nil {
		e.heartbeat = uint32(max(f.hub.o.Heartbeat.Milliseconds(), 1))
	}
	if len(f.watchers) > 1 {
		if e.shared = new([formats]encoding); old == nil {
			f.whole = e
		}
	}
	return e
}

// Confirm records that the current page is still the result at an index.
func (f *Feed) Confirm(r *Round, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.confirmLocked(r, index)
}

// confirmLocked wakes only the watchers that wait for an index.
func (f *Feed) confirmLocked(r *Round, index uint64) {
	waiting := f.wanted > f.index
	if f.index = max(f.index, index); !waiting {
		return
	}
	for _, w := range f.watchers {
		if !w.started {
			r.add(w)
		}
	}
}

// sweep makes a heartbeat due if the feed has been silent for long. That does not depend on the
// source, which may be slow or failing over.
func (f *Feed) sweep(r *Round) {
	f.mu.Lock()
	f.silent++
	due := f.silent >= sweeps && f.page != nil
	if f.mu.Unlock(); !due {
		return
	}
	f.follower.CatchUp(r)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.beats, f.silent = f.beats+1, 0
	for _, w := range f.watchers {
		r.add(w)
	}
}

// End stops the feed. Watchers get the current page first, and then the error.
func (f *Feed) End(err error) {
	f.hub.mu.Lock()
	defer f.hub.mu.Unlock()
	f.hub.forget(f, err)
}

func (f *Feed) fail(err error) {
	var r Round
	defer r.Flush()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err = err
	f.hub.count(-f.memoBytes)
	if f.stale != nil {
		f.hub.staleFeeds.Add(-1)
	}
	if f.release(f.page); len(f.watchers) == 0 { // its plan may refer to the feed for a while
		f.page, f.change, f.whole = nil, nil, nil
	}
	for _, w := range f.watchers {
		r.add(w)
	}
}

func (f *Feed) add(w *Watcher) {
	f.mu.Lock()
	defer f.mu.Unlock()
	w.feed, w.place = f, len(f.watchers)
	f.watchers, f.wanted = append(f.watchers, w), max(f.wanted, w.minIndex)
}

func (f *Feed) remove(w *Watcher) (removed, last bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if removed = !w.closed; removed {
		end := len(f.watchers) - 1
		f.watchers[end].place, f.watchers[w.place] = w.place, f.watchers[end]
		f.watchers[end], f.watchers = nil, f.watchers[:end]
		f.release(w.page)
		w.page, w.closed = nil, true
	}
	return removed, len(f.watchers) == 0
}

// retain adds a reference to a page, whose memory counts while it has any; f.mu is held.
func (f *Feed) retain(p *page) {
	if p.refs++; p.refs == 1 {
		own, _ := p.use(1)
		f.hub.count(own)
	}
}

// release undoes retain; p may be nil.
func (f *Feed) release(p *page) {
	if p == nil {
		return
	}
	if p.refs--; p.refs == 0 {
		own, _ := p.use(-1)
		f.hub.count(-own)
	}
}

// bytes returns the memory of the feed without its pages.
func (f *Feed) bytes() int {
	return feedBytes + queryFactor*len(f.key.query) + listedBytes*len(listOf(f.query))
}
