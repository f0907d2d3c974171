package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/data/topics"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// putSubjects orders a write of subjects. Added topics enter the log as whole lists.
func (n *Node) putSubjects(ctx context.Context, w *protocol.PutSubjects) (uint64, error) {
	return topics.Put(ctx, w, topics.Destination{
		Read: func(ctx context.Context, w *protocol.PutSubjects) (topics.Stored, error) {
			if err := n.leads(ctx); err != nil {
				return nil, err
			}
			if w.Expected != 0 {
				// The caller's condition gets one attempt, which must not see an outdated state.
				return n.engine.StoredSubject, n.member.catchUp(ctx)
			}
			return n.engine.StoredSubject, nil
		},
		Write: func(ctx context.Context, w *protocol.PutSubjects) (uint64, error) {
			return n.write(ctx, &protocol.Write{Subjects: w})
		},
	})
}
