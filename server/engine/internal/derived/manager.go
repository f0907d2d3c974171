package derived

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/singleflight"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

const (
	// minIndexMembers is the least number of members for which a topic gets sorted indexes and
	// as-of views; fewer are ranked as fast.
	minIndexMembers = 64
	// smallIndex is the maximum number of members for which each query that needs a sorted index
	// builds it itself, without waiting for another one that does so already; smallAsOf is the
	// greatest number of series for an as-of view.
	smallIndex = 1024
	smallAsOf  = 128
	// asOfShare: an as-of view of a table is built for a topic that has at least one in asOfShare
	// of the table's series.
	asOfShare = 4
	// askedSlots is how many sorted indexes and as-of views are remembered as asked for before they
	// exist.
	askedSlots = 4096
)

type (
	sortedIndexes = derivedSet[indexKey, *sortedIndex]
	asOfViews     = derivedSet[asOfKey, *AsOfView]
)

// Manager decides which views to build, builds them, and keeps them within their limit.
type Manager struct {
	Evaluate Evaluator // must be set before a formula view is asked for
	// Holds counts the holders of roots. Their queries cannot restart on a newer one.
	Holds atomic.Int32

	limits        Limits
	current       *atomic.Pointer[Root]
	settle        func() // has the owner call adopt, now or after the write under way
	pager         *series.Pager
	shapes        *series.Shapes
	sessions      sync.Pool                // for building in the background
	moved         atomic.Pointer[movement] // the newest, or nil
	moving        []rank.Moved             // working memory of the writer
	least         int                      // members of a topic that has them; 0 = every topic has them, from the first time on
	formulaBuilds sync.Map                 // of *formulaBuild
	flights       singleflight.Group
	asked         [askedSlots]atomic.Uint64 // hashes of what was asked for and does not exist yet
	missed        missedRanks
	missedAsOf    missedAsOf
	cachingRows   atomic.Bool // a RowCache is being built, or waits to be adopted
	built         atomic.Uint64
	waiting       atomic.Int32 // what was built and is in no root yet

	mu      sync.Mutex
	offered []builtView
	hand    int // where eviction goes on; Apply's
}

// builtView is an as-of view, a sorted index, a rankColumn or a RowCache that was built at a
// moment.
type builtView struct {
	at      TableRef // what it is of; of an as-of view only the moment
	ranks   *rankColumn
	rows    *RowCache
	asOf    *AsOfView
	index   *sortedIndex
	asOfKey *asOfKey // of the as-of view that a sorted index is of, if it is of one
}

// Limits bounds the memory of all views of a root.
type Limits struct{ MinBytes, BytesPerSubject, MaxBytes int }

// Bytes returns the limit for a number of subjects.
func (l Limits) Bytes(subjects int) int {
	return min(max(l.MinBytes, l.BytesPerSubject*subjects), l.MaxBytes)
}

// NewManager returns a manager for the roots that are published in current. It calls settle
// whenever a built view is pending.
func NewManager(limits Limits, current *atomic.Pointer[Root], settle func(), pager *series.Pager, shapes *series.Shapes) *Manager {
	d := &Manager{limits: limits, current: current, settle: settle, pager: pager, shapes: shapes, least: minIndexMembers}
	d.sessions.New = func() any { return new(Session) }
	return d
}

// BuildEagerly makes the first query that could use a view build it. It is for tests.
func (m *Manager) BuildEagerly() { m.least = 0 }

// Pending reports whether built views wait to be adopted.
func (m *Manager) Pending() bool { return m.waiting.Load() > 0 }

// BuiltCount returns how many views have been built.
func (m *Manager) BuiltCount() uint64 { return m.built.Load() }

// Unmoved reports whether the ranks or cached rows that were just read for a list belong to rt.
func (m *Manager) Unmoved(list []uint32, rt *Root) bool {
	return m.moved.Load().spares(list, rt)
}

// Limit returns how many bytes all derived views for so many subjects may take; 0 = there are none.
func (m *Manager) Limit(subjects uint32) int { return m.limits.Bytes(int(subjects)) }

const hashPrime = 0x9e3779b97f4a7c15

