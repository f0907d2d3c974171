package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// rowFilter is the list Only of a screen, as a set of subjects by chunk. nil keeps all rows.
type rowFilter subjectBits

func newRowFilter(rt *model.Root, keys []string) rowFilter {
	listed := make(subjectBits, rt.ChunkCount())
	listed.addAll(rt.FindAll(new(model.Resolver), keys))
	return rowFilter(listed)
}

func (r rowFilter) has(n uint32) bool { return subjectBits(r).has(n) }

// keep returns those of some rows of a block that are listed.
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

// withoutOnly returns the screen to run in place of one with the list Only. If no value depends on
// the universe, that is a screen of the listed members alone. Otherwise the whole universe is
// evaluated, and the session filters its rows.
func (s *Session) withoutOnly(q *protocol.Screen) (*protocol.Screen, error) {
	own := *q
	filter := newRowFilter(s.universe.Root, q.Only)
	own.Only = nil
	if !s.compiler.Independent(q) {
		s.filter = filter
		return &own, nil
	}
	if _, err := s.universe.open(&own); err != nil {
		return nil, err
	}
	members, err := s.universe.resolve(&own)
	listed := make([]uint32, 0, len(q.Only))
	for _, n := range members {
		if filter.has(n) {
			listed = append(listed, n)
		}
	}
	s.universe.Root.PrefetchSubjects(listed)
	keys := make([]string, len(listed))
	for i, n := range listed {
		keys[i] = s.universe.Root.Key(n)
	}
	own.Topic = ""
	own.Selection = protocol.Selection{}
	own.Subjects = protocol.Only(keys)
	return &own, err
}
