package derived

import (
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// generations numbers edits, so that each recognises the leaves that it has copied.
var generations atomic.Uint64

// maxUnaskedChanges returns how many changes an index of so many subjects is kept up through while
// no query uses it: about as many as cost what building it does. After more it is dropped, and
// rebuilt when a query needs it.
func maxUnaskedChanges(subjects int) int { return subjects/8 + 64 }

// move is a subject whose position in an index may have changed.
type move struct {
	number        uint32
	before, after uint64 // sort keys
	was, is       bool   // in the index
}

// advance returns the index at a later moment, at which only the changed subjects may differ. It
// returns o where nothing in it changes, and nil where it is not worth keeping up to date.
func (s *sortedIndex) advance(from, to TableRef, changed []uint32) *sortedIndex {
	moves := s.moves(from, to, changed)
	if len(moves) == 0 {
		return s
	}
	next := *s
	if s.use.take(markForApply) {
		next.unasked = 0
	}
	if next.unasked += len(moves); next.unasked > maxUnaskedChanges(s.Count()) {
		return nil
	}
	e := indexEdit{sortedIndex: &next, generation: generations.Add(1)}
	next.blocks = slices.Clone(s.blocks)
	e.rt, e.columnKeys = from.Root, s.key.columnKeys(from.Table)
	for i := range moves {
		if m := &moves[i]; m.was {
			e.remove(m.number, m.before)
		}
	}
	e.rt, e.columnKeys = to.Root, s.key.columnKeys(to.Table)
	for i := range moves {
		if m := &moves[i]; m.is {
			e.insert(m.number, m.after)
		}
	}
	e.finish()
	return &next
}

func (i *indexKey) columnKeys(t *model.Table) columnKeys {
	return columnKeys{table: t, column: i.column}
}

// moves returns what changes in the index between two moments.
func (s *sortedIndex) moves(from, to TableRef, changed []uint32) []move {
	var moves []move
	before, after := s.key.columnKeys(from.Table), s.key.columnKeys(to.Table)
	for _, n := range changed {
		if s.key.Without.Has(n) {
			continue
		}
		m := move{number: n}
		is, was := to.Root.LookupSubject(n), from.Root.LookupSubject(n)
		if m.is = is != nil && s.key.Has(is); m.is {
			m.after, m.is = after.key(n)
		}
		if m.was = was != nil && s.key.Has(was); m.was {
			m.before, m.was = before.key(n)
		}
		if m.was != m.is || m.before != m.after {
			moves = append(moves, m)
		}
	}
	return moves
}

// indexEdit is an index while it is changed. Moved subjects are first removed by their sort keys of
// the earlier moment, by which all subjects are in order then, and inserted by those of the later
// moment afterwards, by which the others are in order too.
type indexEdit struct {
	*sortedIndex
	generation uint64
	rt         *Root
	columnKeys columnKeys
}

// own returns the leaf of a block as one that may be written to.
func (ie *indexEdit) own(b int) *leaf {
	have := &ie.blocks[b]
	if have.leaf.generation != ie.generation {
		l := &leaf{generation: ie.generation}
		copy(l.entries[:have.used], have.leaf.entries[:have.used])
		have.leaf = l
	}
	return have.leaf
}

func (ie *indexEdit) remove(number uint32, key uint64) {
	c := ie.find(ie.rt, ie.columnKeys, indexPlace{key, ie.rt.Subject(number).Key})
	b := &ie.blocks[c.block]
	if c.i >= int(b.used) || b.leaf.entries[c.i].number() != number {
		panic("engine: a sorted index has lost a subject") // every answer from it would be wrong
	}
	if key != rank.Last {
		ie.present--
	}
	if next := c; ie.forward(&next) && !ie.at(c).tied() {
		ie.setTied(next, false)
	}
	if b.used == 1 {
		ie.blocks = slices.Delete(ie.blocks, c.block, c.block+1)
		return
	}
	l := ie.own(c.block)
	copy(l.entries[c.i:], l.entries[c.i+1:b.used])
	b.used--
	if c.i == 0 {
		b.first, _ = ie.columnKeys.key(l.entries[0].number())
	}
}

func (ie *indexEdit) insert(number uint32, key uint64) {
	if key != rank.Last {
		ie.present++
	}
	if len(ie.blocks) == 0 {
		ie.blocks = append(ie.blocks, block{leaf: &leaf{generation: ie.generation}})
	}
	c := ie.find(ie.rt, ie.columnKeys, indexPlace{key, ie.rt.Subject(number).Key})
	if ie.blocks[c.block].used == leafSize {
		if ie.split(c.block); c.i > leafSize/2 {
			c = cursor{c.block + 1, c.i - leafSize/2}
		}
	}
	l, b := ie.own(c.block), &ie.blocks[c.block]
	copy(l.entries[c.i+1:b.used+1], l.entries[c.i:b.used])
	before, after := c, c
	l.entries[c.i] = entryOf(number, ie.back(&before) && ie.has(before, key))
	b.used++
	if c.i == 0 {
		b.first = key
	}
	if ie.forward(&after) {
		ie.setTied(after, ie.has(after, key))
	}
}

// has reports whether the subject at c has a sort key.
func (ie *indexEdit) has(c cursor, key uint64) bool {
	its, _ := ie.columnKeys.key(ie.at(c).number())
	return its == key
}

// setTied sets whether the subject at c is tied with the one before it.
func (ie *indexEdit) setTied(c cursor, tied bool) {
	if e := ie.at(c); e.tied() != tied {
		ie.own(c.block).entries[c.i] = entryOf(e.number(), tied)
	}
}

// split divides a full block into two.
func (ie *indexEdit) split(b int) {
	full := ie.blocks[b].leaf
	upper := &leaf{generation: ie.generation}
	copy(upper.entries[:], full.entries[leafSize/2:])
	first, _ := ie.columnKeys.key(upper.entries[0].number())
	ie.blocks = slices.Insert(ie.blocks, b+1, block{first: first, leaf: upper, used: leafSize / 2})
	ie.blocks[b].used = leafSize / 2
}

// finish counts, and joins neighbours that have become half empty, so that an index never takes
// more than about twice what its subjects need.
func (ie *indexEdit) finish() {
	end := uint32(0)
	for i := 0; i < len(ie.blocks); i++ {
		if i > 0 && ie.blocks[i-1].used+ie.blocks[i].used <= leafSize/2 {
			l, b := ie.own(i-1), &ie.blocks[i-1]
			copy(l.entries[b.used:], ie.blocks[i].leaf.entries[:ie.blocks[i].used])
			b.used += ie.blocks[i].used
			end += ie.blocks[i].used
			b.end = end
			ie.blocks = slices.Delete(ie.blocks, i, i+1)
			i--
			continue
		}
		end += ie.blocks[i].used
		ie.blocks[i].end = end
	}
}