// hash identifies a sorted index among those that were asked for.
func (i *indexKey) hash() uint64 {
	h := xxhash.Sum64String(i.Topic) + uint64(i.slot)<<32 + uint64(i.column+1)
	if i.Kind != "" {
		h ^= xxhash.Sum64String(i.Kind)*31 + xxhash.Sum64String(i.Keyword)*37
		if i.Exact {
			h = ^h
		}
	}
	return h * hashPrime
}

func (a *asOfKey) hash() uint64 {
	h := uint64(a.slot + 1)
	if a.computed {
		h = ^h + uint64(a.moment.Day())
	}
	for _, part := range [...]uint64{uint64(a.limits.From), uint64(a.limits.To), uint64(a.limits.Known), uint64(a.count)} {
		h = (h ^ part) * hashPrime
		h ^= h >> 29
	}
	for _, t := range a.types[:a.count] {
		h = (h ^ uint64(t)) * hashPrime
	}
	return h
}

// wanted reports whether a view that does not exist is worth building: it is asked for again, has
// enough members, and fits.
func (m *Manager) wanted(rt *Root, hash uint64, members, bytes int, sc *Session) bool {
	if members < m.least || bytes > m.Limit(rt.SubjectLimit()) {
		return false
	}
	if m.least == 0 {
		return true
	}
	hash = max(hash, 1)
	if m.asked[hash>>32%askedSlots].Load() == hash {
		return true
	}
	sc.firstUses = append(sc.firstUses, hash)
	return false
}

// EndAttempt records the views that a query was the first to ask for, if the query has succeeded.
// An attempt that gives up and is repeated must not count as two uses.
func (m *Manager) EndAttempt(sc *Session, succeeded bool) {
	if succeeded {
		for _, hash := range sc.firstUses {
			m.asked[hash>>32%askedSlots].Store(hash)
		}
	}
	sc.firstUses = sc.firstUses[:0]
}

// Index returns the sorted index that a plan of a set takes its page from: one of an as-of
// view's, or of the newest reports where in is nil. nil = rank the members.
//
// Where there is none and one is worth its cost it is built, once for all queries that wait for it.
// A query that must not wait gets series.ErrNotResident, and one that has waited for an index of
// another moment series.ErrMoved, or nil while any root is held. The same holds for AsOfView.
func (m *Manager) Index(at TableRef, in *AsOfView, of *model.Selection, column int, sc *Session) (*sortedIndex, error) {
	key, size := indexKey{SubjectSet: of.Set, slot: at.Slot, column: column}, len(of.Numbers)
	have := at.Root.indexes
	if in != nil {
		have = in.indexes
	}
	if o := have.find(&key); o != nil {
		o.use.mark()
		at.Root.Switches().NoteUse(caches.SortedIndexes)
		return o, nil
	}
	if sc.Waited || !at.Root.Switches().On(caches.SortedIndexes) {
		return nil, nil
	}
	hash := key.hash()
	if in != nil {
		hash ^= in.key.hash()
	}
	switch {
	case !m.wanted(at.Root, hash, size, indexBytes(size), sc):
		return nil, nil
	case size <= smallIndex:
		return m.buildIndex(at, in, key, sc)
	case sc.Reader.MemoryOnly:
		return nil, series.ErrNotResident
	}
	return m.awaitIndex(at, in, key, sc)
}

// awaitIndex builds a sorted index, or waits for the query that builds it.
func (m *Manager) awaitIndex(at TableRef, in *AsOfView, key indexKey, sc *Session) (*sortedIndex, error) {
	name := fmt.Sprintf("%d %#v", at.Root.Epoch(), key)
	if in != nil {
		name += fmt.Sprintf(" %+v", in.key)
	}
	made, err := m.shared(name, at.Root, sc, func() (builtView, error) {
		now := m.current.Load()
		have := now.indexes
		if in != nil {
			have = nil
			if p := now.asOfViews.find(&in.key); p != nil {
				have = p.indexes
			}
		}
		if o := have.find(&key); o != nil && now.Epoch() == at.Root.Epoch() {
			return builtView{at: TableRef{Root: now}, index: o}, nil // built since it was looked for
		}
		o, err := m.buildIndex(at, in, key, sc)
		return builtView{at: at, index: o}, err
	})
	return made.index, err
}

