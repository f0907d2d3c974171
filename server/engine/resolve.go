package engine

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// resolveNames turns the names of a query into numbers, and checks what no change of a prepared
// query changes. It fills r.IDs and r.With. The plan borrows from sc until the query ends.
func (p *plan) resolveNames(q protocol.Query, sc *scratch, r *protocol.Result) error {
	r.Applied = p.Root.Applied()
	if get, ok := q.(*protocol.Get); ok {
		return p.resolveRows(q, []string{get.Subject}, sc, r) // its Scope would allocate
	}
	v := q.Asked()
	_, keys := q.Scope()
	if v == nil {
		return p.resolveRows(q, keys, sc, r)
	}
	if err := p.resolveTable(v.Table); err != nil {
		return err
	}
	if unknown := v.With &^ protocol.AskWith; unknown != 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "with: unknown bits %#x", uint8(unknown))
	}
	p.more = v.With&protocol.WithMore != 0
	r.With = v.With &^ (protocol.WithMore | protocol.WithNumbers)
	if err := p.resolveIDs(v.IDs, sc, r); err != nil {
		return err
	}
	if err := p.resolveFilter(v, sc); err != nil {
		return err
	}
	if op := q.Op(); v.With&protocol.WithSuperseded == 0 || op != protocol.OpPeriod && op != protocol.OpRecent {
		p.Root.DefaultTypes(p.Slot, &p.filter.TypeChoice)
	}
	if err := p.resolveList(q, v, keys, sc, r); err != nil {
		return err
	}
	switch q := q.(type) {
	case *protocol.Snapshot:
		p.Numbers = p.Root.DropHidden(p.Numbers)
	case *protocol.Recent:
		var err error
		p.days, err = periodDays(q.Periods)
		return err
	}
	return nil
}

// resolveTable resolves the name or number of a table.
func (p *plan) resolveTable(name string) (err error) {
	if p.Slot, err = p.Root.Catalog().Slot(name); err == nil {
		p.Table, err = p.Root.Table(p.Slot), p.Root.Catalog().ZoneError(p.Slot)
	}
	return err
}

// resolveRows is resolveNames of a query that answers all columns of its table.
func (p *plan) resolveRows(q protocol.Query, keys []string, sc *scratch, r *protocol.Result) error {
	table := ""
	switch q := q.(type) {
	case *protocol.Get:
		table = q.Table
	case *protocol.Search:
		table = q.Table
	default:
		return unsupported(q)
	}
	if err := p.resolveTable(table); err != nil {
		return err
	}
	r.With = protocol.WithIDs
	sc.columns = sc.columns[:0]
	for column, indicator := range p.Root.Catalog().Table(p.Slot).Indicators {
		id := indicator.ID
		if indicator.Retired {
			id, column = "", retiredColumn // the position stays, and no name leads to it
		}
		r.IDs = append(r.IDs, id)
		sc.columns = append(sc.columns, column)
	}
	p.columns = sc.columns
	if len(keys) == 0 {
		p.Numbers = p.Root.VisibleSubjects()
		return nil
	}
	p.Numbers = p.Root.Distinct(&sc.Resolver, p.Root.FindAll(&sc.Resolver, keys))
	p.Root.SortByKey(p.Numbers)
	return nil
}

// retiredColumn has no values. That of a deleted indicator has some until they are purged.
const retiredColumn = model.DateColumn - 1

// noColumn is the column of an id that was not asked for.
const noColumn = math.MinInt

// resolveIDs resolves ids into p.columns, and fills r.IDs with those that name an indicator, each
// once and in the order of its first place (docs/internals/spec/semantics.md, rule 7). What the
// others name is added to r.With (docs/internals/spec/semantics.md, rule 11a).
func (p *plan) resolveIDs(ids []string, sc *scratch, r *protocol.Result) error {
	var ok bool
	if sc.columns, ok = p.Root.Catalog().Readable(p.Slot).DistinctColumns(sc.columns, ids); !ok {
		return p.resolveAnyIDs(ids, sc, r)
	}
	r.IDs, p.columns, p.first = append(r.IDs[:0], ids...), sc.columns, sc.columns[0]
	return nil
}

