package screen

import (
	"errors"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// This file serves a saved screen from its sheet (sheet.go), and fills the parts that the sheet
// lacks. Each part is computed by the ordinary programs, as a screen that has only that part. A
// query on an event loop never fills a sheet.

// ScreenFromSheet serves a request that names a saved screen. If served is false and there is no
// error, the caller must end the session, and run the request by the ordinary plan. watched is true
// if that plan would keep a live page.
func (p Plan) ScreenFromSheet(request *protocol.Screen, watched bool, r *protocol.ScreenResult) (served bool, err error) {
	s := p.Session
	u := &s.universe
	if !u.service.columns.admits(caches.Sheets) {
		return false, nil
	}
	q := s.findSheetQuery(request)
	if q == nil || s.setRequestedPage(q.screen.Offset, q.screen.Limit, request.Named()) != nil || u.openAll(&q.screen) != nil {
		return false, nil
	}
	// Reading a sheet takes time for each chunk, and updating a live page for each changed subject.
	const maxWatchedChunks = 32
	if watched && q.rowsAreIndependent && u.reader.IsPresent() && u.Root.ChunkCount() > maxWatchedChunks {
		return false, nil
	}
	entry, ok := u.sheetEntry(q)
	if !ok {
		return false, nil
	}
	found, err := p.completeSheet(entry, q)
	if found == nil || err != nil {
		return false, err
	}
	r.Reset()
	if err := s.readSheet(found, q, r); err != nil {
		return false, err
	}
	if q.screen.Notices {
		err = p.noticesFromSheet(entry, found, q, r)
	}
	u.service.switches.NoteUse(caches.Sheets)
	return err == nil, p.checkWhole(r.Kept, err)
}

// completeSheet returns a sheet with all columns of a query, or nil if the query gets no sheet.
func (p Plan) completeSheet(entry sheetEntry, q *sheetQuery) (*sheet, error) {
	s := p.Session
	u := &s.universe
	found := entry.load()
	if found != nil && (found.refused || !u.budget.affords(q.cost, found.members.size)) {
		return nil, nil
	}
	isComplete := found != nil && s.sheet.findColumns(found, q)
	if !isComplete && u.Quick {
		// The worker that repeats the request counts it.
		return nil, nil
	}
	pays := entry.demand.note(entry.stamp, s.requestsToPay(q))
	if isComplete {
		return found, nil
	}
	if !pays && found == nil || entry.isOutdated() {
		return nil, nil
	}
	filled, err := p.fillSheet(found, q)
	switch {
	case errors.Is(err, errNoSheet):
		entry.store(&sheet{refused: true})
		return nil, nil
	case errors.Is(err, protocol.ErrBadRequest), errors.Is(err, protocol.ErrTooLarge), errors.Is(err, protocol.ErrOverloaded):
		// The request itself may be within the limits that the whole universe exceeds.
		return nil, nil
	case err != nil:
		return nil, err
	}
	entry.store(filled)
	s.sheet.findColumns(filled, q)
	return filled, u.openAll(&q.screen)
}

// fillSheet returns a sheet that has the parts of found, which may be nil, and all columns of a
// query.
func (p Plan) fillSheet(found *sheet, q *sheetQuery) (*sheet, error) {
	s := p.Session
	u := &s.universe
	whole := savedscreen.Condition(&q.screen)
	// The members of every sheet distinguish a false condition from an unknown condition.
	whole.Notices = true
	names, err := u.openForSheet(&whole, q)
	if err != nil {
		return nil, err
	}
	size := u.members.size()
	if err := u.budget.checkCost(q.cost, size, 1, u.members.size); err != nil {
		return nil, err
	}
	filled := new(sheet)
	if found != nil {
		*filled = *found
		filled.columns = slices.Clip(found.columns)
	}
	// Refuse a sheet that will be too large before any of it is computed.
	bytes := (len(filled.columns) + len(q.columns)) * u.members.blocks() * viewBytes
	if !u.service.columns.fitsSheet(bytes) && found == nil || !q.reads.FewKeys(u.Root) {
		return nil, errNoSheet
	}
	if err := u.reader.Query.Hold(running.Candidates, len(q.columns)*u.members.blocks()*viewBytes); err != nil {
		return nil, err
	}
	if found == nil {
		if filled.members, err = p.findSheetMembers(&whole, names); err != nil {
			return nil, err
		}
		filled.members.size = size
	}
	u.members.restrictRows(filled.members.universe.appendRows(nil))
	for _, id := range q.columns {
		if filled.column(id) == nil {
			column, err := p.computeSheetColumn(q, id, names)
			if err != nil {
				return nil, err
			}
			filled.columns = append(filled.columns, column)
		}
	}
	return filled, nil
}

// findSheetMembers narrows the open universe, and evaluates the condition of a screen.
func (p Plan) findSheetMembers(whole *protocol.Screen, names screenCatalog) (*sheetMembers, error) {
	s := p.Session
	u, c := &s.universe, &s.compiler
	program, err := c.program(whole, names)
	if err == nil {
		err = c.compileOptions(whole, names, &u.budget)
	}
	if err == nil {
		err = p.narrow(program)
	}
	if err != nil {
		return nil, err
	}
	newSet := func() subjectBits { return make(subjectBits, u.Root.ChunkCount()) }
	m := &sheetMembers{universe: newSet(), decided: newSet(), matches: newSet()}
	if fresh := &c.narrowing.fresh; fresh.program != nil {
		m.beforeFresh = newSet().with(fresh.seenRows)
	}
	if among := &c.narrowing.among; among.program != nil {
		m.beforeAmong = newSet().with(among.seenRows)
		m.amongDecided = slices.Clone(m.beforeAmong)
		m.amongDecided.remove(s.missing[notices.Among].rows)
	}
	err = p.evaluate(s.machines.picks.Load(program.picks), c.pickConstants(), func(chunk int, results *expr.Results) {
		m.universe[chunk], m.decided[chunk], m.matches[chunk] = results.Members, results.Members, results.Members
		if c.where {
			condition := results.Condition(whereResult)
			m.decided[chunk] = results.Members.And(condition.True.Or(condition.False))
			m.matches[chunk] = results.Passed(whereResult)
		}
	})
	m.leftOut = slices.Clone(u.leftOut)
	widest := m.universe
	if m.beforeAmong != nil {
		widest = m.beforeAmong
	}
	m.widest = widest.appendRows(nil)
	return m, err
}

// computeSheetColumn evaluates an output column or a sort key for the members of the universe.
func (p Plan) computeSheetColumn(q *sheetQuery, id columnID, names screenCatalog) (*sheetColumn, error) {
	s := p.Session
	u, c := &s.universe, &s.compiler
	source := id.Value()
	part := savedscreen.Column(&q.screen, source.text)
	if source.isKey {
		part = savedscreen.SortKey(&q.screen, source.text)
	}
	both, err := c.program(&part, names)
	if err != nil {
		return nil, err
	}
	program, constants := both.shows, c.showConstants()
	if source.isKey {
		program, constants = both.picks, c.pickConstants()
	}
	column := &sheetColumn{id: id, typ: program.Type(0), chunks: make([]sheetChunk, u.Root.ChunkCount())}
	column.bytes = len(column.chunks) * int(unsafe.Sizeof(sheetChunk{}))
	return column, p.evaluate(s.machines.shows.Load(program), constants, func(chunk int, results *expr.Results) {
		if results.Members != (expr.Bits{}) {
			column.set(chunk, results, &u.block)
		}
	})
}

// evaluate runs the program that a machine has loaded on each chunk of the universe.
func (p Plan) evaluate(m *expr.Machine, constants []expr.Constant, each func(chunk int, results *expr.Results)) error {
	u := &p.Session.universe
	if err := p.computeFunctions(u, m, constants); err != nil {
		return err
	}
	err := m.Finish(u, func(_ int, results *expr.Results) error {
		each(u.block.Chunk, results)
		return nil
	})
	if err != nil {
		return err
	}
	return u.reader.Failure()
}

// noticesFromSheet adds the notices to a result that was read from a sheet. It stores the findings
// that the sheet has lacked.
func (p Plan) noticesFromSheet(entry sheetEntry, found *sheet, q *sheetQuery, r *protocol.ScreenResult) (err error) {
	s := p.Session
	findings := s.auditSheet(found, q)
	if r.Notices, err = p.gatherNotices(); err != nil {
		return err
	}
	if len(findings.added) > 0 {
		entry.store(&sheet{members: found.members, classes: findings.added})
	}
	r.Unknown = s.missing[notices.Where].missing
	r.Formats = slices.Clone(q.formats)
	if !s.missing.anyMostly() {
		return nil
	}
	// A diagnosis quotes the expressions of the whole request, so it needs their program.
	request, screen := s.sheet.request, q.screen
	screen.Filters, screen.Only, screen.Subjects = request.Filters, request.Only, request.Subjects
	u := &s.universe
	u.members.chunkShare = u.service.columns.chunkShare
	prepared, _, program, err := p.prepareScreen(&screen, new(protocol.ScreenResult))
	if err != nil {
		return err
	}
	missing, err := p.missingNotice(prepared, program)
	if missing.Count > 0 {
		r.Notices = append(r.Notices, missing)
	}
	return err
}
