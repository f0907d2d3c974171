package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// auditRecord collects, while a query runs, what the rules of package notices need to know of it.
type auditRecord struct {
	notices.Audit
	usages    []expr.Usage  // of the whole request; nil = not computed yet
	grouping  []expr.Usage  // of the field by
	by        []expr.Item   // that field
	reaches   []expr.Reach  // of the whole request; nil = not computed yet
	memo      *notices.Memo // nil unless the query is notices.Query.Simulated
	reads     model.Reads   // only the tables, of the whole request
	hindsight bool          // see notices.Query
	chunked   bool          // the blocks of the result were chunks
}

// begin starts the audit of one result.
func (a *auditRecord) begin() {
	a.Reset()
	a.chunked = false
}

func (a *auditRecord) end() {
	if max(cap(a.Subjects[expr.WholeUniverse]), len(a.Rows[expr.WholeUniverse])*model.ChunkRows) > maxScreened ||
		cap(a.Subjects[notices.BeforeAmong]) > maxScreened {
		*a = auditRecord{}
	}
	a.Reset()
	a.ForgetKeys()
	a.usages = nil
	a.grouping = nil
	a.hindsight = false
	a.by = nil
	a.reaches = nil
	a.memo = nil
	a.reads.Tables = a.reads.Tables[:0]
}

// add records the subjects of a block that belong to the universe, and those that match.
func (a *auditRecord) add(b *subjectBlock, members, passed expr.Bits) {
	a.chunked = b.Chunk >= 0
	if a.chunked && a.memo == nil {
		a.keepReports(b)
		a.Rows[expr.WholeUniverse] = appendChunk(a.Rows[expr.WholeUniverse], b.Chunk, members)
		a.Rows[expr.Matches] = appendChunk(a.Rows[expr.Matches], b.Chunk, passed)
		return
	}
	a.Subjects[expr.WholeUniverse] = b.AppendNumbers(a.Subjects[expr.WholeUniverse], members)
	a.Subjects[expr.Matches] = b.AppendNumbers(a.Subjects[expr.Matches], passed)
}

// keepReports saves the rules a second search at a date that has no cached columns. The first chunk
// with members decides in which tables.
func (a *auditRecord) keepReports(b *subjectBlock) {
	if b.Members == (expr.Bits{}) || b.universe.dates.manyDates || !b.universe.dates.caches() {
		return
	}
	if len(a.Rows[expr.WholeUniverse]) == 0 {
		for t := range b.Sought {
			if b.universe.derived.admission.bypassesCache(t) {
				a.ExpectReports(t.Slot)
			}
		}
	}
	a.AddReports(&b.Block)
}

func appendChunk(dst []notices.ChunkRows, chunk int, rows expr.Bits) []notices.ChunkRows {
	if rows == (expr.Bits{}) {
		return dst
	}
	return append(dst, notices.ChunkRows{Chunk: chunk, Rows: rows})
}

// auditScreen completes the audit of a screen or of groups with the subjects of the page.
func (s *Session) auditScreen(q *protocol.Screen, program *screenProgram, returned []uint32) error {
	a := &s.audit
	among := &s.compiler.narrowing.among
	if a.usages == nil {
		names := screenCatalog{s.universe.Root, s.universe.reader.Own}
		var ofAmong []expr.Usage
		own, err := program.usages.get(program, &s.compiler.expressions, q, names, usagesOfScreen)
		if err == nil && among.program != nil {
			ofAmong, err = among.program.amongUsages.get(among.program, &among.expressions, &among.request, names, usagesOfAmong)
		}
		if err != nil {
			return err
		}
		a.usages = slices.Concat(own, a.grouping, ofAmong)
	}
	a.reads.AddTables(program.reads().Tables...)
	a.Subjects[expr.Returned] = append(a.Subjects[expr.Returned], returned...)
	if among.program != nil {
		if len(among.seenRows) == 0 || a.memo != nil { // Otherwise the rules list the rows if they need to.
			a.Subjects[notices.BeforeAmong] = append(a.Subjects[notices.BeforeAmong], among.seenNumbers()...)
		}
		a.Rows[notices.BeforeAmong] = append(a.Rows[notices.BeforeAmong], among.seenRows...)
		a.reads.AddTables(among.program.reads().Tables...)
	}
	query := notices.Query{
		Usages: a.usages, At: q.At, Now: s.universe.Host.Now(), Today: s.universe.Host.Today(s.universe.reader.Own), Offset: q.Offset, Limit: q.Limit,
		Grouped: s.compiler.grouped, Among: among.program != nil, Counted: s.compiler.where || s.compiler.grouped, Bounded: q.Fresh != "", Hindsight: a.hindsight,
		Cache: &s.universe, Cached: a.chunked && s.universe.dates.caches(), Tables: a.reads.Tables, Node: s.universe.Host.Staleness(),
		Late: s.lateTables(s.universe.reader.Own, q), Formulas: formulaMembers{&s.universe}, Simulated: a.memo != nil, Memo: a.memo,
	}
	if fresh := &s.compiler.narrowing.fresh; fresh.program != nil {
		query.Fresh = s.compiler.narrowing.age
		query.BeforeFresh = fresh.seenNumbers()
		query.AfterFresh = fresh.keptCount
		query.FirstFresh = s.compiler.narrowing.firstFreshDay(&s.universe.reader)
	}
	if a.chunked && s.universe.dates.tiled() {
		query.Sweep = sweptDays{&s.universe}
	}
	if query.Cached && a.memo == nil && !s.universe.dates.manyDates {
		query.Chunks = chunkFacts{&s.universe}
	}
	a.Begin(&s.universe.reader, query)
	if a.needsReaches(s.universe.Root) {
		return a.addReachesOfScreen(q, &s.compiler.expressions, among, screenCatalog{s.universe.Root, s.universe.reader.Own})
	}
	return nil
}