// resolveAnyIDs is resolveIDs of ids that are many, are repeated, or name no indicator. Names are
// only compared where their columns may be equal.
func (p *plan) resolveAnyIDs(ids []string, sc *scratch, r *protocol.Result) error {
	dst, c := r.IDs[:0], p.Root.Catalog()
	sc.columns, p.first = sc.columns[:0], noColumn
	if len(ids) > protocol.MaxIndicators {
		return protocol.Errorf(protocol.CodeBadRequest, "ids: %d names, at most %d are allowed",
			len(ids), protocol.MaxIndicators)
	}
	var many map[string]bool
	if len(ids) > model.MaxLinear {
		many = make(map[string]bool, len(ids))
	}
	seen := uint64(0) // columns, by their last bits
	for _, id := range ids {
		if id == "" || many[id] {
			continue
		}
		col, ok := c.Readable(p.Slot).Column(id)
		if !ok {
			with, ok := protocol.RowField(id)
			if !ok {
				return c.UnknownIndicator(p.Slot, id, rowFields[1:]...)
			}
			r.With |= with
			if p.first == noColumn {
				p.first, _ = rowColumn(id)
			}
			continue
		}
		if p.first == noColumn {
			p.first = col
		}
		if many != nil {
			many[id] = true
		} else if bit := uint64(1) << (col & 63); seen&bit == 0 {
			seen |= bit
		} else if slices.Contains(dst, id) {
			continue
		}
		dst, sc.columns = append(dst, id), append(sc.columns, col)
	}
	if p.first == noColumn {
		return protocol.Errorf(protocol.CodeBadRequest, "ids: at least one indicator is required")
	}
	r.IDs, p.columns = dst, sc.columns
	return nil
}

// resolveFilter resolves which reports a view sees.
func (p *plan) resolveFilter(v *protocol.View, sc *scratch) error {
	f := &p.filter
	f.Knowledge = series.KnownBy(v.KnownAt)
	if err := validate.Instant("known_at", v.KnownAt); err != nil || len(v.ReportTypes) == 0 {
		return err
	}
	sc.types = sc.types[:0]
	for _, name := range v.ReportTypes {
		if n, ok := p.Root.FindType(name); ok {
			sc.types = append(sc.types, n)
		}
	}
	if f.Types = sc.types; len(f.Types) == 0 {
		f.Types, f.NoTypes = nil, true
	}
	return nil
}

// resolveValues completes the plan of a query, with a change: whose reports are answered, which of
// them, and in what order.
func (p *plan) resolveValues(q protocol.Query, c *protocol.Change, sc *scratch) (err error) {
	switch q := q.(type) {
	case *protocol.Snapshot:
		if p.named = q.Listed(q.Subjects); (p.named == 0) == (q.Topic == "") {
			return protocol.Errorf(protocol.CodeBadRequest, "exactly one of subjects and topic is required")
		}
		if err := protocol.CheckFresh(q.Fresh); err != nil {
			return err
		}
		p.resolveDay(sc.engine, c.When(q.Timestamp), q.KnownAt)
		if q.Topic != "" {
			if err := p.Root.ResolveSet(&p.Selection, model.SubjectSet{Topic: q.Topic}, &sc.Resolver); err != nil {
				return err
			}
		}
		return p.resolveRanking(&q.Ranking, c, q.Timestamp, &q.Range)
	case *protocol.SelectSnapshot:
		if err := protocol.CheckFresh(q.Fresh); err != nil {
			return err
		}
		p.resolveDay(sc.engine, c.When(q.Timestamp), q.KnownAt)
		if err := p.Root.ResolveSelection(&p.Selection, &q.Selection, &sc.Resolver); err != nil {
			return err
		}
		return p.resolveRanking(&q.Ranking, c, q.Timestamp, &q.Range)
	case *protocol.SelectPeriod:
		p.grouping = byDay
		p.resolveDay(sc.engine, protocol.Instant{}, q.KnownAt)
		if err := p.Root.ResolveSelection(&p.Selection, &q.Selection, &sc.Resolver); err != nil {
			return err
		}
		if p.From, p.To, err = validate.Range(&q.Range); err != nil {
			return err
		}
		return p.resolvePage(&q.Ranking, c)
	case *protocol.Period:
		p.most, p.omitsInherited, p.asFiled = math.MaxInt, q.OmitInherited || q.AsFiled, q.AsFiled
		if p.From, p.To, err = validate.Range(&q.Range); err != nil {
			return err
		}
		return p.resolveSeries(q, &q.View, q.Subjects, sc)
	case *protocol.Recent:
		p.From, p.To, p.most = series.Earliest, series.Latest, math.MaxInt
		// A limit does not count beside periods (docs/internals/spec/semantics.md, rule 18).
		if limit := c.Limit.Or(q.Limit); len(q.Periods) == 0 && limit != protocol.All {
			_, p.most, err = validate.Page(0, limit, protocol.DefaultRecentLimit, protocol.MaxRecentLimit)
			if err != nil {
				return err
			}
		}
		return p.resolveSeries(q, &q.View, q.Subjects, sc)
	case *protocol.Get:
		p.grouping = wholeRow
		p.resolveDay(sc.engine, protocol.Instant{}, protocol.Instant{})
		return nil
	case *protocol.Search:
		p.resolveDay(sc.engine, protocol.Instant{}, protocol.Instant{})
		return p.resolveSearch(q)
	}
	return unsupported(q)
}

func unsupported(q protocol.Query) error {
	return protocol.Errorf(protocol.CodeUnsupported, "%s is not supported by this node", q.Op())
}

