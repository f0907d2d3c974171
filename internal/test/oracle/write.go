package oracle

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Apply applies one entry of the log, all or nothing: a *Refusal tells why it changed nothing.
// index is the entry's place in the log; a refused entry takes its place all the same, and 0 means
// that the entry never had one. Nothing of w is kept.
func (m *Model) Apply(index uint64, w *protocol.Write) error {
	m.applied = max(m.applied, index)
	m.strict = w.Strict() || m.previews
	if w.Strict() {
		if err := cmp.Or(m.unowned(w), m.inOrder(w.Remove)); err != nil {
			return err
		}
	}
	if m.strict {
		if err := m.UnderCurrentKeys(w); err != nil {
			return err
		}
	}
	switch {
	case w.Put != nil && w.Strict():
		return m.putStrict(index, w.Put, w.Time)
	case w.Put != nil:
		return m.put(index, w.Put, w.Time)
	case w.Delete != nil:
		return m.delete(w.Delete)
	case w.Subjects != nil:
		return m.putSubjects(index, w.Subjects, w.Time)
	case w.Tables != nil:
		return m.putTables(index, w.Tables, w.Time)
	case w.Remove != nil:
		w.Removed = protocol.Removed{}
		return m.remove(index, w.Remove, w.Time, &w.Removed)
	case w.Rename != nil:
		w.Removed = protocol.Removed{}
		return m.rename(index, w.Rename, &w.Removed)
	case w.Feed != nil:
		return m.feed(index, w.Feed, w.Time)
	}
	var c check
	c.bad("a write without content")
	return c.err()
}

// put merges reports by identity and deletes nothing (rules 3 and 20). Subjects that are new get
// default attributes (rule 22).
func (m *Model) put(index uint64, p *protocol.Put, now int64) error {
	var c check
	t := c.table(m, p.Table)
	if t == nil {
		return c.err()
	}
	columns := c.put(t, p)
	p = putInZone(t, p)
	c.retainedPut(m, t, columns, p, now)
	if err := c.err(); err != nil {
		return err
	}
	return m.putChecked(index, t, columns, p, now)
}

// put checks a put, except for its table's retention, and returns its columns.
func (c *check) put(t *protocol.Table, p *protocol.Put) []int {
	columns := c.putColumns(t, p.IDs)
	c.badIf(len(p.Reports) > protocol.MaxWriteRows, "more than %d reports in one write", protocol.MaxWriteRows)
	c.badIf(p.Keep > protocol.Merge, "keep %d", p.Keep)
	c.badIf((p.Source != "" || p.Undoable) && !p.Import.Given(), "source")
	c.text("source", p.Source)
	c.instant("create_time", p.CreateTime)
	c.reports(t, columns, p.Reports)
	return columns
}

// putChecked applies a put whose fields are valid.
func (m *Model) putChecked(index uint64, t *protocol.Table, columns []int, p *protocol.Put, now int64) error {
	var c check
	touched := map[string]*series{}
	var reports []written
	named := columns
	if len(p.IDs) == 0 && !slices.ContainsFunc(p.Reports, func(r protocol.Report) bool { return len(r.Values) > 0 }) {
		named = nil // decision 8: of a merge without values
	}
	for i := range p.Reports {
		r := storedReport(t, columns, &p.Reports[i])
		s := touched[r.Subject]
		if s == nil {
			s = m.nextSeries(seriesKey{t.Number, r.Subject}, now)
			if p.CreateTime.Given {
				s.stamp.Create = p.CreateTime.Seconds
			}
			if p.UpdateTime.Given {
				s.stamp.Update = p.UpdateTime.Seconds
			}
			touched[r.Subject] = s
		}
		w := written{id: identityOf(t.Number, &r)}
		same := func(o protocol.Report) bool { return identityOf(t.Number, &o) == w.id }
		if i := slices.IndexFunc(s.reports, same); i >= 0 {
			before := s.reports[i]
			w.before = &before
		}
		s.merge(r, p.Keep, named)
		w.after = s.reports[slices.IndexFunc(s.reports, same)]
		reports = append(reports, w)
		c.badIf(len(s.reports) > protocol.MaxSubjectRows, "more than %d reports of %q", protocol.MaxSubjectRows, r.Subject)
	}
	if err := c.err(); err != nil {
		return err
	}
	if p.Import.Given() {
		m.noteImport(index, now, p, reports)
	}
	for _, w := range reports {
		if key := w.id.subject; m.subjects[key] == nil {
			if m.strict {
				m.replaceKey(index, key, m.CurrentKey(key))
			}
			for _, s := range m.freeKey(m.subjects, key) {
				if o := m.importNamed(p.Import); o != nil {
					o.keep(s)
				}
			}
			m.ensureSubject(key)
		}
	}
	for key, s := range touched {
		m.series[seriesKey{t.Number, key}] = s
	}
	m.expire(t, t.Keep, &protocol.Removed{})
	return nil
}

