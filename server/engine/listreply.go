package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Lists answers protocol.ListRanking, which most requests are, for one event loop: from the bytes
// of the request to those of the reply. It makes the same plan as a query, and writes rows to the
// reply without a protocol.Result between.
type Lists struct {
	e     *Engine
	sc    *scratch
	asked protocol.ListRanking

	uncached int // pages that were read without a RowCache

	last    listView       // of the last request
	bytes   []byte         // its table and ids
	ids     []string       // among bytes
	catalog *model.Catalog // in which it was resolved; nil = it was not

	prepared listView // of the query that is executed
	leftOut  recentLeftOut

	// The answer, from Find to AppendTo.
	root    *derived.Root
	table   *model.Table
	view    *listView
	numbers []uint32
	with    protocol.With
	keys    []byte // of numbers, where they are encoded before the values
	cached  cachedPage
}

// listView is a resolved view.
type listView struct {
	slot     int
	name     string // of the first id
	columns  []int
	computed bool          // one of the columns is a formula
	shape    *series.Shape // of the chunk that was read last
	places   []int32       // of the columns in it
}

// NewLists returns what one event loop answers lists with.
func (e *Engine) NewLists() *Lists {
	sc := e.scratch.New().(*scratch)
	sc.Reader.MemoryOnly, sc.quick = true, true
	sc.Waited = true // Query decides which topics get an index
	return &Lists{e: e, sc: sc}
}

// Find ranks the list or topic of a Snapshot's payload. AppendTo must follow, which appends the
// response; applied is the index that it reflects. ok is false if the request has another form, is
// invalid, or needs more than ranks, the values of one date or a sorted index: the caller then uses
// Query.
func (l *Lists) Find(payload []byte) (applied uint64, ok bool) {
	q := &l.asked
	if !l.e.switches.On(caches.DirectPath) || !q.Read(payload) {
		return 0, false
	}
	rt := l.e.current()
	v := l.viewOf(rt, q.View)
	if v == nil {
		return 0, false
	}
	var p plan
	p.TableRef, p.first, p.more = derived.TableRef{Root: rt, Slot: v.slot, Table: rt.Table(v.slot)}, v.columns[0], q.With != 0
	p.named = max(len(q.Subjects), q.Numbers.Len())
	if p.Table.Unwritten() || rt.Partial(v.slot) || p.resolveOrder(&q.Ranking, v) != nil || p.byHead() {
		return 0, false
	}
	p.prefetchRankColumn(q)
	if !p.list(q, l.sc) {
		return 0, false
	}
	rt.DefaultTypes(v.slot, &p.filter.TypeChoice)
	if q.LeavesOut && !l.leftOut.apply(&p, l.e, q.Timestamp) {
		return 0, false
	}
	if (v.computed || rt.Catalog().IsFormula(v.slot, p.Column)) && p.findFormulas(&l.sc.formulas.Evaluation, v.columns) {
		return l.formulaPage(&p, v, q.Timestamp)
	}
	var in *derived.AsOfView
	if q.Timestamp.Given || p.filter.Ranked {
		if in, ok = p.seeAt(q.Timestamp); !ok {
			return 0, false
		}
	}
	return l.page(&p, v, in)
}

// prefetchRankColumn prefetches the header of the rank column that a list of a distant table is
// likely to use, so that it arrives while the subjects are resolved.
func (p *plan) prefetchRankColumn(q *protocol.ListRanking) {
	if !p.Table.Distant() || q.Topic != "" || q.Timestamp.Given {
		return
	}
	p.Root.PrefetchRanks(p.Slot, &p.Order)
}

// resolveOrder is resolvePage for a list, which is mostly ranked by the first id of its view.
func (p *plan) resolveOrder(k *protocol.Ranking, v *listView) error {
	if k.Field != v.name {
		return p.resolvePage(k, &noChange)
	}
	p.Column = v.columns[0]
	return p.resolveCut(k, &noChange)
}

// Execute is Find for a prepared query with a change.
func (l *Lists) Execute(p *Prepared, c *protocol.Change) (applied uint64, ok bool) {
	if !l.e.switches.On(caches.DirectPath) {
		return 0, false
	}
	rt, n := l.e.current(), p.names.Load()
	if p.list == nil || c.Timestamp.Given || n == nil || !n.hold(rt) || n.former || n.with != 0 || len(n.columns) > protocol.MaxPageColumns {
		return 0, false
	}
	q := plan{TableRef: derived.TableRef{Root: rt, Slot: n.slot, Table: rt.Table(n.slot)}, view: n.view}
	q.Numbers, q.Distinct, q.Sorted, q.kept, q.named = n.numbers, true, true, p, len(n.numbers)
	if q.Table.Unwritten() || rt.Partial(n.slot) || q.resolvePage(&p.list.Ranking, c) != nil || q.byHead() {
		return 0, false
	}
	l.prepared.columns, l.prepared.shape = n.columns, nil
	if rt.Catalog().HasFormulas(n.slot) && q.findFormulas(&l.sc.formulas.Evaluation, n.columns) {
		return l.formulaPage(&q, &l.prepared, protocol.Instant{})
	}
	var in *derived.AsOfView
	if q.filter.Ranked {
		if in, ok = q.seeAt(protocol.Instant{}); !ok {
			return 0, false
		}
	}
	return l.page(&q, &l.prepared, in)
}

