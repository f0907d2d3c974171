package model

import (
	"iter"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Builder makes the next root. It copies each part of the base before changing it, so the base
// stays valid for its readers.
type Builder struct {
	base    *Root
	next    Root
	touched map[uint32]bool       // subjects that were added, removed or given other attributes
	tables  map[int]*TableBuilder // by slot

	// Which parts of next are already copies.
	ownSubjects, ownNumbers, ownHashSlots, ownEdits bool
	ownChunks, ownTimelines                         map[int]bool
}

// NewBuilder starts from base. draft must exceed the draft number of every earlier root, unless the
// data stays the same.
func NewBuilder(base *Root, draft uint64) *Builder {
	b := &Builder{base: base, next: *base, touched: map[uint32]bool{}, tables: map[int]*TableBuilder{},
		ownChunks: map[int]bool{}, ownTimelines: map[int]bool{}}
	b.next.draft, b.next.turned, b.next.tables = draft, false, slices.Clone(base.tables)
	return b
}

// Root returns the root under construction. Its topics, key order and dictionaries are out of date
// until finishRoot.
func (b *Builder) Root() *Root { return &b.next }

// ChangedSubjects returns the subjects that were added, removed or given other attributes.
func (b *Builder) ChangedSubjects() iter.Seq[uint32] { return maps.Keys(b.touched) }

// SetApplied sets the log index.
func (b *Builder) SetApplied(index uint64) { b.next.applied = index }

// MarkDayAdvanced records that the root differs from its base by the date alone.
func (b *Builder) MarkDayAdvanced() { b.next.turned = true }

// SetImports replaces the list of imports.
func (b *Builder) SetImports(list []*protocol.Import) { b.next.imports = list }

// SetCatalog replaces the catalog, and adds an empty table for each new slot.
func (b *Builder) SetCatalog(c *Catalog) {
	b.next.catalog = c
	for len(b.next.tables) < len(c.tables) {
		b.next.tables = append(b.next.tables, &Table{})
	}
}

// ClearTable removes all reports of a table.
func (b *Builder) ClearTable(slot int) {
	delete(b.tables, slot)
	b.next.tables[slot] = &Table{}
	b.NoteEdit(slot, series.Earliest)
}

// EditTable returns the builder of a table of the next root.
func (b *Builder) EditTable(slot int) *TableBuilder {
	t := b.tables[slot]
	if t == nil {
		t = NewTableBuilder(b.next.tables[slot], &b.next.dictionaries.Shapes)
		t.ratios = b.next.catalog.ratioColumns(slot)
		b.tables[slot], b.next.tables[slot] = t, t.t
	}
	return t
}

// AddSubject adds a subject and returns its number.
func (b *Builder) AddSubject(s *protocol.Subject, versions []protocol.SubjectVersion) uint32 {
	n, hashSlot := b.next.allot(s.Key)
	b.SetSubject(n, s, versions)
	b.next.subjects[n>>ChunkBits].hashSlots[n&ChunkMask] = hashSlot
	b.next.keys = b.next.keys.Insert(s.Key, n)
	return n
}

// DropSubject removes a subject that has no reports. dropKeys must follow.
func (b *Builder) DropSubject(n uint32) {
	chunk, row := b.ownSubject(n), int(n&ChunkMask)
	b.next.subjectBytes -= subjectBytes(chunk.all[row])
	b.setTimeline(n, nil)
	b.indexFormerKeys(n, nil)
	if number := chunk.numbers[row]; number != 0 { // it is never assigned again
		if !b.ownNumbers {
			b.ownNumbers, b.next.numbers.of = true, slices.Clone(b.next.numbers.of)
		}
		b.next.numbers.of[number] = 0
	}
	chunk.put(row, nil)
	chunk.numbers[row] = 0
	b.touched[n] = true
}

// DropKeys removes the keys of dropped subjects.
func (b *Builder) DropKeys(dropped map[uint32]bool) { b.next.keys = b.next.keys.Without(dropped) }

// ResetNumbers begins a new epoch, in which no subject has a client number yet.
func (b *Builder) ResetNumbers(epoch uint64) {
	b.next.numbers, b.ownNumbers = numbering{epoch, []uint32{0}}, true
	for n := range b.next.count {
		if b.next.ClientNumber(n) != 0 {
			b.ownSubject(n).numbers[n&ChunkMask] = 0
		}
	}
}

// AssignNumber gives a subject the next client number, and returns it.
func (b *Builder) AssignNumber(n uint32) uint32 {
	all := &b.next.numbers
	number := uint32(len(all.of))
	all.of = append(all.of, n+1) // beyond the length that readers of the base see
	b.ownSubject(n).numbers[n&ChunkMask] = number
	return number
}

// Finish brings topics, key order and dictionaries up to date. Only tables may change
// afterwards.
func (b *Builder) Finish() {
	b.finishSubjects()
	b.finishHidden()
	b.finishDefaultTypes()
	b.next.types, b.next.periods = b.next.dictionaries.Types.texts, b.next.dictionaries.Periods.texts
}

// AdvanceDay gives all subjects the attributes that they have today.
func (b *Builder) AdvanceDay(now int64) {
	now = max(now, b.next.today)
	over := now >= b.next.change
	b.next.today = now
	if !over {
		return
	}
	b.next.change, b.next.universeEdit = b.next.dated.next(now), b.next.draft
	b.next.dated.each(func(n uint32, t *Timeline) {
		if s, before := t.At(now), b.next.Subject(n); s != before {
			b.next.subjectBytes += subjectBytes(s) - subjectBytes(before)
			chunk := b.ownSubject(n)
			chunk.put(int(n&ChunkMask), s)
			b.touched[n] = true
		}
	})
}

// SetSubject replaces the initial attributes and the dated versions of a subject.
func (b *Builder) SetSubject(n uint32, s *protocol.Subject, versions []protocol.SubjectVersion) {
	b.indexFormerKeys(n, s)
	t := newTimeline(s, versions)
	b.setTimeline(n, t)
	if t != nil {
		s = t.At(b.next.today)
	}
	chunk, row := b.ownSubject(n), int(n&ChunkMask)
	listingDay := listingDayOf(s)
	if before := chunk.all[row]; before != nil {
		b.next.subjectBytes -= subjectBytes(before)
		if before.FiscalYearEnd != s.FiscalYearEnd || chunk.listingDays[row] != listingDay {
			b.next.stepEdit = b.next.draft
		}
	}
	chunk.listingDays[row] = listingDay
	b.next.subjectBytes += subjectBytes(s)
	chunk.put(row, s)
	chunk.noteStatus(row, t)
	b.touched[n] = true
}

// setTimeline sets the timeline of a subject; nil = none.
func (b *Builder) setTimeline(n uint32, t *Timeline) {
	before := b.next.dated.of(n)
	if before == nil && t == nil {
		return
	}
	if before.datesYearEnd() || t.datesYearEnd() {
		b.next.stepEdit = b.next.draft
	}
	b.next.subjectBytes += t.bytes() - before.bytes()
	b.next.dated = b.next.dated.put(n, t, b.ownTimelines)
	b.next.change = b.next.dated.next(b.next.today)
}

// ownSubject returns the chunk of a subject as one that may be changed.
func (b *Builder) ownSubject(n uint32) *subjectChunk {
	i := int(n >> ChunkBits)
	if !b.ownSubjects {
		b.ownSubjects = true
		b.next.subjects, b.next.subjectEdits = slices.Clone(b.next.subjects), slices.Clone(b.next.subjectEdits)
	}
	switch {
	case i == len(b.next.subjects):
		b.next.subjects, b.next.subjectEdits = append(b.next.subjects, new(subjectChunk)), append(b.next.subjectEdits, 0)
		b.ownChunks[i] = true
	case !b.ownChunks[i]:
		chunk := *b.next.subjects[i]
		b.next.subjects[i] = &chunk
		b.ownChunks[i] = true
	}
	b.next.subjectEdits[i], b.next.universeEdit = b.next.draft, b.next.draft
	return b.next.subjects[i]
}

// finishSubjects brings the lists in key order up to date: all subjects, and those of each topic
// that changed.
func (b *Builder) finishSubjects() {
	var added, removed []uint32
	joined, left := map[string][]uint32{}, map[string][]uint32{}
	for n := range b.touched {
		was, is := b.base.LookupSubject(n), b.next.LookupSubject(n)
		before, after := visibleTopics(was), visibleTopics(is)
		switch {
		case was == nil && is != nil:
			added = append(added, n)
		case was != nil && is == nil:
			removed = append(removed, n)
		}
		for _, t := range after {
			if !slices.Contains(before, t) {
				joined[t] = append(joined[t], n)
			}
		}
		for _, t := range before {
			if !slices.Contains(after, t) {
				left[t] = append(left[t], n)
			}
		}
	}
	if len(removed) > 0 {
		b.next.all = b.next.all.without(removed)
	}
	if len(added) > 0 {
		b.next.all = b.next.all.with(added, b.next.Key)
	}
	if b.next.dated != nil && len(b.touched) > 0 { // what is remembered is of the subjects before
		dated := *b.next.dated
		dated.past = new(pastTopics)
		b.next.dated = &dated
	}
	if len(joined)+len(left) > 0 {
		b.next.topics = changeTopics(b.next.topics, joined, left, b.next.Key)
	}
}

// changeTopics returns topics with members joined and left; a topic without members is gone.
func changeTopics(topics map[string]Members, joined, left map[string][]uint32, key func(uint32) string) map[string]Members {
	out := maps.Clone(topics)
	if out == nil {
		out = map[string]Members{}
	}
	for t, numbers := range left {
		if out[t] = out[t].without(numbers); len(out[t]) == 0 {
			delete(out, t)
		}
	}
	for t, numbers := range joined {
		out[t] = out[t].with(numbers, key)
	}
	return out
}
