package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrMassRemoval means that a mirror would remove more than half of what is stored, without
// MirrorOptions.Yes.
var ErrMassRemoval = errors.New("more than half would be removed")

// MirrorSink is the destination of a mirror.
type MirrorSink interface {
	Sink
	// Remove removes reports by identity. It must not keep them.
	Remove(ctx context.Context, table string, removals []protocol.Removal) error
}

// MirrorOptions control a mirror, together with Options.
type MirrorOptions struct {
	// Subjects queries the destination. It is required, like Options.Stored, and both must see all
	// earlier writes.
	Subjects func(context.Context, *protocol.ListSubjects, *protocol.SubjectList) error
	// OfFile says that a user imports the source. Its rows' topics then add up, the mapping's
	// constant topics remove no others, and what is stored for a rejected row stays. Otherwise each
	// row is the current state of a database's row.
	OfFile bool
	// Yes allows removing more than half of the table, and removals despite ErrUnidentified.
	Yes bool
	// Approve is called after the comparison and before the first write, and its error ends the
	// mirror. It is not called in a dry run, and may be nil.
	Approve func(*MirrorSummary) error
	// MovesOn counts MirrorSummary.Succeeded, so that a source of latest values needs no Yes.
	MovesOn bool
	// OnExcess receives each report or dated version that its subject has no room for. The mirror
	// skips it as a rejected row, unless OnExcess fails. With nil, such a row fails the mirror.
	OnExcess func(Excess) error
	// Blank returns the values that remain of a subject's newest reports if a row without room may
	// be the current report. With nil, all values remain.
	Blank func(values []float64) []float64
	// OnRepeat receives each identity that several rows have; with Parts, for each such column.
	// Agree then returns the report of each two of those rows. Without OnRepeat, the last row wins.
	OnRepeat func(id *protocol.Report, column, rows int)
	Agree    func(earlier, later *protocol.Report) protocol.Report
	// Withhold is called after the source is read, with the reports of each subject. It may replace
	// their lists of values. May be nil.
	Withhold func(subject string, reports iter.Seq[*protocol.Report])
	// Provisional is an indicator that marks reports from another source; "" = none. Such a
	// report stays if it is later than all reports that the source has for its subject, apart from
	// those that may lie in the future.
	Provisional string
	// Newest is the date of the newest provisional report, from which retention may count.
	Newest protocol.Instant
	// LimitsLead says that the source rejects the rows that are too far in the future for the
	// table's retention, so that no other date in the future fails the mirror.
	LimitsLead bool
	// TempDir is the directory for temporary files; "" = that of the system.
	TempDir string
	// SortBytes bounds the memory of rows that are being grouped by subject; default 32 MiB.
	SortBytes int
	// Parts says that records with one identity are parts of a report, whose values are joined.
	Parts bool
	// Imprint receives what the subjects have after the mirror. May be nil.
	Imprint *Imprint
	// Only limits a mirror of reports to the subjects that it accepts, after the source is read. It
	// needs the Imprint of a mirror of all subjects. nil = all.
	Only func(subject string) bool
}

const defaultSortBytes = 32 << 20

// MirrorSummary counts how a source differs from what was stored. As in an import, Written includes
// the reports that were equal, although a mirror does not send them.
type MirrorSummary struct {
	Summary
	OfAttributes    bool // the source has only attributes, so no report is removed
	Stored          int  // reports of the table before; with OfAttributes, subjects that had such attributes
	Removed         int  // stored reports that the source lacks
	Succeeded       int  // with MovesOn: those of Removed that each give way to a new, later report of their subject
	Expired         int  // reports of the source before the cutoff of the table's retention
	SubjectsChanged int  // subjects of the source whose attributes differ
	SubjectsCleared int  // with OfAttributes: subjects that the source lacks, and that lose attributes
	// Cleared counts the values and attributes that the source lacks in the reports that it has.
	Cleared Cleared
	// Examples describe the first differences of each kind, and Removals those that remove
	// something.
	Examples, Removals []string
	// Repeats is for the caller that sets MirrorOptions.OnRepeat.
	Repeats Repeats
}

