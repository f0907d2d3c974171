package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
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

// mirror has the signature of importer.Mirror. It mirrors the part of the subjects that the feed
// owns.
func (a *attributeCopy) mirror(ctx context.Context, src dataset.Source, sink importer.MirrorSink, o importer.Options,
	m importer.MirrorOptions) (importer.MirrorSummary, error) {
	if err := a.read(src, &o); err != nil {
		return a.sum, err
	}
	a.merge()
	r := a.reader
	if r.feed.MemberDays.AsOf != "" {
		endAtNextList(a.rows)
	} else if r.feed.Members {
		r.feed.Warn.ofMemberships(a.rows, r.feed.MemberDays)
	}
	owner, err := r.feed.sharing.asOwner(ctx, r.Plan)
	if err != nil {
		return a.sum, err
	}
	err = a.write(ctx, sink, func() (*members.Difference, error) { return a.compare(ctx, owner, o.MaxErrors, &m) })
	return a.sum, err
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
	return members.Row{SubjectUpdate: dataset.CloneAttributes(&rec.Attributes), From: from, To: to, Delisted: rec.Delisted}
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

// merge merges the rows of each subject.
func (a *attributeCopy) merge() {
	r := a.reader
	for key, rows := range a.rows {
		merged, repeated := r.feed.merge(r.Plan, rows)
		a.rows[key] = merged
		r.repeats.set(subjectID(key), repeated)
	}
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

// write passes the result of a comparison to a sink, which may be nil.
func (a *attributeCopy) write(ctx context.Context, sink importer.MirrorSink, compare func() (*members.Difference, error)) error {
	if keyed, writes := sink.(*keyedSink); writes {
		return keyed.guard(func() error { return keyed.editShare(ctx, compare) })
	}
	d, err := compare()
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
func (a *attributeCopy) compare(ctx context.Context, owner *members.Owner, maxErrors int, m *importer.MirrorOptions) (*members.Difference, error) {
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
	for _, key := range d.Deprived {
		a.sum.Cleared.AddSubject(key)
	}
	if a.sum.NeedsYes() && !m.Yes {
		return nil, fmt.Errorf("%w: the source lacks %d of the feed's %d subjects; nothing was written; if that is right, add -yes",
			importer.ErrMassRemoval, len(d.Cleared), d.Stored)
	}
	if m.Approve == nil {
		return d, nil
	}
	return d, m.Approve(&a.sum)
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
