package oracle

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Preview tells what a remove or rename would do, and changes nothing.
func (m *Model) Preview(w *protocol.Write) (protocol.Removed, error) {
	copied := *m
	copied.tables, copied.subjects, copied.series = slices.Clone(m.tables), maps.Clone(m.subjects), maps.Clone(m.series)
	copied.dated = maps.Clone(m.dated)
	copied.imports = copyImports(m.imports)
	copied.previews = true
	err := copied.Apply(m.applied, w)
	return w.Removed, err
}

// remove deletes by condition, and counts what went into done.
func (m *Model) remove(index uint64, r *protocol.Remove, now int64, done *protocol.Removed) error {
	var c check
	t := c.removal(m, r)
	if t != nil && t.MarketZone != "" {
		r = removeInZone(t, *r)
		c.span(r.Range)
		c.span(r.Declared)
	}
	if t != nil && r.Kind == protocol.RemoveExpired {
		assumed := *t
		assumed.Keep = cmp.Or(r.Keep, t.Keep)
		_, ok := retentionOf(assumed.Keep)
		if c.badIf(!ok || r.Keep != "" && !r.Dry, "keep %q", assumed.Keep); ok && assumed.Keep != t.Keep {
			c.newRetention(m, &assumed, now)
		}
	}
	if err := c.err(); err != nil {
		return err
	}
	switch r.Kind {
	case protocol.RemoveReports:
		m.removeReports(t, r, done)
	case protocol.RemoveSubjects:
		for _, key := range distinct(r.Subjects) {
			m.removeSubject(key, done)
		}
	case protocol.RemoveIndicator:
		m.removeIndicator(t, columnNamed(t, r.Indicator), done)
		m.catalogVersion = index
	case protocol.RemoveTable:
		m.removeTable(t, done)
		m.catalogVersion = index
	case protocol.RemoveImport:
		if r.Undo {
			m.undoImport(r.Import, now, done)
		} else {
			m.removeImport(r.Import, done)
		}
	case protocol.RemoveExpired:
		m.expire(t, cmp.Or(r.Keep, t.Keep), done)
	}
	return nil
}

// removal checks a remove and returns its table, if it has one.
func (c *check) removal(m *Model, r *protocol.Remove) (t *protocol.Table) {
	reports, subjects := r.Kind == protocol.RemoveReports, r.Kind == protocol.RemoveSubjects
	indicator := r.Kind == protocol.RemoveIndicator
	tabled := reports || indicator || r.Kind == protocol.RemoveTable || r.Kind == protocol.RemoveExpired
	c.badIf(r.Kind < protocol.RemoveReports || r.Kind > protocol.RemoveExpired, "kind %d", r.Kind)
	c.badIf(r.Keep != "" && r.Kind != protocol.RemoveExpired, "keep")
	c.badIf(tabled != (r.Table != ""), "a table")
	c.badIf(!reports && (r.Range != protocol.Range{} || len(r.Types) > 0 || r.Declared != protocol.Range{} || r.Undeclared),
		"conditions")
	c.badIf(indicator != (r.Indicator != ""), "an indicator")
	c.badIf((r.Kind == protocol.RemoveImport) != r.Import.Given(), "an import")
	known := slices.ContainsFunc(m.imports, func(o *imported) bool { return o.ID == r.Import })
	if r.Kind == protocol.RemoveImport && r.Import.Given() && !known {
		c.unknown(protocol.CodeNotFound, "import", r.Import.String())
	}
	c.badIf(r.Undo && r.Kind != protocol.RemoveImport, "undo")
	tookKey := slices.ContainsFunc(m.imports, func(o *imported) bool { return o.ID == r.Import && o.tookFormerKey() })
	c.badIf(m.strict && !r.Undo && tookKey, "the import has reused a former key")
	c.badIf(r.Undo && slices.ContainsFunc(m.imports, func(o *imported) bool { return o.ID == r.Import && o.Undo != protocol.UndoAvailable }),
		"import %s cannot be undone", r.Import)
	c.badIf(subjects && len(r.Subjects) == 0, "no subjects")
	c.badIf(!subjects && !reports && len(r.Subjects) > 0, "subjects")
	c.badIf(len(r.Subjects) > protocol.MaxWriteRows || len(r.Types) > protocol.MaxWriteRows, "too many")
	for _, key := range r.Subjects {
		c.badIf(!utf8.ValidString(key), "subject %q: %v", key, protocol.ErrNotUTF8)
	}
	c.span(r.Range)
	c.span(r.Declared)
	c.badIf(r.Undeclared && r.Declared != protocol.Range{}, "declared and not")
	if tabled && r.Table != "" {
		t = c.table(m, r.Table)
	}
	if t != nil && indicator && columnNamed(t, r.Indicator) < 0 {
		c.unknown(protocol.CodeUnknownIndicator, "indicator", r.Indicator)
	}
	if t != nil {
		c.unused(m, t, r)
	}
	c.badIf(t != nil && r.Kind == protocol.RemoveTable && t.Number == 1, "table 1")
	return t
}

