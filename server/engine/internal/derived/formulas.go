package derived

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A formula view is an as-of view whose rows also have the values of some formulas, so that the
// code which ranks stored columns ranks them. Unlike other as-of views it has rank columns, exists
// for the newest reports too, and is keyed by the moment of its query, at which it reads other
// tables. It gains formulas as queries ask for them.

// Evaluator computes formulas for a list of subjects into dst, column after column.
type Evaluator func(ctx context.Context, rt *model.Root, reader *series.Reader, e *asof.Evaluation, subjects []uint32, dst []float64) error

// formulaKey is the part of an asOfKey that only formula views have. Formulas that expire get views
// of their own, so that they do not take others with them.
type formulaKey struct {
	moment   asof.Moment
	computed bool
	shared   bool // a write to a subject that of() reads drops the view
	across   bool // any write to an input drops the view
}

// viewFormulas are the formulas of a view.
type viewFormulas struct {
	catalog *model.Catalog
	columns []int
	reads   []int       // slots of the tables
	inputs  model.Reads // for the subjects that of() reads
}

// newFormulaKey returns the key of the view for reports from a date on, unless there are too many
// report types.
func newFormulaKey(rt *Root, e *asof.Evaluation, from int64) (asOfKey, bool) {
	slot := e.Moment.Own()
	key, ok := newAsOfKey(slot, &e.Types, e.Moment.Requested(from))
	shared, _ := rt.Catalog().Traits(slot, e.Columns)
	across := shared && rt.Catalog().UsesUniverse(slot, e.Columns)
	key.formulaKey = formulaKey{moment: e.Moment, computed: true, shared: shared, across: across}
	return key, ok
}

// evaluation returns how the view of a key computes some columns.
func (a *asOfKey) evaluation(columns []int) *asof.Evaluation {
	return &asof.Evaluation{Moment: a.moment, Columns: columns, Types: a.typeChoice()}
}

// has reports whether a formula view, which may be nil, has all of some formulas.
func (a *AsOfView) has(columns []int) bool {
	if a == nil {
		return false
	}
	for _, column := range columns {
		if !slices.Contains(a.formulas.columns, column) {
			return false
		}
	}
	return true
}

// HasFormulas reports whether a view, which may be nil, is a formula view.
func (a *AsOfView) HasFormulas() bool { return a != nil && a.formulas != nil }

// HasIndex reports whether a view, which may be nil, has a sorted index.
func (a *AsOfView) HasIndex(set model.SubjectSet, column int) bool {
	return a != nil && a.indexes.find(&indexKey{SubjectSet: set, slot: a.key.slot, column: column}) != nil
}

// FindFormulaView returns the view with some formulas, or nil. It builds none.
func (r *Root) FindFormulaView(e *asof.Evaluation, from int64) *AsOfView {
	if key, ok := newFormulaKey(r, e, from); ok {
		if in := r.asOf(&key); in.has(e.Columns) {
			return in
		}
	}
	return nil
}

// FormulaView returns the view with some formulas for a query of size subjects, or nil if the query
// must evaluate them itself. Views are built when AsOf and AsOfForList would build one.
func (m *Manager) FormulaView(ctx context.Context, at TableRef, e *asof.Evaluation, from int64, size int, sc *Session) (*AsOfView, error) {
	key, ok := newFormulaKey(at.Root, e, from)
	if !ok || !at.Root.Switches().On(caches.FormulaViews) {
		return nil, nil
	}
	have := at.Root.asOf(&key)
	if have.has(e.Columns) {
		return have, nil
	}
	bytes := at.Table.ColumnBytes()
	if have != nil {
		bytes = have.Table.ColumnBytes()
	}
	bytes += at.Table.ChunkCount() * model.ChunkRows * 8 * (len(e.Columns) + model.LineWords/2) // rows are padded
	switch subjects := at.Table.SeriesCount(); {
	case sc.Waited || bytes > m.Limit(at.Root.SubjectLimit()):
	case size*asOfShare < subjects:
		if m.wantAsOf(at, &key, size, sc) {
			m.formulasAside(at.Root, key, slices.Clone(e.Columns))
		}
	case !m.wanted(at.Root, key.hash(), size, bytes, sc):
	case sc.Reader.MemoryOnly:
		return nil, series.ErrNotResident
	default:
		return m.awaitFormulas(ctx, at.Root, key, e.Columns, sc)
	}
	return nil, nil
}

