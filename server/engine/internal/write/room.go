package write

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A draft cannot free memory by evicting older series, because the published root still refers to
// them. So it may exceed the limit by 1/draftShare of it, or by minDraftBytes if that is more, and
// must evict whatever else it builds. Restore brings that back once the old root is gone.
const (
	draftShare    = 4
	minDraftBytes = 4 << 20
)

// displaced is a series that a draft evicted although its previous version was on the heap.
type displaced struct {
	slot   int
	number uint32
	depth  int // of the previous version
}

// previous returns a subject's series in the base root, if it is on the heap.
func (d *draft) previous(slot int, number uint32) *series.Series {
	if slot >= d.base.Slots() {
		return nil
	}
	s, _ := d.base.Table(slot).Resident(number)
	return s
}

// hasRoom counts a new version of a subject's series, and reports whether the draft may keep it on
// the heap.
func (d *draft) hasRoom(slot int, number uint32, s *series.Series) bool {
	if d.w.HistoryBytes == 0 && d.w.HeapBytes == 0 {
		return true
	}
	size, limit := s.BytesBeyond(d.previous(slot, number)), d.w.HistoryLimit(d.base)
	if d.base.HistoryBytes()+d.allocated+size-cmp.Or(d.w.DraftBytes, max(limit/draftShare, minDraftBytes)) > limit {
		return false
	}
	d.allocated += size
	return true
}

// admit follows each series that the draft puts into the next root, and evicts it at once if the
// draft has no room.
func (d *draft) admit(slot int, number uint32) {
	s, _ := d.next.Table(slot).Resident(number)
	if s == nil {
		return
	}
	if moved := s.MovedTo(d.next.SeriesKey(slot, number)); moved != s {
		d.build.EditTable(slot).Replace(number, moved)
	}
	if d.hasRoom(slot, number, s) {
		return
	}
	d.w.evictSeries(d.build, slot, number)
	if old := d.previous(slot, number); old != nil {
		d.w.clock.displaced = append(d.w.clock.displaced, displaced{slot, number, old.Depth()})
	}
}

// Restore loads the series that the last Apply has displaced, as far as they fit, and publishes a
// root with the same data. Without it, a delete across a table would leave the heap empty. It is a
// call of its own so that the previous root can be collected meanwhile.
func (w *Writer) Restore() {
	list := w.clock.displaced
	if w.clock.displaced = nil; len(list) == 0 || w.failed != nil {
		return
	}
	defer w.reader.EndWrite()
	next := *w.Root.Load()
	b := model.NewBuilder(&next.Root, next.Draft())
	rt := b.Root()
	for _, at := range list {
		c, err := rt.OpenSeries(&w.reader, at.slot, at.number)
		if err != nil {
			break // the rest stays evicted, and the query that needs it reports the error
		}
		s := c.Resident(at.depth)
		if c.Release(); w.reader.Err() != nil {
			break
		}
		if rt.HistoryBytes()+s.Bytes() <= w.HistoryLimit(rt) {
			b.EditTable(at.slot).Replace(at.number, s)
		}
	}
	next.Root = *rt
	w.Publish(&next)
}
