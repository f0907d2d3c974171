package screen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// A screen returns one page of its sorted matches. Session.pick collects the matches that may reach
// the page, the candidates, in a candidateSet (rank.go). This file takes the remaining steps.
// screenPage.rank chooses the candidates of the page, and fillRows describes their subjects. Then
// prepareColumns, placeRows and fillValues compute their columns.

// screenPage ranks the candidates of a screen, and fills in the rows and columns of its result.
type screenPage struct {
	reader *pit.Reader
	groups *groupLookup

	candidateSet
	// cut is the offset and the limit of the request.
	cut rank.Page
	// whole is true if the request asks for all rows; see protocol.AsksForAll.
	whole bool
	// onPage lists the candidates on the page in sort order, as indexes into candidateSet.list.
	onPage []int32
	// rows locates the same candidates in the result and in the universe.
	rows []pageRow
	// numbers holds their subject numbers.
	numbers []uint32
}

// needed returns the argument need of candidateSet.begin for a universe of some size. The page
// needs only the best offset+limit candidates, so the others can be dropped early.
func (s *screenPage) needed(members int) int {
	if s.cut.Offset <= maxBest && s.cut.Offset+s.cut.Limit < members {
		return s.cut.Offset + s.cut.Limit
	}
	return keepAllCandidates
}

// rank sorts the candidates, applies top_per (a limit on the rows of each group), and stores the
// requested page in s.onPage. It sets r.Kept to the number of rows after top_per and before paging.
func (s *screenPage) rank(page rank.Page, top *protocol.TopPer, r *protocol.ScreenResult) {
	s.rankTexts()
	// Only the candidates up to the end of the page must be sorted. An offset beyond the last
	// candidate is capped, so that the sum cannot overflow.
	sortCount := min(page.Offset, len(s.candidateSet.list)) + page.Limit
	if top.By != "" {
		// Any candidate may be among the first of its group.
		sortCount = len(s.candidateSet.list)
	}
	ordered := s.firstCandidates(sortCount, s.reader.Root)
	if top.By != "" {
		ordered = s.firstOfGroups(ordered, top.Limit)
		r.Kept = len(ordered)
	} else {
		r.Kept = r.Total
	}
	s.onPage = rank.Cut(page, ordered)
}

// pageRow pairs a row of the result with its subject's position in the blocks of the universe.
type pageRow struct {
	// row is the index of the row in the result.
	row int32
	// place is the index of the subject's block times expr.BlockSize, plus its row in that block.
	place int32
}

// prepareColumns sets s.rows and s.numbers from s.onPage, and sizes the result's columns. p is the
// program that computes the columns.
func (s *screenPage) prepareColumns(p *expr.Program, q *protocol.Screen, r *protocol.ScreenResult) {
	s.rows = s.rows[:0]
	s.numbers = s.numbers[:0]
	for row, index := range s.onPage {
		c := &s.candidateSet.list[index]
		s.rows = append(s.rows, pageRow{int32(row), c.place})
		s.numbers = append(s.numbers, c.number)
	}
	r.Columns = buffers.Sized(r.Columns, resultWidth(q))
	for i := range r.Columns {
		prepareColumn(&r.Columns[i], resultName(q, i), p.Type(i), len(s.onPage))
	}
}

// placeRows chooses the subjects for which program p computes the columns, and leaves s.rows in
// ascending order of place, as fillValues needs them. If p has functions of the universe, it must
// run on all members. Otherwise the universe is reduced to the subjects of the page.
func (s *screenPage) placeRows(p *expr.Program, members *memberSet) {
	rows := s.rows
	if p.AcrossUniverse() {
		slices.SortFunc(rows, func(a, b pageRow) int { return cmp.Compare(a.place, b.place) })
	} else {
		members.partitionPage(s.numbers)
		for i := range rows {
			rows[i].place = int32(i)
		}
	}
}

// fillValues runs the machine of the columns, and copies the values of the page's rows to the
// result.
func (s *screenPage) fillValues(m *expr.Machine, u expr.Universe, r *protocol.ScreenResult) error {
	rows := s.rows
	err := m.Finish(u, func(block int, results *expr.Results) error {
		// Blocks and rows both ascend, so the rows of this block are at the front.
		blockEnd := (block + 1) * expr.BlockSize
		for len(rows) > 0 && int(rows[0].place) < blockEnd {
			rowInBlock := int(rows[0].place) % expr.BlockSize
			fillColumns(r.Columns, int(rows[0].row), results, rowInBlock)
			rows = rows[1:]
		}
		return nil
	})
	if err == nil {
		err = s.reader.Failure()
	}
	return err
}

// fillRows fills in the subject of each row of the page. The parameter group is the key of top_per.
// If it is not nil, each row also gets the name of its group.
func (s *screenPage) fillRows(group *expr.GroupKey, r *protocol.ScreenResult) {
	r.Rows = buffers.Sized(r.Rows, len(s.onPage))
	s.numbers = s.numbers[:0]
	for _, index := range s.onPage {
		s.numbers = append(s.numbers, s.candidateSet.list[index].number)
	}
	s.reader.Root.PrefetchSubjects(s.numbers)
	for row, index := range s.onPage {
		c := &s.candidateSet.list[index]
		r.Rows[row] = s.rowOf(c.number)
		if group != nil {
			r.Rows[row].Group = s.groups.byKey(*group).name(c.group)
		}
	}
}

// rowOf returns a result row with the key and the attributes of a subject.
func (s *screenPage) rowOf(number uint32) protocol.ScreenRow {
	subject := s.reader.Subject(number)
	return protocol.ScreenRow{
		Subject:     subject.Key,
		Name:        subject.Name,
		Status:      subject.Status,
		ListingDate: subject.ListingDate,
		Category:    subject.Category,
	}
}
