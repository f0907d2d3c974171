package oracle

import (
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Shares says which splits an adjusted history counts (rule 45).
type Shares struct {
	day   int
	known protocol.Instant
}

// SharesOf returns the shares of a valid query, or nil if it is not adjusted.
func (m *Model) SharesOf(query protocol.Query) *Shares {
	var adjusted bool
	var end protocol.Instant
	switch q := query.(type) {
	case *protocol.Period:
		adjusted, end = q.Adjusted, q.Range.To
	case *protocol.Recent:
		if adjusted = q.Adjusted; len(q.Periods) > 0 {
			end = protocol.At(slices.Max(q.Periods))
		}
	}
	if !adjusted {
		return nil
	}
	v := query.Asked()
	today := m.today(m.tableNamed(v.Table))
	return &Shares{dayNumber(min(m.moment(today), m.moment(end, today), m.moment(v.KnownAt, today))), v.KnownAt}
}

// SharesOfRow returns the shares in which the formulas of a row count (rule 33), or nil if they are
// those of a screen of its day.
func (m *Model) SharesOfRow(query protocol.Query, key string, h protocol.Head) *Shares {
	if adjusted := m.SharesOf(query); adjusted != nil {
		return adjusted
	}
	v := query.Asked()
	t, own := m.tableNamed(v.Table), dayNumber(h.ReportDate)
	shares, adjusting := &Shares{own, v.KnownAt}, *m
	adjusting.Shares = shares
	s := screened{model: &adjusting, table: t, q: &protocol.Screen{}}
	for day, ratio := range s.splits(t, key, own+1, dayNumber(m.moment(h.DeclareDate, protocol.At(h.ReportDate)))) {
		if ratio != 1 {
			shares.day = max(shares.day, day)
		}
	}
	if t.Cadence.Monthly() && shares.day == own {
		return nil
	}
	return shares
}

// InSharesOfRow converts a value of a row to the shares in which the row's formulas count. That
// changes only a value that the row has inherited from before a split.
func (m *Model) InSharesOfRow(query protocol.Query, key string, h protocol.Head, id string, stored float64) float64 {
	shares := m.SharesOfRow(query, key, h)
	if shares == nil || m.SharesOf(query) != nil {
		return stored
	}
	t := m.tableNamed(query.Asked().Table)
	column := columnNamed(t, id)
	row := protocol.Report{ReportDate: h.ReportDate, DeclareDate: h.DeclareDate, Type: h.Type, Values: slices.Repeat([]float64{protocol.Missing}, column+1)}
	row.Values[column] = stored
	return m.inShares(shares, t, key, &row).Values[column]
}

// ratiosOf returns the table and the column of a table's split ratios. The table may be nil.
func (m *Model) ratiosOf(t *protocol.Table) (source *protocol.Table, column int) {
	table, indicator, ok := strings.Cut(t.Splits, ".")
	if !ok {
		return nil, 0
	}
	source = m.tableNamed(table)
	return source, columnNamed(source, indicator)
}

// holdsOwnRatios reports whether a column has the split ratios of its own table. The ratios
// themselves are never adjusted.
func (m *Model) holdsOwnRatios(t *protocol.Table, column int) bool {
	source, ratios := m.ratiosOf(t)
	return source != nil && source.Number == t.Number && column == ratios
}

// inShares returns a copy of a report with adjusted values.
func (m *Model) inShares(shares *Shares, t *protocol.Table, key string, r *protocol.Report) *protocol.Report {
	source, _ := m.ratiosOf(t)
	adjusting := *m
	adjusting.Shares = shares
	s, out := screened{model: &adjusting, table: t, q: &protocol.Screen{}}, *r
	out.Values = slices.Clone(r.Values)
	for column, x := range r.Values {
		in := t.Indicators[column]
		if x != x || !in.PerShare && !in.Shares || source == nil || m.holdsOwnRatios(t, column) {
			continue
		}
		filed := dayNumber(m.moment(m.filedIn(t, key, r, column).DeclareDate, protocol.At(r.ReportDate)))
		between, factor := s.splits(t, key, min(filed, shares.day)+1, max(filed, shares.day)), 1.0
		for _, day := range descendingKeys(between) {
			factor *= between[day]
		}
		if out.Values[column] = x / factor; in.Shares == (filed <= shares.day) {
			out.Values[column] = x * factor
		}
		if factor == 0 || math.IsInf(factor, 0) || math.IsInf(out.Values[column], 0) {
			out.Values[column] = protocol.Missing
		}
	}
	return &out
}