// page finds the page of a plan, for AppendTo. in is the as-of view that the plan sees, if it sees
// one.
func (l *Lists) page(p *plan, v *listView, in *derived.AsOfView) (applied uint64, ok bool) {
	numbers, n, ok, err := p.quickPage(in, l.sc)
	if rows := len(numbers); !ok || err != nil || rows == 0 || rows > protocol.MaxPageRows || rows*len(v.columns) > l.e.maxValues {
		return 0, false
	}
	l.root, l.table, l.view, l.numbers, l.with = p.Root, p.Table, v, numbers, 0
	l.cached.from = l.e.derived.RowCache(p.TableRef, numbers, &l.uncached)
	if p.cuts(n) {
		l.with = protocol.WithMore
	}
	l.e.switches.NoteUse(caches.DirectPath)
	return p.Root.Applied(), true
}

// seeAt lets a plan see the newest reports of a time, in an as-of view unless they are those of
// now; ok is false where there is no such view.
func (p *plan) seeAt(timestamp protocol.Instant) (in *derived.AsOfView, ok bool) {
	if p.resolveDates(timestamp, &protocol.Range{}) != nil || p.Empty {
		return nil, false
	}
	if !p.Newest {
		in = p.Root.FindAsOf(p.Slot, &p.filter, &p.DateRange)
		p.see(in)
	}
	return in, p.Newest
}

// list resolves the subjects of a list, or a topic that has the members of today.
func (p *plan) list(q *protocol.ListRanking, sc *scratch) (ok bool) {
	if q.Topic != "" {
		p.Set.Topic = q.Topic
		p.resolveDay(sc.engine, q.Timestamp, protocol.Instant{})
		return !p.Past
	}
	if len(q.Numbers) == 0 {
		p.Numbers = p.Root.DropHidden(p.Root.FindAll(&sc.Resolver, q.Subjects))
		return !sc.takeFormer()
	}
	numbers, err := p.Root.FindNumbers(&sc.Resolver, q.Numbers)
	p.Numbers = p.Root.DropHidden(numbers)
	return err == nil
}

// viewOf resolves the View of a request. It returns nil unless each id names another indicator.
//
// Only the last view is remembered: to find one among a thousand took longer than to resolve it.
func (l *Lists) viewOf(rt *derived.Root, view []byte) *listView {
	v := &l.last
	if l.catalog == rt.Catalog() && string(l.bytes) == string(view) {
		return v
	}
	l.bytes, l.catalog = append(l.bytes[:0], view...), nil
	var table string
	table, l.ids = protocol.ViewNames(l.bytes, l.ids)
	slot, ok := rt.Catalog().Find(table)
	if !ok || rt.Catalog().ZoneError(slot) != nil {
		return nil
	}
	if v.columns, ok = rt.Catalog().Readable(slot).DistinctColumns(v.columns, l.ids); !ok {
		return nil
	}
	v.slot, v.name, v.shape, l.catalog = slot, l.ids[0], nil, rt.Catalog()
	v.computed = l.catalog.IsFormula(slot, slices.Max(v.columns))
	return v
}

// AppendTo appends the response that Find or Execute has found.
func (l *Lists) AppendTo(dst []byte) []byte {
	out, ok := dst, false
	if l.cached.from != nil {
		out = l.appendCached(dst)
		ok, l.cached.from = l.e.derived.Unmoved(l.numbers, l.root), nil
	}
	if !ok {
		out = l.appendPage(out[:len(dst)])
	}
	l.root, l.table = nil, nil // an old root is to be freed
	return out
}

// appendPage appends the page from the chunks of its table. It encodes the keys while the
// prefetched values arrive. That pays in a small table too, whose rows the kernel's work for the
// sockets evicts from the nearest caches.
func (l *Lists) appendPage(dst []byte) []byte {
	v, numbers, rows := l.view, l.numbers, len(l.numbers)
	var found [model.RowBatch]*uint64
	var missing, some [protocol.MaxPageColumns]uint64
	l.root.PrefetchKeys(numbers)
	dst, values := protocol.AppendPage(dst, l.with, rows, len(v.columns))
	for from, n := 0, 0; from < rows; from += n {
		var s *series.Shape
		if s, n = l.table.Rows(numbers[from:], &found); s != v.shape {
			v.shape, v.places = s, placesOf(s, v.columns, v.places[:0])
		}
		prefetchRows(found[:n], s.RowStride(), v.places)
		if from == 0 {
			l.keys = l.appendKeys(l.keys[:0])
		}
		writeRows(values[8*from:], rows, found[:n], v.places, &some)
		for c := range v.places {
			missing[c] |= some[c] << from
		}
	}
	return append(protocol.AppendMissing(dst, rows, missing[:len(v.columns)]), l.keys...)
}

// keysCached reports whether the keys of the page are read from the row cache. Those of a small
// market are nearer where they are.
func (l *Lists) keysCached() bool { return l.cached.from != nil && l.root.DistantKeys() }

// appendKeys appends the encoded keys of the page.
func (l *Lists) appendKeys(dst []byte) []byte {
	rt, numbers, cached := l.root, l.numbers, l.keysCached()
	dst = slices.Grow(dst, len(protocol.ShortKey{})*(len(numbers)+1))
	for i, n := range numbers {
		var k *protocol.ShortKey
		if cached {
			k = l.cached.from.Key(n)
		} else {
			k = rt.ShortKey(n)
		}
		if !k.IsLong() {
			dst = k.AppendTo(dst)
		} else {
			dst = protocol.AppendLongKey(dst, rt.Subject(n).Key, len(numbers)-i)
		}
	}
	return dst
}
