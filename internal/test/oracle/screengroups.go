package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// groupsAt answers a question about groups at one date: each is a universe of its own, of the
// subjects that satisfy the condition (docs/reference/queries.md).
func (m *Model) groupsAt(q *protocol.Groups, l *protocol.GroupList) error {
	condition := q.Screen
	condition.Columns, condition.Sort, condition.TopPer = nil, nil, protocol.TopPer{}
	var by *screen.Expression
	s, _, err := m.ask(&condition, func(c *check, s *screened) {
		by = s.readSelecting(c, q.By)
		c.badIf(q.TopPer != protocol.TopPer{}, "top_per of groups")
		for _, column := range s.namedAfterText(q.Columns) {
			c.badIf(column.As == "", "column %q differs within a group", column.Of)
		}
		s.q = &protocol.Screen{Columns: q.Columns}
		s.parseColumns(c)
		for _, key := range q.Sort {
			c.badIf(key.Order != protocol.Descending && key.Order != protocol.Ascending, "unknown order %d", key.Order)
			s.sorts = append(s.sorts, s.readSelecting(c, key.Of))
		}
		s.q = &condition
		s.checkSpansOfGroups(c, by)
	})
	if err != nil {
		return err
	}
	matches := slices.DeleteFunc(slices.Clone(s.world.Subjects), func(of *screen.Subject) bool {
		return s.where != nil && s.judge(s.world).Key(s.where, of) != true
	})
	*l = protocol.GroupList{Applied: m.applied, Universe: len(s.world.Subjects), Total: len(matches), LeftOut: s.countLeftOut()}
	groups, keys, grouping := map[string][]*screen.Subject{}, map[string]any{}, s.judge(s.world.Among(matches))
	for _, of := range matches {
		own := m.groupsOf(grouping.Value(by, of))
		if len(own) == 0 {
			l.Ungrouped++
		}
		for name, key := range own {
			groups[name], keys[name] = append(groups[name], of), key
		}
	}
	l.Groups = len(groups)
	value := func(x *screen.Expression, group string) any {
		return s.judge(s.world.Among(groups[group])).Value(x, groups[group][0])
	}
	names := slices.SortedFunc(maps.Keys(groups), func(a, b string) int { return s.world.Compare(keys[a], keys[b]) })
	slices.SortStableFunc(names, func(a, b string) int {
		for i, key := range q.Sort {
			if c := s.compareSorted(value(s.sorts[i], a), value(s.sorts[i], b), key.Order); c != 0 {
				return c
			}
		}
		return 0
	})
	l.Names = pageOf(names, q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit)
	for i, column := range q.Columns {
		c := protocol.ScreenValues{Name: cmp.Or(column.As, column.Of), Type: valueTypes[s.world.Type(s.shows[i])]}
		for _, name := range l.Names {
			m.addValue(&c, value(s.shows[i], name))
		}
		l.Columns = append(l.Columns, c)
	}
	return nil
}

// DiffGroups tells how two answers about groups differ, or returns "".
func DiffGroups(want, got *protocol.GroupList) string {
	var d differences
	d.applied(want.Applied, got.Applied)
	expect(&d, fmt.Sprint(want.Total, want.Ungrouped, want.Universe, want.Groups), fmt.Sprint(got.Total, got.Ungrouped, got.Universe, got.Groups),
		"total, ungrouped, universe, groups")
	expect(&d, want.LeftOut, got.LeftOut, "left out")
	expect(&d, fmt.Sprintf("%q", want.Names), fmt.Sprintf("%q", got.Names), "names")
	expect(&d, len(want.Columns), len(got.Columns), "number of columns")
	expect(&d, len(want.Dates), len(got.Dates), "number of dates")
	if len(d.lines) > 0 {
		return d.String()
	}
	for i := range want.Dates {
		expect(&d, want.Dates[i].At, got.Dates[i].At, "date %d", i)
		expect(&d, "", DiffGroups(want.Date(i), got.Date(i)), "at date %d", i)
	}
	for i := range want.Columns {
		for row := range want.Names {
			expect(&d, shownValue(&want.Columns[i], row), shownValue(&got.Columns[i], row), "%q of %q", want.Columns[i].Name, want.Names[row])
		}
	}
	return d.String()
}

