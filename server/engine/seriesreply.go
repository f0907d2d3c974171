package engine

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// ListedSeries answers protocol.ListSeries for one event loop, as its Lists do rankings: from the
// bytes of the request to those of the reply. Reports are picked as for a query, and written from
// where they lie.
type ListedSeries struct {
	lists  *Lists // resolves views, and has the working memory
	asked  protocol.ListSeries
	page   protocol.SeriesPage
	packer series.Packer
	usual  usualSeries
}

// maxSeriesRows is how many reports are answered at most: some 10 us. A query with more of them may
// be for a worker.
const maxSeriesRows = 1_024

// Series returns what the loop of l answers series of reports with.
func (l *Lists) Series() *ListedSeries { return &ListedSeries{lists: l} }

// Rows returns how many reports the answer has that was found last.
func (l *ListedSeries) Rows() int { return l.page.Rows }

// Find finds the reports that a Period or a Recent asks for. AppendTo must follow, which appends
// the answer; applied is the index that it shows. ok is false where the request has another form,
// is wrong, needs reports that are not on the heap, or finds none: it is to be asked by Query.
func (l *ListedSeries) Find(op protocol.Op, payload []byte) (applied uint64, ok bool) {
	q, views := &l.asked, l.lists
	if !views.e.switches.On(caches.DirectPath) || !q.Read(op, payload) || max(len(q.Subjects), q.Numbers.Len()) > maxNear {
		return 0, false
	}
	rt := views.e.current()
	v := views.viewOf(rt, q.View)
	if v == nil || v.computed || rt.Partial(v.slot) {
		return 0, false
	}
	p := plan{TableRef: derived.TableRef{Root: rt, Slot: v.slot, Table: rt.Table(v.slot)}}
	rt.DefaultTypes(v.slot, &p.filter.TypeChoice)
	if !p.listSeries(op, q, views.sc) || !l.pick(&p, v.columns) || views.sc.Reader.Err() != nil {
		l.forget()
		return 0, false
	}
	l.page.Types, l.page.Periods = rt.Types(), rt.Periods()
	views.e.switches.NoteUse(caches.DirectPath)
	return rt.Applied(), true
}

// listSeries resolves whose reports a query asks for, and which of them.
func (p *plan) listSeries(op protocol.Op, q *protocol.ListSeries, sc *scratch) (ok bool) {
	var err error
	if p.From, p.To, err = validate.Range(&q.Range); err != nil {
		return false
	}
	p.most = math.MaxInt
	if op == protocol.OpRecent {
		if _, p.most, err = validate.Page(0, q.Limit, protocol.DefaultRecentLimit, protocol.MaxRecentLimit); err != nil {
			return false
		}
	}
	if len(q.Numbers) > 0 {
		p.Numbers, err = p.Root.FindNumbers(&sc.Resolver, q.Numbers)
	} else {
		p.Numbers = p.Root.FindAll(&sc.Resolver, q.Subjects)
	}
	p.Numbers = p.Root.Distinct(&sc.Resolver, p.Numbers)
	return err == nil && !sc.takeFormer()
}

// pick gathers the reports that count in l.page.
func (l *ListedSeries) pick(p *plan, columns []int) (ok bool) {
	sc, page := l.lists.sc, &l.page
	for _, n := range p.Numbers {
		of, exists := p.Table.Resident(n)
		if exists && of == nil {
			return false
		}
		if exists {
			sc.near = append(sc.near, sc.Reader.Open(of).All(n))
			page.Keys = append(page.Keys, *p.Root.ShortKey(n)) // read while the series comes from memory
		}
	}
	l.usual.span(p, sc.near)
	page.Columns = len(columns)
	l.packer.Reset(columns)
	for at := range sc.near {
		c := &sc.near[at]
		before := len(sc.runs)
		sc.runs = p.pickRuns(sc.runs, c, &p.filter)
		rows := rowsOf(sc.runs[before:])
		if rows == 0 {
			continue
		}
		if page.Rows+rows > maxSeriesRows {
			return false // before blocks are decoded
		}
		page.Reports = l.packer.Append(page.Reports, sc.runs[before:])
		k := &page.Keys[len(page.Groups)] // those of subjects without rows are left out
		*k, page.Long = page.Keys[at], append(page.Long, "")
		if k.IsLong() {
			page.Long[len(page.Long)-1] = p.Root.Subject(c.Subject).Key
		}
		page.Groups = append(page.Groups, int32(rows))
		page.Rows += rows
	}
	page.Keys = page.Keys[:len(page.Groups)]
	return page.Rows > 0 && page.Rows*page.Columns <= l.lists.e.maxValues
}

// usualSeries is a series that is searched again and again, so that its dates stay near the
// processor. It says where to look in the others, and decides nothing. Periods of 5 subjects take
// 0.95 of the CPU time that they take if the first of them is searched instead.
type usualSeries struct {
	s    series.Cursor // may be one that no root has any more
	slot int
	uses int // that are left
}

// usualUses is for how many queries a series is the usual one: the others get new reports.
const usualUses = 256

// span is reports.span with the usual series of the plan's table.
func (u *usualSeries) span(p *plan, near []series.Run) {
	if u.uses--; (u.uses < 0 || u.slot != p.Slot) && len(near) > 0 {
		*u = usualSeries{slot: p.Slot, uses: usualUses}
		if near[0].Cursor.Flat() { // the blocks of an old version may be gone
			u.s = near[0].Cursor
		}
	}
	p.span(near, u.s)
}

// AppendTo appends the answer that Find has found.
func (l *ListedSeries) AppendTo(dst []byte) []byte {
	dst = l.page.AppendTo(dst)
	l.forget()
	return dst
}

// forget lets go of reports, so that an old root can be freed.
func (l *ListedSeries) forget() {
	sc, page := l.lists.sc, &l.page
	clear(sc.near)
	clear(sc.runs)
	clear(page.Reports)
	clear(page.Long)
	sc.near, sc.runs = sc.near[:0], sc.runs[:0]
	sc.Reader.EndQuery()
	page.Rows, page.Reports, page.Keys = 0, page.Reports[:0], page.Keys[:0]
	page.Long, page.Groups = page.Long[:0], page.Groups[:0]
}
