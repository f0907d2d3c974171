package redate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// move replaces the stored reports that get one identity by one report.
type move struct {
	from     []protocol.Head // the reports whose identity changes
	to       protocol.Report
	twins    int    // the number of stored reports besides the first
	conflict string // why they cannot be merged; "" = they can
	stray    string // a report date that is no midnight in the zone; "" = there is none
}

// size estimates the bytes of the move in a write.
func (m *move) size() int {
	const fixed, perValue = 48, 9
	return (1+len(m.from))*(fixed+len(m.to.Subject)+len(m.to.Type)) + len(m.to.Period) + perValue*len(m.to.Values)
}

// identity is that of a report after the repair.
type identity struct {
	subject, reportType string
	date                int64
	declared            protocol.Instant
}

func identityOf(subject string, h *protocol.Head, market times.Market) identity {
	id := identity{subject: subject, reportType: h.Type, date: market.ReportDate(times.Reading{Seconds: h.ReportDate})}
	if h.DeclareDate.Given {
		id.declared = protocol.At(market.DeclareDate(times.Reading{Seconds: h.DeclareDate.Seconds}))
	}
	return id
}

// movesOf returns the moves of a page that has all reports of its subjects.
func movesOf(page *protocol.Result, market times.Market) (moves []move) {
	var order []identity
	rows := map[identity][]int{}
	for row := range page.Heads {
		id := identityOf(page.Subjects[row].Key, &page.Heads[row], market)
		if rows[id] == nil {
			order = append(order, id)
		}
		rows[id] = append(rows[id], row)
	}
	for _, id := range order {
		m := move{twins: len(rows[id]) - 1}
		for _, row := range rows[id] {
			if h := page.Heads[row]; h.ReportDate != id.date || h.DeclareDate != id.declared {
				m.from = append(m.from, h)
			}
		}
		if len(m.from) > 0 {
			m.to, m.conflict = merge(page, id, rows[id])
			m.stray = strayDate(id.subject, m.from, market)
			moves = append(moves, m)
		}
	}
	return moves
}

// strayDate describes the first report date that is neither a day nor a midnight in the zone.
func strayDate(subject string, reports []protocol.Head, market times.Market) string {
	for i := range reports {
		date := reports[i].ReportDate
		if times.Timed(protocol.At(date)) && market.Zone.Midnight(market.Zone.Day(date)) != date {
			return fmt.Sprintf("%s: %s is not a midnight in the zone", subject, times.Format(date))
		}
	}
	return ""
}

// merge returns the report that has the values of all rows, or describes the first field in which
// two of them differ.
func merge(page *protocol.Result, id identity, rows []int) (r protocol.Report, conflict string) {
	r = protocol.Report{Subject: id.subject, ReportDate: id.date, Type: id.reportType, DeclareDate: id.declared,
		Values: slices.Repeat([]float64{protocol.Missing}, len(page.IDs))}
	for n, row := range rows {
		for _, earlier := range rows[:n] {
			conflict = cmp.Or(conflict, difference(page, earlier, row))
		}
		h := &page.Heads[row]
		r.Period, r.Year = cmp.Or(r.Period, h.Period), cmp.Or(r.Year, writtenYear(h))
		for column := range r.Values {
			if v := page.Value(row, column); !protocol.IsMissing(v) {
				r.Values[column] = v
			}
		}
	}
	// The rows are newest first, so a report at a midnight east of Greenwich is last. Its year
	// stays.
	r.Year = cmp.Or(r.Year, page.Heads[rows[len(rows)-1]].Year)
	return r, conflict
}

// writtenYear returns the year of a report unless it may be the default, which a result shows as
// the year of the report date. Then it returns 0.
func writtenYear(h *protocol.Head) int32 {
	if h.Year == times.Year(h.ReportDate) {
		return 0
	}
	return h.Year
}

// difference describes the first field that two rows both have, with different values; "" = none.
func difference(page *protocol.Result, a, b int) string {
	first, second := &page.Heads[a], &page.Heads[b]
	describe := func(field, x, y string) string {
		return fmt.Sprintf("%s: %s is %s at %s, and %s at %s", page.Subjects[a].Key, field, x, times.Format(first.ReportDate), y,
			times.Format(second.ReportDate))
	}
	for column, id := range page.IDs {
		if x, y := page.Value(a, column), page.Value(b, column); !protocol.IsMissing(x) && !protocol.IsMissing(y) && x != y {
			return describe(id, strconv.FormatFloat(x, 'f', -1, 64), strconv.FormatFloat(y, 'f', -1, 64))
		}
	}
	if first.Period != "" && second.Period != "" && first.Period != second.Period {
		return describe(protocol.PeriodField, first.Period, second.Period)
	}
	if x, y := writtenYear(first), writtenYear(second); x != 0 && y != 0 && x != y {
		return describe(protocol.YearField, fmt.Sprint(x), fmt.Sprint(y))
	}
	return ""
}
