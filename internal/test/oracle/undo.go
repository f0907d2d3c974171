package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// step is what an undoable import did to a report of another write or, in table 0, to a subject.
type step struct {
	id            identity
	before, after *protocol.Report // after is nil if it removed the report
	was, is       *attributes      // was is nil if it created the subject
}

// attributes are all that there is of a subject besides its reports.
type attributes struct {
	protocol.Subject
	days []dated
}

// keep adds a step, if the import can be undone.
func (i *imported) keep(s step) {
	if i.Undo == protocol.UndoAvailable {
		i.steps = append(slices.Clip(i.steps), s)
	}
}

// noteRemoved notes that the import removes a report.
func (i *imported) noteRemoved(table uint32, r protocol.Report) {
	id := identityOf(table, &r)
	if _, own := i.rows[id]; !own {
		i.Removed++
		i.keep(step{id: id, before: &r})
	}
}

func subjectIdentity(key string) identity { return identity{seriesKey: seriesKey{subject: key}} }

// movedTo returns the step for another identity. A name that was the key becomes the other key.
func (s step) movedTo(id identity) step {
	for _, side := range []**attributes{&s.was, &s.is} {
		if *side != nil && (*side).Name == s.id.subject {
			renamed := **side
			renamed.Name, *side = id.subject, &renamed
		}
	}
	s.id = id
	return s
}

// undoImport undoes an import (rule 35).
func (m *Model) undoImport(id protocol.ImportID, now int64, done *protocol.Removed) {
	o := m.imports[slices.IndexFunc(m.imports, func(o *imported) bool { return o.ID == id })]
	steps := map[identity][]step{} // newest first
	for _, s := range slices.Backward(o.steps) {
		steps[s.id] = append(steps[s.id], s)
	}
	touched := maps.Clone(steps)
	for id := range o.rows {
		touched[id] = nil
	}
	var restored []func()
	for id := range touched {
		if id.table == 0 {
			continue
		}
		stored := m.reportOf(id)
		r, left := m.undone(o, id, steps[id])
		switch {
		case r == nil && stored != nil:
			counted(done, stored)
			m.dropReport(id)
		case r != nil && (stored == nil || !equalRows(r, stored)):
			done.Restored++
			restored = append(restored, func() {
				s := m.nextSeries(id.seriesKey, now)
				s.merge(*r, 0, nil)
				m.series[id.seriesKey] = s
			})
		}
		if left {
			done.Left++
		}
	}
	for _, restore := range restored {
		restore()
	}
	for id := range steps {
		if id.table == 0 && m.subjects[id.subject] != nil {
			m.undoSubject(id.subject, steps[id], done)
		}
	}
	m.imports = slices.DeleteFunc(slices.Clone(m.imports), func(other *imported) bool { return other == o })
	for i := range m.tables {
		m.expire(&m.tables[i], m.tables[i].Keep, &protocol.Removed{})
	}
}

// reportOf returns the report of an identity as it was filed, or nil.
func (m *Model) reportOf(id identity) *protocol.Report {
	if s := m.series[id.seriesKey]; s != nil {
		for _, r := range s.reports {
			if identityOf(id.table, &r) == id {
				return &r
			}
		}
	}
	return nil
}

func (m *Model) dropReport(id identity) {
	s := m.series[id.seriesKey]
	left := slices.DeleteFunc(slices.Clone(s.reports), func(r protocol.Report) bool { return identityOf(id.table, &r) == id })
	if m.series[id.seriesKey] = (&series{reports: left, stamp: s.stamp}); len(left) == 0 {
		delete(m.series, id.seriesKey)
	}
}

// undone returns a report as it is after an undo, or nil; and whether a later write was in the way.
func (m *Model) undone(o *imported, id identity, steps []step) (r *protocol.Report, left bool) {
	r = m.reportOf(id)
	if written, created := o.rows[id]; created && r != nil {
		if !equalRows(&written, r) {
			return r, true
		}
		r = nil
	}
	t := m.tableNamed(fmt.Sprint(id.table))
	for _, s := range steps {
		if (r == nil) != (s.after == nil) || m.subjects[id.subject] == nil {
			return r, true
		}
		now, after := cmp.Or(r, s.before), cmp.Or(s.after, s.before)
		next := *now
		next.Subject, next.Values = id.subject, nil
		next.Period = reverted(now.Period, s.before.Period, after.Period, &left)
		next.Year = reverted(yearOf(now), yearOf(s.before), yearOf(after), &left)
		for column, indicator := range t.Indicators {
			bits := func(r *protocol.Report) uint64 { return math.Float64bits(value(r, column)) }
			if indicator.Retired {
				next.Values = append(next.Values, protocol.Missing)
			} else {
				next.Values = append(next.Values, math.Float64frombits(reverted(bits(now), bits(s.before), bits(after), &left)))
			}
		}
		r = &next
	}
	return r, left
}

