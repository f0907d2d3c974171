package screen

import (
	"context"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A formula is a named expression in the catalog. This file evaluates formulas in two situations:
//
//   - Code outside screens, such as a ranking or a write, needs the values of formulas for a list
//     of subjects. It calls Evaluate.
//   - A query reads a formula that contains a function of the universe, such as rank(pe). That
//     formula is computed across its own universe, which consists of the subjects of the formula's
//     topic, whichever subjects the query has. The query opens a second, inner universe for that
//     purpose. Names that contain "across" refer to such formulas, and acrosscolumns.go finds their
//     cached values.
//
// Screens compute all other formulas as part of their own programs.

// Evaluate computes the formulas e.Columns for a list of subjects, using the same derived columns
// as screens. dst receives the first formula's value for each subject, then the second formula's
// values, and so on.
//
// The root may be a draft, which a write has built but not yet published. Caching the draft's
// values is safe even if that write fails: cached values are identified by the log index of the
// write, and no other write reuses that index.
func (s *Service) Evaluate(ctx context.Context, view View, e *asof.Evaluation, subjects []uint32, dst []float64) error {
	u, _ := s.openEvaluation(ctx, view, e)
	defer s.release(u)
	return u.evaluate(e.Columns, subjects, dst)
}

// evaluate computes the formulas in columns at the universe's moment. It lays out dst as Evaluate
// does.
func (u *universe) evaluate(columns []int, subjects []uint32, dst []float64) error {
	pit.AllMissing(dst)
	if u.reader.Err() != nil || u.reader.OwnTable().Empty {
		return u.reader.Err()
	}
	// Start with the subjects as a plain list. If they fill more than one block, partition decides
	// whether they are dense enough to be read by chunks instead.
	u.members.partitionList(subjects)
	if len(subjects) > model.ChunkRows {
		u.members.partition(subjects)
	}
	for i, column := range columns {
		f := u.Root.Catalog().Formula(u.reader.Own(), column)
		values := dst[i*len(subjects):][:len(subjects)]
		switch {
		case f.AcrossUniverse():
			u.gatherAcross(f, subjects, values)
		case u.members.chunked:
			// Chunks yield the values in the order of the subject numbers, so put them into the
			// caller's order.
			all := u.valuesByNumber(f)
			for k, n := range subjects {
				values[k] = all[n]
			}
		default:
			// The blocks are consecutive pieces of the caller's list, so the order is already
			// right.
			u.runFormula(f, func(row int, v float64) { values[u.block.first+row] = v })
		}
	}
	return u.reader.Failure()
}

// EvaluateView is Evaluate with the root and the series reader as separate arguments. Package
// derived calls it through a function value, because that package does not import the type View.
func (s *Service) EvaluateView(ctx context.Context, rt *model.Root, reader *series.Reader,
	e *asof.Evaluation, subjects []uint32, dst []float64) error {
	return s.Evaluate(ctx, View{Root: rt, History: reader}, e, subjects, dst)
}

// CheckFormulaCost rejects an evaluation of formulas that costs more than a screen may.
func (s *Service) CheckFormulaCost(cost float64) error {
	if cost <= float64(s.screenCost) {
		return nil
	}
	return protocol.Errorf(protocol.CodeBadRequest,
		"the formulas cost %.0f (names, literals, operators and functions, times periods, "+
			"subjects and dates), at most %d is allowed by [limits] screen_cost; use fewer subjects or dates",
		cost, s.screenCost)
}

// fixedHost is the Host of a formula's universe. Its value is the current time, in UTC seconds, and
// never advances. It has no as-of views and no late tables.
type fixedHost int64

func (f fixedHost) Now() int64 { return int64(f) }

// Today is the same for all tables, because a formula uses the day of the query that reads it.
func (f fixedHost) Today(int) int64 { return int64(f) }

func (fixedHost) Staleness() protocol.Staleness { return protocol.Staleness{} }

func (fixedHost) Feeds() []protocol.Feed { return nil }

func (fixedHost) LateTables() []protocol.TableDelay { return nil }

func (fixedHost) DisableBuilds() {}

func (fixedHost) AsOf(int, *series.Filter, *model.DateRange, int) (*model.Table, error) {
	return nil, nil
}

// openEvaluation returns a universe without members, for the table and the moment of e, and reports
// whether any report is visible at that moment. The view needs no Host. The caller must release the
// universe.
func (s *Service) openEvaluation(ctx context.Context, view View, e *asof.Evaluation) (u *universe, hasReports bool) {
	u = s.idleUniverse()
	view.Host = fixedHost(e.Moment.Day() * protocol.SecondsPerDay)
	u.start(ctx, view)
	hasReports = u.openAt(e)
	return u, hasReports
}

// idleUniverse takes a universe from the pool, or creates a new universe.
func (s *Service) idleUniverse() *universe {
	u, ok := s.universes.Get().(*universe)
	if !ok {
		u = new(universe)
		u.init(s)
	}
	return u
}

// release ends a universe and returns it to the pool.
func (s *Service) release(u *universe) {
	u.end()
	s.universes.Put(u)
}

// openAt moves the universe to the table and the moment of e, and leaves it without members. It
// reports whether any report is visible at that moment.
func (u *universe) openAt(e *asof.Evaluation) bool {
	limits, err := e.Moment.In(u.Root, e.Moment.Own())
	if err != nil {
		u.reader.Fail(err)
		return false
	}
	// openResolved takes the visible reports in the form of a ranking's Condition, so build one. It
	// has no expression.
	c := Condition{Moment: e.Moment}
	c.Filter, c.Dates = limits.Select(e.Types)
	e.Moment.ResolveAttributes(u.Root, &c.Subjects)
	u.openResolved(&c, nil)
	return !c.Dates.Empty
}

// withFormula calls use with a machine that has loaded a formula of the universe's table.
func (u *universe) withFormula(f *model.Formula, use func(m *expr.Machine) error) error {
	return u.Root.WithMachine(f, u.reader.Table(f.Slot).Filter.Types != nil, use)
}

// runFormula evaluates a formula for all members, and passes the values to the callback set, as
// finishFormula does. The formula must not need other shards. runFormula records errors in the
// reader.
func (u *universe) runFormula(f *model.Formula, set func(row int, v float64)) {
	u.reader.Fail(u.withFormula(f, func(m *expr.Machine) error {
		if err := localFunctions(u, m); err != nil {
			return err
		}
		return u.finishFormula(m, set)
	}))
}

// finishFormula computes the values of a formula whose functions of the universe have already been
// computed. The callback set receives each value that is not missing, together with the value's row
// in u.block.
func (u *universe) finishFormula(m *expr.Machine, set func(row int, v float64)) error {
	return m.Finish(u, func(_ int, r *expr.Results) error {
		for row, v := range r.Numbers(0) {
			if !math.IsNaN(v) && r.Members.Has(row) {
				set(row, v)
			}
		}
		return nil
	})
}

// noValues returns a missing value for each subject number.
func noValues(rt *model.Root) []float64 {
	return pit.AllMissing(make([]float64, rt.ChunkCount()*model.ChunkRows))
}

// valuesByNumber returns the values of a formula over the universe, by subject number.
func (u *universe) valuesByNumber(f *model.Formula) []float64 {
	all := noValues(u.Root)
	u.runFormula(f, func(row int, v float64) { all[u.block.Number(row)] = v })
	return all
}

// formulaNumbers returns the block's values of a formula with functions of the universe. It is
// never called for other formulas, which are compiled into the program that reads them.
func (s *subjectBlock) formulaNumbers(slot, column int, dst []float64) []float64 {
	u := s.universe
	f := u.Root.Catalog().Formula(slot, column)
	if s.Chunk >= 0 {
		return u.acrossChunk(u.across.column(f), s.Chunk)
	}
	u.gatherAcross(f, s.List, dst)
	return dst
}

// gatherAcross stores in dst the value that a formula with functions of the universe has for each
// subject.
func (u *universe) gatherAcross(f *model.Formula, subjects []uint32, dst []float64) {
	c := u.across.column(f)
	for i, n := range subjects {
		dst[i] = u.acrossChunk(c, int(n>>model.ChunkBits))[n&model.ChunkMask]
	}
}

// acrossChunk returns a formula's values for one chunk. If they are not cached, it computes the
// values of all chunks.
func (u *universe) acrossChunk(c *acrossColumn, chunk int) []float64 {
	if c.split {
		return u.across.stagedChunk(u.Share, c, chunk)
	}
	if c.values == nil {
		if values := u.across.cachedChunk(c, chunk); values != nil {
			return values
		}
		c.values = u.computeAcross(c.formula)
		if c.cached != nil && u.reader.Failure() == nil {
			u.service.columns.storeAll(c.cached, c.version, c.values)
		}
	}
	return c.values[chunk*model.ChunkRows:][:model.ChunkRows]
}

// computeAcross evaluates a formula over the formula's own universe, and returns the values by
// subject number. The formula must not read a split table.
func (u *universe) computeAcross(f *model.Formula) []float64 {
	// Computing a whole universe is too slow for an event loop. This charge exceeds the whole
	// budget of a quick screen, and has no effect on other queries.
	affordable := u.budget.Spend(exceedsQuickSpare)
	if !affordable || u.reader.Err() != nil {
		return noValues(u.Root)
	}
	inner := u.openFormula(f, nil)
	defer u.service.release(inner)
	u.reader.Fail(inner.reader.Err())
	if inner.reader.Err() != nil {
		return noValues(u.Root)
	}
	values := inner.valuesByNumber(f)
	u.reader.Fail(inner.reader.Failure())
	return values
}

// openFormula returns the universe of a formula at the moment at which u reads the formula, and
// charges the formula's cost to u. If share is not nil, the universe has only this shard's
// subjects. The caller must check the new universe's reader for an error, and release the universe.
func (u *universe) openFormula(f *model.Formula, share *Share) *universe {
	// Charge only for computing the formula across its own universe, at one moment. No values of
	// single subjects are charged on top of that.
	const values, moments = 0, 1
	u.budget.charge(u.Root.FormulaCost(f.Slot, []int{f.Column}, values, moments))
	return u.formulaUniverse(f, share)
}

// formulaUniverse opens a formula's universe like openFormula, but charges no cost.
func (u *universe) formulaUniverse(f *model.Formula, share *Share) *universe {
	e := asof.Evaluation{Moment: u.reader.For(f.Slot), Types: u.reader.Table(f.Slot).Filter.TypeChoice}
	inner, hasReports := u.service.openEvaluation(u.ctx, View{Root: u.Root, History: u.History, Share: share}, &e)
	inner.dates.manyDates = u.dates.manyDates
	inner.scope = universeScope{topic: f.Topic, formulaAge: f.Fresh}
	if !f.KeepsAll {
		inner.scope.drops = exclusions{overdue: f.Fresh == expr.Span{}, delisted: true}
	}
	// In a query at many dates, the formula gets its own sweep. The exception is a formula that is
	// first needed near the end of a tile, where a sweep would not pay. Shards make no exception,
	// because the sweep also stores the cross-sections, and all shards must have the same ones.
	if sw := u.dates.sweep; sw != nil && (share != nil || !sw.tooLateFor(f)) {
		inner.dates.useSweep(sw.innerSweep(f, f.Slot))
	}
	inner.reader.Fail(u.reader.Err())
	// Reserve one float64 for each subject number, for each formula that the query reads at this
	// date.
	const valueBytes = 8
	formulaBytes := valueBytes * u.Root.ChunkCount() * model.ChunkRows
	inner.reader.Fail(u.reader.Query.Hold(running.Formulas, len(u.across.list)*formulaBytes))
	var members []uint32
	if hasReports {
		members = inner.reader.TopicMembers(f.Topic)
	}
	inner.members.partitionOwned(members, f.Topic)
	inner.keepFresh()
	return inner
}

// keepFresh applies a formula's setting "fresh" to the formula's newly opened universe: it removes
// the members whose current report is too old (rule 42 of docs/internals/spec/semantics.md).
func (u *universe) keepFresh() {
	if u.scope.formulaAge == (expr.Span{}) {
		return
	}
	firstFreshDay := float64(u.reader.FirstFreshDay(u.scope.formulaAge))
	u.freshMembers = u.freshMembers[:0]
	u.eachReportDay(u.reader.Own(), func(b *subjectBlock, days []float64) {
		b.Keep(new(expr.AtLeast(days, firstFreshDay)))
		u.freshMembers = b.AppendNumbers(u.freshMembers, b.Members)
	})
	u.members.restrict(u.freshMembers)
}

// eachReportDay calls visit for each block, with the days of the block's current reports in a
// table. It records errors in the reader.
func (u *universe) eachReportDay(slot int, visit func(b *subjectBlock, days []float64)) {
	for i := range u.Blocks() {
		if _, err := u.Block(i); err != nil {
			return
		}
		b := &u.block
		visit(b, b.headsOf(u.reader.Table(slot), expr.ReportDate, b.days()))
	}
}
