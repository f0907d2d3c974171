package pipeline

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// errOtherSpelling means that a new group belongs to a subject whose other groups were not read.
var errOtherSpelling = errors.New("the source spells a subject in several ways")

// reportTarget mirrors the subjects of changed groups. Subjects with bad rows are part of every
// mirror, so that it counts all bad rows of the source.
type reportTarget struct {
	session *Session
	finish  func(*record.Cursor)
	groups  *groupReader

	imprint  importer.Imprint
	ids      map[string]string // the subject, or its ID, of each group that has had a good row
	flawed   map[string]bool   // the groups with bad rows
	resolved []string          // the indicators that rows in long format could name at the last mirror
}

func (r *reportTarget) copy(ctx context.Context, why string) (*Plan, error) {
	return r.mirror(ctx, why, &scope{target: r})
}

func (r *reportTarget) resume(s *Session, finish func(*record.Cursor), _ []sqldb.Column) {
	r.session, r.finish = s, finish
}

func (r *reportTarget) update(ctx context.Context, p *Plan, changed []string) error {
	stored := r.session.Feed.Record
	differing, err := r.imprint.Check(ctx, importer.Options{Table: p.table, Stored: stored.Reports}, stored.Subjects,
		max(checkedAtOnce, r.imprint.Reports()/checkPolls+1))
	curable := len(r.flawed) > 0 && !slices.Equal(p.Columns(), r.resolved)
	if err != nil || len(changed)+len(differing) == 0 && !curable {
		return err
	}
	s := &scope{target: r, groups: maps.Clone(r.flawed), keys: map[string]bool{}}
	for _, group := range changed {
		s.groups[group] = true
	}
	for _, key := range differing {
		s.keys[key] = true
	}
	for err = errOtherSpelling; errors.Is(err, errOtherSpelling); {
		_, err = r.mirror(ctx, "", s)
	}
	if errors.Is(err, importer.ErrMassRemoval) { // only an exact count may stop the feed
		return importer.ErrNeedsAll
	}
	return err
}

func (r *reportTarget) mirror(ctx context.Context, why string, s *scope) (*Plan, error) {
	var reader *Reader
	open := func() (_ *Reader, err error) {
		reader, err = s.open(ctx)
		return reader, err
	}
	if err := r.session.Copy(ctx, why, open, r.finish); err != nil {
		return nil, err
	}
	maps.DeleteFunc(r.ids, func(group, _ string) bool { return r.groups.sums[group].Rows == 0 })
	for group, key := range s.read {
		if reader.bad.full[key] != nil {
			s.flawed[group] = true
		}
	}
	r.flawed, r.resolved, r.groups.contested = s.flawed, reader.Columns(), reader.contested
	return reader.Plan, nil
}

// scope is the subjects of one mirror, with all their groups. It only grows when the mirror starts
// over, so it includes whatever an interrupted attempt has written.
type scope struct {
	target *reportTarget
	groups map[string]bool // nil = all
	keys   map[string]bool // of the subjects; complete after the last row

	group  string            // of the current row
	read   map[string]string // the key of each group that has a good row
	flawed map[string]bool   // the groups that have a bad row
}

// open starts an attempt at the mirror.
func (s *scope) open(ctx context.Context) (*Reader, error) {
	f := s.target.session.Feed
	if _, err := f.Keys.load(ctx); err != nil { // it loads the directory
		return nil, err
	}
	s.widen()
	s.read, s.flawed = map[string]string{}, map[string]bool{}
	selected := selection{all: s.groups == nil, groups: slices.Sorted(maps.Keys(s.groups))}
	rows, err := s.target.groups.read(ctx, selected, func(group string, _ [][]byte) { s.group = group })
	if err != nil {
		return nil, err
	}
	r, err := f.newReader(ctx, rows)
	if err == nil {
		r.scope, r.partial = s, !selected.all
	}
	return r, err
}

// widen adds the subjects of the groups, and then the other groups of the subjects. It reports
// whether there were such groups.
func (s *scope) widen() (grown bool) {
	if s == nil || s.groups == nil {
		return false
	}
	keyOf := s.target.session.Feed.Keys.Of
	for group := range s.groups {
		if id, known := s.target.ids[group]; known {
			s.keys[keyOf(id)] = true
		}
	}
	for group, id := range s.target.ids {
		if !s.groups[group] && s.keys[keyOf(id)] {
			s.groups[group], grown = true, true
		}
	}
	return grown
}

// noteRow notes the subject of the current row, as the row has it and as a key.
func (s *scope) noteRow(id, key string) {
	if s != nil && s.read[s.group] == "" {
		s.target.ids[s.group], s.read[s.group] = strings.Clone(id), strings.Clone(key)
	}
}

// noteBadRow notes that the current row is bad.
func (s *scope) noteBadRow() {
	if s != nil {
		s.flawed[s.group] = true
	}
}

// covers reports, after the last row, whether the reader has had all rows of a subject.
func (r *Reader) covers(key string) bool {
	return r.scope == nil || r.scope.groups == nil || r.scope.keys[key]
}

// restrict limits a mirror to the subjects of the reader.
func (r *Reader) restrict(m *importer.MirrorOptions) {
	if r.scope == nil {
		return
	}
	m.Imprint = &r.scope.target.imprint
	if r.partial {
		m.Only = r.covers
	}
}
