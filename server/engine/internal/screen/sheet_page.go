package screen

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// This file reads the result of a request from a sheet. It applies the request's list and filters
// to the sheet's bitmaps, and copies the values of the page. Sorting and the rules of notices are
// those of any screen.

// sheetReader is the working memory of a session for reading a sheet.
type sheetReader struct {
	request sheetRequest
	// columns holds the columns that sheetQuery.columns names.
	columns []*sheetColumn
	keys    sheetKeys
	// listed holds the subjects in the request's list, if it has a list.
	listed subjectBits
	// beforeFresh and afterFresh are the request's subjects before and after the option "fresh".
	beforeFresh []notices.ChunkRows
	afterFresh  int
	findings    sheetFindings
}

// findColumns sets s.columns, and reports whether the sheet has all of them.
func (s *sheetReader) findColumns(found *sheet, q *sheetQuery) bool {
	s.columns = s.columns[:0]
	for _, id := range q.columns {
		c := found.column(id)
		if c == nil {
			return false
		}
		s.columns = append(s.columns, c)
	}
	return true
}

// end drops the references to the request and the sheet.
func (s *sheetReader) end() {
	s.request.end()
	clear(s.columns[:cap(s.columns)])
	s.findings = sheetFindings{}
}

// sheetKeys presents the sort keys of a sheet in one chunk, as the results of a program would.
type sheetKeys struct {
	columns []*sheetColumn
	chunk   int
}

// Type implements sortTypes.
func (s *sheetKeys) Type(key int) expr.Type { return s.columns[key].typ }

// Numbers implements sortValues.
func (s *sheetKeys) Numbers(key int) []float64 { return s.columns[key].chunks[s.chunk].numbers }

// Texts implements sortValues.
func (s *sheetKeys) Texts(key int) []string { return s.columns[key].chunks[s.chunk].texts.Texts() }

// maxQuickSheet limits the work of reading a sheet on an event loop to about 0.3 ms. The unit is a
// test of one chunk, a candidate to sort, or a value to print.
const maxQuickSheet = 2_000

// readSheet stores the counts, the rows and the columns of a request in r. sheetReader.findColumns
// must have succeeded.
func (s *Session) readSheet(found *sheet, q *sheetQuery, r *protocol.ScreenResult) error {
	u, reader := &s.universe, &s.sheet
	width, filters := resultWidth(&q.screen), len(q.screen.Filters)
	reader.keys.columns = reader.columns[width+filters:]
	s.page.begin(&reader.keys, 0, q.directions, s.page.needed(found.members.size))
	s.audit.begin()
	s.missing.reset()
	reader.beforeFresh, reader.afterFresh = reader.beforeFresh[:0], 0

	list, work := reader.request.list(), 0
	if len(list) > 0 {
		reader.listed = reader.listed.cleared(u.Root)
		numbers := u.Root.FindAll(&u.resolver, list)
		reader.listed.addAll(numbers)
		// Most subjects of a list are on its page.
		u.Root.PrefetchSubjects(numbers)
		prefetchRows(reader.columns, numbers)
	}
	testsPerChunk := 1 + filters
	for i := range reader.request.Filters {
		testsPerChunk += len(reader.request.Filters[i].In)
	}
	for chunk := range found.members.universe {
		listed := expr.FirstBits(model.ChunkRows)
		if len(list) > 0 {
			listed = reader.listed[chunk]
		}
		if listed == (expr.Bits{}) && q.listIsUniverse {
			continue
		}
		s.readChunk(found.members, q, chunk, listed, r)
		if work += testsPerChunk; u.Quick && work+len(s.page.list) > maxQuickSheet {
			return ErrExpensive
		}
	}
	const valuesOfSubject = 3
	rows := min(len(s.page.list), s.page.cut.Limit)
	if u.Quick && work+len(s.page.list)+rows*(valuesOfSubject+width) > maxQuickSheet {
		return ErrExpensive
	}
	if !u.reader.Proceed() {
		return u.reader.Err()
	}
	if err := u.reader.Query.Hold(running.Candidates, s.page.bytes()); err != nil {
		return err
	}
	r.Applied = u.Root.Applied()
	s.page.rank(s.page.cut, &q.screen.TopPer, r)
	if err := u.budget.checkSize(len(s.page.onPage), width); err != nil {
		return err
	}
	s.page.fillRows(nil, r)
	if len(list) == 0 {
		prefetchRows(reader.columns[:width], s.page.numbers)
	}
	r.Columns = buffers.Sized(r.Columns, width)
	for i, column := range reader.columns[:width] {
		prepareColumn(&r.Columns[i], resultName(&q.screen, i), column.typ, len(s.page.numbers))
		column.copyTo(&r.Columns[i], s.page.numbers)
	}
	return nil
}

