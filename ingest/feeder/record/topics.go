package record

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/topics"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// resolveTopics replaces the updates of a write that add topics by whole lists, as a node does for
// an import. The write of a feed, which alone has its fence, accepts only such lists.
func (w *Writer) resolveTopics(ctx context.Context, req *protocol.FeedWrite) error {
	if !slices.ContainsFunc(req.Subjects, func(u protocol.SubjectUpdate) bool { return u.AddsTopics() }) {
		return nil
	}
	_, err := topics.Put(ctx, &protocol.PutSubjects{Subjects: req.Subjects}, topics.Destination{
		Read: w.readTopics,
		Write: func(_ context.Context, resolved *protocol.PutSubjects) (uint64, error) {
			req.Subjects = resolved.Subjects
			return 0, nil
		},
	})
	return err
}

// readTopics reads the topics that the subjects of some updates have had at all times.
func (w *Writer) readTopics(ctx context.Context, updates *protocol.PutSubjects) (topics.Stored, error) {
	var keys []string
	for i := range updates.Subjects {
		keys = append(keys, updates.Subjects[i].Key)
	}
	slices.Sort(keys)
	initial, dated := map[string]*protocol.Subject{}, map[string][]protocol.SubjectVersion{}
	q := protocol.ListSubjects{At: protocol.At(protocol.MinTime), History: true}
	err := importer.Lister(w.record.Subjects).EachOf(ctx, q, slices.Compact(keys), func(s *protocol.Subject, all []protocol.SubjectVersion) {
		initial[s.Key], dated[s.Key] = s, all[min(1, len(all)):] // The first version has the initial values.
	})
	return func(key string) (*protocol.Subject, []protocol.SubjectVersion) { return initial[key], dated[key] }, err
}
