package survey

import (
	"context"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// Needed reports whether Survey must precede the append of a write.
func (s *Surveyor) Needed(w *protocol.Write) bool {
	rt := s.host.Root()
	if rt.Share() == nil {
		return false
	}
	if w.Remove != nil || w.Rename != nil || write.DependsOnShards(rt, w) {
		return true
	}
	crowded, _ := s.host.Writer.Headroom.Crowded(rt, w)
	return len(crowded) > 0
}

// Survey sets w.Survey to what the write needs to know of other shards' reports, or returns why
// they reject it.
func (s *Surveyor) Survey(ctx context.Context, w *protocol.Write) error {
	growth := s.host.Writer.Headroom.Growth()
	rt := s.host.Root()
	if rt.Share() == nil {
		return nil
	}
	if err := s.checkRoom(ctx, rt, w, growth); err != nil {
		return err
	}
	if err := s.checkOrder(ctx, w); err != nil {
		return err
	}
	found := write.Survey{ID: s.NewID(), Index: rt.Applied(), Zones: write.ZonesOf(w)}
	if write.DependsOnShards(rt, w) {
		if err := s.inspectReports(ctx, rt, w, &found); err != nil {
			return err
		}
	}
	w.Survey = string(found.Encode())
	return nil
}

// checkRoom asks the owners whether the subjects of a put have room for its reports.
func (s *Surveyor) checkRoom(ctx context.Context, rt *model.Root, w *protocol.Write, growth int64) error {
	shards, incoming := s.host.Writer.Headroom.Crowded(rt, w)
	if len(shards) == 0 {
		return nil
	}
	q := newQuestion(askRoom)
	q.String(write.PutOf(w).Table)
	q.Int(len(incoming))
	for _, key := range slices.Sorted(maps.Keys(incoming)) {
		q.String(key)
		q.Int(incoming[key])
	}
	return s.gather(ctx, rt.Applied(), shards, q, func(i int, r *partial.Reader) {
		s.host.Writer.Headroom.Learn(shards[i], r.Int64(), growth)
	})
}

// checkOrder rejects the undo or delete of an import if, on any shard, a newer import has to be
// undone first. A shard also rejects the delete of an import that has reused a key.
func (s *Surveyor) checkOrder(ctx context.Context, w *protocol.Write) error {
	if !write.NeedsOrder(w) {
		return nil
	}
	q := newQuestion(askOverwriters)
	q.Bytes(encodeWrite(&protocol.Write{Remove: w.Remove}))
	var overwriters []protocol.ImportID
	err := s.gather(ctx, s.host.Root().Applied(), s.allShards(), q, func(_ int, r *partial.Reader) {
		for range r.Count(protocol.MaxKeptImports + 1) {
			id, err := protocol.ParseImportID(r.String())
			if err != nil {
				r.Fail()
			}
			overwriters = append(overwriters, id)
		}
	})
	if err != nil || len(overwriters) == 0 {
		return err
	}
	l, err := s.AllImports(ctx)
	if err != nil {
		return err
	}
	return write.CheckOrder(w.Remove, l.Imports, overwriters)
}

// inspectReports adds to a survey what the shards find in their reports.
func (s *Surveyor) inspectReports(ctx context.Context, rt *model.Root, w *protocol.Write, found *write.Survey) error {
	shards := s.allShards()
	switch {
	case w.Rename != nil:
		shards = []int{rt.Share().Owner(rt.HashSlot(w.Rename.From))}
	case w.Remove != nil && w.Remove.Undo:
		if err := s.checkUndo(ctx, w.Remove.Import); err != nil {
			return err
		}
	}
	inspect := func(oldest bool) error {
		q := newQuestion(askInspect)
		q.Bool(oldest)
		q.Bytes(encodeWrite(write.Outline(w)))
		found.Dates = nil
		return s.gather(ctx, found.Index, shards, q, func(_ int, r *partial.Reader) {
			var part write.Survey
			if part.Decode(r.Bytes()) != nil {
				r.Fail()
			}
			found.Add(&part)
		})
	}
	if err := inspect(write.SetsRetention(w)); err != nil {
		return err
	}
	if w.Put != nil && write.MayLeap(rt, w.Put, found) {
		return inspect(true)
	}
	return nil
}

// checkUndo rejects the undo of an import that some shard cannot undo.
func (s *Surveyor) checkUndo(ctx context.Context, id protocol.ImportID) error {
	l, err := s.AllImports(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(l.Imports, func(m protocol.Import) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return write.CheckUndo(&l.Imports[i])
}

// CheckUndeclared asks doubts.Shards whether a row without a declare date would correct a declared
// report, and returns their rejection. It also learns which of their tables have declare dates.
func (s *Surveyor) CheckUndeclared(ctx context.Context, doubts write.Doubts) error {
	q := newQuestion(askUndeclared)
	q.Bytes(encodeWrite(&protocol.Write{Put: doubts.Put}))
	return s.gather(ctx, s.host.Root().Applied(), doubts.Shards, q, func(i int, r *partial.Reader) {
		numbers := make([]uint32, r.Len())
		for j := range numbers {
			numbers[j] = uint32(r.Int64())
		}
		if !r.Failed() {
			s.host.Writer.Declared.Learn(doubts.Shards[i], numbers)
		}
	})
}