// putColumns returns the table's column of each value in a put; no IDs means the table's order
// (decision 8).
func (c *check) putColumns(t *protocol.Table, ids []string) []int {
	var columns []int
	if len(ids) == 0 {
		for i := range t.Indicators {
			columns = append(columns, i)
		}
		return columns
	}
	for _, id := range ids {
		column := columnNamed(t, id)
		if column < 0 {
			c.unknown(protocol.CodeUnknownIndicator, "indicator", id)
		} else {
			c.badIf(slices.Contains(columns, column), "column %q is given twice", id)
		}
		columns = append(columns, column)
	}
	return columns
}

// reports checks the reports of a put into some columns.
func (c *check) reports(t *protocol.Table, columns []int, reports []protocol.Report) {
	for i := range reports {
		c.report(&reports[i], len(columns))
		for j, v := range reports[i].Values {
			empty := j < len(columns) && columns[j] >= 0 && t.Indicators[columns[j]].Retired
			c.badIf(empty && !protocol.IsMissing(v), "position %d is that of a deleted indicator", j)
		}
	}
}

// report checks one report of a put whose rows have the given number of columns.
func (c *check) report(r *protocol.Report, columns int) {
	c.name("subject", r.Subject)
	c.time("report_date", r.ReportDate)
	c.instant("declare_date", r.DeclareDate)
	if r.Type != "" {
		c.name("report_type", r.Type)
	}
	if r.Period != "" {
		c.name("period", r.Period)
	}
	c.badIf(r.Year < 0 || r.Year > protocol.MaxYear, "year %d", r.Year)
	c.badIf(len(r.Values) > columns, "%d values for %d columns", len(r.Values), columns)
	for _, v := range r.Values {
		c.badIf(!protocol.Storable(v), "value %v cannot be stored", v) // rule 13
	}
}

// storedReport returns a copy of r as it is kept: its type resolved (rule 6), its values in the
// table's order with Missing where none was given (rule 3).
func storedReport(t *protocol.Table, columns []int, r *protocol.Report) protocol.Report {
	stored := *r
	stored.Subject, stored.Type, stored.Period = strings.Clone(r.Subject), strings.Clone(r.Type), strings.Clone(r.Period)
	if !stored.DeclareDate.Given {
		stored.DeclareDate = protocol.Instant{}
	}
	if stored.Type == "" {
		stored.Type = t.DefaultReportType
	}
	stored.Values = make([]float64, len(t.Indicators))
	for i := range stored.Values {
		stored.Values[i] = protocol.Missing
	}
	for i, v := range r.Values {
		stored.Values[columns[i]] = v
	}
	return stored
}

// nextSeries returns a copy of a series, or a new one, stamped by a write at now: created by the
// write that made the first report since there was none, updated by the last one.
func (m *Model) nextSeries(key seriesKey, now int64) *series {
	old := m.series[key]
	if old == nil {
		return &series{stamp: protocol.Stamp{Create: now, Update: now}}
	}
	return &series{reports: slices.Clone(old.reports), stamp: protocol.Stamp{Create: old.stamp.Create, Update: now}}
}

