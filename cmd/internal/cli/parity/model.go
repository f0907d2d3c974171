package parity

import (
	"cmp"
	"database/sql"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// model computes the response of a server from the database. It knows nothing of zones or of the
// import: it selects rows by report_date and shows their end_date, as the legacy server does.
type model struct {
	*database
	as difference
}

// The indicators of the legacy server, and the status of each of its subjects.
const income, profit, listed = "operating_income", "parent_holder_net_profit", "213001"

type object = map[string]any

// respond returns the expected response in the form of response.canonical.
func (m model) respond(q *request) string {
	var r response
	ids, known := m.ids(q)
	switch {
	case q.Subjects == "" && m.as.has(requiredSubjects):
		r.Code = 500
	case q.Subjects == "" && q.Topic == "", !known:
		r.Code = 400
	case q.period:
		r = m.period(q, ids)
	default:
		r = m.snapshot(q, ids)
	}
	return r.canonical(q.period)
}

// ids returns the indicators of the response, and whether all of them exist.
func (m model) ids(q *request) (ids []string, known bool) {
	if q.IDs == "" || m.as.has(ignoredIDs) {
		return []string{income, profit}, true
	}
	ids = strings.Split(q.IDs, ",")
	return ids, !slices.ContainsFunc(ids, func(id string) bool { return id != income && id != profit })
}

// named returns the known subjects of a request, once each, ordered by key.
func (m model) named(q *request) (subjects []*subject) {
	for key := range strings.SplitSeq(q.Subjects, ",") {
		if !m.as.has(untrimmedLists) {
			key = strings.TrimSpace(key)
		}
		if s := m.byKey[key]; s != nil {
			subjects = append(subjects, s)
		}
	}
	slices.SortFunc(subjects, func(a, b *subject) int { return strings.Compare(a.key, b.key) })
	return slices.Compact(subjects)
}

// between returns the rows of a subject in a range of report dates, newest first.
func (m model) between(s *subject, from, to int64) (rows []*row) {
	for i, r := range s.rows {
		replaced := !m.as.has(repeatedRows) && i+1 < len(s.rows) && s.rows[i+1].ReportDate == r.ReportDate
		if !replaced && from <= r.ReportDate && r.ReportDate <= to {
			rows = append(rows, r)
		}
	}
	return rows
}

// describe returns a subject as a response shows it beside a row.
func (m model) describe(r *row, period bool) object {
	s := m.byKey[r.Subject]
	name, category := s.name, s.category
	if m.as.has(rowAttributes) {
		name, category = r.Subject, r.Category.String
		if r.Name.Valid {
			name = r.Name.String
		}
		if period {
			category = defaultCategory
		}
	}
	return object{"subject": r.Subject, "name": name, "status": listed, "listing_date": "", "category": category}
}

func valueOf(r *row, id string) sql.NullFloat64 {
	if id == profit {
		return r.Profit
	}
	return r.Income
}

// addValues adds the values of a row that are not NULL to an object, and returns the object.
func addValues(to object, r *row, ids []string) object {
	for _, id := range ids {
		if v := valueOf(r, id); v.Valid {
			to[id] = v.Float64
		}
	}
	return to
}

func (m model) period(q *request, ids []string) response {
	from, to := int64(protocol.MinTime), int64(protocol.MaxTime)
	if m.as.has(requiredBounds) {
		from, to = 0, 0
	}
	from, to = *cmp.Or(q.From, &from), *cmp.Or(q.To, &to)
	data := []object{}
	for _, s := range m.named(q) {
		rows := m.between(s, from, to)
		var reports []any
		for _, r := range rows {
			if m.as.has(blankText) && (!r.EndDate.Valid || !r.Year.Valid || !r.Period.Valid) {
				return response{Code: 500}
			}
			reports = append(reports, m.report(r, ids))
		}
		if len(rows) > 0 {
			data = append(data, object{"subject": m.describe(rows[0], true), "data": reports})
		}
	}
	return response{Data: data}
}

// report returns a row as a period shows it.
func (m model) report(r *row, ids []string) object {
	day, year := r.EndDate.String, r.Year.String
	if !m.as.has(blankText) {
		nearestMidnight := protocol.DayStart(r.ReportDate + protocol.SecondsPerDay/2)
		day, year = cmp.Or(day, times.Format(nearestMidnight)), cmp.Or(year, strconv.Itoa(int(times.Year(nearestMidnight))))
	}
	report := object{"end_date": day, "period": r.Period.String, "declare_date": "", "year": year,
		"combine": r.Subject + ":" + year + "_" + r.Period.String}
	if m.as.has(nullValues) {
		for _, id := range ids {
			report[id] = 0.0
		}
	}
	return addValues(report, r, ids)
}