// auditedItems returns the parsed condition and keys, and from firstColumn on the output columns.
func (e *expressions) auditedItems() (items []expr.Item, firstColumn int) {
	firstColumn = e.firstKey() + len(e.sorts)
	return slices.Concat(e.picks[:min(firstColumn, len(e.picks))], e.shows), firstColumn
}

// Ranking is a snapshot or a selection that has just been computed.
type Ranking struct {
	Condition     // its Subjects are those before the condition, each once
	Asked         protocol.Query
	Timestamp     protocol.Instant
	Bounded       bool         // its range has a start
	Shown         *model.Table // has the current reports; nil = they are in the series
	Column        int          // of the sort field; negative = it is no indicator
	Formulas      []int        // the columns of its formulas
	FormulaTables []int        // the slots that its formulas read
	Listed        []string     // the keys of its list
	Matches       []uint32
	Returned      []uint32
	Days          [][]pit.Current // of a ranking by day: the candidates of each day; else nil
	Offset, Limit int
}

// auditRanking prepares the audit of a ranking. It returns the number of rows before paging, if a
// notice can depend on that.
func (s *Session) auditRanking(r *Ranking) (rows int, err error) {
	a := &s.audit
	items, err := r.items(s.universe.Root)
	if err != nil {
		return 0, err
	}
	usages := expr.Usages(screenCatalog{s.universe.Root, r.Slot}, items, len(items), expr.AppendConstants(nil, items))
	usages[0].Keys = append(usages[0].Keys, r.shownKeys(s.universe.Root)...)
	usages[0].Universes = append(usages[0].Universes, r.shownUniverses(s.universe.Root)...)
	if err := a.inspectKeysByDay(&s.universe, r, usages); err != nil {
		return 0, err
	}
	s.universe.openRanking(&r.Condition, r.Subjects.Numbers)
	if r.Shown != nil {
		s.universe.reader.OwnTable().Shown = r.Shown
	}
	a.reads.AddTables(r.FormulaTables...)
	if r.Where != "" {
		reads, err := s.compiler.ConditionReads(r.Slot, r.Where)
		if err != nil {
			return 0, err
		}
		a.reads.AddTables(reads.Tables...)
	}
	a.begin()
	a.Begin(&s.universe.reader, notices.Query{
		Usages: usages, At: r.Timestamp, Now: s.universe.Host.Now(), Today: s.universe.Host.Today(s.universe.reader.Own), Offset: r.Offset, Limit: r.Limit,
		Ranking: true, Counted: r.Where != "", Bounded: r.Bounded, Days: r.Days, Listed: r.Listed, Cache: &s.universe,
		Tables: a.reads.Tables, Node: s.universe.Host.Staleness(), Late: s.lateTables(r.Slot, r.Asked), Formulas: formulaMembers{&s.universe},
	})
	if a.needsReaches(s.universe.Root) {
		a.addReachesOfRanking(r, items, s.universe.Root)
	}
	if r.Days != nil {
		return 0, nil
	}
	for scope, numbers := range [...][]uint32{r.Returned, r.Matches, r.Subjects.Numbers} {
		a.Subjects[scope] = append(a.Subjects[scope], numbers...)
	}
	if len(usages) > 1 { // other tables matter only for subjects that have a report in this one
		universe := a.Subjects[expr.WholeUniverse][:0]
		for _, c := range a.Current(s.universe.reader.Own, expr.WholeUniverse) {
			universe = append(universe, c.Number)
		}
		a.Subjects[expr.WholeUniverse] = universe
		if r.Where == "" {
			a.Subjects[expr.Matches] = append(a.Subjects[expr.Matches][:0], universe...)
		}
	}
	if r.Limit == protocol.All {
		rows = len(a.Current(s.universe.reader.Own, expr.Matches))
	}
	return rows, nil
}

// items returns the expressions of a ranking: its condition, and its field as a sort key.
func (r *Ranking) items(rt *model.Root) ([]expr.Item, error) {
	var items []expr.Item
	if r.Where != "" && r.Days == nil {
		tree, err := expr.Parse(r.Where)
		if err != nil {
			return nil, atExpression("where", err)
		}
		items = append(items, expr.Item{Tree: tree, Where: true})
	}
	if r.Column >= 0 {
		items = append(items, expr.Item{Tree: expr.IndicatorTree(rt.Catalog().ColumnID(r.Slot, r.Column))})
	}
	return items, nil
}

// lateTables returns the late tables, except those for which the request is at a past date.
func (s *Session) lateTables(slot int, request protocol.Message) []protocol.TableDelay {
	late := s.universe.Host.LateTables()
	if len(late) == 0 {
		return nil
	}
	horizon := delays.Horizon(request)
	catalog := s.universe.Root.Catalog()
	if !horizon.Given {
		return late
	}
	return slices.DeleteFunc(slices.Clone(late), func(d protocol.TableDelay) bool {
		lateSlot, ok := catalog.Find(d.Table)
		return !ok || delays.IsPast(horizon, s.universe.Host.Today(slot), catalog.Table(lateSlot), s.universe.Host.Now())
	})
}

// WithDelays replaces the notices of delays with those for all the tables that a request reads. The
// first table is its own.
func (s *Session) WithDelays(all []protocol.Notice, request protocol.Message, tables []int) []protocol.Notice {
	q := notices.Query{Now: s.universe.Host.Now(), Node: s.universe.Host.Staleness(), Late: s.lateTables(tables[0], request), Tables: tables}
	return notices.WithDelays(all, s.universe.Root, tables[0], &q)
}
