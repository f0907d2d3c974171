package pipeline

import (
	"cmp"
	"context"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/hiding"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/subjects"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// How rows and changes use a directory.

// identify addresses the record of a subject by its ID, and makes its key a tag.
func (p *Plan) identify(row *dataset.Row, rec *dataset.Record) error {
	field := p.Key[0]
	id, err := row.Types[field].Text(string(sqldb.IDText(row.Fields[field])))
	id = cells.Key(strings.TrimSpace(id)) // as in the subject column of the tables that refer to it
	if err = cmp.Or(err, protocol.CheckName(id)); err != nil {
		return &dataset.RowError{File: p.keyTag, Line: row.Line, Column: p.Fields[field].Name, Reason: err}
	}
	u := &rec.Attributes
	u.Set, u.Tags = u.Set|protocol.FieldTags, append(u.Tags, protocol.Tag{Kind: p.keyTag, Text: u.Key})
	u.Key, rec.Report.Subject = id, id
	return nil
}

// copySubjects gives the subjects of a feed with an ID column their keys, before a copy.
func (s *Session) copySubjects(ctx context.Context, open func() (*Reader, error)) error {
	if s.Feed.ID == "" {
		return nil
	}
	rows := hiding.Rows{Returned: map[string]bool{}, Whole: true}
	wanted, err := s.Feed.Keys.readWanted(ctx, func() (*Reader, error) {
		r, err := open()
		if err == nil {
			r.noteIDs(rows.Returned)
		}
		return r, err
	})
	if err != nil {
		return err
	}
	return s.withHiding(ctx, rows, func() error { return s.Feed.Keys.directory.Settle(ctx, s, wanted) })
}

// previewSubjects prepares the directory for a comparison, and writes nothing.
func (f *Feed) previewSubjects(ctx context.Context) error {
	d := f.Keys.directory
	if d == nil || d.Loaded() {
		return nil
	}
	if err := d.Load(ctx); err != nil || f.ID == "" {
		return err
	}
	wanted, err := f.Keys.readWanted(ctx, func() (*Reader, error) { return f.ReadAll(ctx, "") })
	d.Preview(wanted)
	return err
}

// assign makes the renames that the changes of a feed with an ID column call for.
func (b *Batch) assign(ctx context.Context, changes []Change) error {
	if b.feed.ID == "" {
		return nil
	}
	if b.attributes.reread { // another row may have the ID
		changes = changesOf(b.attributes.subjectsOf(changes))
	}
	d, wanted := b.feed.Keys.directory, map[string]string{}
	rows := hiding.Rows{Returned: map[string]bool{}}
	for i := range changes {
		s := &changes[i].subject.Subject
		rows.Returned[s.Key] = !changes[i].removes || changes[i].badRow
		wanted[s.Key] = d.WantedKey(s)
		d.NoteName(s.Key, s.Name)
		if !changes[i].removes {
			noteDelisted(d, changes[i].subject, changes[i].delisted)
		}
	}
	for _, id := range b.attributes.badIDs {
		rows.Returned[id] = true
	}
	return b.session.withHiding(ctx, rows, func() error { return d.Assign(ctx, b.session, wanted) })
}

// noteDelisted tells a directory whether the row of a subject is delisted, if the feed maps a
// status or a delisting date. The update is addressed by ID.
func noteDelisted(d *subjects.Directory, u *protocol.SubjectUpdate, day protocol.Instant) {
	hasStatus := u.Set&protocol.FieldStatus != 0
	if hasStatus || day.Given {
		d.NoteDelisted(u.Key, day.Given && day.Seconds != dataset.NotDelisted || hasStatus && strings.EqualFold(u.Status, protocol.StatusDelisted))
	}
}

// resolve replaces the IDs in changes by the keys of their subjects.
func (b *Batch) resolve(changes []Change) {
	d := b.feed.Keys.directory
	if d == nil {
		return
	}
	for i := range changes {
		if c := &changes[i]; c.subject != nil {
			c.subject.Key = d.Key(c.subject.Key)
		} else if c.staged == nil {
			c.report.Subject = d.Key(c.report.Subject)
		}
	}
}
