package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// Reads returns what a screen reads, or a request of its kind. Its errors are among those of
// running it.
func (s *Session) Reads(asked protocol.Screening) (reads model.Reads, err error) {
	q := asked.Question()
	slot, err := s.Root.Catalog().Slot(q.Table)
	if err != nil {
		return reads, err
	}
	reads.AddTables(slot)
	names := screenCatalog{s.Root, slot}
	groups, grouped := asked.(*protocol.Groups)
	add := func(q *protocol.Screen, grouped bool) {
		var p *screenProgram
		if err == nil {
			p, err = s.service.programs.of(q, names, &s.expressions, grouped)
		}
		if err == nil {
			reads.Add(p.reads())
		}
	}
	if add(q, grouped); q.Among != "" && grouped {
		add(&protocol.Screen{Where: q.Among, Params: q.Params}, false)
	} else if q.Among != "" {
		add(&protocol.Screen{Where: q.Among, Columns: q.Columns, Params: q.Params}, false)
	}
	if err != nil || !grouped {
		return reads, err
	}
	g, err := s.compileGrouping(groups, names)
	if err == nil {
		reads.Add(&g.reads)
	}
	return reads, err
}

// ConditionReads returns what the condition of a ranking reads.
func (s *Session) ConditionReads(slot int, where string) (*model.Reads, error) {
	p, err := s.service.programs.of(&protocol.Screen{Where: where}, screenCatalog{s.Root, slot}, &s.expressions, false)
	if err != nil {
		return nil, err
	}
	return p.reads(), nil
}