// merge adds a report, or replaces the one of the same identity but for what is kept of it (rule
// 3): the values of columns that the put does not name, the period and the year.
func (s *series) merge(r protocol.Report, keep protocol.Keep, columns []int) {
	same := func(o protocol.Report) bool {
		return o.ReportDate == r.ReportDate && o.Type == r.Type && o.DeclareDate == r.DeclareDate
	}
	if i := slices.IndexFunc(s.reports, same); i >= 0 {
		old := s.reports[i]
		for column := range r.Values {
			if keep&protocol.KeepColumns != 0 && !slices.Contains(columns, column) {
				r.Values[column] = value(&old, column)
			}
		}
		if keep&protocol.KeepPeriod != 0 && r.Period == "" {
			r.Period = old.Period
		}
		if keep&protocol.KeepYear != 0 && r.Year == 0 {
			r.Year = old.Year
		}
		s.reports[i] = r
		return
	}
	s.reports = append(s.reports, r)
}

// ensureSubject makes the subject exist (rule 22).
func (m *Model) ensureSubject(key string) {
	if m.subjects[key] == nil {
		s := protocol.NewSubject(key)
		m.subjects[key] = &s
	}
}

// delete removes the reports of subjects in a table and keeps the subjects; it is idempotent (rule
// 20).
func (m *Model) delete(d *protocol.Delete) error {
	var c check
	t := c.table(m, d.Table)
	c.badIf(len(d.Subjects) > protocol.MaxWriteRows, "more than %d subjects in one write", protocol.MaxWriteRows)
	for _, key := range d.Subjects {
		c.badIf(!utf8.ValidString(key), "subject %q: %v", key, protocol.ErrNotUTF8)
	}
	if err := c.err(); err != nil {
		return err
	}
	for _, key := range d.Subjects {
		delete(m.series, seriesKey{t.Number, key})
	}
	return nil
}

// putSubjects creates subjects and changes the attributes that each update names, one update after
// the other.
func (m *Model) putSubjects(index uint64, p *protocol.PutSubjects, now int64) error {
	var c check
	var steps []step
	var taken []protocol.Renamed
	c.badIf(p.Source != "" && !p.Import.Given(), "source")
	c.text("source", p.Source)
	c.badIf(len(p.Subjects) > protocol.MaxWriteRows, "more than %d subjects in one write", protocol.MaxWriteRows)
	next, days := maps.Clone(m.subjects), maps.Clone(m.dated)
	for i := range p.Subjects {
		u := &p.Subjects[i]
		c.update(u)
		s := protocol.NewSubject(strings.Clone(u.Key))
		if old := next[u.Key]; old != nil {
			s = *old
		} else {
			if m.strict {
				taken = append(taken, protocol.Renamed{From: s.Key, To: currentKeyIn(next, s.Key)})
			}
			steps = append(append(steps, step{id: subjectIdentity(s.Key)}), m.freeKey(next, s.Key)...)
		}
		own, was := *u, attributes{s, days[s.Key]}
		if u.Effective.Given {
			days[s.Key] = putDated(days[s.Key], u)
			own.Set &^= protocol.DatedFields // the others have no versions
		}
		own.Tags = m.withStoredFormerKeys(own.Tags, &s)
		updateSubject(&s, &own)
		c.badIf(len(s.Topics) > protocol.MaxTopics, "more than %d topics of %q", protocol.MaxTopics, u.Key)
		c.badIf(len(s.Tags) > protocol.MaxTags, "more than %d tags of %q", protocol.MaxTags, u.Key)
		next[s.Key] = &s
		steps = append(steps, step{id: subjectIdentity(s.Key), was: &was, is: &attributes{s, days[s.Key]}})
	}
	if err := c.err(); err != nil {
		return err
	}
	m.subjects, m.dated = next, days
	for _, key := range taken {
		m.replaceKey(index, key.From, key.To)
	}
	if p.Import.Given() {
		o := m.importOf(index, now, p.Import, p.Source, true)
		for _, s := range steps {
			o.keep(s)
		}
	}
	return nil
}
