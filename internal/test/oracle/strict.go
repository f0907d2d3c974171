package oracle

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file has the rules of protocol.StrictLevel for reports (rule 3).

// unowned rejects reports, and a new feed, for the table of a feed.
func (m *Model) unowned(w *protocol.Write) error {
	var table string
	switch {
	case w.Put != nil && len(w.Put.Reports) > 0:
		table = cmp.Or(w.Put.Table, "1")
	case w.Feed == nil:
	case w.Feed.Name == "" && len(w.Feed.Put.Reports) > 0:
		table = cmp.Or(w.Feed.Put.Table, "1")
	case w.Feed.Name != "" && w.Feed.Expected == "" && !w.Feed.Drop &&
		!slices.ContainsFunc(m.feeds, func(f protocol.Feed) bool { return f.Name == w.Feed.Name }):
		table = w.Feed.Put.Table
	}
	if t := m.tableNamed(table); t != nil && table != "" {
		table = t.Name
	}
	var c check
	c.badIf(table != "" && slices.ContainsFunc(m.feeds, func(f protocol.Feed) bool { return f.Table == table }), "a feed owns %q", table)
	return c.err()
}

// putStrict is put with the rules of the level.
func (m *Model) putStrict(index uint64, p *protocol.Put, now int64) error {
	var c check
	t := c.table(m, p.Table)
	if t == nil {
		return c.err()
	}
	columns := c.put(t, p)
	if err := c.err(); err != nil {
		return err
	}
	if !p.Import.Given() {
		c.conflicts(t, columns, p)
		c.lostZeros(m, p)
	}
	local := *putInZone(t, p)
	c.undeclared(m, t, &local)
	if t.Cadence == protocol.CadenceDay && !p.Import.Given() && len(p.IDs) > 0 {
		local.Reports = slices.DeleteFunc(slices.Clone(local.Reports), func(r protocol.Report) bool { return m.isEmptyBar(t, columns, p.Keep, r) })
	}
	c.retainedPut(m, t, columns, &local, now)
	if err := c.err(); err != nil {
		return err
	}
	if err := m.putChecked(index, t, columns, &local, now); err != nil {
		return err
	}
	m.removeUndatedCopies(t, &local)
	return nil
}

func (c *check) conflicts(t *protocol.Table, columns []int, p *protocol.Put) {
	first := map[identity]protocol.Report{}
	for i := range p.Reports {
		r := storedReport(t, columns, &p.Reports[i])
		earlier, repeated := first[identityOf(t.Number, &r)]
		if !repeated {
			first[identityOf(t.Number, &r)] = r
			continue
		}
		isQuote := t.MarketZone != "" && hasDays(t) && !isDay(r.ReportDate)
		same := earlier.Period == r.Period && earlier.Year == r.Year && hasValuesOf(&r, &earlier) && hasValuesOf(&earlier, &r)
		c.badIf(!same && !isQuote, "different rows of one report of %q", r.Subject)
	}
}

// paddedCode matches a key with a numeric code: its prefix, its zeros, its other digits, its
// suffix.
var paddedCode = regexp.MustCompile(`(?s)^(.*:)?(0*)([0-9]+)(\.[^:]*)?$`)

// maxCodeWidth is the width of the widest stored code with zeros that a new key is compared with.
const maxCodeWidth = 12

func (c *check) lostZeros(m *Model, p *protocol.Put) {
	const withoutZeros = "$1$3$4"
	spellings := map[string]string{}
	for key := range m.subjects {
		if parts := paddedCode.FindStringSubmatch(key); parts != nil && (parts[2] == "" || len(parts[2]+parts[3]) <= maxCodeWidth) {
			spellings[paddedCode.ReplaceAllString(key, withoutZeros)] = key
		}
	}
	for _, r := range p.Reports {
		if m.subjects[r.Subject] == nil {
			short := paddedCode.ReplaceAllString(r.Subject, withoutZeros)
			c.badIf(cmp.Or(spellings[short], r.Subject) != r.Subject, "%q differs from another key only in zeros", r.Subject)
			spellings[short] = r.Subject
		}
	}
}

// versionsOf returns the reports with the subject, date and type of a row, without inherited
// values.
func (m *Model) versionsOf(t *protocol.Table, r *protocol.Report) (undated *protocol.Report, dated []protocol.Report) {
	s := m.series[seriesKey{t.Number, r.Subject}]
	if s == nil {
		return nil, nil
	}
	for _, o := range s.reports {
		switch {
		case o.ReportDate != r.ReportDate || o.Type != cmp.Or(r.Type, t.DefaultReportType):
		case o.DeclareDate.Given:
			dated = append(dated, o)
		default:
			undated = &o
		}
	}
	return undated, dated
}

// importNamed returns the import with an ID, or nil.
func (m *Model) importNamed(id protocol.ImportID) *imported {
	if i := slices.IndexFunc(m.imports, func(o *imported) bool { return o.ID == id }); i >= 0 {
		return m.imports[i]
	}
	return nil
}

// hasCreated reports whether an import, which may be nil, has created a report.
func (i *imported) hasCreated(table uint32, r *protocol.Report) bool {
	if i == nil {
		return false
	}
	_, created := i.rows[identityOf(table, r)]
	return created
}

func (c *check) undeclared(m *Model, t *protocol.Table, p *protocol.Put) {
	foreign := func(o protocol.Report) bool { return !m.importNamed(p.Import).hasCreated(t.Number, &o) }
	for _, r := range p.Reports {
		undated, dated := m.versionsOf(t, &r)
		c.badIf(!r.DeclareDate.Given && undated == nil && slices.ContainsFunc(dated, foreign), "a correction of %q without a declare date", r.Subject)
	}
}

// isEmptyBar reports whether a row of a daily table is left out.
func (m *Model) isEmptyBar(t *protocol.Table, columns []int, keep protocol.Keep, r protocol.Report) bool {
	if r.DeclareDate.Given || !hasValuesOf(&protocol.Report{}, &r) {
		return false
	}
	stored, _ := m.versionsOf(t, &r)
	if stored == nil || keep&protocol.KeepColumns == 0 {
		return stored == nil
	}
	for column, v := range stored.Values {
		if !protocol.IsMissing(v) && !slices.Contains(columns, column) {
			return false
		}
	}
	return true
}

func (m *Model) removeUndatedCopies(t *protocol.Table, p *protocol.Put) {
	by := m.importNamed(p.Import)
	for _, r := range p.Reports {
		undated, dated := m.versionsOf(t, &r)
		if undated == nil || by.hasCreated(t.Number, undated) {
			continue
		}
		isCopy := func(o protocol.Report) bool {
			o.Type = cmp.Or(o.Type, t.DefaultReportType)
			return !o.DeclareDate.Given && o.Subject == r.Subject && o.ReportDate == r.ReportDate && o.Type == undated.Type
		}
		replaces := func(o protocol.Report) bool { return o.DeclareDate == r.DeclareDate && hasValuesOf(&o, undated) }
		if !slices.ContainsFunc(dated, replaces) || slices.ContainsFunc(p.Reports, isCopy) {
			continue
		}
		if by != nil {
			by.noteRemoved(t.Number, *undated)
		}
		s := m.series[seriesKey{t.Number, r.Subject}]
		s.reports = slices.DeleteFunc(slices.Clone(s.reports), isCopy)
	}
}

// hasValuesOf reports whether a report has every value of another one.
func hasValuesOf(r, other *protocol.Report) bool {
	for column, v := range other.Values {
		if !protocol.IsMissing(v) && v != value(r, column) {
			return false
		}
	}
	return true
}
