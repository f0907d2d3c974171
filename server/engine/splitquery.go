package engine

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// queryPart is one engine's part of a query.
type queryPart struct {
	*job
	plan
	query  protocol.Query
	result *protocol.Result
}

// query is the plan of a query on several shards.
func (j *job) query() error {
	p := queryPart{job: j, query: j.message.(protocol.Query), result: j.response.(*protocol.Result)}
	if err := p.resolve(); err != nil {
		return err
	}
	reads, err := p.reads(p.query, j.sc)
	if err != nil {
		return err
	}
	var key string
	// A notice of overdue reports also depends on whether the table holds events.
	if j.x == nil && (reads.NeedsCensus() || protocol.WantsNotices(p.query)) {
		key = j.planCensus(&reads, nil)
	}
	if err := j.takeCensus(key, nil, nil); err != nil {
		return err
	}
	if j.root != p.Root { // The formulas are those of another edition of the catalog.
		if err = p.resolve(); err == nil {
			reads, err = p.reads(p.query, j.sc)
		}
		if err != nil {
			return err
		}
	}
	subjects := p.Numbers
	// Notices look at the whole table, and a ranking may need its newest day.
	if protocol.WantsNotices(p.query) || len(j.census.tables) > 0 {
		subjects = j.root.AllSubjects()
	}
	if err := j.begin(&reads, subjects, func() []uint32 { return p.Numbers }); err != nil {
		return err
	}
	if j.root != p.Root { // borrowed reports widen the dates that count
		if err := p.resolve(); err != nil {
			return err
		}
	}
	asked := p.plan // Merging changes the offset of p.
	switch p.grouping {
	case ranked, byDay:
		err = p.mergeRanking()
	case wholeRows:
		err = p.mergeSearch()
	default:
		err = p.mergeSeries()
	}
	if !j.x.Leads() {
		return err
	}
	return asked.checkWhole(p.result, err)
}

func (q *queryPart) resolve() error {
	q.plan = plan{TableRef: derived.TableRef{Root: q.root}}
	q.result.Reset()
	if err := q.resolveNames(q.query, q.sc, q.result); err != nil {
		return err
	}
	q.now = q.header.now
	q.today = q.root.Catalog().Today(q.Slot, q.header.now, q.header.zoneDays)
	q.hideNumbers()
	return q.resolveValues(q.query, &q.change, q.sc)
}

// keepOwned narrows the plan to the subjects of this shard, and returns those of all shards.
func (q *queryPart) keepOwned() []uint32 {
	all := slices.Clone(q.Root.Matching(&q.Set, q.Numbers, &q.sc.Resolver))
	if !q.Distinct {
		all = q.Root.Distinct(&q.sc.Resolver, all)
	}
	q.Set, q.Numbers, q.Distinct = model.SubjectSet{}, q.Root.AppendOwned(nil, all), true
	return all
}

// formulas runs the stages of the formulas that the query ranks or shows.
func (q *queryPart) formulas() error {
	e, reads := &q.sc.formulas.Evaluation, q.formulaReads(q.sc)
	needsNewestDays := q.grouping == ranked && reads.NeedsNewestDays()
	if len(q.Root.SplitFormulas(&reads)) == 0 && !needsNewestDays {
		return nil
	}
	q.setMoment(e, q.sc.engine, momentOf(q.query, &q.change), q.query.Asked().KnownAt)
	p := screen.Plan{Session: q.sc.beginScreen(q.Root), Shards: q.x}
	defer p.Session.End()
	if q.grouping == ranked {
		return p.Formulas(e, &reads)
	}
	rows, err := q.rowsByMoment(q.sc)
	if err != nil {
		return err
	}
	return p.FormulasOfRows(q.Slot, rows, &reads)
}

// rowsOf runs a copy of the plan, whose subjects are of this shard, as a single node would.
func (q *queryPart) rowsOf(p plan) (*protocol.Result, error) {
	r := &protocol.Result{With: protocol.WithReports}
	if p.more = false; p.Empty || len(p.Numbers) == 0 {
		q.sc.dayRefs = q.sc.dayRefs[:0]
		return r, nil
	}
	err := p.answerMatches(q.query, &q.change, q.sc, r)
	return r, cmp.Or(q.sc.Reader.Err(), err)
}

