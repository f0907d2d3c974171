package derived

import (
	"cmp"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// rankColumn has the rank of each subject of a table by one column: ties are settled, and subjects
// without a value come last. A list is ranked by these numbers alone. Only the rows of its page are
// read, and those of a table with many indicators are far apart.
//
// It is of the newest root. Apply moves the subjects that it changes in place, before it publishes
// the root that has the change. Queries of the roots before may see that too, and find out by
// movement. A new rankColumn is built when enough lists would have used a better one (missedRanks).
type rankColumn struct {
	use     usage
	settled atomic.Uint32 // lists in which subjects had to be compared, by missSample
	key     rankKey
	ranks   rank.Ranks // two cache lines in all
}

// rankKey identifies a rankColumn among those of a root.
type rankKey struct {
	slot   int
	column int // or DateColumn
	// direction is Ascending, which serves both, or Descending where subjects have equal values:
	// these are in the same order either way.
	direction rank.Direction
}

// rankColumns is the rank columns of a root. find looks into a table: a list by any
// of 200 indicators waited for five cache lines of a map, one after the other, and waits for two
// here.
type rankColumns struct {
	*derivedSet[rankKey, *rankColumn]
	slots [][][2]*rankColumn // by slot, column from DateColumn on, and direction
}

func newRankColumns(set *derivedSet[rankKey, *rankColumn]) rankColumns {
	r := rankColumns{derivedSet: set}
	for _, c := range set.all() {
		for len(r.slots) <= c.key.slot {
			r.slots = append(r.slots, nil)
		}
		columns, at := &r.slots[c.key.slot], c.key.column-model.DateColumn
		for len(*columns) <= at {
			*columns = append(*columns, [2]*rankColumn{})
		}
		(*columns)[at][c.key.turned()] = c
	}
	return r
}

// turned returns 1 for the direction that is rare.
func (r *rankKey) turned() int {
	if r.direction == rank.Descending {
		return 1
	}
	return 0
}

func (r *rankColumns) find(key *rankKey) *rankColumn {
	if key.slot >= len(r.slots) {
		return nil
	}
	columns, at := r.slots[key.slot], uint(key.column-model.DateColumn)
	if at >= uint(len(columns)) {
		return nil
	}
	return columns[at][key.turned()]
}

func (r *rankColumns) put(c *rankColumn) rankColumns { return newRankColumns(r.derivedSet.put(c)) }

// without returns all but those for whose keys drop returns true.
func (r *rankColumns) without(drop func(rankKey) bool) rankColumns {
	return newRankColumns(newDerivedSet(keep(r.all(), func(c *rankColumn) bool { return !drop(c.key) })))
}

func (r *rankColumns) pass(i int) (next rankColumns, stays bool) {
	set, stays := r.derivedSet.pass(i)
	if stays {
		return *r, true
	}
	return newRankColumns(set), false
}

func (r *rankColumn) name() rankKey { return r.key }

func (r *rankColumn) usage() *usage { return &r.use }

func (r *rankColumn) bytes() int {
	return int(unsafe.Sizeof(*r)-unsafe.Sizeof(r.ranks)) + r.ranks.Bytes()
}

// ranksOf ranks all subjects of a table at a moment.
func ranksOf(at TableRef, key rankKey, sc *Session) *rank.Ranks {
	sc.Items = at.Table.AppendSortKeys(sc.Items[:0], at.Root.AllSubjects(), key.column, key.direction)
	return rank.NewRanks(sc.Sorter.Sort(sc.Items), int(at.Root.SubjectLimit()))
}

// newRankColumn ranks all subjects of a table at a moment, so that lists in a direction can be
// ranked.
func newRankColumn(at TableRef, key rankKey, sc *Session) *rankColumn {
	asked := key.direction
	key.direction = rank.Ascending
	r := &rankColumn{key: key, ranks: *ranksOf(at, key, sc)}
	if asked == rank.Descending && r.ranks.Ties() {
		r.key.direction = asked
		r.ranks = *ranksOf(at, r.key, sc)
	}
	r.use.mark()
	return r
}

// moveIn gives a subject its new ranks in those columns of a table in which its sort key differs
// between two reports. One that came to exist since the ranks were built has none. moved is working
// memory.
func moveIn(columns []*rankColumn, slot int, number uint32, from, to model.LatestRow, moved []rank.Moved) []rank.Moved {
	moved = moved[:0]
	prefetch.Lines(columns, 2)
	from.Prefetch()
	for _, r := range columns {
		if r.key.slot != slot {
			continue
		}
		was, had := from.Key(r.key.column)
		if is, has := to.Key(r.key.column); was != is || had != has {
			moved = append(moved, rank.Moved{Ranks: &r.ranks, Key: r.key.direction.Of(is), Reported: has})
		}
	}
	rank.Move(number, moved)
	return moved
}

// page returns the page of a list, and of how many subjects. ok is false if the ranks do not
// decide it, or are of a later moment.
func (r *rankColumn) page(d *Manager, p *listRanking, sc *Session) (numbers []uint32, n int, ok bool) {
	if p.Table.Distant() {
		r.ranks.Prefetch(p.numbers)
	}
	sc.Page = slices.Grow(sc.Page[:0], rank.MaxList)
	numbers, n, ok = sc.Sorter.ByRank(sc.Page, p.numbers, &r.ranks, p.Direction != r.key.direction, p.Page, p.compare)
	return numbers, n, ok && d.Unmoved(p.numbers, p.Root)
}

// prefetch asks memory for what a list reads of a column besides its ranks, which lies in two cache
// lines. r may be nil.
func (r *rankColumn) prefetch() {
	prefetch.Indexed(unsafe.Pointer(r), 8*model.LineWords, []uint32{0, 1})
}

// compare compares two subjects in the order of the page, which is ranked by a value or by report
// date.
func (l *listRanking) compare(a, b uint32) int {
	if x, y := l.sortKey(a), l.sortKey(b); x != y {
		return cmp.Compare(l.Direction.Of(x), l.Direction.Of(y))
	}
	return rank.CompareKeys(l.Root.KeyToCompare(a), l.Root.KeyToCompare(b))
}

// sortKey returns the ascending sort key of a subject that has a report in the newest table.
func (l *listRanking) sortKey(number uint32) uint64 {
	key, _ := columnKeys{l.Table, l.Column}.key(number)
	return key
}

// moveRanks brings the rank columns up to next.
//
// Before, each change made ranks unknown. While 1,000 reports a second were written, those of 50 of
// 5,000 subjects then held for some hundredths of a second, and lists by any of 200 indicators were
// all ranked by values.
func (m *Manager) moveRanks(base, next *Root, c *Change) {
	columns := next.ranks.all()
	if len(columns) == 0 {
		return
	}
	for slot, written := range c.Written {
		if slot >= base.Slots() {
			continue // of a table that this draft has made there are no ranks
		}
		for _, n := range written {
			from, to := base.Table(slot).Latest(n), next.Table(slot).Latest(n)
			m.moving = moveIn(columns, slot, n, from, to, m.moving)
		}
	}
	clear(m.moving[:cap(m.moving)]) // columns that are dropped are to be freed
}

const (
	// leastRanked is the least number of subjects of a list that is ranked by ranks: most rows of a
	// shorter one are on its page, and sorting it costs little.
	leastRanked = 16
	// A rankColumn is built once one in missShare of the table's subjects, and leastMissed at
	// least, is the number of lists that were ranked without one: by then they have lost what
	// building it costs.
	missShare   = 24
	leastMissed = 64
	// changeShare: if more than one in changeShare of the subjects change meanwhile, the count
	// begins anew. Two subjects with the same rank would soon be on too many lists.
	changeShare = 4
	// missSample: one in so many lists is counted, since all event loops write to the same place.
	missSample   = 8
	settledShare = 4
	// pooledRanks is the greatest number of subjects that are ranked in pooled working memory,
	// which would keep the size of larger ones.
	pooledRanks = 1 << 16
)

// PageByRanks returns the page of a short list, and how many of its subjects have a report; ok is
// also false if no ranks decide the page. in is the view whose table is ranked, or nil.
func (m *Manager) PageByRanks(at TableRef, in *AsOfView, order *Order, list []uint32, sc *Session) (numbers []uint32, n int, ok bool) {
	p := &listRanking{at, *order, list}
	if len(p.numbers) < min(leastRanked, m.least) || len(p.numbers) > rank.MaxList {
		return nil, 0, false
	}
	ranks := &p.Root.ranks
	if in != nil {
		if ranks = &in.ranks; in.formulas == nil {
			return nil, 0, false
		}
	}
	key := rankKey{p.Slot, p.Column, rank.Ascending}
	c := ranks.find(&key)
	if p.Direction == rank.Descending && (c == nil || c.ranks.Ties()) {
		key.direction = rank.Descending
		c = ranks.find(&key)
	}
	if c != nil {
		c.use.mark()
		at.Root.Switches().NoteUse(caches.RankColumns)
		if numbers, n, ok = c.page(m, p, sc); ok {
			if sc.Sorter.Settled() {
				m.wantNewRanks(p.TableRef, c, key, sc)
			}
			return numbers, n, true
		}
	}
	key.direction = p.Direction
	if c = m.wantRanks(p.TableRef, key, sc); c == nil {
		return nil, 0, false
	}
	numbers, n, ok = c.page(m, p, sc)
	m.offer(builtView{at: p.TableRef, ranks: c}) // from now on Apply may move subjects
	return numbers, n, ok
}

// wantRanks notes that a list is ranked without a rankColumn, and calls buildRanks if that is worth
// it.
func (m *Manager) wantRanks(at TableRef, key rankKey, sc *Session) *rankColumn {
	if m.least > 0 && !m.missed.enough(&key, at, sc) {
		return nil
	}
	return m.buildRanks(at, key, sc)
}

// wantNewRanks notes that a list was ranked by c, but slowly: since c was built, subjects have got
// the rank of another. Such a list loses less than one that is ranked by values, and one in
// settledShare counts.
//
// The count goes on however many subjects change meanwhile, since new ranks are spread over the
// values as they are now. Each column of a wide table is asked for rarely: a count that began anew,
// as that of missedRanks does, might never be reached.
func (m *Manager) wantNewRanks(at TableRef, c *rankColumn, key rankKey, sc *Session) {
	if m.least > 0 {
		if sc.settled++; sc.settled%missSample != 0 || c.settled.Add(1)%(settledShare*worthRanks(at)/missSample) != 0 {
			return
		}
	}
	if c = m.buildRanks(at, key, sc); c != nil {
		m.offer(builtView{at: at, ranks: c})
	}
}

// worthRanks returns how many lists that are ranked by values lose what a rankColumn costs to
// build.
func worthRanks(at TableRef) uint32 { return max(leastMissed, at.Root.SubjectLimit()/missShare) }

// buildRanks builds a rankColumn where there is room for one: of a small table at once, for the
// caller to offer, and of a large one in the background.
func (m *Manager) buildRanks(at TableRef, key rankKey, sc *Session) *rankColumn {
	switch subjects := int(at.Root.SubjectLimit()); {
	case !at.Root.Switches().On(caches.RankColumns):
	case 4*subjects > m.Limit(at.Root.SubjectLimit()):
	case subjects <= smallIndex:
		return newRankColumn(at, key, sc)
	default:
		go m.rankAside(at, key)
	}
	return nil
}

// rankAside builds a rankColumn for later queries.
func (m *Manager) rankAside(at TableRef, key rankKey) {
	sc := new(Session)
	if at.Root.SubjectLimit() <= pooledRanks {
		sc = m.sessions.Get().(*Session)
		defer m.sessions.Put(sc)
	}
	m.offer(builtView{at: at, ranks: newRankColumn(at, key, sc)})
}

// missedRanks counts, by the hash of a rankKey, the lists that were ranked without a rankColumn.
// The bits above the count say how many changes the table had seen when it began.
type missedRanks [askedSlots]atomic.Uint64

const missedMask = 1<<24 - 1 // the count

// enough counts a list, and reports whether it is the one for which the rankColumn is to be built.
func (m *missedRanks) enough(key *rankKey, at TableRef, sc *Session) bool {
	if sc.unranked++; sc.unranked%missSample != 0 {
		return false
	}
	hash := (uint64(key.slot)<<32 + uint64(key.column)) * hashPrime
	place, subjects := &m[hash>>32%askedSlots], uint64(at.Root.SubjectLimit())
	was, now := place.Load(), at.Table.Changes()*(missedMask+1)
	next := was + missSample
	if now-was&^missedMask > subjects/changeShare*(missedMask+1) {
		next = now + missSample
	}
	enough := next&missedMask >= uint64(worthRanks(at))
	if enough {
		next = now
	}
	return place.CompareAndSwap(was, next) && enough
}

// listRanking is a list of subjects to rank by a latest value.
type listRanking struct {
	TableRef
	Order
	numbers []uint32
}
