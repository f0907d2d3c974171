package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A result can be correct and still mislead, for example if most subjects lack the value
// that it sorts by. The rules of package notices look for such problems after a query has run. This
// file collects their input, the audit:
//
//   - The usages say how the query's expressions read each table (audit_usages.go).
//   - The scopes say which subjects matter. Each scope contains the previous scope: the subjects on
//     the page (expr.Returned), the matches (expr.Matches), all members (expr.WholeUniverse), and
//     the members before the option "among" was applied (notices.BeforeAmong).
//
// The subjects of a scope are recorded either as a list in Audit.Subjects, or as a bit mask for
// each chunk in Audit.Rows. The masks are cheaper to record.

// auditRecord records, while a query runs, which subjects and tables the query uses. The rules of
// package notices inspect this record afterwards.
type auditRecord struct {
	notices.Audit
	// usages says how the whole request reads each table. It is computed at the request's first
	// date, and is nil until then.
	usages []expr.Usage
	// grouping says how the expression that names the groups reads each table. That expression is
	// the field "by" of a request for groups. Other requests leave grouping nil.
	grouping []expr.Usage
	// by is the same expression in parsed form, or nil.
	by []expr.Item
	// reaches says which reports the request's functions over time can read (audit_reaches.go). It
	// is nil until it is computed. It lasts for the whole request, whereas the embedded field
	// Audit.Reaches lasts for one date.
	reaches []expr.Reach
	// memo lets the audits of many dates share their findings. It is nil except in a simulated
	// query (see the method simulated).
	memo *notices.Memo
	// reads lists the tables that the whole request reads. Its other fields are unused.
	reads model.Reads
	// chunked is set if the blocks of the result were chunks.
	chunked bool
}

// simulated reports whether the query replays decisions that would have been made at past dates. A
// panel and the backtest of a portfolio do that.
func (a *auditRecord) simulated() bool { return a.memo != nil }

// begin starts the audit of one result. A request at many dates has one result for each date.
func (a *auditRecord) begin() {
	a.Reset()
	a.chunked = false
}

// end prepares the audit for the next request, and frees its memory if that has grown large.
func (a *auditRecord) end() {
	largestScope := max(
		cap(a.Subjects[expr.WholeUniverse]),
		len(a.Rows[expr.WholeUniverse])*model.ChunkRows,
		cap(a.Subjects[notices.BeforeAmong]),
	)
	if largestScope > maxScreened {
		*a = auditRecord{}
	}
	a.Reset()
	a.ForgetKeys()
	a.usages = nil
	a.grouping = nil
	a.by = nil
	a.reaches = nil
	a.memo = nil
	a.reads.Tables = a.reads.Tables[:0]
}

// add records the members of a block, and those members that have passed the condition. It records
// the subjects of a chunk as bit masks, except in a simulated query, whose rules need lists.
func (a *auditRecord) add(b *subjectBlock, members, passed expr.Bits) {
	a.chunked = b.Chunk >= 0
	if a.chunked && !a.simulated() {
		a.keepReports(b)
		a.Rows[expr.WholeUniverse] = appendChunk(a.Rows[expr.WholeUniverse], b.Chunk, members)
		a.Rows[expr.Matches] = appendChunk(a.Rows[expr.Matches], b.Chunk, passed)
		return
	}
	a.Subjects[expr.WholeUniverse] = b.AppendNumbers(a.Subjects[expr.WholeUniverse], members)
	a.Subjects[expr.Matches] = b.AppendNumbers(a.Subjects[expr.Matches], passed)
}