// Explain answers why a screen has a subject, or has not. Texts of parts are left to the target.
func (m *Model) Explain(q *protocol.Explain, e *protocol.Explanation) error {
	q = &protocol.Explain{Screen: q.Screen, Subject: m.CurrentKey(q.Subject)}
	whole := q.Screen
	whole.Offset, whole.Limit = 0, 0
	s, keys, err := m.ask(&whole, func(c *check, _ *screened) {
		if m.subjects[q.Subject] == nil {
			c.unknown(protocol.CodeNotFound, "subject", q.Subject)
		}
	})
	if err != nil {
		return err
	}
	o := m.subject(q.Subject, m.universeAt(&q.Screen))
	*e = protocol.Explanation{Applied: m.applied, Member: slices.Contains(keys, q.Subject),
		Subject: protocol.ScreenRow{Subject: o.Key, Name: o.Name, Status: o.Status, ListingDate: o.ListingDate, Category: o.Category}}
	if q.TopPer.By != "" {
		e.Subject.Group = describeSubject(o).Group(q.TopPer.By)
	}
	of := s.subject(q.Subject)
	if out, excluded := s.excluded[of]; excluded {
		e.Member, e.Reported, e.ExcludedBy = false, true, out.option
		s.explain(e, out.option, s.judge(out.world).Parts(out.condition, of, true))
		return nil
	}
	if !slices.Contains(s.world.Subjects, of) {
		return nil
	}
	judge := s.judge(s.world)
	e.Reported, e.Passes = true, s.where == nil || judge.Key(s.where, of) == true
	if s.where != nil {
		s.explain(e, "where", judge.Parts(s.where, of, true))
	}
	for i, x := range s.sorts {
		s.explain(e, fmt.Sprintf("sort key %d", i+1), judge.Parts(x, of, false))
	}
	for i, x := range s.shows {
		s.explain(e, fmt.Sprintf("column %q", cmp.Or(q.Columns[i].As, q.Columns[i].Of)), judge.Parts(x, of, false))
	}
	return nil
}

// explain adds the parts of an expression to an explanation, up to its limit.
func (s *screened) explain(e *protocol.Explanation, in string, parts []*screen.Part) {
	isCondition := in == "where" || in == "among" || in == "fresh"
	for _, p := range parts[:min(len(parts), protocol.MaxParts-len(e.Parts))] {
		part := protocol.ExplainedPart{In: in, Depth: p.Depth, Failed: p.Failed && isCondition, Value: protocol.ScreenValues{Type: valueTypes[p.Type]}}
		s.model.addValue(&part.Value, p.Value)
		if r := p.Report; r != nil {
			part.ReportDate, part.ReportType = protocol.At(int64(r.Day)*protocol.SecondsPerDay), r.Texts["report_type"]
			if r.Declare != nil {
				part.DeclareDate = protocol.At(int64(*r.Declare) * protocol.SecondsPerDay)
			}
		}
		e.Parts = append(e.Parts, part)
	}
}

// DiffExplanations tells how two explanations differ in what they say, or returns "". Dates are
// compared as days.
func DiffExplanations(want, got *protocol.Explanation) string {
	var d differences
	d.applied(want.Applied, got.Applied)
	expect(&d, want.Subject, got.Subject, "subject")
	expect(&d, fmt.Sprint(want.Member, want.Reported, want.Passes), fmt.Sprint(got.Member, got.Reported, got.Passes), "member, reported, passes")
	expect(&d, want.ExcludedBy, got.ExcludedBy, "excluded by")
	expect(&d, len(want.Parts), len(got.Parts), "number of parts")
	if len(d.lines) > 0 {
		return d.String()
	}
	day := func(at protocol.Instant) string {
		if !at.Given {
			return "none"
		}
		return string(protocol.AppendDay(nil, at.Seconds))
	}
	say := func(p *protocol.ExplainedPart) string {
		return fmt.Sprint(p.In, " at ", p.Depth, ": ", shownValue(&p.Value, 0), ", failed ", p.Failed, ", from ", day(p.ReportDate), " ", day(p.DeclareDate),
			" ", p.ReportType)
	}
	for i := range want.Parts {
		expect(&d, say(&want.Parts[i]), say(&got.Parts[i]), "part %d, %q", i, got.Parts[i].Value.Name)
	}
	return d.String()
}