// maxExamples bounds the examples of one kind.
const maxExamples = 10

// Differences returns the number of reports and subjects that differ.
func (m *MirrorSummary) Differences() int {
	return m.Changes.New + m.Changes.Changed + m.Removed + m.SubjectsChanged + m.SubjectsCleared
}

// NeedsYes reports whether more than half of what is stored is lost.
func (m *MirrorSummary) NeedsYes() bool { return 2*m.Lost() > m.Stored }

// Lost returns the number of reports or subjects that are removed without a successor.
func (m *MirrorSummary) Lost() int { return m.Removed - m.Succeeded + m.SubjectsCleared }

// example counts a difference, and describes the first ones of its kind.
func (m *MirrorSummary) example(count *int, kind string, describe func() string) {
	if *count++; *count > maxExamples {
		return
	}
	m.Examples = append(m.Examples, kind+": "+describe())
	if count == &m.Removed || count == &m.SubjectsCleared {
		m.Removals = append(m.Removals, describe())
	}
}

// Mirror makes a table equal to a source. With o.DryRun it only compares them, and dst may be nil.
//
// It reads the source once into a temporary file, compares it with the table subject by subject,
// and then writes what differs. So nothing is written if a row is bad or too much would be removed.
// Reports are replaced whole. Memory depends on the number of subjects and on the longest series,
// not on the number of reports, apart from Latest. The writes are not atomic; an interrupted mirror
// can be repeated.
//
// A source of only attributes touches no report: the attributes that it maps become equal to it
// for all subjects. The attributes of other sources are written as by Import.
func Mirror(ctx context.Context, src dataset.Source, dst MirrorSink, o Options, mo MirrorOptions) (_ MirrorSummary, err error) {
	if o.Stored == nil || mo.Subjects == nil {
		return MirrorSummary{}, fmt.Errorf("%w: a mirror needs Stored and Subjects", dataset.ErrOptions)
	}
	start := time.Now()
	m := &mirror{ctx: ctx, src: src, dst: dst, o: o, mo: mo, table: o.planned(), described: map[string]*attributes{}}
	if o.Ratios == nil {
		m.o.Ratios = RatiosIn(&m.table, nil)
	}
	m.rows = grouper{limit: cmp.Or(mo.SortBytes, defaultSortBytes), held: map[string][]byte{}}
	for _, s := range []**spill{&m.rows.spill, &m.puts, &m.removals} {
		if *s, err = newSpill(mo.TempDir); err != nil {
			return m.sum, err
		}
		defer func() { err = errors.Join(err, (*s).close()) }()
	}
	err = m.plan()
	if err == nil && !o.DryRun && mo.Approve != nil {
		err = mo.Approve(&m.sum)
	}
	if err != nil {
		m.sum.Written, m.sum.Subjects, m.sum.Changes, m.sum.Created, m.sum.Table = 0, 0, Changes{}, nil, nil
	} else if !o.DryRun {
		err = m.write()
	}
	if err == nil && mo.Imprint != nil {
		mo.Imprint.adopt(m)
	}
	m.sum.Elapsed = time.Since(start)
	return m.sum, err
}

// mirror is one run of Mirror.
type mirror struct {
	ctx   context.Context
	src   dataset.Source
	dst   MirrorSink
	o     Options
	mo    MirrorOptions
	table protocol.Table // with the settings that it has or gets
	sum   MirrorSummary

	rows      grouper // of the source
	described map[string]*attributes
	named     Described
	marks     map[string]mark // for MirrorOptions.Imprint
	cutoff    int64           // older reports are not kept
	skipped   skippedRows
	emptied   int // The reports that lose a value, counted only if rows were skipped.

	undo           undoSize
	updates        []protocol.SubjectUpdate
	puts, removals *spill
	// removeFirst is set where stored reports could make a put fail. Otherwise puts go first, so
	// that a report whose declare date was corrected is never absent.
	removeFirst bool
}

