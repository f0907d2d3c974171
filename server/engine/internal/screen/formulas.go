package screen

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Evaluate returns formulas for a list of subjects, from the derived columns that screens read. dst
// receives the values column after column. The root may be one that a write is about to publish:
// if that write fails, no other takes its index.
func (s *Service) Evaluate(ctx context.Context, view View, e *model.Evaluation, subjects []uint32, dst []float64) error {
	u, _ := s.openEvaluation(ctx, view, e)
	defer s.release(u)
	return u.evaluate(e.Columns, subjects, dst)
}

func (u *universe) evaluate(columns []int, subjects []uint32, dst []float64) error {
	pit.AllMissing(dst)
	if u.reader.Err() != nil || u.reader.OwnTable().Empty {
		return u.reader.Err()
	}
	u.members.partitionList(subjects)
	if len(subjects) > model.ChunkRows {
		u.members.partition(subjects)
	}
	for i, column := range columns {
		f := u.Root.Catalog().Formula(u.reader.Own, column)
		values := dst[i*len(subjects):][:len(subjects)]
		switch {
		case f.AcrossUniverse():
			u.gatherAcross(f, subjects, values)
		case u.members.chunked:
			all := u.valuesByNumber(f)
			for k, n := range subjects {
				values[k] = all[n]
			}
		default:
			u.runFormula(f, func(i int, v float64) { values[u.block.first+i] = v })
		}
	}
	return u.reader.Failure()
}

// EvaluateView is Evaluate for a derived view.
func (s *Service) EvaluateView(ctx context.Context, rt *model.Root, reader *series.Reader, e *model.Evaluation, subjects []uint32, dst []float64) error {
	return s.Evaluate(ctx, View{Root: rt, History: reader}, e, subjects, dst)
}

// CheckFormulaCost rejects an evaluation of formulas that costs more than a screen may.
func (s *Service) CheckFormulaCost(cost float64) error {
	if cost <= float64(s.screenCost) {
		return nil
	}
	return protocol.Errorf(protocol.CodeBadRequest, "the formulas cost %.0f (names, literals, operators and functions, times periods, "+
		"subjects and dates), at most %d is allowed by [limits] screen_cost; use fewer subjects or dates", cost, s.screenCost)
}

// fixedHost is a Host whose time stands still, and that has no as-of views.
type fixedHost int64

func (f fixedHost) Now() int64 { return int64(f) }

// Today is the same for all tables: a formula has the day of the query that reads it.
func (f fixedHost) Today(int) int64 { return int64(f) }

func (fixedHost) Staleness() protocol.Staleness { return protocol.Staleness{} }

func (fixedHost) LateTables() []protocol.TableDelay { return nil }

func (fixedHost) DisableBuilds() {}

func (fixedHost) AsOf(int, *series.Filter, *model.DateRange, int) (*model.Table, error) {
	return nil, nil
}

// openEvaluation returns an empty universe of a table at a moment, and whether any report counts
// there. The view needs no Host. release must follow.
func (s *Service) openEvaluation(ctx context.Context, view View, e *model.Evaluation) (u *universe, reported bool) {
	u = s.idleUniverse()
	view.Host = fixedHost(e.Today)
	u.start(ctx, view)
	return u, u.openAt(e)
}

func (s *Service) idleUniverse() *universe {
	u, ok := s.universes.Get().(*universe)
	if !ok {
		u = new(universe)
		u.init(s)
	}
	return u
}

func (s *Service) release(u *universe) {
	u.end()
	s.universes.Put(u)
}

// openAt makes an empty universe of a table at a moment, and reports whether any report counts.
func (u *universe) openAt(e *model.Evaluation) bool {
	slot := e.Slot
	at := e.At
	filter := e.Filter
	c := Condition{At: at, Slot: slot, Filter: filter, Known: protocol.Instant{Seconds: filter.Known, Given: filter.HasKnown}}
	if err := u.Root.Table(slot).ResolveDates(&c.Dates, &c.Filter, e.Period.Limit(u.Root.Catalog(), slot, at), &protocol.Range{}); err != nil {
		u.reader.Fail(err)
		return false
	}
	u.resolveDay(&c.Subjects, slot, at, c.Known)
	point := pointAt(slot, at, c.Known, u.Host)
	point.Period = e.Period
	point.Shares = e.Shares
	if e.OthersKnown.Given {
		point.Known = e.OthersKnown
	}
	u.openResolved(point, &c, nil)
	return !c.Dates.Empty
}

// runFormula runs a formula whose universe, if it needs one, is all on this node.
func (u *universe) runFormula(f *model.Formula, set func(i int, v float64)) {
	u.reader.Fail(f.WithMachine(func(m *expr.Machine) error {
		if err := localFunctions(u, m); err != nil {
			return err
		}
		return u.finishFormula(m, set)
	}))
}

