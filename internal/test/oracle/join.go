package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// join merges the subject from into the subject to (rule 27).
func (m *Model) join(from, to string, done *protocol.Removed) error {
	var c check
	if m.subjects[to] == nil {
		c.unknown(protocol.CodeNotFound, "subject", to)
		return c.err()
	}
	c.badIf(from == to, "subject %q is joined with itself", to)
	joined, moved := map[seriesKey]*series{}, map[identity]bool{}
	var count protocol.Removed
	for key, theirs := range m.series {
		if key.subject != from {
			continue
		}
		next, taken := &series{stamp: theirs.stamp}, map[identity]bool{}
		if own := m.series[seriesKey{key.table, to}]; own != nil {
			next.reports = slices.Clone(own.reports)
			next.stamp = protocol.Stamp{Create: min(own.stamp.Create, theirs.stamp.Create), Update: max(own.stamp.Update, theirs.stamp.Update)}
		}
		for i := range next.reports {
			taken[identityOf(key.table, &next.reports[i])] = true
		}
		collides := false
		for _, r := range theirs.reports {
			r.Subject = to
			collides = collides || taken[identityOf(key.table, &r)]
			moved[identityOf(key.table, &r)] = true
			next.reports = append(next.reports, r)
			counted(&count, &r)
		}
		c.badIf(collides, "subjects %q and %q have a report in common", from, to)
		c.badIf(len(next.reports) > protocol.MaxSubjectRows, "more than %d reports of %q", protocol.MaxSubjectRows, to)
		joined[key] = next
	}
	s, days := m.inheritKeys(m.joinedSubject(from, to), from), m.joinedDays(from, to)
	c.attributeLimits(&s, days)
	if err := c.err(); err != nil {
		return err
	}
	for key, next := range joined {
		delete(m.series, key)
		m.series[seriesKey{key.table, to}] = next
	}
	delete(m.subjects, from)
	delete(m.dated, from)
	m.freeKey(m.subjects, from)
	m.subjects[to], m.dated[to] = &s, days
	for i, o := range m.imports {
		m.imports[i] = &imported{Import: o.Import, rows: joinMarks(o.rows, from, to, moved), changed: joinMarks(o.changed, from, to, moved)}
		for _, s := range o.steps {
			for id := range joinMarks(map[identity]bool{s.id: true}, from, to, moved) {
				m.imports[i].keep(s.movedTo(id))
			}
		}
	}
	count.Subjects = 1
	*done = count
	return nil
}

// joinMarks returns the marks of an import after a join: a moved report has the mark that it had.
func joinMarks[V any](marks map[identity]V, from, to string, moved map[identity]bool) map[identity]V {
	next := map[identity]V{}
	for id, mark := range marks {
		theirs := id.subject == from
		if theirs {
			id.subject = to
		}
		if theirs == moved[id] {
			next[id] = mark
		}
	}
	return next
}

// attributeLimits checks the numbers of a subject's topics, tags and dated versions.
func (c *check) attributeLimits(s *protocol.Subject, days []dated) {
	m := Model{subjects: map[string]*protocol.Subject{s.Key: s}, dated: map[string][]dated{s.Key: days}}
	versions := m.history(s.Key)
	c.badIf(len(versions)-1 > protocol.MaxVersions, "more than %d versions of %q", protocol.MaxVersions, s.Key)
	for _, v := range versions {
		c.badIf(len(v.Topics) > protocol.MaxTopics || len(v.Tags) > protocol.MaxTags, "too many topics or tags of %q", s.Key)
	}
}

// joinedSubject returns the initial attributes after a join.
func (m *Model) joinedSubject(from, to string) protocol.Subject {
	theirs, s := m.subjects[from], *m.subjects[to]
	if s.Name == to && theirs.Name != from {
		s.Name = theirs.Name
	}
	if s.Status == protocol.DefaultStatus {
		s.Status = theirs.Status
	}
	if s.Category == protocol.DefaultCategory {
		s.Category = theirs.Category
	}
	if s.ListingDate == "" {
		s.ListingDate = theirs.ListingDate
	}
	if s.FiscalYearEnd == 0 {
		s.FiscalYearEnd = theirs.FiscalYearEnd
	}
	s.Topics = distinct(slices.Concat(s.Topics, theirs.Topics))
	s.Tags = updatedTags(slices.DeleteFunc(slices.Clone(theirs.Tags), hides), s.Tags) // rule 41
	return s
}

// joinedDays returns the dated updates after a join: those of to, what those of from set before to
// does, and the topics of both for each day on which either changes them.
func (m *Model) joinedDays(from, to string) []dated {
	days := slices.Clone(m.dated[to])
	for _, d := range m.dated[from] {
		set, tags := m.setBy(to, d.day)
		d.update.Tags = slices.DeleteFunc(slices.Clone(d.update.Tags), func(t protocol.Tag) bool {
			return slices.ContainsFunc(tags, func(own protocol.Tag) bool { return own.Kind == t.Kind })
		})
		if d.update.Set &^= set | protocol.FieldTopics | protocol.FieldTags; len(d.update.Tags) > 0 {
			d.update.Set |= protocol.FieldTags
		}
		if d.update.Set != 0 {
			days = append(days, d)
		}
	}
	for _, d := range slices.Concat(m.dated[from], m.dated[to]) {
		if d.update.Set&protocol.FieldTopics != 0 {
			both := distinct(slices.Concat(m.subject(from, d.day).Topics, m.subject(to, d.day).Topics))
			days = append(days, dated{d.day, protocol.SubjectUpdate{Set: protocol.FieldTopics, Subject: protocol.Subject{Topics: both}}})
		}
	}
	return days
}

// setBy returns the versioned attributes that a subject has set up to a day, and all tags that it
// has mentioned by then.
func (m *Model) setBy(key string, day int64) (set protocol.SubjectField, tags []protocol.Tag) {
	s := m.subjects[key]
	if s.Name != key {
		set |= protocol.FieldName
	}
	if s.Status != protocol.DefaultStatus {
		set |= protocol.FieldStatus
	}
	if s.Category != protocol.DefaultCategory {
		set |= protocol.FieldCategory
	}
	if s.FiscalYearEnd != 0 {
		set |= protocol.FieldFiscalYearEnd
	}
	tags = slices.Clone(s.Tags)
	for _, d := range m.dated[key] {
		if d.day <= day {
			set, tags = set|d.update.Set, append(tags, d.update.Tags...)
		}
	}
	return set, tags
}
