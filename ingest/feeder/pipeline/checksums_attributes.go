package pipeline

import (
	"context"
	"hash/maphash"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// attributeTarget keeps the rows of a feed without reports in memory. It reads only changed groups
// from the source, but mirrors all rows, because one row can affect other subjects: by taking their
// key, for example.
type attributeTarget struct {
	session *Session
	finish  func(*record.Cursor)
	groups  *groupReader

	rows     []keptRow
	agreed   uint64 // the digest of stored subjects that a mirror of rows has left as they were; 0 = none
	subjects int    // how many are stored
	idle     int    // polls since they were listed
}

type keptRow struct {
	group  string
	values []string
}

func (a *attributeTarget) copy(ctx context.Context, why string) (*Plan, error) {
	if err := a.fetch(ctx, selection{all: true}); err != nil {
		return nil, err
	}
	return a.mirror(ctx, why, false)
}

func (a *attributeTarget) resume(s *Session, finish func(*record.Cursor), fields []sqldb.Column) {
	a.session, a.finish, a.agreed = s, finish, 0
	for n, row := range a.rows {
		values := make([]string, len(fields))
		for i, column := range fields {
			if at := slices.Index(a.groups.fields, column); at >= 0 {
				values[i] = row.values[at]
			}
		}
		a.rows[n].values = values
	}
}

func (a *attributeTarget) update(ctx context.Context, _ *Plan, changed []string) error {
	if len(changed) > 0 {
		if err := a.fetch(ctx, selection{groups: changed}); err != nil {
			return err
		}
		_, err := a.mirror(ctx, "", true)
		return err
	}
	a.idle++
	if a.idle < checkPolls && a.idle*checkedAtOnce < a.subjects {
		return nil
	}
	before, err := a.digestStored(ctx)
	if err != nil || before == a.agreed {
		return err
	}
	if _, err := a.mirror(ctx, "", true); err != nil {
		return err
	}
	after, err := a.digestStored(ctx)
	if after == before {
		a.agreed = after
	}
	return err
}

// fetch replaces the kept rows of some groups.
func (a *attributeTarget) fetch(ctx context.Context, s selection) error {
	slices.Sort(s.groups)
	a.rows = slices.DeleteFunc(a.rows, func(r keptRow) bool {
		_, selected := slices.BinarySearch(s.groups, r.group)
		return selected || s.all
	})
	rows, err := a.groups.read(ctx, s, func(group string, values [][]byte) {
		r := keptRow{group, make([]string, len(values))}
		for i, value := range values {
			r.values[i] = string(value)
		}
		a.rows = append(a.rows, r)
	})
	if err != nil {
		return err
	}
	defer rows.Close()
	var row dataset.Row
	for err == nil {
		err = rows.NextRow(&row)
	}
	if err != io.EOF {
		return err
	}
	return nil
}

// mirror makes the subjects equal to the kept rows.
func (a *attributeTarget) mirror(ctx context.Context, why string, partial bool) (*Plan, error) {
	var r *Reader
	open := func() (_ *Reader, err error) {
		rows := sqldb.Replay(a.groups.fields, len(a.rows), func(i int) []string { return a.rows[i].values })
		if r, err = a.session.Feed.newReader(ctx, rows); err == nil {
			r.partial = partial
		}
		return r, err
	}
	if err := a.session.Copy(ctx, why, open, a.finish); err != nil {
		return nil, err
	}
	a.agreed, a.groups.contested = 0, r.contested
	return r.Plan, nil
}

// digestStored returns a hash of all subjects of the cluster, with their dated versions.
func (a *attributeTarget) digestStored(ctx context.Context) (uint64, error) {
	f := a.session.Feed
	var hash maphash.Hash
	hash.SetSeed(f.Hash.seed)
	var encoded []byte
	a.idle, a.subjects = 0, 0
	q := protocol.ListSubjects{At: protocol.At(protocol.MinTime), History: true}
	err := importer.Lister(f.Record.Subjects).Each(ctx, q, func(s *protocol.Subject, history []protocol.SubjectVersion) {
		one := protocol.SubjectList{Subjects: []*protocol.Subject{s}, History: history}
		encoded = one.AppendTo(encoded[:0])
		_, _ = hash.Write(encoded) // it never fails
		a.subjects++
	})
	return hash.Sum64(), err
}