// resolveSeries resolves what queries that are grouped by subject have in common.
func (p *plan) resolveSeries(q protocol.Query, v *protocol.View, keys []string, sc *scratch) error {
	if v.Listed(keys) == 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "subjects: at least one is required")
	}
	p.resolveDay(sc.engine, protocol.Instant{}, v.KnownAt)
	p.resolveShares(q, sc.engine)
	p.grouping, p.filter.Superseded = bySubject, v.With&protocol.WithSuperseded != 0
	return nil
}

func (p *plan) resolveSearch(q *protocol.Search) (err error) {
	p.grouping = wholeRows
	if p.From, p.To, err = validate.Range(&q.Range); err != nil {
		return err
	}
	p.Offset, p.Limit, err = validate.Page(q.Offset, q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if p.whole = protocol.AsksForAll(q.Limit, len(q.Subjects)); p.whole {
		p.Limit = protocol.MaxLimit
	}
	return err
}

// resolveRanking resolves a ranking of one report for each subject.
func (p *plan) resolveRanking(k *protocol.Ranking, c *protocol.Change, timestamp protocol.Instant, span *protocol.Range) error {
	if err := p.resolvePage(k, c); err != nil {
		return err
	}
	return p.resolveDates(c.When(timestamp), span)
}

// resolvePage resolves how rows are ranked and paged (docs/internals/spec/semantics.md, rules 11,
// 12).
func (p *plan) resolvePage(k *protocol.Ranking, c *protocol.Change) (err error) {
	if err = p.resolveCut(k, c); err != nil {
		return err
	}
	p.Column, err = rankedColumn(p.Root.Catalog(), p.Slot, c.Field.Or(k.Field), p.first)
	return err
}

// resolveCut is resolvePage without the field.
func (p *plan) resolveCut(k *protocol.Ranking, c *protocol.Change) (err error) {
	order := c.Order.Or(k.Order)
	if order != protocol.Ascending && order != protocol.Descending {
		return protocol.Errorf(protocol.CodeBadRequest, "order: %d is neither descending nor ascending", order)
	}
	p.Direction = rank.DirectionOf(order)
	limit := c.Limit.Or(k.Limit)
	p.whole = protocol.AsksForAll(limit, p.named)
	p.more = p.more || p.whole // See checkWhole.
	p.Offset, p.Limit, err = validate.Page(c.Offset.Or(k.Offset), protocol.PageRows(limit, p.named), protocol.DefaultLimit, protocol.MaxLimit)
	return err
}

// rankedColumn resolves the field of a ranking: a column, or what stands for a row field. first is
// the first of the asked columns.
func rankedColumn(c *model.Catalog, slot int, field string, first int) (int, error) {
	if field == "" {
		if col, ok := c.Readable(slot).Column(protocol.OperatingIncome); ok {
			return col, nil
		}
		return first, nil
	}
	if col, ok := c.Readable(slot).Column(field); ok {
		return col, nil
	}
	if col, ok := rowColumn(field); ok {
		return col, nil
	}
	return 0, c.UnknownIndicator(slot, field, rowFields...)
}

// periodDays returns the distinct UTC days of some times, newest first.
func periodDays(periods []int64) ([]int64, error) {
	if len(periods) == 0 {
		return nil, nil
	}
	days := make([]int64, len(periods))
	for i, p := range periods {
		if err := validate.Instant("periods", protocol.At(p)); err != nil {
			return nil, err
		}
		days[i] = protocol.DayStart(p)
	}
	slices.SortFunc(days, func(a, b int64) int { return cmp.Compare(b, a) })
	return slices.Compact(days), nil
}

// resolveList resolves the subjects that a query lists, by key or by number.
func (p *plan) resolveList(q protocol.Query, v *protocol.View, keys []string, sc *scratch, r *protocol.Result) (err error) {
	if len(v.Numbers) == 0 {
		if len(keys) == 0 {
			return nil
		}
		if v.With&protocol.WithNumbers != 0 {
			r.With |= protocol.WithNumbers
			r.Numbers = p.Root.AppendNumbers(r.Numbers[:0], keys)
		}
		p.Numbers = p.Root.FindAll(&sc.Resolver, keys)
		return nil
	}
	topic, _ := q.Scope()
	if len(keys) > 0 || topic != "" {
		return protocol.Errorf(protocol.CodeBadRequest, "numbers: cannot be combined with subjects or a topic")
	}
	p.Numbers, err = p.Root.FindNumbers(&sc.Resolver, v.Numbers)
	return err
}

// refOf is subject with the short form of its key.
func (p *plan) refOf(number uint32) (*protocol.Subject, protocol.ShortKey) {
	return p.subject(number), *p.Root.ShortKey(number)
}

// subject returns a subject as it was on the day of the plan.
func (p *plan) subject(number uint32) *protocol.Subject {
	return p.Root.SubjectIn(&p.Selection, number)
}

// resolveDates resolves which reports count in a ranking.
func (p *plan) resolveDates(timestamp protocol.Instant, span *protocol.Range) error {
	return p.Table.ResolveDates(&p.DateRange, &p.filter, timestamp, span)
}