// prefetchRows lets the cache misses overlap that the values of some subjects cause.
func prefetchRows(columns []*sheetColumn, numbers []uint32) {
	for _, column := range columns {
		switch column.typ {
		case expr.Text, expr.Set:
			model.PrefetchCells(numbers, column.chunks, func(c *sheetChunk) []string {
				if c.texts == nil {
					return nil
				}
				return c.texts.Texts()
			})
		default:
			model.PrefetchCells(numbers, column.chunks, func(c *sheetChunk) []float64 { return c.numbers })
		}
	}
}

// readChunk counts the members and the matches among the listed rows of a chunk, and adds the
// matches to the page's candidates.
func (s *Session) readChunk(m *sheetMembers, q *sheetQuery, chunk int, listed expr.Bits, r *protocol.ScreenResult) {
	u, reader := &s.universe, &s.sheet
	members, passed := m.universe[chunk].And(listed), m.matches[chunk].And(listed)
	// A subject that fails the screen's condition is decided, whatever the filters yield.
	decided := m.decided[chunk].And(listed)
	if passed != (expr.Bits{}) && len(q.screen.Filters) > 0 {
		filters := reader.testFilters(resultWidth(&q.screen), chunk)
		decided = decided.AndNot(passed.AndNot(filters.True.Or(filters.False)))
		passed = passed.And(filters.True)
	}
	r.Universe += countBits(&members)
	r.Total += countBits(&passed)
	if len(m.leftOut) > 0 {
		r.LeftOut += countBits(new(m.leftOut[chunk].And(listed)))
	}
	u.block.begin(u, chunk, nil)
	reader.keys.chunk = chunk
	if passed != (expr.Bits{}) {
		s.page.add(chunk, &passed, &u.block, &reader.keys, nil)
	}
	if !q.screen.Notices {
		return
	}
	s.auditChunk(m, q, chunk, listed, passed)
	if m.beforeAmong != nil {
		s.missing[notices.Among].add(&u.block, m.beforeAmong[chunk].And(listed), m.amongDecided[chunk])
	}
	if hasCondition(&q.screen) {
		s.missing[notices.Where].add(&u.block, members, decided)
	}
	if keys := reader.keys.columns; len(keys) > 0 && keys[0].typ != expr.Text {
		s.missing[notices.SortKey].add(&u.block, passed, keys[0].chunks[chunk].present)
	}
}

// testFilters returns the conjunction of the request's filters in a chunk that has members. Their
// columns begin at the index first.
func (s *sheetReader) testFilters(first, chunk int) expr.Truth {
	all := expr.Truth{True: expr.FirstBits(model.ChunkRows)}
	for i := range s.request.tests {
		var t expr.Truth
		if values := &s.columns[first+i].chunks[chunk]; values.texts != nil {
			t = values.texts.In(s.request.Filters[i].In)
		} else {
			t.True = s.request.tests[i].InRange(values.numbers)
			t.False = values.present.AndNot(t.True)
		}
		all = expr.Truth{True: all.True.And(t.True), False: all.False.Or(t.False)}
	}
	return all
}

// copyTo copies the values of some members to a result column that has been sized for them.
func (s *sheetColumn) copyTo(dst *protocol.ScreenValues, numbers []uint32) {
	// The sets of all rows share one allocation.
	var texts []string
	if s.typ == expr.Set {
		texts = make([]string, 0, len(numbers))
	}
	for i, number := range numbers {
		chunk, row := &s.chunks[number>>model.ChunkBits], int(number&model.ChunkMask)
		switch s.typ {
		case expr.Text:
			dst.Texts[i] = chunk.texts.Texts()[row]
		case expr.Set:
			dst.Sets[i].Texts = nil
			if set := chunk.texts.Sets().Of(row); len(set) > 0 {
				texts = append(texts, set...)
				dst.Sets[i].Texts = texts[len(texts)-len(set) : len(texts) : len(texts)]
			}
		default:
			if dst.Numbers[i] = chunk.numbers[row]; math.IsNaN(dst.Numbers[i]) {
				// Responses use only one bit pattern for NaN.
				dst.Numbers[i] = protocol.Missing
			}
		}
	}
}