// formulasAside starts to build a formula view for later queries, unless that would read the store.
// It outlives the query that asks for it.
func (m *Manager) formulasAside(rt *Root, key asOfKey, columns []int) {
	go func() {
		sc := &Session{Reader: m.pager.NewReader()}
		sc.Reader.MemoryOnly = true
		defer sc.Reader.EndQuery()
		_, _ = m.buildFormulas(context.Background(), rt, key, columns, sc)
	}()
}

// awaitFormulas builds a formula view, or waits for the query that builds it. That can take long,
// so unlike with other views each query can be canceled by itself.
func (m *Manager) awaitFormulas(ctx context.Context, rt *Root, key asOfKey, columns []int, sc *Session) (_ *AsOfView, err error) {
	sc.Waited = true
	name, own := fmt.Sprintf("%d %+v %d", rt.Epoch(), key, columns), &formulaBuild{draft: rt.Draft(), done: make(chan struct{})}
	if other, found := m.formulaBuilds.LoadOrStore(name, own); found {
		return other.(*formulaBuild).await(ctx, rt, m.Holds.Load() > 0)
	}
	defer close(own.done)
	defer m.formulaBuilds.Delete(name)
	own.view, err = m.buildFormulas(ctx, rt, key, columns, sc)
	return own.view, err
}

// formulaBuild is a formula view that a query is building.
type formulaBuild struct {
	draft uint64 // of its root
	done  chan struct{}
	view  *AsOfView // nil = that query has failed
}

// await returns the view if it is of the given root. If it is of another, the query starts again
// and finds it in the newest root, unless it may be bound to a held one.
func (f *formulaBuild) await(ctx context.Context, rt *Root, held bool) (*AsOfView, error) {
	running.From(ctx).Idle(func() {
		select {
		case <-f.done:
		case <-ctx.Done():
		}
	})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case f.draft == rt.Draft():
		return f.view, nil
	case held || f.view == nil:
		return nil, nil
	}
	return nil, series.ErrMoved
}

// buildFormulas adds formulas to the view of a key, which need not exist, and offers the result.
func (m *Manager) buildFormulas(ctx context.Context, rt *Root, key asOfKey, columns []int, sc *Session) (_ *AsOfView, err error) {
	all := &viewFormulas{catalog: rt.Catalog()}
	base := rt.asOfViews.find(&key)
	if base != nil {
		all.columns, all.reads = slices.Clone(base.formulas.columns), slices.Clone(base.formulas.reads)
	} else if base, err = newAsOfView(rt, key, m.shapes, sc); err != nil {
		return nil, err
	}
	known := len(all.columns)
	for _, column := range columns {
		if !slices.Contains(all.columns, column) {
			all.columns, all.reads = append(all.columns, column), append(all.reads, rt.Catalog().Formula(key.slot, column).Reads...)
		}
	}
	for _, column := range all.columns {
		all.inputs.AddFormula(all.catalog, all.catalog.Formula(key.slot, column))
	}
	slices.Sort(all.reads)
	all.reads = slices.Compact(all.reads)
	t := model.NewTableBuilder(base.Table, m.shapes)
	if err := m.fillFormulas(ctx, t, rt, key.evaluation(all.columns[known:]), rt.AllSubjects(), &sc.Reader); err != nil {
		return nil, err
	}
	p := &AsOfView{key: key, Table: t.Table(), use: new(usage), formulas: all}
	p.use.mark()
	m.offer(builtView{at: TableRef{Root: rt}, asOf: p})
	return p, nil
}

// fillFormulas computes formulas for those of some subjects that have a row in a table.
func (m *Manager) fillFormulas(ctx context.Context, t *model.TableBuilder, rt *Root, e *asof.Evaluation, subjects []uint32, reader *series.Reader) error {
	subjects = keep(subjects, func(n uint32) bool { return t.Table().Latest(n).Exists() })
	values := make([]float64, len(e.Columns)*len(subjects))
	if err := m.Evaluate(ctx, &rt.Root, reader, e, subjects, values); err != nil {
		return err
	}
	for c, column := range e.Columns {
		for i, n := range subjects {
			t.SetValue(n, column, values[c*len(subjects)+i])
		}
	}
	return nil
}
