package screen

import (
	"hash/maphash"
	"slices"
	"unique"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// The requests for a saved screen have few forms. The form of a request is all of it except the
// bounds and texts of its filters, and the keys in its list of subjects. Resolving the saved
// screen, the restrictions of its user, and compiling depend only on the form and the catalog, so
// they are done once. The outcome is a sheetQuery, which the cache of programs holds.
//
// No error comes from this file. A request that has any fault gets no sheetQuery, and the ordinary
// plan then rejects it.

// sheetQuery says how the requests of one form read a sheet. It is immutable.
type sheetQuery struct {
	// unsuited is set if these requests cannot read a sheet.
	unsuited bool
	// screen is the resolved request. It has no list, and its filters have placeholders as values.
	screen protocol.Screen
	slot   int
	// resolvedOn is the day of the table on which the request was resolved. It is given only if the
	// outcome depends on that day.
	resolvedOn protocol.Instant
	// sheetKey identifies the sheet, apart from its root and its moment.
	sheetKey string
	// listIsUniverse is set if the request lists subjects whose values depend on no other member.
	// The list then is the universe, so overdue and delisted subjects stay (rowfilter.go).
	listIsUniverse bool
	// rowsAreIndependent is the result of that method for the screen and its option "among".
	rowsAreIndependent bool
	// cost is the cost of the screen for one subject.
	cost  float64
	reads model.Reads

	// columns lists the output columns, the columns of the filters, and the sort keys, in this
	// order.
	columns    []columnID
	directions []rank.Direction

	// These fields are set only if the request asks for notices.
	usages  []expr.Usage
	formats []string
}

// The values of a form are placeholders. A bound is not zero, because the rules on spans exempt a
// comparison with zero.
var (
	placeholderBound = protocol.Some(1.0)
	placeholderList  = []string{protocol.NoSubject}
)

const placeholderDay = "2000-01-01"

// placeholder returns a filter of the same kind, which must be valid and not test for a substring.
func placeholder(f *protocol.ScreenFilter) protocol.ScreenFilter {
	p := protocol.ScreenFilter{Column: f.Column}
	if f.Min.Given {
		p.Min = placeholderBound
	}
	if f.Max.Given {
		p.Max = placeholderBound
	}
	if f.From != "" {
		p.From = placeholderDay
	}
	if f.To != "" {
		p.To = placeholderDay
	}
	if len(f.In) > 0 {
		p.In = placeholderList
	}
	return p
}

// sheetRequest is the working memory for the request that reads a sheet.
type sheetRequest struct {
	*protocol.Screen
	// tests holds the test of each filter.
	tests []expr.Filter
	form  protocol.Screen
	// key is the key of the form in the cache of programs.
	key []byte
}

// scan validates the values of a request, and encodes its form. It reports false if the request
// cannot read a sheet.
func (s *sheetRequest) scan(q *protocol.Screen) bool {
	hasTwoLists := len(q.Only) > 0 && len(q.Subjects) > 0
	// Resolving shortens the page of a list that exceeds an end user's limit.
	listIsCapped := q.EndUserRows > 0 && q.Named() > q.EndUserRows
	if hasTwoLists || listIsCapped {
		return false
	}
	filters := s.form.Filters[:0]
	s.Screen, s.form, s.tests = q, *q, s.tests[:0]
	s.form.Filters = filters
	for i := range q.Filters {
		test, err := filterTest(&q.Filters[i])
		if err != nil || q.Filters[i].Contains != "" {
			return false
		}
		s.tests = append(s.tests, test)
		s.form.Filters = append(s.form.Filters, placeholder(&q.Filters[i]))
	}
	if len(q.Only) > 0 {
		s.form.Only = placeholderList
	}
	if len(q.Subjects) > 0 {
		s.form.Subjects = placeholderList
	}
	// The encoding has every field, so a new field of a request is part of its form.
	s.key = s.form.AppendTo(append(s.key[:0], byte(sheetKind)))
	// A long form is one customer's own, and the caches would hold it several times.
	const maxFormBytes = 4 << 10
	return len(s.key) <= maxFormBytes
}

// list returns the keys of the subjects to which the request limits its rows, if any.
func (s *sheetRequest) list() []string {
	if len(s.Only) > 0 {
		return s.Only
	}
	return s.Subjects
}

// end drops the references to the request.
func (s *sheetRequest) end() {
	clear(s.tests)
	clear(s.form.Filters)
	s.Screen, s.form = nil, protocol.Screen{Filters: s.form.Filters[:0]}
}

// findSheetQuery returns how a request for a saved screen reads its sheet, or nil if it cannot. A
// query on an event loop finds only the forms that a worker has seen.
func (s *Session) findSheetQuery(q *protocol.Screen) *sheetQuery {
	u, request := &s.universe, &s.sheet.request
	if !request.scan(q) {
		return nil
	}
	names := screenCatalog{root: u.Root}
	p := s.compiler.programs.find(names, request.key)
	if p == nil || !p.sheetQuery.isCurrent(u) {
		// Dates and parameters rarely repeat, so a form with them is kept only at its second use.
		varies := q.At.Given || q.KnownAt.Given || q.Params != ""
		if u.Quick || varies && !u.derived.admission.noteUse(maphash.Bytes(useSeed, request.key)) {
			return nil
		}
		if p = s.prepareSheetQuery(request.key[1:]); p == nil {
			return nil
		}
		// The resolved screen and the key of the sheet each have a copy of the form.
		p.bytes += 2 * len(request.key)
		s.compiler.programs.keep(string(request.key), p)
	}
	if !p.sheetQuery.suits(names) {
		return nil
	}
	return p.sheetQuery
}

// isCurrent reports whether resolving the request today would give the same screen.
func (s *sheetQuery) isCurrent(u *universe) bool {
	return !s.resolvedOn.Given || s.resolvedOn.Seconds == u.Host.Today(s.slot)
}

// suits reports whether the query can read a sheet of a root.
func (s *sheetQuery) suits(names screenCatalog) bool {
	rt := names.root
	// The screen's own table decides its universe, even if no expression reads that table.
	if s.unsuited || rt.Partial(s.slot) || rt.AnyPartial(s.reads.Tables) {
		return false
	}
	// The usages assume that these subjects exist, and a sheet has no reaches (audit_reaches.go).
	return !s.screen.Notices || !names.lacksAnySubject(s.reads.Subjects) && !needsReaches(rt, s.usages, s.reads.Tables)
}

// prepareSheetQuery resolves and compiles the encoded form of a request. It returns the entry for
// the cache of programs, or nil if the request has a fault.
func (s *Session) prepareSheetQuery(encodedForm []byte) *screenProgram {
	u := &s.universe
	// The decoded strings point into the copy, so they outlive the request.
	var form protocol.Screen
	if form.Decode(slices.Clone(encodedForm)) != nil {
		return nil
	}
	q := &sheetQuery{screen: form}
	catalog := u.Root.Catalog()
	today := func(t *protocol.Table) int64 {
		slot, _ := catalog.Find(t.Name) // The table is of this catalog.
		q.resolvedOn = protocol.At(u.Host.Today(slot))
		return q.resolvedOn.Seconds
	}
	if savedscreen.Resolve(&q.screen, catalog.CopyTables(), today) != nil {
		return nil
	}
	q.slot, _ = catalog.Find(q.screen.Table) // Resolve has found the table.
	names := screenCatalog{u.Root, q.slot}
	entry := names.newProgram()
	entry.sheetQuery = q

	const maxColumns = 128
	savedListsSubjects := len(q.screen.Subjects) > 0 && len(form.Subjects) == 0
	hasTopPer := q.screen.TopPer != protocol.TopPer{} || q.screen.TopPerFirst || q.screen.TopPerSkips != 0
	overridesTwice := len(form.Subjects) > 0 && (form.Topic != "" || form.Selection != protocol.Selection{})
	q.unsuited = savedListsSubjects || hasTopPer || overridesTwice || len(q.screen.Columns) > maxColumns
	q.screen.Only, q.screen.Subjects = nil, nil
	if !q.unsuited && q.compile(&form, entry, names, s.compiler.programs, &u.budget) != nil {
		return nil
	}
	return entry
}

// compile checks the resolved screen as the ordinary plan does, and notes what it reads. It makes
// the cache entry depend on all that the programs depend on.
func (s *sheetQuery) compile(form *protocol.Screen, entry *screenProgram, names screenCatalog, programs *screenPrograms,
	budget *budgetTracker) error {
	// The usages refer to the constants of the compiler, so it is not the session's.
	c := &compiler{programs: programs, root: names.root}
	if err := c.CheckParams(&s.screen); err != nil {
		return err
	}
	program, err := c.compileScreen(&s.screen, names, budget)
	if err != nil {
		return err
	}
	independent := true
	s.rowsAreIndependent = true
	s.reads.AddTables(program.reads().Tables...)
	for _, p := range [...]*screenProgram{program, c.narrowing.among.program} {
		if p == nil {
			continue
		}
		entry.addNamesOf(p)
		s.reads.Add(p.reads())
		independent = independent && !p.acrossUniverse()
		s.rowsAreIndependent = s.rowsAreIndependent && p.rowsAreIndependent()
		// A cross-section needs the definition of the universe on other days. With odd report
		// types, a column has other values in a filter than in the result (spans.go).
		hasOddTypes := func(use expr.SpanUse) bool { return len(names.root.OddTypes(use.Table.Slot)) > 0 }
		s.unsuited = s.unsuited || p.picks.HasSections() || p.shows.HasSections() || slices.ContainsFunc(p.spans, hasOddTypes)
	}
	s.listIsUniverse = independent && form.Named() > 0
	// Functions of the universe would differ for each list that replaces the universe.
	s.unsuited = s.unsuited || !independent && len(form.Subjects) > 0
	s.cost, s.directions = c.cost(program), c.sorts
	s.listColumns()
	s.identifySheet(form)
	if !s.screen.Notices {
		return nil
	}
	s.formats = program.formats
	if names.lacksAnySubject(s.reads.Subjects) {
		// The usages will change when the subject is created, so the query must not be cached.
		return errUnknownSubject
	}
	if s.usages, err = c.usages(&s.screen, program, names, nil); err == nil {
		entry.bytes = expr.KeyProgramBytes(s.usages)
	}
	return err
}

var errUnknownSubject = protocol.Errorf(protocol.CodeNotFound, "a formula names a subject that does not exist")

// listColumns sets s.columns.
func (s *sheetQuery) listColumns() {
	for i := range resultWidth(&s.screen) {
		s.columns = append(s.columns, unique.Make(columnSource{text: resultName(&s.screen, i)}))
	}
	for _, filter := range s.screen.Filters {
		s.columns = append(s.columns, unique.Make(columnSource{text: filter.Column}))
	}
	for _, key := range s.screen.Sort {
		s.columns = append(s.columns, unique.Make(columnSource{text: key.Of, isKey: true}))
	}
}

// identifySheet sets s.sheetKey to the request's form without the fields that only read a sheet.
func (s *sheetQuery) identifySheet(form *protocol.Screen) {
	common := *form
	common.Filters, common.Select, common.Sort, common.Only = nil, nil, nil, nil
	common.Offset, common.Limit, common.Notices = 0, 0, false
	// The tables of a user decide only whether the request resolves, and the moment has the dates.
	common.Permitted, common.At, common.KnownAt = nil, protocol.Instant{}, protocol.Instant{}
	// End users have sheets of their own, because they know some columns by other names.
	common.EndUserRows = min(common.EndUserRows, 1)
	s.sheetKey = string(common.AppendTo([]byte{byte(boolToInt(s.listIsUniverse))}))
}
