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

// auditRecord records, while a query runs, which subjects and tables the query uses. The rules of
// package notices inspect this record afterwards.
type auditRecord struct {
	notices.Audit
	// usages says how the whole request reads each table. It is nil until it is computed.
	usages []expr.Usage
	// grouping holds the usages of the field by of a request for groups.
	grouping []expr.Usage
	// by is the parsed expression of that field.
	by []expr.Item
	// reaches says how far the request's functions over time reach. It is nil until it is computed.
	reaches []expr.Reach
	// memo is nil unless the query is simulated; see notices.Query.Simulated.
	memo *notices.Memo
	// reads lists the tables that the whole request reads. Its other fields are unused.
	reads model.Reads
	// hindsight is passed on as notices.Query.Hindsight.
	hindsight bool
	// chunked is set if the blocks of the result were chunks.
	chunked bool
}

// begin starts the audit of one result.
func (a *auditRecord) begin() {
	a.Reset()
	a.chunked = false
}

// end prepares the audit for the next request, and frees its memory if that has grown large.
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

// keepReports passes the reports that a block has found to the audit, so that the rules need not
// search for them again at a date without cached columns. The first chunk with members decides for
// which tables reports are kept.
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

// appendChunk appends the rows of a chunk, unless there are none.
func appendChunk(dst []notices.ChunkRows, chunk int, rows expr.Bits) []notices.ChunkRows {
	if rows == (expr.Bits{}) {
		return dst
	}
	return append(dst, notices.ChunkRows{Chunk: chunk, Rows: rows})
}

// auditScreen completes the audit of a screen or of groups after the query has run. returned lists
// the subjects on the page.
func (s *Session) auditScreen(q *protocol.Screen, program *screenProgram, returned []uint32) error {
	u := &s.universe
	a := &s.audit
	among := &s.compiler.narrowing.among
	if a.usages == nil {
		names := screenCatalog{u.Root, u.reader.Own}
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
		// If the subjects were recorded as rows of chunks, the rules convert them to a list only
		// when they need it.
		if len(among.seenRows) == 0 || a.memo != nil {
			a.Subjects[notices.BeforeAmong] = append(a.Subjects[notices.BeforeAmong], among.seenNumbers()...)
		}
		a.Rows[notices.BeforeAmong] = append(a.Rows[notices.BeforeAmong], among.seenRows...)
		a.reads.AddTables(among.program.reads().Tables...)
	}
	query := notices.Query{
		Usages:    a.usages,
		At:        q.At,
		Now:       u.Host.Now(),
		Today:     u.Host.Today(u.reader.Own),
		Offset:    q.Offset,
		Limit:     q.Limit,
		Grouped:   s.compiler.grouped,
		Among:     among.program != nil,
		Counted:   s.compiler.where || s.compiler.grouped,
		Bounded:   q.Fresh != "",
		Hindsight: a.hindsight,
		Cache:     u,
		Cached:    a.chunked && u.dates.caches(),
		Tables:    a.reads.Tables,
		Node:      u.Host.Staleness(),
		Late:      s.lateTables(u.reader.Own, q),
		Formulas:  formulaMembers{u},
		Simulated: a.memo != nil,
		Memo:      a.memo,
	}
	if fresh := &s.compiler.narrowing.fresh; fresh.program != nil {
		query.Fresh = s.compiler.narrowing.age
		query.BeforeFresh = fresh.seenNumbers()
		query.AfterFresh = fresh.keptCount
		query.FirstFresh = s.compiler.narrowing.firstFreshDay(&u.reader)
	}
	if a.chunked && u.dates.tiled() {
		query.Sweep = sweptDays{u}
	}
	if query.Cached && a.memo == nil && !u.dates.manyDates {
		query.Chunks = chunkFacts{u}
	}
	a.Begin(&u.reader, query)
	if a.needsReaches(u.Root) {
		return a.addReachesOfScreen(q, &s.compiler.expressions, among, screenCatalog{u.Root, u.reader.Own})
	}
	return nil
}

// auditedItems returns the parsed condition, sort keys and output columns. The columns begin at
// index firstColumn.
func (e *expressions) auditedItems() (items []expr.Item, firstColumn int) {
	firstColumn = e.firstKey() + len(e.sorts)
	return slices.Concat(e.picks[:min(firstColumn, len(e.picks))], e.shows), firstColumn
}