// plan reads the source and finds what to write.
func (m *mirror) plan() error {
	if err := m.read(); err != nil {
		return err
	}
	s := &m.sum
	m.markAttributes()
	s.OfAttributes = m.mo.Only == nil && s.Written+s.Empty == 0 && (s.Described > 0 || onlyAttributes(m.src))
	err := m.findCutoff()
	if err == nil {
		err = m.compareAttributes()
	}
	if err == nil && len(m.updates) > 0 {
		if err := m.o.mayDescribe(&m.named); err != nil {
			return fmt.Errorf("%s: %w", NothingWritten(m.o.AfterOthers), err)
		}
	}
	if err == nil && !s.OfAttributes {
		err = m.compareReports()
	}
	switch {
	case errors.Is(err, ErrAmbiguous):
		return fmt.Errorf("%s: %w", NothingWritten(m.o.AfterOthers), err)
	case err != nil:
		return fmt.Errorf("compare with the stored data, nothing was written: %w", err)
	case !m.mo.Yes && m.skipped.unidentified > 0 && s.Removed+s.SubjectsCleared+m.emptied > 0:
		return m.skipped.unidentifiedError(s.Removed + s.SubjectsCleared + m.emptied)
	case m.o.DryRun || m.mo.Yes || !s.NeedsYes():
		return m.o.Undo.admit(&m.undo, attributeBytes(m.updates))
	case s.OfAttributes:
		return fmt.Errorf("%w: the source lacks %d of the %d subjects that have its attributes; nothing was written; if that is right, add -yes",
			ErrMassRemoval, s.SubjectsCleared, s.Stored)
	}
	return fmt.Errorf("%w: the source lacks %d of the %d reports of table %s; nothing was written; if that is right, add -yes",
		ErrMassRemoval, s.Removed, s.Stored, m.table.Name)
}

// onlyAttributes reports whether a source has no column of report dates. Its rows cannot show that
// if there are none, or all are rejected.
func onlyAttributes(src dataset.Source) bool {
	if file, ok := src.(interface{ Unwrap() dataset.Source }); ok {
		src = file.Unwrap()
	}
	s, ok := src.(interface{ OnlyAttributes() bool })
	return ok && s.OnlyAttributes()
}

// read checks the source as a dry run does, and keeps its rows.
func (m *mirror) read() (err error) {
	o := m.o
	o.DryRun, o.Replace, o.Stored, o.Keep, o.CountDays = true, true, nil, nil, m.table.Keep != ""
	o.MayDescribe = nil // A mirror writes only the attributes that differ.
	o.Unique = true     // repeated identities are found in the grouped rows, without memory for each
	if m.mo.OfFile {
		o.OnReject = m.noteRejected
	}
	m.sum.Summary, err = run(m.ctx, m.src, nil, o, func(i *importer) error {
		if !m.mo.OfFile {
			i.topics = nil
		}
		i.delistings.withdraw = func(u protocol.SubjectUpdate) { m.updates = append(m.updates, u) }
		i.collect = func(b *batch) error {
			for n := range b.subjects.Subjects {
				m.describe(&b.subjects.Subjects[n])
			}
			recency := i.recency
			i.recency = recency[:0]
			return m.rows.add(b.put.Reports, recency)
		}
		err := i.read()
		m.named = i.attributes
		return err
	})
	if o.Limits != nil {
		m.o.Pace = o.Limits.Pace
	}
	m.o.Pace.reports = map[string]int{}
	return err
}

// findCutoff sets the cutoff that the table has once it equals the source.
func (m *mirror) findCutoff() error {
	m.cutoff = protocol.MinTime
	keep, err := protocol.ParseRetention(m.table.Keep)
	if err == nil && keep.N > 0 && m.mo.Only != nil {
		return m.keepCutoff(keep)
	}
	if err != nil || keep.N == 0 || m.sum.Days.Newest() == protocol.MinTime {
		return err
	}
	m.cutoff, m.removeFirst = keep.Cutoff(m.sum.Days.Newest()), true
	m.cutoff = max(m.cutoff, m.provisionalCutoff(keep))
	days, _ := m.sum.Days.Expiring(m.cutoff)
	kept, _ := slices.BinarySearch(days, m.cutoff)
	if kept == 0 {
		return nil
	}
	days = days[kept-1:]
	now := time.Now().Unix()
	if at := keep.Leap(days, m.table.Cadence, now); at >= 0 && (days[at] <= now || !m.mo.LimitsLead) {
		return fmt.Errorf("report_date %s is far ahead of the date before it, %s, and table %s (keep %s) would drop all reports before %s; "+
			"if the date is right, set keep to none", times.Format(days[at]), times.Format(days[at-1]), m.table.Name, m.table.Keep,
			times.Format(m.cutoff))
	}
	return nil
}

