package engine

import (
	"cmp"
	"errors"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The column of a formula lies beyond those of any series, where it reads as missing. A ranking
// finds its values in a formula view. Without one, and in queries of several reports, the plan runs
// as usual, and the formulas are evaluated for its candidates and rows.

// formulaWork is the working memory of a query with formulas.
type formulaWork struct {
	asof.Evaluation
	subjects []uint32
	values   []float64
	rows     []formulaRow
}

// A Reader that must not wait evaluates formulas up to maxInlineCost: about 100 us. Each moment at
// which it does so counts momentCost.
const (
	maxInlineCost = 4_000
	momentCost    = 50
	// It tries a list up to maxCachedCost, because the values are mostly cached, and gives up as a
	// quick screen does.
	maxCachedCost = 64 * maxInlineCost
)

// findFormulas sets e.Columns to the formulas among the columns and the field of a plan, and
// reports whether there are any.
func (p *plan) findFormulas(e *asof.Evaluation, columns []int) bool {
	c := p.Root.Catalog()
	e.Columns = e.Columns[:0]
	for _, column := range columns {
		e.Columns = appendFormula(e.Columns, c, p.Slot, column)
	}
	if p.grouping == ranked || p.grouping == byDay {
		e.Columns = appendFormula(e.Columns, c, p.Slot, p.Column)
	}
	return len(e.Columns) > 0
}

// appendFormula appends a column if it is a formula that the list lacks.
func appendFormula(list []int, c *model.Catalog, slot, column int) []int {
	if c.IsFormula(slot, column) && !slices.Contains(list, column) {
		return append(list, column)
	}
	return list
}

// appendNamedFormulas appends the formulas that a query names, which need not be valid.
func appendNamedFormulas(list []int, c *model.Catalog, slot int, q protocol.Query, change *protocol.Change) []int {
	add := func(name string) {
		if column, ok := c.Readable(slot).Column(name); ok {
			list = appendFormula(list, c, slot, column)
		}
	}
	for _, id := range q.Asked().IDs {
		add(id)
	}
	var field string
	switch q := q.(type) {
	case *protocol.Snapshot:
		field = q.Field
	case *protocol.SelectSnapshot:
		field = q.Field
	case *protocol.SelectPeriod:
		field = q.Field
	default:
		return list
	}
	add(cmp.Or(change.Field.Or(field), protocol.OperatingIncome))
	return list
}

// readsBeyondScope reports whether a query has a formula whose values can change without a write to
// the query's own subjects.
func (e *Engine) readsBeyondScope(rt *model.Root, q protocol.Query) bool {
	c, v := rt.Catalog(), q.Asked()
	if v == nil {
		return false
	}
	slot, ok := c.Find(v.Table)
	if !ok || !c.HasFormulas(slot) {
		return false
	}
	var few [8]int
	columns := appendNamedFormulas(few[:0], c, slot, q, &noChange)
	shared, dated := c.Traits(slot, columns)
	return shared || dated || len(columns) > 0 && asof.ReadsFuture(rt, slot, columns, e.now())
}

// setMoment completes an evaluation with the report types of a plan and the limits of its query.
func (p *plan) setMoment(e *asof.Evaluation, engine *Engine, at, known protocol.Instant) {
	moment := p.moment(engine, at, known)
	e.Moment = moment.ForFormulas(&p.Root.Root, e.Columns)
	e.Types = p.filter.TypeChoice
}

// formulaPage is page for a plan with formulas, which needs their view.
func (l *Lists) formulaPage(p *plan, v *listView, timestamp protocol.Instant) (applied uint64, ok bool) {
	e := &l.sc.formulas.Evaluation
	if p.Root.FormulasPartial(p.Slot, e.Columns) {
		return 0, false
	}
	p.setMoment(e, l.e, timestamp, protocol.Instant{})
	in := p.Root.FindFormulaView(e, series.Earliest)
	if in == nil {
		return 0, false
	}
	p.see(in)
	return l.page(p, v, in)
}

// answerWithFormulas answers a resolved query whose formulas are in sc.formulas.
func (p *plan) answerWithFormulas(q protocol.Query, c *protocol.Change, sc *scratch, r *protocol.Result) (err error) {
	e := &sc.formulas.Evaluation
	if err := p.Root.FormulaError(p.Slot, e.Columns, q.Asked().ReportTypes); err != nil {
		return err
	}
	fewKeys, err := p.checkKeys(e.Columns)
	if err != nil {
		return err
	}
	p.setMoment(e, sc.engine, rankingTime(q, c), q.Asked().KnownAt)
	if p.grouping != ranked {
		return p.answerFormulaRows(sc, r)
	}
	var in *derived.AsOfView
	if fewKeys && !p.readsOtherShards(e.Columns) &&
		sc.engine.screens.CheckFormulaCost(p.Root.FormulaCost(p.Slot, e.Columns, p.Table.SeriesCount(), 1)) == nil {
		if in, err = sc.engine.derived.FormulaView(sc.ctx, p.TableRef, e, p.From, len(p.Numbers), &sc.Session); err != nil {
			return err
		}
	}
	if in == nil {
		return p.rankEvaluated(sc, r)
	}
	p.see(in)
	return p.rankIn(in, sc, r)
}

// checkKeys rejects formulas that compute too many keys for the subjects of a plan. few says
// that no other subjects have too many either, which a formula view requires.
func (p *plan) checkKeys(columns []int) (few bool, err error) {
	c := p.Root.Catalog()
	var wide model.Reads
	for _, column := range columns {
		if f := c.Formula(p.Slot, column); f.Shared && f.Err == nil && !c.ReadsOf(f).FewKeys(&p.Root.Root) {
			wide.AddFormula(c, f)
		}
	}
	return len(wide.Keys) == 0, wide.CheckKeys(&p.Root.Root, func() []uint32 { return p.Numbers })
}

// readsOtherShards reports whether the values of some formulas may depend on subjects of other
// shards. They get no view, because this engine would not notice all writes that change them.
func (p *plan) readsOtherShards(columns []int) bool {
	if !p.Root.FormulasPartial(p.Slot, columns) {
		return false
	}
	shared, _ := p.Root.Catalog().Traits(p.Slot, columns)
	reads := p.Root.Catalog().FormulaReads(p.Slot, columns)
	return shared || reads.NeedsCensus()
}

// rankEvaluated answers a ranking without a formula view.
func (p *plan) rankEvaluated(sc *scratch, r *protocol.Result) error {
	w, field := &sc.formulas, p.Column
	byFormula := p.Root.Catalog().IsFormula(p.Slot, field)
	if byFormula {
		p.Column = byReportDate // any column finds the candidates
	}
	pick := p.pick
	if byFormula && !p.Newest && len(p.Numbers) > model.ChunkRows {
		pick = p.pickReported
	}
	err := pick(sc)
	if p.Column = field; err != nil {
		return err
	}
	if byFormula {
		values, err := p.evaluate(sc, []int{field}, sc.pageOf(sc.Items))
		if err != nil {
			return err
		}
		for i, v := range values {
			sc.Items[i].Key = p.Direction.OfValue(v)
		}
	}
	items, err := p.fillBest(sc, r)
	if err != nil {
		return err
	}
	columns := p.shownFormulas(w.Columns)
	values, err := p.evaluate(sc, columns, sc.pageOf(items))
	if err == nil {
		p.placeFormulas(columns, values, r)
	}
	return err
}

// shownFormulas removes a formula that is only the field from a list.
func (p *plan) shownFormulas(list []int) []int {
	shown := list[:0]
	for _, column := range list {
		if slices.Contains(p.columns, column) {
			shown = append(shown, column)
		}
	}
	return shown
}

// evaluate returns the values of formulas at the moment of a ranking, column after column.
func (p *plan) evaluate(sc *scratch, columns []int, subjects []uint32) ([]float64, error) {
	w := &sc.formulas
	if len(columns)*len(subjects) == 0 {
		return nil, nil
	}
	view := sc.view(p.Root)
	err := p.admitFormulas(sc, columns, len(subjects), 1)
	view.Quick = errors.Is(err, ErrNotResident) && len(subjects) <= model.ChunkRows &&
		p.Root.FormulaCost(p.Slot, columns, len(subjects), 1) <= maxCachedCost
	if err != nil && !view.Quick {
		return nil, err
	}
	e := w.Evaluation
	e.Columns, w.values = columns, sized(w.values, len(columns)*len(subjects))
	if err = sc.engine.screens.Evaluate(sc.ctx, view, &e, subjects, w.values); errors.Is(err, ErrExpensive) {
		err = ErrNotResident
	}
	return w.values, err
}

// admitFormulas rejects an evaluation that costs too much, or too much for a Reader that must not
// wait.
func (p *plan) admitFormulas(sc *scratch, columns []int, values, moments int) error {
	cost := p.Root.FormulaCost(p.Slot, columns, values, moments)
	if err := sc.engine.screens.CheckFormulaCost(cost); err != nil {
		return err
	}
	if sc.Reader.MemoryOnly && cost+float64(momentCost*moments) > maxInlineCost {
		return ErrNotResident
	}
	sc.query.Expect(cost)
	return sc.query.Hold(running.Formulas, 2*values*(int(unsafe.Sizeof(formulaRow{}))+8*len(columns)))
}

// placeFormulas copies the values of formulas for all rows of a result to their columns.
func (p *plan) placeFormulas(columns []int, values []float64, r *protocol.Result) {
	for c, column := range p.columns {
		if i := slices.Index(columns, column); i >= 0 {
			rows := len(values) / len(columns)
			copy(r.Values[c*rows:], values[i*rows:][:rows])
		}
	}
}

// end frees what one large query has made large.
func (f *formulaWork) end() {
	const maxKept = 1 << 16
	if cap(f.values) > maxKept || cap(f.rows) > maxKept {
		*f = formulaWork{}
	}
}

// sized returns a list of n elements in the memory of another one.
func sized[T any](list []T, n int) []T { return slices.Grow(list[:0], n)[:n] }
