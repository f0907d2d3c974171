package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file implements a screen's field "Only", which limits the result to the listed subjects
// without changing the universe. With the column rank(close) and "Only" set to one subject, for
// example, the result has that subject's rank among all members. Listing the subject as the
// universe would give it rank 1.

// rowFilter is the set of subjects in a screen's field "Only". A nil filter keeps all rows.
type rowFilter subjectBits

// newRowFilter returns the filter of the subjects with the given keys.
func newRowFilter(rt *model.Root, keys []string) rowFilter {
	listed := make(subjectBits, rt.ChunkCount())
	listed.addAll(rt.FindAll(new(model.Resolver), keys))
	return rowFilter(listed)
}

func (r rowFilter) has(n uint32) bool { return subjectBits(r).has(n) }

// keep returns the subset of a block's rows whose subjects are in the filter.
func (r rowFilter) keep(b *subjectBlock, rows expr.Bits) (kept expr.Bits) {
	if r == nil {
		return rows
	}
	for i := range rows.Rows {
		if r.has(b.Number(i)) {
			kept.Set(i)
		}
	}
	return kept
}

// withoutOnly returns the screen to run in place of q, which has the field "Only". There are two
// cases:
//
//   - If a subject's values depend on the other members, the new screen evaluates the whole
//     universe. withoutOnly sets s.filter, which removes the unlisted rows.
//   - Otherwise it is enough to evaluate the listed subjects. The new screen's universe is the list
//     of those that are members of q's universe.
func (s *Session) withoutOnly(q *protocol.Screen) (*protocol.Screen, error) {
	u := &s.universe
	rewritten := *q
	filter := newRowFilter(u.Root, q.Only)
	rewritten.Only = nil
	if !s.compiler.Independent(q) {
		s.filter = filter
		return &rewritten, nil
	}
	if _, err := u.open(&rewritten); err != nil {
		return nil, err
	}
	// The open universe has only this shard's members, but the list must name those of all shards,
	// so resolve them again.
	members, err := u.resolve(&rewritten)
	listed := make([]uint32, 0, len(q.Only))
	for _, n := range members {
		if filter.has(n) {
			listed = append(listed, n)
		}
	}
	u.Root.PrefetchSubjects(listed)
	keys := make([]string, len(listed))
	for i, n := range listed {
		keys[i] = u.Root.Key(n)
	}
	// Replace the definition of the universe by the list. An empty list would select all subjects.
	if len(keys) == 0 {
		keys = []string{protocol.NoSubject}
	}
	rewritten.Topic = ""
	rewritten.Selection = protocol.Selection{}
	rewritten.Subjects = keys
	return &rewritten, err
}
