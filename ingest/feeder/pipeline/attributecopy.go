package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// attributeCopy mirrors a source without reports. It holds the rows in memory, because all rows of
// a subject together decide its attributes.
type attributeCopy struct {
	reader *Reader
	rows   map[string][]members.Row
	sum    importer.MirrorSummary
}

// mirror has the signature and the effect of importer.Mirror.
func (a *attributeCopy) mirror(ctx context.Context, src dataset.Source, sink importer.MirrorSink, o importer.Options,
	m importer.MirrorOptions) (importer.MirrorSummary, error) {
	if err := a.read(src, &o); err != nil {
		return a.sum, err
	}
	r, linksTopics := a.reader, a.merge()
	if r.feed.MemberDays.AsOf != "" {
		endAtNextList(a.rows)
	} else if r.feed.Members {
		r.feed.Warn.ofMemberships(a.rows, r.feed.MemberDays)
	}
	owner, shares, err := r.feed.sharing.asOwner(ctx, r.Plan)
	if err != nil {
		return a.sum, err
	}
	r.shares = shares || linksTopics
	if r.shares {
		err = a.mirrorShare(ctx, owner, sink, &o, m.Yes)
		return a.sum, err
	}
	sum, err := importer.Mirror(ctx, &mergedRows{Source: src, rows: a.rows, keys: slices.Sorted(maps.Keys(a.rows))}, sink, o, m)
	sum.Rows, sum.Skipped, sum.Guesses = a.sum.Rows, a.sum.Skipped, a.sum.Guesses
	sum.Rejected += a.sum.Rejected
	return sum, err
}

// endAtNextList replaces the rows of whole lists, which must be all rows of the source, by the
// stays that they give.
func endAtNextList(rows map[string][]members.Row) {
	lists := members.ListOf(rows)
	lists.EndAtNextList()
	for key := range rows {
		rows[key] = lists.RowsOf(key)
	}
}

// rowOf returns a copy of the record that the plan has converted last.
func (p *Plan) rowOf(rec *dataset.Record) members.Row {
	from, to := p.Days()
	return members.Row{SubjectUpdate: dataset.CloneAttributes(&rec.Attributes), From: from, To: to}
}

func (a *attributeCopy) read(src dataset.Source, o *importer.Options) error {
	a.rows, a.sum.OfAttributes = map[string][]members.Row{}, true
	var rec dataset.Record
	for ; ; a.sum.Rows++ {
		err := src.Next(&rec)
		switch bad, isBad := errors.AsType[*dataset.RowError](err); {
		case err == nil:
			row := a.reader.rowOf(&rec)
			a.rows[row.Key] = append(a.rows[row.Key], row)
			a.sum.Guesses.Add(rec.Guesses)
		case err == io.EOF:
			return nil
		case !isBad:
			return err
		case bad.Skip:
			a.sum.Skipped++
		default:
			a.sum.Rejected++
			o.OnReject(bad)
			if o.MaxErrors >= 0 && a.sum.Rejected > o.MaxErrors {
				return importer.ErrTooManyErrors
			}
		}
	}
}

// merge merges the rows of each subject. It reports whether they are those of a link table of
// topics, which must leave other topics alone.
func (a *attributeCopy) merge() (linksTopics bool) {
	r, several := a.reader, false
	for key, rows := range a.rows {
		merged, repeated := r.feed.merge(r.Plan, rows)
		a.rows[key], several = merged, several || len(rows) > 1
		r.repeats.set(subjectID(key), repeated)
	}
	mapped := r.Attributes()
	return several && r.feed.ID == "" && mapped.Set&^protocol.FieldTags == protocol.FieldTopics && !mapped.Effective.Given
}

// merge joins the rows of one subject, and counts those that cannot all be stored.
func (f *Feed) merge(p *Plan, rows []members.Row) ([]members.Row, repeat) {
	if f.Members || len(rows) < 2 {
		return rows, repeat{}
	}
	merged, d := members.Merge(rows, p.keyTag, p.ordered)
	if f.ID != "" {
		return merged, repeat{len(rows), " with the same " + f.ID}
	}
	return merged, repeat{d.Rows, " that differ in " + d.Column}
}

// mirrorShare mirrors the part of the subjects that the feed owns.
func (a *attributeCopy) mirrorShare(ctx context.Context, owner *members.Owner, sink importer.MirrorSink, o *importer.Options, yes bool) error {
	if keyed, writes := sink.(*keyedSink); writes {
		return keyed.guard(func() error {
			return keyed.editShare(ctx, func() (*members.Difference, error) { return a.compare(ctx, owner, o.MaxErrors, yes) })
		})
	}
	d, err := a.compare(ctx, owner, o.MaxErrors, yes)
	if err != nil || sink == nil {
		return err
	}
	var differing protocol.PutSubjects // an audit needs only their keys
	for _, key := range slices.Concat(d.Changed, d.Cleared) {
		differing.Subjects = append(differing.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key}})
	}
	return sink.PutSubjects(ctx, &differing)
}

// compare counts the differences, and fails if they may not be written.
func (a *attributeCopy) compare(ctx context.Context, owner *members.Owner, maxErrors int, yes bool) (*members.Difference, error) {
	f := a.reader.feed
	d, err := owner.Compare(ctx, a.rows, true)
	if err != nil {
		return nil, err
	}
	f.Warn.ofContested(d)
	for key, reason := range d.Rejected {
		f.Rejects.Log(reason)
		a.reader.bad.set(f.Hash.subject(key), reason.Error())
		a.sum.Rejected++
		if maxErrors >= 0 && a.sum.Rejected > maxErrors {
			return nil, f.Holds.badRowError(reason)
		}
	}
	a.sum.Stored = d.Stored
	for i, key := range slices.Concat(d.Changed, d.Cleared) {
		a.sum.CountSubject(key, i < len(d.Changed))
	}
	if a.sum.NeedsYes() && !yes {
		return nil, fmt.Errorf("%w: the source lacks %d of the feed's %d subjects; nothing was written; if that is right, add -yes",
			importer.ErrMassRemoval, len(d.Cleared), d.Stored)
	}
	return d, nil
}

// editShare writes the result of a comparison, before any neighbor changes what that has read.
func (s *Session) editShare(ctx context.Context, compare func() (*members.Difference, error)) error {
	s.Feed.sharing.editing.Lock()
	defer s.Feed.sharing.editing.Unlock()
	d, err := compare()
	for i := 0; err == nil && i < len(d.Writes); i++ {
		err = s.PutSubjects(ctx, &protocol.PutSubjects{Subjects: d.Writes[i]})
	}
	return err
}

// mergedRows yields the merged rows of a source that has been read.
type mergedRows struct {
	dataset.Source
	rows map[string][]members.Row
	keys []string
	next int // among the rows of the first key
}

// Next implements dataset.Source.
func (m *mergedRows) Next(rec *dataset.Record) error {
	if len(m.keys) == 0 {
		return io.EOF
	}
	rows := m.rows[m.keys[0]]
	*rec = dataset.Record{NoReport: true, Report: protocol.Report{Subject: m.keys[0]}, Attributes: rows[m.next].SubjectUpdate}
	m.next++
	if m.next == len(rows) {
		m.keys, m.next = m.keys[1:], 0
	}
	return nil
}