// write applies the plan.
func (m *mirror) write() error {
	steps := []func() error{m.put, m.remove}
	if m.removeFirst {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := step(); err != nil {
			m.sum.Changes = Changes{}
			return fmt.Errorf("the mirror is incomplete and must be repeated: %w", err)
		}
	}
	return nil
}

// put creates what the table lacks, and writes the attributes and reports that differ.
func (m *mirror) put() error {
	o := m.o
	o.Replace, o.Unique, o.Stored, o.Limits, o.Intent = true, true, nil, nil, nil
	src := &keptSource{kept: &Kept{columns: m.src.Columns(), created: m.src.Created()}}
	src.kept.sum.Rows = m.sum.Changes.New + m.sum.Changes.Changed
	done, err := run(m.ctx, src, m.dst, o, func(i *importer) error {
		// These findings decide the settings of the table.
		i.sum.Cadence, i.sum.Listed, i.sum.PreferredTypes = m.sum.Cadence, m.sum.Listed, m.sum.PreferredTypes
		if err := i.sendUpdates(m.updates); err != nil {
			return err
		}
		err := m.puts.each(func(r *protocol.Report, first bool) error {
			var flags rowFlags
			if first {
				flags = rowFresh
			}
			i.sum.Rows++
			src.rows++
			if i.current.addReport(r, r.Subject, flags); i.current.full(&i.o) {
				return i.flush()
			}
			return nil
		})
		if err != nil {
			return err
		}
		return i.flush()
	})
	m.sum.Table, m.sum.Unset, m.sum.Created = done.Table, done.Unset, done.Created
	if err != nil {
		m.sum.Written, m.sum.Subjects, m.sum.Unknown = done.Written, done.Subjects, done.Unknown
	}
	return cmp.Or(errors.Unwrap(err), err) // without the lines of the source, which were reordered
}

// sendUpdates writes attributes in order, and waits for that.
func (i *importer) sendUpdates(updates []protocol.SubjectUpdate) error {
	for n := range updates {
		b := i.current
		b.addSubject(&updates[n])
		b.described++
		if b.ordered = true; b.full(&i.o) || n == len(updates)-1 {
			if err := i.flush(); err != nil {
				return err
			}
		}
	}
	i.inFlight.Wait()
	return nil
}

// remove removes the reports that the source lacks.
func (m *mirror) remove() error {
	o := m.o.withDefaults()
	maxBytes := min(o.BatchBytes, cmp.Or(o.Pace.MaxRequest/2, o.BatchBytes))
	var removals []protocol.Removal
	bytes := 0
	send := func() error {
		if len(removals) == 0 {
			return nil
		}
		err := m.dst.Remove(m.ctx, m.table.Name, removals)
		removals, bytes = removals[:0], 0
		return err
	}
	err := m.removals.each(func(r *protocol.Report, _ bool) error {
		removals = append(removals, protocol.Removal{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate})
		if bytes += reportBytes(r); bytes >= maxBytes || len(removals) >= o.BatchRows {
			return send()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return send()
}

// eachStoredSubject calls fn for every subject of a listing, with its dated versions if q asks.
func (m *mirror) eachStoredSubject(q protocol.ListSubjects, fn func(*protocol.Subject, []protocol.SubjectVersion)) error {
	return Lister(m.mo.Subjects).Each(m.ctx, q, func(s *protocol.Subject, history []protocol.SubjectVersion) {
		fn(s, history[min(1, len(history)):]) // the first one has the initial values
	})
}
