package engine

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
)

// Prepared is a query whose names are resolved once, and again only when they may mean something
// else. It is safe for concurrent use.
//
// It keeps numbers of subjects, columns and report types, the orders of a list at one moment
// (listOrders), and nothing that a root holds, so that it keeps no old root in memory. What its
// names mean is one immutable value behind an atomic pointer: an execution that finds it stale
// makes a new one from its own root, uses that, and leaves it for others.
type Prepared struct {
	e      *Engine
	op     protocol.Op
	query  protocol.Query
	list   *protocol.Snapshot // the query, if it ranks a list by its newest reports
	names  atomic.Pointer[resolvedNames]
	orders atomic.Pointer[listOrders] // of a Snapshot of a list
	asked  atomic.Uint64              // applied index of the moment at which its ranking was asked for last
}

// resolvedNames is what plan.resolveNames has made of a query, and at which moments that is right.
type resolvedNames struct {
	numbering      uint64 // of the subjects; another one after a Swap, or after one was removed
	catalog        uint64 // version
	hidden         uint64 // see Root.HiddenVersion
	subjects       uint32 // how many there were
	unknownSubject bool   // a subject of the list was not among them: it may come to exist
	former         bool   // the list has a former key
	types          int    // how many report types there were
	unknownType    bool   // a type of the filter was not among them

	slot int
	view
	with    protocol.With
	ids     []string
	days    []int64
	numbers []uint32 // of the list's subjects, each once
	sorted  bool     // they are in the order of subject keys; otherwise in that of the list
}

// Prepare resolves a query: what protocol.NewQuery returns, which belongs to the Prepared from then
// on. The query is answered once, into r, so that one which cannot be answered is refused here.
func (r Reader) Prepare(q protocol.Query, result *protocol.Result) (*Prepared, error) {
	p := new(Prepared)
	if err := r.prepare(context.Background(), p, q, result); err != nil {
		return nil, err
	}
	return p, nil
}

// prepare fills in an empty Prepared.
func (r Reader) prepare(ctx context.Context, p *Prepared, q protocol.Query, result *protocol.Result) error {
	if op := q.Op(); !op.Operation().Prepared {
		return protocol.Errorf(protocol.CodeBadRequest, "%s cannot be prepared", op)
	}
	p.e, p.op, p.query = r.e, q.Op(), q
	if s, ok := q.(*protocol.Snapshot); ok && s.Topic == "" && s.Where == "" && !s.Timestamp.Given && s.Range == (protocol.Range{}) &&
		!s.KnownAt.Given && len(s.ReportTypes) == 0 && !s.Notices {
		p.list = s
	}
	return r.run(ctx, &request{op: p.op, message: q, response: result, prepared: p})
}

// Query returns the query as it was prepared. It is not to be changed.
func (p *Prepared) Query() protocol.Query { return p.query }

// Bytes that a Prepared takes: an estimate of what it has once, and of what it has for each name of
// the query and each number that the name becomes. The texts themselves come on top.
const (
	preparedBytes = 512
	nameBytes     = 16 + 8
)

// Size returns the bytes that the Prepared keeps at most, besides the texts of the query's names.
func (p *Prepared) Size() int {
	v := p.query.Asked()
	_, keys := p.query.Scope()
	subjects := v.Listed(keys)
	names := 2*len(v.IDs) + len(v.ReportTypes) + subjects
	if q, ok := p.query.(*protocol.Recent); ok {
		names += len(q.Periods)
	}
	size := preparedBytes + names*nameBytes
	if p.op == protocol.OpSnapshot {
		size += listOrderBytes(subjects)
	}
	return size
}

// Execute answers the query with a change, as Engine's method of that query would. IDs in r belong
// to the Prepared and may be kept.
func (p *Prepared) Execute(c *protocol.Change, r *protocol.Result) error {
	return p.e.Execute(p, c, r)
}

// at is Execute at one moment.
func (p *Prepared) at(rt *derived.Root, sc *scratch, c *protocol.Change, r *protocol.Result) error {
	if err := c.Fits(p.op); err != nil {
		return err
	}
	n := p.names.Load()
	if n == nil || !n.hold(rt) {
		var err error
		if n, err = p.resolve(rt, sc, r); err != nil {
			return err
		}
		p.names.Store(n)
	}
	sc.Resolver.FoundFormer = n.former
	r.Applied, r.With, r.IDs, r.Numbers = rt.Applied(), n.with, append(r.IDs[:0], n.ids...), r.Numbers[:0]
	q := plan{TableRef: derived.TableRef{Root: rt, Slot: n.slot, Table: rt.Table(n.slot)}, view: n.view}
	q.Numbers, q.Distinct, q.Sorted, q.days = n.numbers, true, n.sorted, n.days
	if n.sorted {
		q.kept = p
	}
	return q.answer(p.query, c, sc, r)
}

// hold reports whether the names mean the same in rt. What was found is never numbered anew, so
// only what was not found matters. They may come from a moment after rt, and have been found then
// though rt does not have them.
func (r *resolvedNames) hold(rt *derived.Root) bool {
	return r.numbering == rt.KeyNumbering() && r.catalog == rt.Catalog().Version() && r.hidden == rt.HiddenVersion() &&
		(r.subjects == rt.Arrivals() || r.subjects < rt.Arrivals() && !r.unknownSubject) &&
		(r.types == len(rt.Types()) || r.types < len(rt.Types()) && !r.unknownType)
}

// resolve returns what the query's names mean in rt. r is left with no meaning.
func (p *Prepared) resolve(rt *derived.Root, sc *scratch, r *protocol.Result) (*resolvedNames, error) {
	q := plan{TableRef: derived.TableRef{Root: rt}}
	if err := q.resolveNames(p.query, sc, r); err != nil {
		return nil, err
	}
	n := &resolvedNames{
		numbering: rt.KeyNumbering(), catalog: rt.Catalog().Version(), hidden: rt.HiddenVersion(), subjects: rt.Arrivals(), types: len(rt.Types()),
		slot: q.Slot, view: q.view, with: r.With &^ protocol.WithNumbers, ids: slices.Clone(r.IDs), days: q.days,
	}
	n.columns, n.filter.Types = slices.Clone(q.columns), slices.Clone(q.filter.Types)
	n.unknownType = slices.ContainsFunc(p.query.Asked().ReportTypes, func(name string) bool {
		_, known := rt.FindType(name)
		return !known
	})
	_, subjects := p.query.Scope()
	n.unknownSubject = slices.ContainsFunc(subjects, func(key string) bool {
		_, known := rt.Find(key)
		return !known
	})
	n.former = len(rt.Renamed(listedBy(p.query))) > 0
	n.numbers = slices.Clone(rt.Distinct(&sc.Resolver, q.Numbers))
	if p.op == protocol.OpSnapshot { // the order of the list shows nowhere in the answer, and places settle ties then
		rt.SortByKey(n.numbers)
		n.sorted = p.query.Asked().Listed(subjects) > 0
	}
	return n, nil
}
