package pipeline

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/subjects"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Convert is Converter.Convert, and also reads a reference that is binary. It rejects a date that
// the table's retention does not allow yet.
func (p *Plan) Convert(row *dataset.Row, rec *dataset.Record) error {
	if err := p.convertAnyDate(row, rec); err != nil {
		return err
	}
	return p.checkLead(row, rec)
}

// convertAnyDate is Convert for a row that may have been stored before the table had a retention.
func (p *Plan) convertAnyDate(row *dataset.Row, rec *dataset.Record) error {
	defer p.spellReference(row)()
	return p.Converter.Convert(row, rec)
}

// spellReference replaces a binary reference in a row by its text, until restore is called.
func (p *Plan) spellReference(row *dataset.Row) (restore func()) {
	if !p.refersByText {
		return func() {}
	}
	at := p.subject[0]
	cell := row.Fields[at]
	row.Fields[at] = sqldb.IDText(cell)
	return func() { row.Fields[at] = cell }
}

// spelling returns a copy of the subject of a converted row, in the one spelling that all rows of
// that subject share.
func (f *Feed) spelling(subject string) string {
	if f.References != "" {
		subject = f.Keys.directory.Spelling(subject)
	}
	return strings.Clone(subject)
}

// SubjectOf returns the subject or ID in a cell of another table, as Convert would spell it.
func (p *Plan) SubjectOf(row *dataset.Row, field int) (string, error) {
	cell := row.Fields[field]
	if p.refersByText {
		cell = sqldb.IDText(cell)
	}
	return p.SubjectKey(row.Types[field], string(cell))
}

// inspectIDs gives the directory the profile of a feed with an ID column.
func (f *Feed) inspectIDs(ctx context.Context, p *Plan) error {
	if f.ID == "" {
		return nil
	}
	equality, err := f.Origin.Equality(ctx, f.Relation(), p.Fields[p.Key[0]])
	if err != nil {
		return fmt.Errorf("find out how the column %s compares IDs: %w", f.ID, err)
	}
	f.Keys.directory.SetProfile(subjects.Profile{Equality: equality, Sets: p.Attributes().Set &^ protocol.FieldTags, Tags: f.Mapper.tags()})
	return nil
}

// storeProfile stores the profile for those who do not read this feed's source: other feeds of
// subjects, feed verify, and the feeds that refer to this feed while its query fails.
func (s *Session) storeProfile(ctx context.Context) error {
	p := s.Feed.Keys.directory.Profile()
	if p == nil || p.Equality == s.Cursor.IDs && p.Sets == s.Cursor.Sets {
		return nil
	}
	s.Cursor.IDs, s.Cursor.Sets = p.Equality, p.Sets
	return s.Renew(ctx)
}

// profiles returns the profiles of the cluster's feeds that have an ID column, by name.
func (c *contents) profiles(ctx context.Context) (map[string]subjects.Profile, error) {
	feeds, err := c.record.Feeds(ctx)
	profiles := map[string]subjects.Profile{}
	for _, stored := range feeds {
		var cursor record.Cursor
		d, foreign := record.ParseDefinition(stored.Source)
		if foreign != nil || d.ID == "" || json.Unmarshal([]byte(stored.Cursor), &cursor) != nil {
			continue
		}
		tags := strings.FieldsFunc(d.Tags, func(r rune) bool { return r == ',' })
		for i := range tags {
			tags[i] = strings.TrimSpace(tags[i])
		}
		profiles[stored.Name] = subjects.Profile{Equality: cursor.IDs, Sets: cursor.Sets, Tags: tags}
	}
	return profiles, err
}
