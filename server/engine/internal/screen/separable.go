package screen

import "github.com/kamaitachi/kamaitachi/protocol"

// Separable reports whether a screen of a table treats each subject alike in any universe. Formulas
// do, since their functions of the universe have a universe of their own.
func (s *Session) Separable(slot int, q *protocol.Screen) bool {
	alike := func(q *protocol.Screen) bool {
		p, err := s.service.programs.of(q, screenCatalog{s.Root, slot}, &s.expressions, false)
		return err == nil && !p.picks.AcrossUniverse() && !p.shows.AcrossUniverse()
	}
	return q.TopPer == protocol.TopPer{} && alike(q) &&
		(q.Among == "" || alike(&protocol.Screen{Where: q.Among, Columns: q.Columns, Params: q.Params}))
}
