package derived

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// MustBeConsistent panics if a root or its views contradict themselves. before is the root that it
// replaces, or nil. Builds with the tag invariants call it for each published root.
func MustBeConsistent(before, after *Root) {
	var data *model.Root
	if before == nil || before.Epoch() != after.Epoch() {
		before = &Root{}
	} else {
		data = &before.Root
	}
	v := viewWalk{model.Check(data, &after.Root), after}
	v.indexes(before.indexes, after.indexes, nil)
	for _, r := range after.ranks.all() {
		v.ranks(r, after.Table(r.key.slot))
	}
	for _, r := range after.rows {
		v.rows(r)
	}
	for _, p := range after.asOfViews.all() {
		if p != before.asOfViews.find(&p.key) {
			v.Where = fmt.Sprintf("as-of view %+v: ", p.key)
			v.CheckProjection(p.Table)
			v.indexes(nil, p.indexes, p.Table)
			for _, r := range p.ranks.all() {
				v.ranks(r, p.Table)
			}
		}
	}
}

type viewWalk struct {
	*model.Validator
	after *Root
}

// indexes looks at the sorted indexes that are not those of before.
func (v *viewWalk) indexes(before, after *sortedIndexes, asOf *model.Table) {
	for _, o := range after.all() {
		if before.find(&o.key) != o {
			v.index(o, o.key.columnKeys(cmp.Or(asOf, v.after.Table(o.key.slot))))
		}
	}
}

// index looks at one: ascending by value, ties by key, and of all members that have a report.
func (v *viewWalk) index(o *sortedIndex, f columnKeys) {
	count, present, last := 0, 0, indexPlace{}
	for b := range o.blocks {
		block := &o.blocks[b]
		for i, entry := range block.leaf.entries[:block.used] {
			number := entry.number()
			key, ok := f.key(number)
			name := v.after.Key(number)
			switch {
			case !ok || name == "":
				v.Fail("sorted index %+v: subject %d has no report", o.key, number)
			case i == 0 && block.first != key:
				v.Fail("sorted index %+v: leaf %d begins with %d but records %d", o.key, b, key, block.first)
			case count > 0 && v.after.compare(number, key, last) <= 0:
				v.Fail("sorted index %+v: %q is out of order at position %d", o.key, name, count)
			case entry.tied() != (count > 0 && key == last.key):
				v.Fail("sorted index %+v: %q is marked as tied: %t", o.key, name, entry.tied())
			}
			if count++; key != rank.Last {
				present++
			}
			last = indexPlace{key, name}
		}
		if int(block.end) != count {
			v.Fail("sorted index %+v: leaf %d ends with %d of %d", o.key, b, block.end, count)
		}
	}
	want := 0
	for _, n := range v.after.TopicMembers(o.key.Topic) {
		if _, ok := f.key(n); ok && o.key.Has(v.after.Subject(n)) && !o.key.Without.Has(n) {
			want++
		}
	}
	if count != want || present != o.present {
		v.Fail("sorted index %+v: %d subjects, %d with a value; it should have %d and records %d", o.key, count, present, want, o.present)
	}
}

// ranks looks at a rank column: the subjects whose rank is known have a report, and are in the
// order of their values, ties by key, unless they have the same rank.
func (v *viewWalk) ranks(r *rankColumn, t *model.Table) {
	fresh := ranksOf(TableRef{v.after, r.key.slot, t}, r.key, new(Session))
	type span struct{ least, most int } // places in fresh
	places := map[uint32]span{}         // by rank in r
	for n := range uint32(r.ranks.Subjects()) {
		old, now := r.ranks.Of(n), fresh.Of(n)
		switch {
		case old == rank.Unknown:
		case (old == rank.Unranked) != (now == rank.Unranked):
			v.Fail("rank column %+v: subject %d has rank %d, it should have %d", r.key, n, old, now)
		case old != rank.Unranked:
			s, shared := places[old]
			if !shared {
				s = span{int(now), int(now)}
			}
			places[old] = span{min(s.least, int(now)), max(s.most, int(now))}
		}
	}
	last := -1
	for _, old := range slices.Sorted(maps.Keys(places)) {
		if s := places[old]; s.least < last {
			v.Fail("rank column %+v: the subjects of rank %d are out of order", r.key, old)
		}
		last = places[old].most
	}
}

// rows looks at a row cache: it has keys and newest values of the subjects with a report and room.
func (v *viewWalk) rows(r *RowCache) {
	for n := range r.subjects {
		want := v.after.Table(r.slot).Latest(n)
		if !want.Exists() {
			continue
		}
		if !want.Fits(r.Shape) {
			v.Fail("row cache of table %d: a column of subject %d is absent", r.slot, n)
		}
		if *r.Key(n) != *v.after.ShortKey(n) {
			v.Fail("row cache of table %d: subject %d has the wrong key", r.slot, n)
		}
		for _, column := range r.Shape.Columns() {
			if r.bits(n, int(column)) != want.Bits(int(column)) {
				v.Fail("row cache of table %d: subject %d has the wrong value in column %d", r.slot, n, column)
			}
		}
	}
}