// Ranking describes a snapshot or a selection that has just been computed, so that its notices can
// be found.
type Ranking struct {
	// Condition.Subjects lists the distinct subjects before the condition was applied.
	Condition
	Asked     protocol.Query
	Timestamp protocol.Instant
	// Bounded is set if the ranking's range has a start.
	Bounded bool
	// Shown is the table that holds the current reports. It is nil if they must be read from the
	// series.
	Shown *model.Table
	// Column is the column of the sort field. It is negative if the field is not an indicator.
	Column int
	// Formulas lists the columns of the ranking's formulas.
	Formulas []int
	// FormulaTables lists the slots of the tables that these formulas read.
	FormulaTables []int
	// Listed holds the subject keys that the request lists.
	Listed   []string
	Matches  []uint32
	Returned []uint32
	// Days holds the candidates of each day of a ranking by day. It is nil for other rankings.
	Days          [][]pit.Current
	Offset, Limit int
}

// auditRanking prepares the audit of a ranking. It returns the number of rows before paging, if a
// notice can depend on that.
func (s *Session) auditRanking(r *Ranking) (rows int, err error) {
	u := &s.universe
	a := &s.audit
	items, err := r.items(u.Root)
	if err != nil {
		return 0, err
	}
	usages := expr.Usages(screenCatalog{u.Root, r.Slot}, items, len(items), expr.AppendConstants(nil, items))
	usages[0].Keys = append(usages[0].Keys, r.shownKeys(u.Root)...)
	usages[0].Universes = append(usages[0].Universes, r.shownUniverses(u.Root)...)
	if err := a.inspectKeysByDay(u, r, usages); err != nil {
		return 0, err
	}
	u.openRanking(&r.Condition, r.Subjects.Numbers)
	if r.Shown != nil {
		u.reader.OwnTable().Shown = r.Shown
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
	a.Begin(&u.reader, notices.Query{
		Usages:   usages,
		At:       r.Timestamp,
		Now:      u.Host.Now(),
		Today:    u.Host.Today(u.reader.Own),
		Offset:   r.Offset,
		Limit:    r.Limit,
		Ranking:  true,
		Counted:  r.Where != "",
		Bounded:  r.Bounded,
		Days:     r.Days,
		Listed:   r.Listed,
		Cache:    u,
		Tables:   a.reads.Tables,
		Node:     u.Host.Staleness(),
		Late:     s.lateTables(r.Slot, r.Asked),
		Formulas: formulaMembers{u},
	})
	if a.needsReaches(u.Root) {
		a.addReachesOfRanking(r, items, u.Root)
	}
	if r.Days != nil {
		return 0, nil
	}
	for scope, numbers := range [...][]uint32{r.Returned, r.Matches, r.Subjects.Numbers} {
		a.Subjects[scope] = append(a.Subjects[scope], numbers...)
	}
	// Other tables matter only for subjects that have a report in the ranking's table.
	if len(usages) > 1 {
		universe := a.Subjects[expr.WholeUniverse][:0]
		for _, c := range a.Current(u.reader.Own, expr.WholeUniverse) {
			universe = append(universe, c.Number)
		}
		a.Subjects[expr.WholeUniverse] = universe
		if r.Where == "" {
			a.Subjects[expr.Matches] = append(a.Subjects[expr.Matches][:0], universe...)
		}
	}
	if r.Limit == protocol.All {
		rows = len(a.Current(u.reader.Own, expr.Matches))
	}
	return rows, nil
}

// items returns the expressions of a ranking: its condition and its sort field.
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

// lateTables returns the tables whose data is late. It omits a table if the request reads only its
// past.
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

// WithDelays replaces the delay notices in all with delay notices for every table that a request
// reads. tables[0] is the request's own table.
func (s *Session) WithDelays(all []protocol.Notice, request protocol.Message, tables []int) []protocol.Notice {
	q := notices.Query{
		Now:    s.universe.Host.Now(),
		Node:   s.universe.Host.Staleness(),
		Late:   s.lateTables(tables[0], request),
		Tables: tables,
	}
	return notices.WithDelays(all, s.universe.Root, tables[0], &q)
}
