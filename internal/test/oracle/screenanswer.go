package oracle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// answer evaluates the screen in the order that docs/reference/queries.md names: condition, sort,
// top_per, page, columns.
func (s *screened) answer(r *protocol.ScreenResult) {
	judge := s.judge(s.world)
	var passed []*screen.Subject
	sorts := map[*screen.Subject][]any{}
	for _, of := range s.world.Subjects {
		if len(s.q.Only) > 0 && !slices.Contains(s.q.Only, of.Texts["subject"]) {
			continue
		}
		r.Universe++
		var verdict any = true
		if s.where != nil {
			verdict = judge.Key(s.where, of)
		}
		if verdict == true {
			verdict = s.filtered(judge, of)
		}
		if verdict != true {
			if s.q.Notices && verdict != false {
				r.Unknown++
			}
			continue
		}
		passed = append(passed, of)
		for _, key := range s.sorts {
			sorts[of] = append(sorts[of], judge.Key(key, of))
		}
	}
	r.Total, r.LeftOut = len(passed), s.countLeftOut()
	slices.SortFunc(passed, func(a, b *screen.Subject) int {
		for i, key := range s.q.Sort {
			if c := s.compareSorted(sorts[a][i], sorts[b][i], key.Order); c != 0 {
				return c
			}
		}
		return cmp.Compare(a.Texts["subject"], b.Texts["subject"])
	})
	groups := map[*screen.Subject]string{}
	if s.q.TopPer.By != "" {
		passed = s.topPer(passed, groups)
	}
	r.Kept = len(passed)
	page := pageOf(passed, s.q.Offset, limitOf(s.q.Limit, s.q.Subjects, s.q.Only), protocol.DefaultLimit, protocol.MaxLimit)
	for _, of := range page {
		o := s.model.subject(of.Texts["subject"], s.model.universeAt(s.q))
		r.Rows = append(r.Rows, protocol.ScreenRow{Subject: o.Key, Name: o.Name, Status: o.Status, ListingDate: o.ListingDate,
			Category: o.Category, Group: groups[of]})
	}
	for _, i := range s.selected() {
		column := s.q.Columns[i]
		c := protocol.ScreenValues{Name: cmp.Or(column.As, column.Of), Type: valueTypes[s.world.Type(s.shows[i])]}
		for _, of := range page {
			s.model.addValue(&c, judge.Value(s.shows[i], of))
		}
		r.Columns = append(r.Columns, c)
	}
}

// compareSorted compares two values as a screen sorts them: missing ones last in either order.
func (s *screened) compareSorted(a, b any, order protocol.Order) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	case order == protocol.Ascending:
		return s.world.Compare(a, b)
	}
	return s.world.Compare(b, a)
}

// topPer keeps the first subjects of each group, and notes the groups.
func (s *screened) topPer(passed []*screen.Subject, groups map[*screen.Subject]string) []*screen.Subject {
	taken, kept := map[string]int{}, []*screen.Subject(nil)
	for _, of := range passed {
		group := of.Group(s.q.TopPer.By)
		if group == "" {
			continue
		}
		if taken[group]++; taken[group] <= s.q.TopPer.Limit {
			groups[of] = group
			kept = append(kept, of)
		}
	}
	return kept
}

// Rounding is how far the responses of a model may be missed (docs/reference/expressions.md,
// Precision).
type Rounding struct {
	// Margins has the allowed error of each number of each column, in the order of the responses.
	Margins []float64
	// Undecided is set if a comparison, and with it the response, depends on such an error.
	Undecided bool
	// MayExceedSteps is set if the query may also be rejected for the limit of steps.
	MayExceedSteps bool
}

// Recording returns a view of the model whose responses to screens are recorded in r.
func (m *Model) Recording(r *Rounding) *Model {
	view := *m
	view.rounding = r
	return &view
}

var valueTypes = map[string]protocol.ValueType{"number": protocol.ValueNumber, "text": protocol.ValueText, "date": protocol.ValueDate,
	"set": protocol.ValueSet, "condition": protocol.ValueCondition}

// addValue adds a value to a column of its type.
func (m *Model) addValue(c *protocol.ScreenValues, v any) {
	switch c.Type {
	case protocol.ValueText:
		text, _ := v.(string)
		c.Texts = append(c.Texts, text)
		return
	case protocol.ValueSet:
		texts, _ := v.([]string)
		c.Sets = append(c.Sets, protocol.TextSet{Texts: texts})
		return
	}
	number, margin := protocol.Missing, 0.0
	switch x := v.(type) {
	case float64:
		number = x
	case screen.Near:
		number, margin = x.Value, x.Margin
	case screen.Day:
		number = float64(x)
	case bool:
		if number = 0; x {
			number = 1
		}
	}
	c.Numbers = append(c.Numbers, number)
	if m.rounding != nil {
		m.rounding.Margins = append(m.rounding.Margins, margin)
	}
}

// DiffScreens tells how two answers to a screen differ, or returns "". Zeros are equal whatever
// their sign, and sets whatever their order.
func DiffScreens(want, got *protocol.ScreenResult) string {
	var d differences
	d.applied(want.Applied, got.Applied)
	expect(&d, want.Total, got.Total, "total")
	expect(&d, want.Kept, got.Kept, "kept")
	expect(&d, want.Universe, got.Universe, "universe")
	expect(&d, want.LeftOut, got.LeftOut, "left out")
	expect(&d, want.Unknown, got.Unknown, "unknown")
	d.renamed(want.Renamed, got.Renamed)
	expect(&d, len(want.Rows), len(got.Rows), "number of rows")
	for i := range min(len(want.Rows), len(got.Rows)) {
		expect(&d, want.Rows[i], got.Rows[i], "row %d", i)
	}
	if len(d.lines) > 0 {
		return d.String()
	}
	expect(&d, len(want.Columns), len(got.Columns), "number of columns")
	for i := range min(len(want.Columns), len(got.Columns)) {
		w, g := &want.Columns[i], &got.Columns[i]
		expect(&d, w.Name, g.Name, "name of column %d", i)
		expect(&d, w.Type, g.Type, "type of column %q", w.Name)
		for row := range want.Rows {
			if a, b := shownValue(w, row), shownValue(g, row); a != b {
				d.addf("%q of row %d (%q): want %s, got %s", w.Name, row, want.Rows[row].Subject, a, b)
			}
		}
	}
	return d.String()
}

// shownValue returns a value as a text that differs where values do.
func shownValue(c *protocol.ScreenValues, row int) string {
	switch {
	case c.Type == protocol.ValueText && row < len(c.Texts):
		return fmt.Sprintf("%q", c.Texts[row])
	case c.Type == protocol.ValueSet && row < len(c.Sets):
		return fmt.Sprintf("%q", slices.Sorted(slices.Values(c.Sets[row].Texts)))
	case row < len(c.Numbers):
		return number(c.Numbers[row] + 0)
	}
	return "nothing"
}
