package feed

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// How rows and changes use a directory.

// identify addresses the record of a subject by its ID, and makes its key a tag.
func (p *plan) identify(row *dataset.Row, rec *dataset.Record) error {
	field := p.identity[0]
	id, err := row.Types[field].Text(string(row.Fields[field]))
	id = cells.Key(strings.TrimSpace(id)) // as in the subject column of the tables that refer to it
	if err = cmp.Or(err, protocol.CheckName(id)); err != nil {
		return &dataset.RowError{File: p.keyTag, Line: row.Line, Column: p.columns[field].Name, Reason: err}
	}
	u := &rec.Attributes
	u.Set, u.Tags = u.Set|protocol.FieldTags, append(u.Tags, protocol.Tag{Kind: p.keyTag, Text: u.Key})
	u.Key, rec.Report.Subject = id, id
	return nil
}

// wantedKeys reads a whole table of subjects, and returns the key of each ID; "" = it is gone.
func (f *Feeder) wantedKeys(open func() (*reader, error)) (map[string]string, error) {
	r, err := open()
	if err != nil {
		return nil, err
	}
	defer r.close()
	wanted := map[string]string{}
	for id := range f.directory.wanted {
		wanted[id] = ""
	}
	var rec dataset.Record
	for err = r.nextRow(); err == nil; err = r.nextRow() {
		if r.convert(&r.row, &rec) == nil { // the copy reports bad rows
			wanted[rec.Attributes.Key] = tagOf(&rec.Attributes.Subject, r.keyTag)
		}
	}
	if err != io.EOF {
		return nil, err
	}
	return wanted, nil
}

// copySubjects gives the subjects of a feed with an ID column their keys, before a copy.
func (s *session) copySubjects(ctx context.Context, open func() (*reader, error)) error {
	if s.o.ID == "" {
		return nil
	}
	wanted, err := s.wantedKeys(open)
	if err != nil {
		return err
	}
	return s.directory.settle(ctx, s, wanted)
}

// previewSubjects prepares the directory for a comparison, and writes nothing.
func (f *Feeder) previewSubjects(ctx context.Context) error {
	d := f.directory
	if d == nil || d.keys != nil {
		return nil
	}
	if err := d.load(ctx, f.subjects); err != nil || f.o.ID == "" {
		return err
	}
	wanted, err := f.wantedKeys(func() (*reader, error) { return f.readAll(ctx, "") })
	d.want(wanted)
	return err
}

// resolve replaces the IDs in changes by the keys of their subjects, after the renames that the
// changes call for.
func (b *batch) resolve(ctx context.Context, changes []change) ([]change, error) {
	d := b.directory
	if d == nil {
		return changes, nil
	}
	if b.o.ID != "" {
		wanted := map[string]string{}
		for i := range changes {
			wanted[changes[i].subject.Key] = tagOf(&changes[i].subject.Subject, d.keyTag())
		}
		if err := d.assign(ctx, b.session, wanted); err != nil {
			return nil, err
		}
		changes = slices.DeleteFunc(changes, func(c change) bool { return d.keys[c.subject.Key] == "" }) // they came and went
	}
	for i := range changes {
		if c := &changes[i]; c.subject != nil {
			c.subject.Key = d.key(c.subject.Key)
		} else {
			c.report.Subject = d.key(c.report.Subject)
		}
	}
	return changes, nil
}