// counted adds a report to what was removed.
func counted(done *protocol.Removed, r *protocol.Report) {
	done.Reports++
	for _, v := range r.Values {
		if !protocol.IsMissing(v) {
			done.Values++
		}
	}
}

// meets reports whether a report meets all conditions of a remove.
func meets(r *protocol.Remove, o *protocol.Report) bool {
	switch {
	case len(r.Subjects) > 0 && !slices.Contains(r.Subjects, o.Subject),
		len(r.Types) > 0 && !slices.Contains(r.Types, o.Type),
		!inside(r.Range, o.ReportDate),
		r.Undeclared && o.DeclareDate.Given,
		r.Declared != protocol.Range{} && !(o.DeclareDate.Given && inside(r.Declared, o.DeclareDate.Seconds)):
		return false
	}
	return true
}

// inside reports whether a range has a time; both ends belong to it.
func inside(r protocol.Range, seconds int64) bool {
	return (!r.From.Given || r.From.Seconds <= seconds) && (!r.To.Given || seconds <= r.To.Seconds)
}

func (m *Model) removeReports(t *protocol.Table, r *protocol.Remove, done *protocol.Removed) {
	for key, s := range m.series {
		if key.table != t.Number {
			continue
		}
		var left []protocol.Report
		for i := range s.reports {
			if meets(r, &s.reports[i]) {
				counted(done, &s.reports[i])
			} else {
				left = append(left, s.reports[i])
			}
		}
		if len(left) == 0 {
			delete(m.series, key)
		} else {
			m.series[key] = &series{reports: left, stamp: s.stamp}
		}
	}
}

func (m *Model) removeSubject(subject string, done *protocol.Removed) {
	if m.subjects[subject] == nil {
		return
	}
	for key, s := range m.series {
		if key.subject == subject {
			for i := range s.reports {
				counted(done, &s.reports[i])
			}
			delete(m.series, key)
		}
	}
	delete(m.subjects, subject)
	delete(m.dated, subject)
	m.moveCreated(func(key seriesKey) (_ seriesKey, gone, yes bool) { return key, key.subject == subject, false })
	done.Subjects++
}

func (m *Model) removeIndicator(t *protocol.Table, column int, done *protocol.Removed) {
	t.Indicators = slices.Clone(t.Indicators)
	t.Indicators[column].Retired = true
	for key, s := range m.series {
		if key.table != t.Number {
			continue
		}
		next := &series{reports: slices.Clone(s.reports), stamp: s.stamp}
		for i := range next.reports {
			values := slices.Clone(next.reports[i].Values)
			if column < len(values) && !protocol.IsMissing(values[column]) {
				values[column] = protocol.Missing
				done.Values++
			}
			next.reports[i].Values = values
		}
		m.series[key] = next
	}
	done.Indicators++
}

func (m *Model) removeTable(t *protocol.Table, done *protocol.Removed) {
	m.removeReports(t, &protocol.Remove{}, done)
	for _, ind := range t.Indicators {
		if !ind.Retired {
			done.Indicators++
		}
	}
	number := t.Number
	m.moveCreated(func(key seriesKey) (_ seriesKey, gone, yes bool) { return key, key.table == number, false })
	m.tables = slices.DeleteFunc(slices.Clone(m.tables), func(o protocol.Table) bool { return o.Number == number })
	done.Tables++
}

// rename moves a subject to another key, which nobody has, or joins two.
func (m *Model) rename(index uint64, r *protocol.Rename, done *protocol.Removed) error {
	var c check
	if m.subjects[r.From] == nil {
		c.unknown(protocol.CodeNotFound, "subject", r.From)
	}
	c.name("subject", r.To)
	c.badIf(!r.Join && m.subjects[r.To] != nil, "subject %q exists", r.To)
	if err := c.err(); err != nil {
		return err
	}
	if r.Join {
		return m.join(strings.Clone(r.From), strings.Clone(r.To), done)
	}
	to, from := strings.Clone(r.To), strings.Clone(r.From)
	s := *m.subjects[from]
	s.Key = to
	if s.Name == from {
		s.Name = to
	}
	s = m.inheritKeys(s, from)
	if c.badIf(len(s.Tags) > protocol.MaxTags, "too many tags of %q", to); c.err() != nil {
		return c.err()
	}
	m.replaceRenamedKeys(index, from, to)
	delete(m.subjects, from)
	m.freeKey(m.subjects, from)
	m.freeKey(m.subjects, to)
	m.subjects[to] = &s
	m.dated[to] = m.dated[from]
	delete(m.dated, from)
	for key, old := range m.series {
		if key.subject != from {
			continue
		}
		next := &series{reports: slices.Clone(old.reports), stamp: old.stamp}
		for i := range next.reports {
			next.reports[i].Subject = to
			counted(done, &next.reports[i])
		}
		delete(m.series, key)
		m.series[seriesKey{key.table, to}] = next
	}
	m.moveCreated(func(key seriesKey) (_ seriesKey, gone, yes bool) {
		return seriesKey{key.table, to}, key.subject == to, key.subject == from
	})
	done.Subjects++
	return nil
}
