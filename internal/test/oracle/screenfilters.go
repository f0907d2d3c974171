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

// filtered returns whether a row passes all filters: true, false, or nil for unknown.
func (s *screened) filtered(valueOf func(column int) any) (verdict any) {
	verdict = true
	for _, f := range s.q.Filters {
		passes := true
		switch v := valueOf(s.position(f.Column)).(type) {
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