// gatherRows returns, on the coordinator, the results of all shards.
func (q *queryPart) gatherRows(own *protocol.Result, columns int) ([]*protocol.Result, error) {
	var encoded []byte
	if !q.x.Leads() {
		encoded = own.AppendTo(nil)
	}
	parts, err := q.x.Gather("rows", encoded)
	if parts == nil {
		return nil, err
	}
	results := []*protocol.Result{own}
	for _, part := range parts[1:] {
		r := new(protocol.Result)
		if r.Decode(part) != nil || len(r.Values) != r.Rows()*columns || len(r.Heads) != r.Rows() {
			return nil, errDiffers
		}
		results = append(results, r)
	}
	return results, nil
}

// partRow is a row of a shard's result.
type partRow struct {
	part, row int
	subject   uint32
}

// fillRows fills in the result from rows of the shards' results, whose first columns are its own.
func (q *queryPart) fillRows(rows []partRow, parts []*protocol.Result) {
	r := q.result
	if q.grouping != ranked {
		r.With |= protocol.WithReports
	}
	out := grow(r, len(rows)*len(q.plan.columns))
	for i, at := range rows {
		r.AppendRow(q.refOf(at.subject))
		if r.With&protocol.WithReports != 0 {
			r.Heads = append(r.Heads, parts[at.part].Heads[at.row])
		}
		for c := range q.plan.columns {
			out[c*len(rows)+i] = parts[at.part].Value(at.row, c)
		}
	}
}

// mergeSeries answers a query that has a group for each of its subjects.
func (q *queryPart) mergeSeries() error {
	if q.grouping == wholeRow && len(q.Numbers) == 0 {
		return q.answerRow(q.query.(*protocol.Get), q.sc, q.result) // the error of an unknown subject
	}
	all := q.keepOwned()
	if err := q.formulas(); err != nil {
		return err
	}
	return q.mergeGroups(all)
}

// mergeGroups runs the plan, and arranges the groups of all shards in the order of some subjects.
func (q *queryPart) mergeGroups(order []uint32) error {
	own, err := q.rowsOf(q.plan)
	if err != nil {
		return err
	}
	parts, err := q.gatherRows(own, len(q.plan.columns))
	if parts == nil {
		return err
	}
	type place struct{ part, group int }
	places, total := map[string]place{}, 0
	for i, part := range parts {
		for g, end := range part.Groups {
			if end < 1 || q.grouping != bySubject && g >= len(part.Stamps) {
				return errDiffers
			}
			places[part.Subjects[end-1].Key] = place{i, g}
		}
		total += part.Rows()
	}
	if err := q.sc.checkSize(total, len(q.plan.columns)); err != nil {
		return err
	}
	r, rows := q.result, make([]partRow, 0, total)
	for _, n := range order {
		at, ok := places[q.Root.Key(n)]
		if !ok {
			continue
		}
		for row, end := parts[at.part].Group(at.group); row < end; row++ {
			rows = append(rows, partRow{at.part, row, n})
		}
		if r.Groups = append(r.Groups, int32(len(rows))); q.grouping != bySubject {
			r.Stamps = append(r.Stamps, parts[at.part].Stamps[at.group])
		}
	}
	q.fillRows(rows, parts)
	return nil
}

// mergeSearch answers a Search, whose page is of the subjects that have rows, in key order.
func (q *queryPart) mergeSearch() error {
	q.keepOwned()
	page, offered := partial.Page{Cut: q.Page}, q.Numbers[:0]
	for _, n := range q.Numbers {
		has, err := q.hasRows(n, q.sc)
		if err = cmp.Or(q.sc.Reader.Err(), err); err != nil {
			return err
		}
		if !has {
			continue
		}
		if page.Total++; page.Len()-q.Offset < q.Limit {
			page.Add(q.Root.Key(n), "")
			offered = append(offered, n)
		}
	}
	if err := q.x.MergePage(&page); err != nil {
		return err
	}
	chosen, err := q.x.OnPage(&page)
	if err != nil {
		return err
	}
	q.Numbers, q.Offset, q.result.Total = nil, 0, page.Total
	for _, i := range chosen {
		q.Numbers = append(q.Numbers, offered[i])
	}
	order, err := q.subjectsOf(&page)
	if err != nil {
		return err
	}
	return q.mergeGroups(order)
}

// subjectsOf returns those of a merged page.
func (q *queryPart) subjectsOf(page *partial.Page) ([]uint32, error) {
	numbers := make([]uint32, len(page.Rows))
	for i := range numbers {
		var ok bool
		if numbers[i], ok = q.Root.Find(string(page.Rows[i].Subject)); !ok {
			return nil, errDiffers
		}
	}
	return numbers, nil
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
