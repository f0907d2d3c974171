package engine

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/scatter"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// splitQuery is the plan of a query on several shards, as screen.Plan is that of a screen. It runs
// the ordinary plan for this shard's subjects, and leaves the stages between those steps to its
// job. Every shard runs the same methods, and must pass through the same stages.
type splitQuery struct {
	plan
	job    *scatter.Job
	sc     *scratch
	query  protocol.Query
	change *protocol.Change
	// result is filled in only on the coordinator.
	result *protocol.Result
}

// queryOnShards runs this engine's part of a job whose request is a query.
func queryOnShards(j *scatter.Job, sc *scratch, result *protocol.Result) error {
	q := splitQuery{job: j, sc: sc, query: j.Request.Message.(protocol.Query), change: &j.Request.Change, result: result}
	err := j.BeginQuery(sc.workspace(), &q, sc.beginScreen)
	if err != nil {
		return err
	}
	// Merging changes the offset of the plan, which checkWhole needs as it was asked.
	asked := q.plan
	switch q.grouping {
	case ranked, byDay:
		err = q.mergeRanking()
	case wholeRows:
		err = q.mergeSearch()
	default:
		err = q.mergeSeries()
	}
	if !j.Shards.Leads() {
		return err
	}
	return asked.checkWhole(result, err)
}

// Resolve implements scatter.Query.
func (s *splitQuery) Resolve(rt *derived.Root) error {
	s.plan = plan{TableRef: derived.TableRef{Root: rt}}
	s.result.Reset()
	if err := s.resolveNames(s.query, s.sc, s.result); err != nil {
		return err
	}
	s.now = s.job.Task.Now
	s.today = rt.Catalog().Today(s.Slot, s.job.Task.Now, s.job.Task.ZoneDays)
	s.job.Request.HideNumbers()
	return s.resolveValues(s.query, s.change, s.sc)
}

// Reads implements scatter.Query.
func (s *splitQuery) Reads() (model.Reads, error) { return s.reads(s.query, s.sc) }

// Subjects implements scatter.Query.
func (s *splitQuery) Subjects() []uint32 { return s.Numbers }

// AsScreen implements scatter.Query. A plain ranking of the present has the newest day of a screen,
// which the coordinator caches and sends with the request. That saves a round trip.
func (s *splitQuery) AsScreen() *protocol.Screen {
	q := s.query
	if !protocol.LeavesOut(q) || protocol.Condition(q) != "" || s.findFormulas(&s.sc.formulas.Evaluation, s.columns) {
		return nil
	}
	v := q.Asked()
	if rankingTime(q, s.change).Given || v.KnownAt.Given || len(v.ReportTypes) > 0 || s.Root.Catalog().Table(s.Slot).Forecasts {
		return nil
	}
	return &protocol.Screen{Table: v.Table}
}

// keepOwned narrows the plan to the subjects of this shard, and returns those of all shards.
func (s *splitQuery) keepOwned() []uint32 {
	all := slices.Clone(s.Root.Matching(&s.Set, s.Numbers, &s.sc.Resolver))
	if !s.Distinct {
		all = s.Root.Distinct(&s.sc.Resolver, all)
	}
	s.Set, s.Numbers, s.Distinct = model.SubjectSet{}, s.Root.AppendOwned(nil, all), true
	return all
}

// formulas runs the stages of the formulas that the query ranks or shows.
func (s *splitQuery) formulas() error {
	e, reads := &s.sc.formulas.Evaluation, s.formulaReads(s.sc)
	needsNewestDays := s.grouping == ranked && reads.NeedsNewestDays()
	if len(s.Root.SplitFormulas(&reads)) == 0 && !needsNewestDays {
		return nil
	}
	s.setMoment(e, s.sc.engine, rankingTime(s.query, s.change), s.query.Asked().KnownAt)
	p := screen.Plan{Session: s.sc.beginScreen(s.Root), Shards: s.job.Shards}
	defer p.Session.End()
	if s.grouping == ranked {
		return p.Formulas(e, &reads)
	}
	rows, err := s.rowsByMoment(s.sc)
	if err != nil {
		return err
	}
	return p.FormulasOfRows(s.Slot, rows, &reads)
}

