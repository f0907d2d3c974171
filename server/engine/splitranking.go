package engine

import (
	"math"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// mergeRanking is the plan of a ranking on several shards:
//
//  1. Each shard ranks its own subjects, and offers the first offset + limit of them, and one more,
//     which shows that rows follow.
//  2. The coordinator merges these. A shard's rows on the page are a page of its own ranking.
//  3. Each shard sends that page with all columns; for a short first page, all that it has offered.
//
// A ranking by day takes these steps for all days at once.
func (s *splitQuery) mergeRanking() error {
	if protocol.LeavesOut(s.query) {
		if err := s.leaveOut(s.query, s.change, s.sc, s.job.Shards); err != nil {
			return err
		}
	}
	notices := protocol.WantsNotices(s.query)
	var audited screen.Ranking
	if notices {
		audited = s.describe(s.query, s.change, s.sc)
		audited.Subjects.Numbers = s.Root.AppendOwned(nil, audited.Subjects.Numbers)
	}
	if protocol.Condition(s.query) != "" {
		if err := s.satisfy(s.query, s.change, s.sc, s.job.Shards); err != nil {
			return err
		}
	} else if !s.Root.Partial(s.Slot) {
		// In a split table, picking leaves out the subjects of other shards. The plan then keeps
		// its topic, and with it the sorted index.
		s.keepOwned()
	}
	if err := s.formulas(); err != nil {
		return err
	}
	own, err := s.mergePage(!notices && s.isShortPage())
	if err == nil && notices {
		s.result.Notices, err = s.notices(&audited, own.Subjects, s.sc, s.job.Shards)
	}
	return err
}

// isShortPage reports whether each shard may send all its candidates with their columns.
func (s *splitQuery) isShortPage() bool {
	return s.grouping == ranked && s.Offset <= partial.MaxShortPage-s.Limit &&
		validate.Size(partial.MaxShortPage+1, len(s.columns)+1, s.sc.engine.maxValues) == nil
}

// mergePage takes the steps of mergeRanking, and returns the rows that this shard has sent.
func (s *splitQuery) mergePage(short bool) (*protocol.Result, error) {
	own, page, err := s.offer(short)
	if err != nil {
		return nil, err
	}
	if err := s.job.Shards.MergePage(page); err != nil {
		return nil, err
	}
	if err := s.sc.checkSize(len(page.Rows), len(s.columns)); err != nil {
		return nil, err
	}
	if !short {
		if own, err = s.rowsOnPage(own, page); err != nil {
			return nil, err
		}
	}
	rows, err := s.job.GatherRows(own, len(s.columns))
	if err != nil || !s.job.Shards.Leads() {
		return own, err
	}
	if err := rows.ArrangePage(s.result, page, s.grouping == byDay); err != nil {
		return nil, err
	}
	s.follow(page.Largest, s.result)
	s.fill(&rows)
	return own, nil
}

// offer returns this shard's candidates, as rows with or without their columns, and as a page.
func (s *splitQuery) offer(withColumns bool) (*protocol.Result, *partial.Page, error) {
	first := s.plan
	first.Offset = 0
	first.Limit = min(s.Offset, int(s.Root.SubjectLimit())) + s.Limit + 1
	first.columns = nil
	if withColumns {
		first.columns = slices.Clone(s.columns)
	}
	// The ranked field follows the columns until its values have become sort keys.
	field := len(first.columns)
	if s.Column >= 0 {
		first.columns = append(first.columns, s.Column)
	}
	s.sc.keysOnly = !withColumns
	own, err := s.rowsOf(first)
	s.sc.keysOnly = false
	if err != nil {
		return nil, nil, err
	}
	page := &partial.Page{Cut: s.Page}
	if s.grouping == byDay {
		page.Cut, page.PerGroup = rank.Page{Limit: math.MaxInt}, s.Page
	}
	page.Grow(own.Rows())
	for row, subject := range own.Subjects {
		head, group := &own.Heads[row], ""
		if s.grouping == byDay {
			day := s.dayOf(head)
			page.Key(rank.Descending.OfInt(day))
			group = strconv.FormatInt(day, 10)
		}
		switch {
		case s.Column >= 0:
			page.Key(s.Direction.OfValue(own.Value(row, field)))
		case s.byText():
			page.TextKey(s.textOf(head, subject.Key), s.Direction)
		default:
			page.Key(s.keyOf(head))
		}
		page.Add(subject.Key, group)
	}
	own.Values = own.Values[:field*own.Rows()]
	return own, page, nil
}

// dayOf returns the first second of the day in whose ranking a row is. It returns 0 unless the
// ranking is by day.
func (p *plan) dayOf(h *protocol.Head) int64 {
	if p.grouping != byDay {
		return 0
	}
	return protocol.DayStart(h.ReportDate)
}

// rowsOnPage returns those of this shard's candidates that are on the page, with all columns.
func (s *splitQuery) rowsOnPage(offered *protocol.Result, page *partial.Page) (*protocol.Result, error) {
	chosen, err := s.job.Shards.OnPage(page)
	if err != nil {
		return nil, err
	}
	p := s.plan
	p.dayPages = map[int64]rank.Page{}
	firstOfDay := 0
	for _, i := range chosen {
		day := p.dayOf(&offered.Heads[i])
		for p.dayOf(&offered.Heads[firstOfDay]) != day {
			firstOfDay++
		}
		limit := p.dayPages[day].Limit
		p.dayPages[day] = rank.Page{Offset: i - firstOfDay - limit, Limit: limit + 1}
	}
	if p.grouping == ranked {
		p.Page = p.dayPages[0]
		p.Empty = p.Empty || p.Limit == 0
	}
	return s.rowsOf(p)
}

// keyOf is the sort key of a row of a result, by a row field that is no text.
func (p *plan) keyOf(h *protocol.Head) uint64 {
	switch {
	case p.Column == byReportDate:
		return p.Direction.OfInt(h.ReportDate)
	case p.Column == byYear:
		return p.Direction.OfInt(int64(h.Year))
	case h.DeclareDate.Given:
		return p.Direction.OfInt(h.DeclareDate.Seconds)
	}
	return rank.Last
}

// textOf is the text by which a row of a result is ranked.
func (p *plan) textOf(h *protocol.Head, key string) string {
	switch p.Column {
	case byReportType:
		return h.Type
	case byPeriod:
		return h.Period
	case byName:
		n, _ := p.Root.Find(key)
		return p.subject(n).Name
	}
	return key
}
