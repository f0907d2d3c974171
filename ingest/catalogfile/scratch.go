package catalogfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// scratch is an engine in memory with a copy of a cluster's catalog. It checks a write with the
// code of a node, and changes nothing in the cluster.
type scratch struct {
	store  *store.Store
	engine *engine.Engine
}

func openScratch(catalog []*protocol.Table) (*scratch, error) {
	st, err := store.Open("catalog", store.Options{FS: vfs.NewMem()})
	if err != nil {
		return nil, err
	}
	s, w := &scratch{store: st}, &protocol.PutTables{}
	for _, t := range catalog {
		w.Tables = append(w.Tables, *t)
	}
	if s.engine, err = engine.Open(st, engine.Options{NoSync: true}); err == nil {
		err = explainIncomplete(s.apply(&protocol.Write{Tables: w}))
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// explainIncomplete explains why the copy of a catalog is rejected. A node has accepted the whole
// catalog, but shows a restricted user only the formulas of the permitted tables.
func explainIncomplete(err error) error {
	if !errors.Is(err, protocol.ErrBadRequest) {
		return err
	}
	return fmt.Errorf("changing it needs the role admin; a user without it who is restricted to some tables cannot even see "+
		"the formulas of the others: %w", err)
}

func (s *scratch) close() error { return s.store.Close() }

func (s *scratch) apply(w *protocol.Write) error {
	outcomes, err := s.engine.Apply(s.engine.Applied()+1, []*protocol.Write{w})
	return cmp.Or(err, errors.Join(outcomes...))
}

// copySubjects adds the cluster's subjects. Without them, a screen may name any topic, kind of tag
// or subject.
func (s *scratch) copySubjects(ctx context.Context, from *client.Client) error {
	const lists = protocol.FieldTopics | protocol.FieldTags
	for page, err := range from.SubjectPages(ctx, &protocol.ListSubjects{History: true, Limit: protocol.All}) {
		if err != nil {
			return err
		}
		var updates []protocol.SubjectUpdate
		for _, subject := range page.Subjects {
			updates = append(updates, protocol.SubjectUpdate{Subject: *subject, Set: lists})
		}
		for _, v := range page.History {
			updates = append(updates, protocol.SubjectUpdate{
				Subject: protocol.Subject{Key: v.Subject, Topics: v.Topics, Tags: v.Tags}, Set: v.Set & lists, Effective: v.Effective})
		}
		for batch := range slices.Chunk(updates, protocol.MaxWriteRows) {
			if err := s.apply(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: batch}}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *scratch) check(w *protocol.PutTables) error {
	return s.engine.Check(&protocol.Write{Tables: w})
}

// admit checks a write, and returns it with the deletions of sample definitions that a node would
// add.
func (s *scratch) admit(w *protocol.PutTables) (*protocol.PutTables, error) {
	return shipped.MakeWay(s.engine.Catalog().Tables, w, s.check)
}
