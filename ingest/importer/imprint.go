package importer

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrNeedsAll means that a mirror of some subjects would affect the others. Nothing was written.
var ErrNeedsAll = errors.New("all subjects must be compared")

// Imprint has a digest of what mirrors have given each subject of a table. It lets a later mirror
// compare only some subjects, and finds the changes of other writers without reading the source.
// The zero value works.
type Imprint struct {
	provisional string // see MirrorOptions; such reports may change between mirrors

	marks   map[string]mark // by subject
	reports int             // of all marks
	newest  int64           // the last report day of all marks
	cutoff  int64           // of the table's retention
	after   string          // the subject after which Check continues
}

// mark is the imprint of one subject.
type mark struct {
	digest     uint64
	reports    int
	newest     int64                   // report day
	attributes *protocol.SubjectUpdate // that its rows set; may be nil
}

// Reports returns the number of reports that the table should have.
func (i *Imprint) Reports() int { return i.reports }

var imprintSeed = maphash.MakeSeed()

// digest returns the hash of a report, whatever the order of its indicators is.
func (i *Imprint) digest(h protocol.Head, ids []string, value func(column int) float64) uint64 {
	type cell struct {
		report, bits uint64
		id           string
	}
	if !h.DeclareDate.Given {
		h.DeclareDate.Seconds = 0
	}
	report := maphash.Comparable(imprintSeed, h)
	sum := report
	for column, id := range ids {
		switch v := value(column); {
		case protocol.IsMissing(v):
		case id == i.provisional:
			return 0
		case v == 0: // of either sign
			sum += maphash.Comparable(imprintSeed, cell{report, 0, id})
		default:
			sum += maphash.Comparable(imprintSeed, cell{report, math.Float64bits(v), id})
		}
	}
	return sum
}

// markSeries notes what a compared subject has once the mirror is written.
func (d *differ) markSeries(s *sourceSeries) {
	if d.mo.Imprint == nil || len(s.rows) == 0 {
		return
	}
	ids := slices.Clone(d.src.Columns())
	for j, column := range d.columns {
		if column >= 0 {
			ids[column] = d.ids[j] // the source may use the code
		}
	}
	m := d.marks[s.subject]
	m.reports, m.newest = len(s.rows), protocol.DayStart(s.rows[len(s.rows)-1].ReportDate)
	for n := range s.rows {
		r := &s.rows[n]
		head := protocol.Head{ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate, Period: r.Period,
			Year: cmp.Or(r.Year, times.Year(r.ReportDate))}
		m.digest += d.mo.Imprint.digest(head, ids, func(column int) float64 { return valueAt(r.seen, column) })
	}
	d.marks[strings.Clone(s.subject)] = m
}

// markAttributes starts the marks of a mirror that has read its source.
func (m *mirror) markAttributes() {
	if m.mo.Imprint == nil {
		return
	}
	m.marks = map[string]mark{}
	for key, a := range m.described {
		m.marks[key] = mark{attributes: new(a.initial), newest: protocol.MinTime}
	}
}

// adopt takes over the marks of a mirror that has been written.
func (i *Imprint) adopt(m *mirror) {
	i.provisional = m.mo.Provisional
	if m.mo.Only == nil {
		i.marks = m.marks
	} else {
		maps.DeleteFunc(i.marks, func(key string, _ mark) bool { return m.mo.Only(key) })
		maps.Copy(i.marks, m.marks)
	}
	i.reports, i.newest, i.cutoff = 0, protocol.MinTime, m.cutoff
	for _, one := range i.marks {
		i.reports, i.newest = i.reports+one.reports, max(i.newest, one.newest)
	}
}

// keepCutoff is findCutoff for a mirror of some subjects. The cutoff follows the newest day of the
// whole source, so that day must not change.
func (m *mirror) keepCutoff(keep protocol.Retention) error {
	newest := m.sum.Days.Newest()
	for key, one := range m.mo.Imprint.marks {
		if !m.mo.Only(key) {
			newest = max(newest, one.newest)
		}
	}
	if newest != m.mo.Imprint.newest || m.provisionalCutoff(keep) > m.mo.Imprint.cutoff {
		return ErrNeedsAll
	}
	m.cutoff, m.removeFirst = m.mo.Imprint.cutoff, true
	return nil
}

// Check reads the next subjects of o.Table from o.Stored, up to about a number of reports, and
// returns the subjects that differ from the imprint. Repeated calls cycle through the table.
func (i *Imprint) Check(ctx context.Context, o Options, list Lister, reports int) (differing []string, err error) {
	subjects, last, err := i.nextSubjects(ctx, o.Table.Name, list, reports)
	if err != nil {
		return nil, err
	}
	q := allReports(o.Table.Name, o.Table.IDs())
	ids, digests := o.Table.IDs(), map[string]uint64{}
	for q.Subjects = range slices.Chunk(slices.Sorted(maps.Keys(subjects)), diffSubjects) {
		err := EachStored(ctx, o.Stored, q, func(r *protocol.Result) {
			for row, head := range r.Heads {
				digests[r.Subjects[row].Key] += i.digest(head, ids, func(column int) float64 { return r.Value(row, column) })
			}
		})
		if err != nil {
			return nil, err
		}
	}
	for key, s := range subjects {
		if m := i.marks[key]; m.digest != digests[key] || m.attributes != nil && changes(m.attributes, s) {
			differing = append(differing, key)
		}
	}
	for key, m := range i.marks {
		if key > i.after && (last == "" || key <= last) && m.digest != 0 && subjects[key] == nil {
			differing = append(differing, key)
		}
	}
	i.after = last
	return differing, nil
}

// nextSubjects lists the subjects of a check. last is "" if no subject follows them.
func (i *Imprint) nextSubjects(ctx context.Context, table string, list Lister, reports int) (_ map[string]*protocol.Subject, last string, _ error) {
	subjects := map[string]*protocol.Subject{}
	q := protocol.ListSubjects{Table: table, MinReports: 1, At: protocol.At(protocol.MinTime), After: i.after, Limit: subjectsPage}
	for {
		page, err := list.page(ctx, &q)
		if err != nil {
			return nil, "", err
		}
		for _, s := range page.Subjects {
			if reports <= 0 {
				return subjects, q.After, nil
			}
			subjects[s.Key], q.After = s, s.Key
			reports -= i.marks[s.Key].reports
		}
		if len(page.Subjects) < q.Limit {
			return subjects, "", nil
		}
	}
}