// finishFormula calls set with each value that is not missing, and its row in the current block.
func (u *universe) finishFormula(m *expr.Machine, set func(i int, v float64)) error {
	return m.Finish(u, func(_ int, r *expr.Results) error {
		for i, v := range r.Numbers(0) {
			if v == v && r.Members.Has(i) {
				set(i, v)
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
	u.runFormula(f, func(i int, v float64) { all[u.block.Number(i)] = v })
	return all
}

// formulaNumbers returns the values of a formula that expressions do not compute themselves.
func (s *subjectBlock) formulaNumbers(slot, column int, dst []float64) []float64 {
	u := s.universe
	f := u.Root.Catalog().Formula(slot, column)
	if s.Chunk >= 0 {
		return u.acrossChunk(u.across.column(f), s.Chunk)
	}
	u.gatherAcross(f, s.List, dst)
	return dst
}

func (u *universe) gatherAcross(f *model.Formula, subjects []uint32, dst []float64) {
	c := u.across.column(f)
	for i, n := range subjects {
		dst[i] = u.acrossChunk(c, int(n>>model.ChunkBits))[n&model.ChunkMask]
	}
}

// acrossChunk returns the values of a chunk. If they are not cached, it computes those of all
// chunks.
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

// computeAcross evaluates a formula that reads no split table over its own universe.
func (u *universe) computeAcross(f *model.Formula) []float64 {
	if !u.budget.Spend(quickSpare+1) || u.reader.Err() != nil {
		return noValues(u.Root)
	}
	own := u.openFormula(f, nil)
	defer u.service.release(own)
	u.reader.Fail(own.reader.Err())
	if own.reader.Err() != nil {
		return noValues(u.Root)
	}
	values := own.valuesByNumber(f)
	u.reader.Fail(own.reader.Failure())
	return values
}

// openFormula returns the universe of a formula at the moment at which u reads it, and charges u
// its cost. With a share it has only this shard's subjects. It may have an error; release must
// follow.
func (u *universe) openFormula(f *model.Formula, share *Share) *universe {
	u.budget.charge(u.Root.FormulaCost(f.Slot, []int{f.Column}, 0, 1))
	return u.formulaUniverse(f, share)
}

// formulaUniverse is openFormula without the cost.
func (u *universe) formulaUniverse(f *model.Formula, share *Share) *universe {
	known := u.reader.KnownIn(f.Slot)
	e := model.Evaluation{Slot: f.Slot, At: u.reader.At, Filter: u.reader.Table(f.Slot).Filter, Today: u.reader.Day * protocol.SecondsPerDay,
		Period: u.reader.Period, Shares: u.reader.Shares}
	e.Filter.HasKnown = known.Given
	e.Filter.Known = known.Seconds
	if u.reader.Known != known {
		e.OthersKnown = u.reader.Known
	}
	own, reported := u.service.openEvaluation(u.ctx, View{Root: u.Root, History: u.History, Share: share}, &e)
	own.dates.manyDates = u.dates.manyDates
	own.scope = universeScope{topic: f.Topic, formulaAge: f.Fresh}
	if w := u.dates.sweep; w != nil && (share != nil || !w.tooLateFor(f)) { // shards must keep the same cross-sections
		own.dates.useSweep(w.innerSweep(f, f.Slot))
	}
	own.reader.Fail(u.reader.Err())
	own.reader.Fail(u.reader.Query.Hold(running.Formulas, 8*len(u.across.list)*u.Root.ChunkCount()*model.ChunkRows))
	var members []uint32
	if reported {
		members = own.reader.TopicMembers(f.Topic)
	}
	own.members.partitionOwned(members, f.Topic)
	own.keepFresh()
	return own
}

// keepFresh applies the setting fresh to the universe of a formula that was just opened (rule 42).
func (u *universe) keepFresh() {
	if u.scope.formulaAge == (expr.Span{}) {
		return
	}
	first := float64(u.reader.Period.FirstFreshDay(u.scope.formulaAge, u.reader.Day))
	u.freshMembers = u.freshMembers[:0]
	u.eachReportDay(u.reader.Own, func(b *subjectBlock, days []float64) {
		b.Keep(new(expr.AtLeast(days, first)))
		u.freshMembers = b.AppendNumbers(u.freshMembers, b.Members)
	})
	u.members.restrict(u.freshMembers)
}

// eachReportDay visits all blocks with the days of their current reports in a table. Errors stay in
// the reader.
func (u *universe) eachReportDay(slot int, visit func(b *subjectBlock, days []float64)) {
	for i := range u.Blocks() {
		if _, err := u.Block(i); err != nil {
			return
		}
		b := &u.block
		visit(b, b.headsOf(u.reader.Table(slot), expr.ReportDate, b.days()))
	}
}
