package engine

import (
	"bytes"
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
func (q *queryPart) mergeRanking() error {
	notices := protocol.WantsNotices(q.query)
	var audited screen.Ranking
	if notices {
		audited = q.describe(q.query, &q.change, q.sc)
		audited.Subjects.Numbers = q.Root.AppendOwned(nil, audited.Subjects.Numbers)
	}
	if protocol.Condition(q.query) != "" {
		if err := q.satisfy(q.query, &q.change, q.sc, q.x); err != nil {
			return err
		}
	} else if !q.Root.Partial(q.Slot) { // otherwise picking leaves out the other subjects, and a topic keeps its index
		q.keepOwned()
	}
	if err := q.formulas(); err != nil {
		return err
	}
	columns := len(q.columns)
	short := !notices && q.grouping == ranked && q.Offset <= partial.MaxShortPage-q.Limit && validate.Size(partial.MaxShortPage+1, columns+1, q.sc.engine.maxValues) == nil
	own, page, err := q.offer(short)
	if err == nil {
		err = q.x.MergePage(page)
	}
	if err == nil {
		err = q.sc.checkSize(len(page.Rows), columns)
	}
	if err == nil && !short {
		own, err = q.rowsOnPage(own, page)
	}
	if err != nil {
		return err
	}
	parts, err := q.gatherRows(own, columns)
	if parts != nil {
		err = q.fillPage(page, parts)
	}
	if err == nil && notices {
		q.result.Notices, err = q.notices(&audited, own.Subjects, q.sc, q.x)
	}
	return err
}

// offer returns this shard's candidates, as rows with or without their columns, and as a page.
func (q *queryPart) offer(withColumns bool) (*protocol.Result, *partial.Page, error) {
	first, page := q.plan, &partial.Page{Cut: q.Page}
	first.Offset, first.Limit, first.columns = 0, min(q.Offset, int(q.Root.SubjectLimit()))+q.Limit+1, nil
	if withColumns {
		first.columns = slices.Clone(q.columns)
	}
	field := len(first.columns)
	if q.Column >= 0 {
		first.columns = append(first.columns, q.Column)
	}
	q.sc.keysOnly = !withColumns
	own, err := q.rowsOf(first)
	if q.sc.keysOnly = false; err != nil {
		return nil, nil, err
	}
	if page.Grow(own.Rows()); q.grouping == byDay {
		page.Cut, page.PerGroup = rank.Page{Limit: math.MaxInt}, q.Page
	}
	for row, s := range own.Subjects {
		head, group := &own.Heads[row], ""
		if day := q.dayOf(head); q.grouping == byDay {
			page.Key(rank.Descending.OfInt(day))
			group = strconv.FormatInt(day, 10)
		}
		switch {
		case q.Column >= 0:
			page.Key(q.Direction.OfValue(own.Value(row, field)))
		case q.byText():
			page.TextKey(q.textOf(head, s.Key), q.Direction)
		default:
			page.Key(q.keyOf(head))
		}
		page.Add(s.Key, group)
	}
	own.Values = own.Values[:field*own.Rows()]
	return own, page, nil
}

// dayOf returns the day in whose ranking a row is; 0 unless the ranking is by day.
func (p *plan) dayOf(h *protocol.Head) int64 {
	if p.grouping != byDay {
		return 0
	}
	return protocol.DayStart(h.ReportDate)
}

// rowsOnPage returns those of this shard's candidates that are on the page, with all columns.
func (q *queryPart) rowsOnPage(offered *protocol.Result, page *partial.Page) (*protocol.Result, error) {
	chosen, err := q.x.OnPage(page)
	if err != nil {
		return nil, err
	}
	p, first := q.plan, 0 // candidate of the day
	p.dayPages = map[int64]rank.Page{}
	for _, i := range chosen {
		day := p.dayOf(&offered.Heads[i])
		for p.dayOf(&offered.Heads[first]) != day {
			first++
		}
		limit := p.dayPages[day].Limit
		p.dayPages[day] = rank.Page{Offset: i - first - limit, Limit: limit + 1}
	}
	if p.grouping == ranked {
		p.Page = p.dayPages[0]
		p.Empty = p.Empty || p.Limit == 0
	}
	return q.rowsOf(p)
}

// fillPage fills in the coordinator's result.
func (q *queryPart) fillPage(page *partial.Page, parts []*protocol.Result) error {
	subjects, err := q.subjectsOf(page)
	if err != nil {
		return err
	}
	rows := make([]partRow, len(subjects))
	for i, r := range page.Rows {
		if rows[i] = (partRow{r.Part, r.Index, subjects[i]}); r.Index >= parts[r.Part].Rows() {
			return errDiffers
		}
		if q.grouping == byDay && (i+1 == len(rows) || !bytes.Equal(page.Rows[i+1].Group, r.Group)) {
			q.result.Groups = append(q.result.Groups, int32(i+1))
		}
	}
	q.follow(page.Largest, q.result)
	q.fillRows(rows, parts)
	return nil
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
