package model

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// OpenSeries returns a cursor for the series of a subject, loading it if it was evicted. The cursor
// has no series if the subject has no reports in the table.
func (r *Root) OpenSeries(reader *series.Reader, slot int, number uint32) (series.Cursor, error) {
	s, exists := r.tables[slot].Resident(number)
	if s != nil || !exists {
		return reader.Open(s), nil
	}
	return reader.Load(r.SeriesKey(slot, number))
}

// SeriesKey identifies the version of a subject's series that this root has.
func (r *Root) SeriesKey(slot int, number uint32) series.Key {
	return series.Key{Epoch: r.epoch, Slot: slot, Subject: number, Version: r.tables[slot].Summary(number).Version}
}

// Serves reports whether the root has the reports of a request as they were when it was made.
func (r *Root) Serves(q *series.Request) bool {
	if r.epoch != q.Epoch {
		return false
	}
	s, _ := r.tables[q.Slot].Resident(q.Subject)
	return r.Has(q.Key) || s.HasBlock(q.Block)
}

// Resident returns the series of a subject if at least its head is on the heap, and whether there
// is one at all.
func (t *Table) Resident(number uint32) (s *series.Series, exists bool) {
	c, row := t.ChunkOf(number)
	if c == nil {
		return nil, false
	}
	s = c.series[row]
	return s, s != nil || c.Date(row) != series.NoDate
}

// ColumnBytes returns the size of what must be on the heap: the subjects, and the chunks of all
// tables.
func (r *Root) ColumnBytes() int {
	n := r.subjectBytes
	for _, t := range r.tables {
		n += t.columns
	}
	return n
}

// HistoryBytes returns the size of the series on the heap.
func (r *Root) HistoryBytes() (n int) {
	for _, t := range r.tables {
		n += t.history
	}
	return n
}

// BlockBytes returns the size of the table's blocks on the heap.
func (t *Table) BlockBytes() int { return t.blocks }

// subjectBytes estimates what a subject takes, with its entries in lists and in the table of keys.
func subjectBytes(s *protocol.Subject) int {
	const fixed, each = 296, 64
	n := fixed + len(s.Key) + len(s.Name)
	for _, t := range s.Topics {
		n += each + len(t)
	}
	for i := range s.Tags {
		n += each + len(s.Tags[i].Text)
	}
	return n
}

// ChangedSince returns the subjects that may differ between two moments of one epoch, in their
// attributes or in their reports of a table.
func ChangedSince(from, to *Root, slot int) (changed []uint32) {
	changed = slices.AppendSeq(slices.Collect(ReplacedSubjects(from, to)), ReplacedSeries(from.tables[slot], to.tables[slot]))
	slices.Sort(changed)
	return slices.Compact(changed)
}

// RedatedSince returns the subjects whose dated versions may differ between two moments of one
// epoch.
func RedatedSince(from, to *Root) (changed []uint32) {
	for i := range from.subjects {
		if from.subjectEdits[i] == to.subjectEdits[i] {
			continue
		}
		for row := range uint32(ChunkRows) {
			if n := uint32(i)<<ChunkBits | row; from.dated.of(n) != to.dated.of(n) {
				changed = append(changed, n)
			}
		}
	}
	return changed
}

// Timeline returns the attributes of a subject as a timeline, even if it has no dated versions.
func (r *Root) Timeline(n uint32) *Timeline {
	return cmp.Or(r.dated.of(n), &Timeline{states: []*protocol.Subject{r.Subject(n)}})
}

// Attributes returns a subject as it is from the beginning, and its dated versions.
func (r *Root) Attributes(n uint32) (*protocol.Subject, []protocol.SubjectVersion) {
	if t := r.dated.of(n); t != nil {
		return t.states[0], t.versions
	}
	return r.Subject(n), nil
}

// MaxTags returns the largest number of tags in a subject's initial attributes or in one of its
// versions.
func (r *Root) MaxTags(key string) int {
	n, ok := r.Find(key)
	if !ok {
		return 0
	}
	s, versions := r.Attributes(n)
	most := len(s.Tags)
	for i := range versions {
		most = max(most, len(versions[i].Tags))
	}
	return most
}