// rowsOf runs a copy of the plan for the subjects of this shard, as a single node would.
func (s *splitQuery) rowsOf(p plan) (*protocol.Result, error) {
	r := &protocol.Result{With: protocol.WithReports}
	if p.Empty || len(p.Numbers) == 0 {
		s.sc.dayRefs = s.sc.dayRefs[:0]
		return r, nil
	}
	// Only the coordinator knows if rows follow the page.
	p.more = false
	err := p.answerMatches(s.query, s.change, s.sc, r)
	return r, cmp.Or(s.sc.Reader.Err(), err)
}

// fill fills in the coordinator's result from the arranged rows of all shards.
func (s *splitQuery) fill(rows *scatter.Rows) {
	if s.grouping != ranked {
		s.result.With |= protocol.WithReports
	}
	rows.Fill(s.result, s.refOf)
}

// mergeSeries answers a query that has a group for each of its subjects.
func (s *splitQuery) mergeSeries() error {
	if s.grouping == wholeRow && len(s.Numbers) == 0 {
		// This returns the error of an unknown subject.
		return s.answerRow(s.query.(*protocol.Get), s.sc, s.result)
	}
	all := s.keepOwned()
	if err := s.formulas(); err != nil {
		return err
	}
	return s.mergeGroups(all)
}

// mergeGroups runs the plan, and arranges the groups of all shards in the order of some subjects.
func (s *splitQuery) mergeGroups(order []uint32) error {
	own, err := s.rowsOf(s.plan)
	if err != nil {
		return err
	}
	rows, err := s.job.GatherRows(own, len(s.columns))
	if err != nil || !s.job.Shards.Leads() {
		return err
	}
	if err := s.sc.checkSize(rows.Len(), len(s.columns)); err != nil {
		return err
	}
	stamped := s.grouping != bySubject
	if err := rows.ArrangeGroups(s.result, order, stamped); err != nil {
		return err
	}
	s.fill(&rows)
	return nil
}

// mergeSearch answers a Search, whose page is of the subjects that have rows, in key order.
func (s *splitQuery) mergeSearch() error {
	s.keepOwned()
	page, offered := partial.Page{Cut: s.Page}, s.Numbers[:0]
	for _, n := range s.Numbers {
		has, err := s.hasRows(n, s.sc)
		if err = cmp.Or(s.sc.Reader.Err(), err); err != nil {
			return err
		}
		if !has {
			continue
		}
		page.Total++
		if page.Len()-s.Offset < s.Limit {
			page.Add(s.Root.Key(n), "")
			offered = append(offered, n)
		}
	}
	if err := s.job.Shards.MergePage(&page); err != nil {
		return err
	}
	chosen, err := s.job.Shards.OnPage(&page)
	if err != nil {
		return err
	}
	s.result.Total = page.Total
	s.Numbers, s.Offset = nil, 0
	for _, i := range chosen {
		s.Numbers = append(s.Numbers, offered[i])
	}
	order, err := scatter.SubjectsOf(&s.Root.Root, &page)
	if err != nil {
		return err
	}
	return s.mergeGroups(order)
}

// hasRows reports whether a subject has a report within the dates of a Search.
func (p *plan) hasRows(n uint32, sc *scratch) (bool, error) {
	sum := p.Table.Summary(n)
	if sum.Reports == 0 || sum.Newest.Date < p.From || sum.Newest.Date <= p.To {
		return sum.Reports > 0 && sum.Newest.Date >= p.From, nil
	}
	s, err := p.Root.OpenSeries(&sc.Reader, p.Slot, n)
	if err != nil {
		return false, err
	}
	defer s.Release()
	return s.Newest(&p.filter, p.From, p.To) >= 0, nil
}