// yearOf returns the year of a report (decision 10).
func yearOf(r *protocol.Report) int32 {
	return cmp.Or(r.Year, int32(time.Unix(r.ReportDate, 0).UTC().Year()))
}

// reverted returns a value after the undo of a change. It sets left if it was changed again.
func reverted[T any](now, before, after T, left *bool) T {
	switch {
	case fingerprint(before) == fingerprint(after):
	case fingerprint(now) == fingerprint(after):
		return before
	default:
		*left = true
	}
	return now
}

// fingerprint is equal for values that mean the same.
func fingerprint(v any) string {
	switch v := v.(type) {
	case []string:
		return fmt.Sprintf("%q", slices.Sorted(slices.Values(v)))
	case []protocol.Tag:
		var texts []string
		for _, tag := range v {
			texts = append(texts, tag.Kind+"\x00"+tag.Text)
		}
		return fingerprint(texts)
	case []dated:
		text := ""
		for _, d := range (&Model{subjects: map[string]*protocol.Subject{"": {}}, dated: map[string][]dated{"": v}}).history("")[1:] {
			text += fmt.Sprint(d.Effective, d.Set) + fingerprint(attributes{Subject: protocol.Subject{Name: d.Name, Status: d.Status,
				Category: d.Category, FiscalYearEnd: d.FiscalYearEnd, Topics: d.Topics, Tags: d.Tags}})
		}
		return text
	case attributes:
		return fmt.Sprintf("%q%d", []string{v.Name, v.Status, v.ListingDate, v.Category}, v.FiscalYearEnd) +
			fingerprint(v.Topics) + fingerprint(v.Tags) + fingerprint(v.days)
	}
	return fmt.Sprint(v)
}

// revertedBy is reverted for each group of elements that have one key.
func revertedBy[T any, K cmp.Ordered](now, before, after []T, key func(T) K, left *bool) (out []T) {
	var keys []K
	for _, element := range slices.Concat(now, before, after) {
		keys = append(keys, key(element))
	}
	for _, k := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		group := func(list []T) []T {
			return slices.DeleteFunc(slices.Clone(list), func(element T) bool { return key(element) != k })
		}
		out = append(out, reverted(group(now), group(before), group(after), left)...)
	}
	return out
}

func (m *Model) undoSubject(key string, steps []step, done *protocol.Removed) {
	stored := attributes{*m.subjects[key], m.dated[key]}
	a, left := stored, false
	for _, s := range steps {
		if s.was == nil {
			used := slices.ContainsFunc(slices.Collect(maps.Keys(m.series)), func(k seriesKey) bool { return k.subject == key })
			if m.strict { // A rename alone does not keep a subject.
				a.Subject = *withFormerKeys(&a.Subject, nil, "")
			}
			if left || used || fingerprint(a) != fingerprint(attributes{Subject: protocol.NewSubject(key)}) {
				done.LeftSubjects++
				return
			}
			delete(m.subjects, key)
			delete(m.dated, key)
			done.Subjects++
			return
		}
		a.Name = reverted(a.Name, s.was.Name, s.is.Name, &left)
		a.Status = reverted(a.Status, s.was.Status, s.is.Status, &left)
		a.ListingDate = reverted(a.ListingDate, s.was.ListingDate, s.is.ListingDate, &left)
		a.Category = reverted(a.Category, s.was.Category, s.is.Category, &left)
		a.FiscalYearEnd = reverted(a.FiscalYearEnd, s.was.FiscalYearEnd, s.is.FiscalYearEnd, &left)
		a.Topics = reverted(a.Topics, s.was.Topics, s.is.Topics, &left)
		a.Tags = revertedBy(a.Tags, s.was.Tags, s.is.Tags, func(t protocol.Tag) string { return t.Kind }, &left)
		a.days = revertedBy(a.days, s.was.days, s.is.days, func(d dated) int64 { return d.day }, &left)
	}
	if fingerprint(a) != fingerprint(stored) {
		m.subjects[key], m.dated[key] = &a.Subject, a.days
		done.RestoredSubjects++
	}
	if left {
		done.LeftSubjects++
	}
}
