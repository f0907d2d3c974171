package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// This file prepares the audit (audit.go) of a request that reads a sheet. The rules of notices
// examine the subjects of the sheet once, and store their findings in it as bitmaps. Each request
// then counts those bitmaps within its own scopes.

// auditChunk records the scopes of a request in one chunk. listed marks the rows in the request's
// list, and passed marks its matches.
func (s *Session) auditChunk(m *sheetMembers, q *sheetQuery, chunk int, listed, passed expr.Bits) {
	a, reader := &s.audit, &s.sheet
	inUniverse := expr.FirstBits(model.ChunkRows)
	if q.listIsUniverse {
		inUniverse = listed
	}
	a.Rows[expr.Matches] = appendChunk(a.Rows[expr.Matches], chunk, passed)
	afterFresh := m.universe[chunk].And(inUniverse)
	a.Rows[expr.WholeUniverse] = appendChunk(a.Rows[expr.WholeUniverse], chunk, afterFresh)
	if m.beforeAmong != nil {
		afterFresh = m.beforeAmong[chunk].And(inUniverse)
		a.Rows[notices.BeforeAmong] = appendChunk(a.Rows[notices.BeforeAmong], chunk, afterFresh)
	}
	if m.beforeFresh != nil {
		reader.beforeFresh = appendChunk(reader.beforeFresh, chunk, m.beforeFresh[chunk].And(inUniverse))
		reader.afterFresh += countBits(&afterFresh)
	}
}

// auditSheet completes the audit after the page has been read. It returns the store of findings
// that the rules will use.
func (s *Session) auditSheet(found *sheet, q *sheetQuery) *sheetFindings {
	u, a, reader := &s.universe, &s.audit, &s.sheet
	reader.findings = sheetFindings{sheet: found, universe: u}
	a.Subjects[expr.Returned] = append(a.Subjects[expr.Returned], s.page.numbers...)
	query := s.noticeQuery(&q.screen, q.usages, q.reads.Tables)
	query.Listed, query.Sheet = reader.request.Subjects, &reader.findings
	query.RowsBeforeFresh, query.AfterFresh = reader.beforeFresh, reader.afterFresh
	if query.Cached = u.service.switches.On(caches.Facts); query.Cached {
		query.Chunks = chunkFacts{u}
	}
	a.Begin(&u.reader, query)
	return &reader.findings
}

// sheetFindings implements notices.Sheet for one request.
type sheetFindings struct {
	sheet    *sheet
	universe *universe
	// added holds the findings that the sheet has lacked.
	added []notices.Classes
}

// Classes implements notices.Sheet.
func (s *sheetFindings) Classes(id notices.ClassesID, find func(subjects []notices.ChunkRows) []notices.Class) []notices.Class {
	for _, from := range [...]*sheet{s.sheet, {classes: s.added}} {
		if found := from.findClasses(id); found != nil {
			return found.List
		}
	}
	if !s.universe.budget.Spend(exceedsQuickSpare) {
		return nil
	}
	list := find(s.sheet.members.widest)
	s.added = append(s.added, notices.Classes{ID: id, List: list})
	return list
}

// MayRead implements notices.Sheet.
func (s *sheetFindings) MayRead(subjects int) bool {
	// An event loop may read the reports of a page, or of a short list.
	const maxQuickSubjects = 128
	return subjects <= maxQuickSubjects || s.universe.budget.Spend(exceedsQuickSpare)
}