// keepReports passes the current reports that a block has looked up to the audit, so that the rules
// need not search for them again. That helps only for a table that bypasses the column cache
// (admission.go). For other tables, the rules find what they need in the cache. The rules need
// all current reports mainly to count their types, so nothing is kept if there is only one type.
func (a *auditRecord) keepReports(b *subjectBlock) {
	u := b.universe
	if b.Members == (expr.Bits{}) || u.dates.manyDates || !u.dates.caches() || len(u.Root.Types()) < 2 {
		return
	}
	// The first chunk with members decides for which tables the reports are kept.
	isFirstChunk := len(a.Rows[expr.WholeUniverse]) == 0
	if isFirstChunk {
		for t := range b.Sought {
			if u.derived.admission.bypassesCache(t) {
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

// auditScreen completes the audit of a screen or of groups after the query has run, so that the
// rules can inspect it. The parameter returned lists the subjects on the page.
func (s *Session) auditScreen(q *protocol.Screen, program *screenProgram, returned []uint32) error {
	u := &s.universe
	a := &s.audit
	narrowing := &s.compiler.narrowing
	among := &narrowing.among
	if a.usages == nil {
		usages, err := s.compiler.usages(q, program, screenCatalog{u.Root, u.reader.Own()}, a.grouping)
		if err != nil {
			return err
		}
		a.usages = usages
	}
	a.reads.AddTables(program.reads().Tables...)
	a.Subjects[expr.Returned] = append(a.Subjects[expr.Returned], returned...)
	if among.program != nil {
		// If the option has recorded its subjects as bit masks, the rules convert the masks to a
		// list only when they need a list. A simulated query always needs the list.
		if len(among.seenRows) == 0 || a.simulated() {
			a.Subjects[notices.BeforeAmong] = append(a.Subjects[notices.BeforeAmong], among.seenNumbers()...)
		}
		a.Rows[notices.BeforeAmong] = append(a.Rows[notices.BeforeAmong], among.seenRows...)
		a.reads.AddTables(among.program.reads().Tables...)
	}
	query := s.noticeQuery(q, a.usages, a.reads.Tables)
	query.Grouped, query.Memo = s.compiler.grouped, a.memo
	query.Cached = a.chunked && u.dates.caches() && u.service.switches.On(caches.Facts)
	if fresh := &narrowing.fresh; fresh.program != nil {
		query.RowsBeforeFresh = fresh.seenRows
		if len(fresh.seenRows) == 0 {
			query.BeforeFresh = fresh.seen
		}
		query.AfterFresh = fresh.keptCount
		query.FirstFresh = narrowing.firstFreshDay(&u.reader)
	}
	if query.Cached && !a.simulated() && !u.dates.manyDates {
		query.Chunks = chunkFacts{u}
	}
	a.Begin(&u.reader, query)
	if needsReaches(u.Root, a.Usages, a.reads.Tables) {
		return a.addReachesOfScreen(q, &s.compiler.expressions, among, screenCatalog{u.Root, u.reader.Own()})
	}
	return nil
}

// noticeQuery returns what the rules know of any screen that reads the tables in some slots.
func (s *Session) noticeQuery(q *protocol.Screen, usages []expr.Usage, tables []int) notices.Query {
	u := &s.universe
	return notices.Query{
		Usages: usages,
		At:     q.At,
		Now:    u.Host.Now(),
		Today:  u.Host.Today(u.reader.Own()),
		Cache:  u,
		Tables: tables,
		Node:   u.Host.Staleness(),
		Feeds:  u.Host.Feeds(),
		Late:   s.lateTables(u.reader.Own(), q),
	}
}

// auditedItems returns the parsed condition, sort keys and output columns, in that order. The
// columns begin at index firstColumn. In a request for groups, e.picks has only the condition, and
// the sort keys are at the front of e.shows.
func (e *expressions) auditedItems() (items []expr.Item, firstColumn int) {
	firstColumn = e.firstKey() + len(e.sorts)
	return slices.Concat(e.picks[:min(firstColumn, len(e.picks))], e.shows), firstColumn
}

// Ranking describes a ranking that the engine has just computed, so that its notices can be found.
// A ranking is a snapshot or a selection request, which sorts subjects by one field.
type Ranking struct {
	// Condition.Subjects lists the distinct subjects before the condition was applied.
	Condition
	// Asked is the request.
	Asked protocol.Query
	// Timestamp is the date as of which the ranking reads the reports.
	Timestamp protocol.Instant
	// Shown is a table that has each subject's current report as its newest report. It is nil if
	// there is no such table, so that the current reports must be searched for in the series.
	Shown *model.Table
	// Column is the column of the sort field. It is negative if the field is not an indicator.
	Column int
	// Formulas lists the columns of the ranking's formulas.
	Formulas []int
	// FormulaTables lists the slots of the tables that these formulas read.
	FormulaTables []int
	// Listed holds the subject keys that the request lists.
	Listed []string
	// Matches holds the numbers of the subjects that satisfy the condition.
	Matches []uint32
	// Returned holds the numbers of the subjects on the page.
	Returned []uint32
	// Days is nil unless the ranking is by day, that is, it ranks each day of a range separately.
	// It then holds the reports that compete on each day, newest day first.
	Days [][]pit.Current
}

// auditRanking prepares the audit of a ranking.
func (s *Session) auditRanking(r *Ranking) error {
	u := &s.universe
	a := &s.audit
	items, err := r.items(u.Root)
	if err != nil {
		return err
	}
	names, constants := screenCatalog{u.Root, r.Moment.Own()}, expr.AppendConstants(nil, items)
	usages := expr.Usages(names, items, len(items), constants)
	if err := expr.AddSpans(usages, names, items, constants); err != nil {
		return err
	}
	// The first usage is that of the ranking's own table. The items omit formulas that the ranking
	// returns but does not sort or filter by. Some rules still need to know which subjects these
	// formulas read through of().
	own := &usages[0]
	own.Keys = append(own.Keys, r.shownKeys(u.Root)...)
	if err := a.inspectKeysByDay(u, r, usages); err != nil {
		return err
	}
	u.openRanking(&r.Condition, r.Subjects.Numbers)
	if r.Shown != nil {
		u.reader.OwnTable().Shown = r.Shown
	}
	a.reads.AddTables(r.FormulaTables...)
	if r.Where != "" {
		reads, err := s.compiler.ConditionReads(r.Moment.Own(), r.Where)
		if err != nil {
			return err
		}
		a.reads.AddTables(reads.Tables...)
	}
	a.begin()
	a.Begin(&u.reader, notices.Query{
		Usages:  usages,
		At:      r.Timestamp,
		Now:     u.Host.Now(),
		Today:   u.Host.Today(u.reader.Own()),
		Ranking: true,
		Days:    r.Days,
		Listed:  r.Listed,
		Cache:   u,
		Tables:  a.reads.Tables,
		Node:    u.Host.Staleness(),
		Feeds:   u.Host.Feeds(),
		Late:    s.lateTables(r.Moment.Own(), r.Asked),
	})
	if needsReaches(u.Root, a.Usages, a.reads.Tables) {
		a.addReachesOfRanking(r, items, u.Root)
	}
	if r.Days != nil {
		// The rules take the subjects of a ranking by day from Query.Days.
		return nil
	}
	a.Subjects[expr.Returned] = append(a.Subjects[expr.Returned], r.Returned...)
	a.Subjects[expr.Matches] = append(a.Subjects[expr.Matches], r.Matches...)
	a.Subjects[expr.WholeUniverse] = append(a.Subjects[expr.WholeUniverse], r.Subjects.Numbers...)
	if readsOtherTables := len(usages) > 1; readsOtherTables {
		// Other tables matter only for the subjects that have a report in the ranking's table, so
		// remove the other subjects. Without a condition, all remaining subjects match.
		universe := a.Subjects[expr.WholeUniverse][:0]
		for _, c := range a.Current(u.reader.Own(), expr.WholeUniverse) {
			universe = append(universe, c.Number)
		}
		a.Subjects[expr.WholeUniverse] = universe
		if r.Where == "" {
			a.Subjects[expr.Matches] = append(a.Subjects[expr.Matches][:0], universe...)
		}
	}
	return nil
}

// items returns the expressions of a ranking: its condition and its sort field.
func (r *Ranking) items(rt *model.Root) ([]expr.Item, error) {
	var items []expr.Item
	if r.Where != "" && r.Days == nil {
		tree, err := expr.Parse(r.Where)
		if err != nil {
			return nil, expressionError("where", err)
		}
		items = append(items, expr.Item{Tree: tree, Where: true})
	}
	if r.Column >= 0 {
		items = append(items, expr.Item{Tree: expr.IndicatorTree(rt.Catalog().ColumnID(r.Moment.Own(), r.Column))})
	}
	return items, nil
}

// lateTables returns the tables whose expected data has not arrived. It omits a table if the
// request reads only days before the present day, because the delay cannot affect that request.
// slot is the request's own table.
func (s *Session) lateTables(slot int, request protocol.Message) []protocol.TableDelay {
	late := s.universe.Host.LateTables()
	if len(late) == 0 {
		return nil
	}
	// The horizon is the latest time that the request sees. It is not given for the newest data.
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

// WithDelays updates a list of notices: it replaces those about delayed data, and keeps the others.
// The new notices cover every table that the request reads. The parameter tables lists the slots of
// these tables, beginning with the request's own table.
func (s *Session) WithDelays(existing []protocol.Notice, request protocol.Message, tables []int) []protocol.Notice {
	q := notices.Query{
		Now:    s.universe.Host.Now(),
		Node:   s.universe.Host.Staleness(),
		Feeds:  s.universe.Host.Feeds(),
		Late:   s.lateTables(tables[0], request),
		Tables: tables,
	}
	return notices.WithDelays(existing, s.universe.Root, tables[0], &q)
}