// keyNeighbours is how many keys before and behind an unknown one are compared with it.
const keyNeighbours = 1_000

// KeysNear returns the keys of visible subjects around one in their order, for a suggestion.
func (r *Root) KeysNear(key string) iter.Seq[string] {
	at := sort.Search(len(r.all), func(i int) bool { return r.Key(r.all[i]) >= key })
	return func(yield func(string) bool) {
		if !r.SuggestsNames() {
			return
		}
		for _, n := range r.all[max(at-keyNeighbours, 0):min(at+keyNeighbours, len(r.all))] {
			if !r.Hidden(n) && !yield(r.Key(n)) {
				return
			}
		}
	}
}

// Table returns the table in a slot.
func (r *Root) Table(slot int) *Table { return r.tables[slot] }

// Slots returns the number of table slots, including those of deleted tables.
func (r *Root) Slots() int { return len(r.tables) }

// ChunkCount returns the number of chunks that the subjects occupy.
func (r *Root) ChunkCount() int { return len(r.subjects) }

// ChunkCount returns the number of chunks; some may be nil.
func (t *Table) ChunkCount() int { return len(t.chunks) }

// AttributeVersion returns the draft that last changed a subject of a chunk.
func (r *Root) AttributeVersion(chunk int) uint64 { return r.subjectEdits[chunk] }

// TimelineOf returns the timeline of a subject, or nil if it has no dated versions.
func (r *Root) TimelineOf(number uint32) *Timeline { return r.dated.of(number) }

// HasTimelines reports whether a subject of a chunk may have dated versions.
func (r *Root) HasTimelines(chunk int) bool {
	return r.dated != nil && chunk < len(r.dated.chunks) && r.dated.chunks[chunk] != nil
}

// TopicMembers returns today's visible members of a topic, if any.
func (r *Root) TopicMembers(topic string) Members { return r.topics[topic] }

// AllTopics returns today's topics with their members, in no order.
func (r *Root) AllTopics() iter.Seq2[string, Members] { return maps.All(r.topics) }

// FindType returns the number of a report type.
func (r *Root) FindType(name string) (uint32, bool) { return r.dictionaries.Types.Find(r.types, name) }

// KeyNumbering returns a value that changes whenever a key may resolve to another subject number.
func (r *Root) KeyNumbering() uint64 {
	if r.former == nil {
		return r.keys.Numbering()
	}
	return r.keys.Numbering() + r.former.edit
}

// NumberEpoch returns the epoch of the client numbers; 0 = there are none.
func (r *Root) NumberEpoch() uint64 { return r.numbers.epoch }

// NumberCount returns the next client number to assign.
func (r *Root) NumberCount() int { return len(r.numbers.of) }

// FindNumber returns the subject with a client number.
func (r *Root) FindNumber(number uint32) (uint32, bool) { return r.numbers.find(number) }

// ClientNumber returns the number by which clients know a subject; 0 = none.
func (r *Root) ClientNumber(number uint32) uint32 { return *r.numberOf(number) }

// FirstEpoch returns the epoch of client numbers that the first write will begin.
func (r *Root) FirstEpoch() uint64 { return r.store.FirstEpoch() }

// ReadRows reads the rows of a request from the store, which may be ahead of the root.
func (r *Root) ReadRows(q *series.Request) ([]protocol.Report, protocol.Stamp, uint64, error) {
	found, err := r.store.SeriesWithin(r.catalog.tables[q.Slot].Number, r.Subject(q.Subject).Key, q.From, q.To)
	if err != nil {
		return nil, protocol.Stamp{}, 0, err
	}
	return found.Reports, found.Stamp, found.Applied, nil
}

// Converter returns a converter for the stored rows of a table.
func (r *Root) Converter(slot int) *series.Converter {
	c := &series.Converter{Shapes: &r.dictionaries.Shapes, Columns: len(r.catalog.tables[slot].Indicators)}
	c.Names = func(row *protocol.Report) (typ, period uint32, ok bool) {
		typ, known := r.FindType(row.Type)
		period, named := r.dictionaries.Periods.Find(r.periods, row.Period)
		return typ, period, known && named
	}
	return c
}