// shared builds a view at a moment, once for all queries that need it, or waits for the query that
// builds it.
func (m *Manager) shared(name string, rt *Root, sc *Session, build func() (builtView, error)) (builtView, error) {
	sc.Waited = true // whatever comes of it, this query does not wait again
	own := false
	made, err, _ := m.flights.Do(name, func() (any, error) {
		own = true
		return build()
	})
	switch o := made.(builtView); {
	case err == nil && o.at.Root.Draft() == rt.Draft():
		return o, nil
	case m.Holds.Load() > 0 && (err == nil || !own): // the view or the error is of another root
		return builtView{}, nil
	case err != nil:
		return builtView{}, err
	}
	return builtView{}, series.ErrMoved
}

// buildIndex builds a sorted index at a moment and offers it to later queries.
func (m *Manager) buildIndex(at TableRef, in *AsOfView, key indexKey, sc *Session) (*sortedIndex, error) {
	topic, err := at.Root.Topic(key.Topic)
	if err != nil {
		return nil, err
	}
	key.Topic, key.Kind, key.Keyword = strings.Clone(key.Topic), strings.Clone(key.Kind), strings.Clone(key.Keyword)
	of := builtView{at: at, index: newSortedIndex(key, at.Root.Matching(&key.SubjectSet, topic, &sc.Resolver), key.columnKeys(at.Table))}
	if in != nil {
		of.asOfKey = &in.key
	}
	m.offer(of)
	return of.index, nil
}

// ViewBytes returns the memory that derived views take.
func (r *Root) ViewBytes() int {
	return r.indexes.bytes() + r.asOfViews.bytes() + r.ranks.bytes() + r.rows.bytes()
}

// asOf returns an as-of view for a query, or nil if there is none.
func (r *Root) asOf(key *asOfKey) *AsOfView {
	in := r.asOfViews.find(key)
	if in != nil {
		in.use.mark()
		r.Switches().NoteUse(key.cache())
	}
	return in
}

// cache returns the kind of view that has this key.
func (a *asOfKey) cache() caches.Set {
	if a.computed {
		return caches.FormulaViews
	}
	return caches.AsOfViews
}

// AsOf returns the as-of view that shows the reports which count; nil = look into the series.
// size is of how many subjects the reports are asked; 0 = too few to build a view for them.
func (m *Manager) AsOf(at TableRef, f *series.Filter, dates *model.DateRange, size int, sc *Session) (*AsOfView, error) {
	key, ok := newAsOfKey(at.Slot, &f.TypeChoice, asof.LimitsOf(f, dates))
	if !ok || !at.Root.Switches().On(caches.AsOfViews) {
		return nil, nil
	}
	if in := at.Root.asOf(&key); in != nil {
		return in, nil
	}
	subjects := at.Table.SeriesCount()
	switch {
	case sc.Waited || size*asOfShare < subjects || !m.wanted(at.Root, key.hash(), size, at.Table.ColumnBytes(), sc):
		return nil, nil
	case subjects <= smallAsOf:
		return m.buildAsOf(at.Root, key, sc)
	case sc.Reader.MemoryOnly:
		return nil, series.ErrNotResident
	}
	return m.awaitAsOf(at.Root, key, sc)
}

// awaitAsOf builds an as-of view, or waits for the query that builds it.
func (m *Manager) awaitAsOf(rt *Root, key asOfKey, sc *Session) (*AsOfView, error) {
	made, err := m.shared(fmt.Sprintf("%d %+v", rt.Epoch(), key), rt, sc, func() (builtView, error) {
		if now := m.current.Load(); now.Epoch() == rt.Epoch() {
			if p := now.asOfViews.find(&key); p != nil {
				return builtView{at: TableRef{Root: now}, asOf: p}, nil // built since it was looked for
			}
		}
		p, err := m.buildAsOf(rt, key, sc)
		return builtView{at: TableRef{Root: rt}, asOf: p}, err
	})
	return made.asOf, err
}

// buildAsOf builds an as-of view at a moment and offers it to later queries.
func (m *Manager) buildAsOf(rt *Root, key asOfKey, sc *Session) (*AsOfView, error) {
	p, err := newAsOfView(rt, key, m.shapes, sc)
	if err == nil {
		m.offer(builtView{at: TableRef{Root: rt}, asOf: p})
	}
	return p, err
}

func (m *Manager) offer(o builtView) {
	m.built.Add(1)
	m.mu.Lock()
	m.offered = append(m.offered, o)
	m.mu.Unlock()
	m.waiting.Add(1)
	m.settle()
}
