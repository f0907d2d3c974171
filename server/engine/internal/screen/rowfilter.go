package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// rowFilter is the set of subjects in a screen's field Only. A nil filter keeps all rows.
type rowFilter subjectBits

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

// withoutOnly returns the screen to run in place of a screen with the field Only. If no value
// depends on the universe, the new screen's universe is just the listed members. Otherwise the
// whole universe is evaluated, and s.filter removes the other rows.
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
	rewritten.Topic = ""
	rewritten.Selection = protocol.Selection{}
	rewritten.Subjects = protocol.Only(keys)
	return &rewritten, err
}
