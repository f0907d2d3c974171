package oracle

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The model expects valid filters, on exact numbers, dates and texts.

func (s *screened) position(column string) int {
	return slices.IndexFunc(s.q.Columns, func(c protocol.ScreenColumn) bool { return cmp.Or(c.As, c.Of) == column })
}

// selected returns the positions of the columns to return.
func (s *screened) selected() (positions []int) {
	for _, name := range s.q.Select {
		positions = append(positions, s.position(name))
	}
	if len(positions) == 0 {
		for i := range s.q.Columns {
			positions = append(positions, i)
		}
	}
	return positions
}

// comparisonOf returns a filter as a condition, for the rules of spans. It returns nil if the
// filter's column is rejected.
func (s *screened) comparisonOf(f protocol.ScreenFilter) *screen.Expression {
	column := s.shows[s.position(f.Column)]
	if column == nil {
		return nil
	}
	return column.ComparedWith(f.Min.Or(0), f.Max.Or(0)) // A missing bound matters as little as 0.
}

// periodFilters returns the columns of the filters that test the period or the type of reports.
func (s *screened) periodFilters() (columns []*screen.Expression) {
	for _, f := range s.q.Filters {
		if f.Column == "period" || f.Column == "report_type" {
			column, _ := screen.Parse(f.Column) // Both names are valid.
			columns = append(columns, column)
		}
	}
	return columns
}

// filtered returns whether a row passes all filters: true, false, or nil for unknown.
func (s *screened) filtered(judge screen.Evaluator, of *screen.Subject) (verdict any) {
	verdict = true
	for _, f := range s.q.Filters {
		passes, value := true, judge.Value(s.shows[s.position(f.Column)], of)
		if judge.DependsOnOdd(s.comparisonOf(f), of) {
			value = nil
		}
		switch v := value.(type) {
		case float64:
			passes = v >= f.Min.Or(v) && v <= f.Max.Or(v)
		case screen.Day:
			day := time.Unix(int64(v)*protocol.SecondsPerDay, 0).UTC().Format(time.DateOnly)
			passes = day >= f.From && day <= cmp.Or(f.To, day)
		case string:
			passes = slices.Contains(f.In, v) || f.Contains != "" && strings.Contains(strings.ToLower(v), strings.ToLower(f.Contains))
		default:
			verdict = nil
		}
		if !passes {
			return false
		}
	}
	return verdict
}
