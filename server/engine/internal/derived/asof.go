package derived

import (
	"math"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// AsOfView is a table as a query about the past sees it: for each subject the newest report that
// passes a filter within a range of dates. It lies in chunks like those of the newest reports, so
// that the code which ranks these ranks an as-of view as quickly. It belongs to one root, and Apply
// keeps it up to date as it does sorted indexes.
type AsOfView struct {
	key     asOfKey
	Table   *model.Table
	indexes *sortedIndexes // of its reports
	use     *usage         // shared with the as-of views before and after
	unasked int            // changes since a query used the view last; only Apply reads and writes it

	// Of a formula view (formulas.go).
	formulas *viewFormulas
	ranks    rankColumns
	idle     int // like unasked, which in a formula view does not count ticks
}

// asOfTypes is the maximum number of report types that an as-of view may be restricted to.
const asOfTypes = protocol.MaxReportTypes

// asOfKey identifies an as-of view. Its limits are narrowed to the dates that the table has, so
// that all times between two of these share one view.
type asOfKey struct {
	slot   int
	limits asof.Limits
	types  [asOfTypes]uint32
	// count is the number of types, or 0 for all types.
	count  int
	ranked bool
	formulaKey
}

func (a *AsOfView) name() asOfKey { return a.key }

func (a *AsOfView) usage() *usage { return a.use }

func (a *AsOfView) bytes() int { return a.Table.ColumnBytes() + a.indexes.bytes() + a.ranks.bytes() }

// typeChoice returns the report types of a key. The result borrows from the key.
func (a *asOfKey) typeChoice() series.TypeChoice {
	t := series.TypeChoice{Ranked: a.ranked}
	if a.count > 0 {
		t.Types = a.types[:a.count]
	}
	return t
}

// filter returns the filter of a key. The result borrows from the key.
func (a *asOfKey) filter() series.Filter {
	return series.Filter{TypeChoice: a.typeChoice(), Knowledge: a.limits.Knowledge}
}

// newAsOfKey returns the key of the as-of view that shows which reports count, unless there are too
// many report types.
func newAsOfKey(slot int, types *series.TypeChoice, limits asof.Limits) (k asOfKey, ok bool) {
	if len(types.Types) > asOfTypes {
		return k, false
	}
	k = asOfKey{slot: slot, limits: limits, ranked: types.Ranked}
	k.count = copy(k.types[:], types.Types)
	return k, true
}

// newAsOfView builds an as-of view of all subjects of a table.
func newAsOfView(rt *Root, key asOfKey, all *series.Shapes, sc *Session) (*AsOfView, error) {
	base := rt.Table(key.slot)
	to := model.NewTableBuilder(&model.Table{}, all)
	to.Reserve(base.ChunkCount())
	p := &AsOfView{key: key, Table: to.Table(), use: new(usage)}
	f, guess := key.filter(), series.NoHint
	for i := range base.ChunkCount() {
		if base.Chunk(i) == nil {
			continue
		}
		for row := range model.ChunkRows {
			s, err := rt.OpenSeries(&sc.Reader, key.slot, uint32(i)<<model.ChunkBits|uint32(row))
			if err != nil {
				return nil, err
			}
			if !s.Exists() {
				continue
			}
			guess = s.SearchNear(key.limits.To, guess)
			if at := s.NewestFrom(guess, &f, key.limits.From); at >= 0 {
				to.Project(uint32(i)<<model.ChunkBits|uint32(row), s, at)
			}
			s.Release()
		}
	}
	p.use.mark()
	return p, sc.Reader.Err()
}

// advance returns the as-of view at a later moment, at which only the changed subjects may differ,
// and those of them that do. It returns p where nothing in it changes, and nil where it is not
// worth keeping up to date or it would have to read the store.
func (a *AsOfView) advance(to *Root, changed []uint32, reader *series.Reader, all *series.Shapes) (_ *AsOfView, moved []uint32) {
	memoryOnly := reader.MemoryOnly
	reader.MemoryOnly = true // the store does not have the write yet
	defer func() {
		reader.MemoryOnly = memoryOnly
		reader.Reset() // an error drops only this view
	}()
	next := *a
	var t *model.TableBuilder
	f := a.key.filter()
	for _, n := range changed {
		resident, exists := to.Table(a.key.slot).Resident(n)
		if exists && resident == nil {
			return nil, nil
		}
		s, at := reader.Open(resident), -1
		if exists {
			at = s.Newest(&f, a.key.limits.From, a.key.limits.To)
		}
		if a.shows(n, s, at) {
			continue
		}
		if len(moved) == 0 {
			t = model.NewTableBuilder(a.Table, all)
			next.Table = t.Table()
		}
		moved = append(moved, n)
		t.Project(n, s, at)
	}
	if reader.Err() != nil {
		return nil, nil
	}
	if len(moved) == 0 {
		return a, nil
	}
	if a.use.take(markForApply) {
		next.unasked = 0
	}
	if next.unasked += len(moved); next.unasked > maxUnaskedChanges(to.Table(a.key.slot).SeriesCount()) {
		return nil, nil
	}
	return &next, moved
}

// shows reports whether a subject is shown with report i of a series; i < 0 = with none.
func (a *AsOfView) shows(number uint32, s series.Cursor, i int) bool {
	c, row := a.Table.ChunkOf(number)
	if c == nil || c.Date(row) == series.NoDate || i < 0 {
		return i < 0 && (c == nil || c.Date(row) == series.NoDate)
	}
	if c.Summary(row).Newest != s.Report(i) {
		return false
	}
	for _, column := range c.Shape().Columns() {
		if math.Float64bits(c.Value(row, int(column))) != math.Float64bits(s.Value(i, int(column))) {
			return false
		}
	}
	return c.Shape().Covers(s.Shape())
}

const (
	// asOfLoss: lists get an as-of view once they have looked up so many times the subjects of the
	// table without it: by then they have lost what building it costs.
	asOfLoss = 8
	// evictingLoss is asOfLoss where others are evicted for it: if each list asks for another date
	// most are gone before they are of use.
	evictingLoss = 8 * asOfLoss
)

// missedAsOf counts, by the hash of an asOfKey, the subjects of lists that were ranked without the
// as-of view. The count is the lower half of a word, and the upper half is that of the hash.
type missedAsOf [askedSlots]atomic.Uint64

// enough counts a list of so many subjects, and reports whether it is the one that reaches a loss.
func (m *missedAsOf) enough(hash uint64, subjects, loss int) bool {
	place, of := &m[hash>>32%askedSlots], hash&^math.MaxUint32
	was, next := place.Load(), of
	if was&^math.MaxUint32 == of {
		next = was
	}
	next += missSample * uint64(subjects)
	enough := next&math.MaxUint32 >= uint64(loss)
	if enough {
		next = of
	}
	return place.CompareAndSwap(was, next) && enough
}

// AsOfForList is AsOfView for a list. Where there is none it is built once that is worth it: of
// a small table at once, and of a large one in the background.
func (m *Manager) AsOfForList(at TableRef, f *series.Filter, dates *model.DateRange, size int, sc *Session) (*AsOfView, error) {
	key, ok := newAsOfKey(at.Slot, &f.TypeChoice, asof.LimitsOf(f, dates))
	if !ok || !at.Root.Switches().On(caches.AsOfViews) {
		return nil, nil
	}
	if in := at.Root.asOf(&key); in != nil {
		return in, nil
	}
	switch {
	case !m.wantAsOf(at, &key, size, sc):
	case at.Table.SeriesCount() <= smallAsOf:
		return m.buildAsOf(at.Root, key, sc)
	default:
		go m.asOfAside(at.Root, key)
	}
	return nil, nil
}

// wantAsOf notes that a list is ranked without an as-of view, and reports whether to build it now.
func (m *Manager) wantAsOf(at TableRef, key *asOfKey, size int, sc *Session) bool {
	if sc.unseen++; at.Table.ColumnBytes() > m.Limit(at.Root.SubjectLimit()) || m.least > 0 && sc.unseen%missSample != 0 {
		return false
	}
	loss := asOfLoss * at.Table.SeriesCount()
	if at.Root.ViewBytes()+at.Table.ColumnBytes() > m.Limit(at.Root.SubjectLimit()) {
		loss = evictingLoss * at.Table.SeriesCount()
	}
	return m.least == 0 || m.missedAsOf.enough(key.hash(), size, loss)
}

// asOfAside builds an as-of view for later queries. It reads no series from the store: if one is
// not on the heap there is none, and lists are ranked as before.
func (m *Manager) asOfAside(rt *Root, key asOfKey) {
	sc := &Session{Reader: m.pager.NewReader()}
	sc.Reader.MemoryOnly = true
	defer sc.Reader.EndQuery()
	_, _ = m.buildAsOf(rt, key, sc)
}
