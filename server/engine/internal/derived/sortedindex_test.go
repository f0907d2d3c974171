package derived

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// moments makes roots of one table with one column and one topic, each a change of the one before.
type moments struct {
	*Root
}

func newMoments() *moments {
	b := model.NewBuilder(model.EmptyRoot(new(model.Dictionaries)), 1)
	b.SetCatalog(model.NewCatalog([]*protocol.Table{{Number: 1}}, 0))
	return &moments{NewRoot(b.Root())}
}

// change returns the next moment and the subjects that differ in it. A value of nil takes the
// report away; in reports whether the subject is in the topic.
func (m *moments) change(edits []subjectEdit) (next *moments, changed []uint32) {
	b, editor := model.NewBuilder(&m.Root.Root, m.Draft()+1), series.Editor{Shapes: new(series.Shapes)}
	b.SetApplied(m.Applied() + 1)
	for _, e := range edits {
		s := &protocol.Subject{Key: e.key}
		if e.in {
			s.Topics = []string{"topic"}
		}
		n, ok := b.Root().Find(e.key)
		if ok {
			b.SetSubject(n, s, nil)
		} else {
			n = b.AddSubject(s, nil)
		}
		var edit series.Edit
		if e.value != nil {
			edit.Puts = []series.Put{{Values: []float64{*e.value}}}
		}
		b.EditTable(0).Set(n, new(series.Reader).Open(editor.Apply(series.Cursor{}, edit)), nil, m.Applied()+1, series.Earliest)
		changed = append(changed, n)
	}
	slices.Sort(changed)
	return &moments{NewRoot(b.Root())}, slices.Compact(changed)
}

func (m *moments) seen() TableRef { return TableRef{Root: m.Root, Table: m.Table(0)} }

// topic returns the members of the topic.
func (m *moments) topic() (topic model.Members) {
	for n := range m.SubjectLimit() {
		if len(m.Subject(n).Topics) > 0 {
			topic = append(topic, n)
		}
	}
	m.SortByKey(topic)
	return topic
}

type subjectEdit struct {
	key   string
	value *float64
	in    bool
}

func randomEdits(t *rapid.T, keys, most int) []subjectEdit {
	distinct := rapid.SampledFrom([]int{1, 3, 40, 1 << 30}).Draw(t, "distinct values")
	seed := rapid.Uint64().Draw(t, "seed")
	edits := make([]subjectEdit, rapid.IntRange(0, most).Draw(t, "edits"))
	for i := range edits {
		seed = seed*6364136223846793005 + 1442695040888963407
		e := subjectEdit{key: fmt.Sprintf("%05d", seed>>33%uint64(keys)), in: seed>>20&7 > 0}
		if v := float64(int(seed>>40)%distinct - distinct/2); seed>>17&7 > 0 {
			if seed>>50&15 == 0 {
				v = protocol.Missing
			}
			e.value = &v
		}
		edits[i] = e
	}
	return edits
}

// numbersOf reads an index through its pages.
func (s *sortedIndex) numbersOf(rt *Root, d rank.Direction, p rank.Page) []uint32 {
	return s.Page(nil, rt, rt.Table(0), &Order{Direction: d, Page: p})
}

func (s *sortedIndex) allEntries() (all []indexEntry) {
	for _, b := range s.blocks {
		all = append(all, b.leaf.entries[:b.used]...)
	}
	return all
}

// ranked ranks the topic anew.
func (s *sortedIndex) ranked(m *moments, topic model.Members, d rank.Direction, p rank.Page) (numbers []uint32) {
	items := m.Table(0).AppendSortKeys(nil, topic, s.key.column, d)
	for _, it := range new(rank.Sorter).Sorted(items, p) {
		numbers = append(numbers, it.Number)
	}
	return numbers
}

// TestSortedIndexKeptUpIsTheOneBuiltAnew changes a topic again and again and compares the index
// that is kept up with one that is built anew, and its pages against rankings.
func TestSortedIndexKeptUpIsTheOneBuiltAnew(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SampledFrom([]int{10, 300, 5000}).Draw(t, "keys")
		key := indexKey{SubjectSet: model.SubjectSet{Topic: "topic"}, column: rapid.SampledFrom([]int{0, model.DateColumn}).Draw(t, "column")}
		now, _ := newMoments().change(randomEdits(t, keys, 2*keys))
		o := newSortedIndex(key, now.topic(), key.columnKeys(now.Table(0)))
		for range rapid.IntRange(1, 6).Draw(t, "changes") {
			next, changed := now.change(randomEdits(t, keys, rapid.SampledFrom([]int{1, 5, keys}).Draw(t, "most")))
			if got := model.ChangedSince(&now.Root.Root, &next.Root.Root, 0); !slices.Equal(got, changed) {
				t.Fatalf("between the moments %v changed, and not %v", got, changed)
			}
			if o = o.advance(now.seen(), next.seen(), changed); o == nil {
				o = newSortedIndex(key, next.topic(), key.columnKeys(next.Table(0)))
			}
			o.use.mark()
			now = next
			topic := now.topic()
			fresh := newSortedIndex(key, topic, key.columnKeys(now.Table(0)))
			if o.present != fresh.present || o.Count() != fresh.Count() || o.bytes() > 3*indexBytes(o.Count()) {
				t.Fatalf("%d subjects, %d with values in %d bytes; anew %d, %d in %d", o.Count(), o.present, o.bytes(),
					fresh.Count(), fresh.present, fresh.bytes())
			}
			if !slices.Equal(o.allEntries(), fresh.allEntries()) {
				t.Fatal("the subjects, or which of them are tied, are not those of a new index")
			}
			for range 6 {
				d := rapid.SampledFrom([]rank.Direction{rank.Ascending, rank.Descending}).Draw(t, "direction")
				p := rank.Page{Offset: rapid.IntRange(0, o.Count()+3).Draw(t, "offset"), Limit: rapid.IntRange(1, 30).Draw(t, "limit")}
				want := o.ranked(now, topic, d, p)
				if got := o.numbersOf(now.Root, d, p); !slices.Equal(got, want) {
					t.Fatalf("%+v in direction %x:\n%v, want\n%v", p, d, got, want)
				}
			}
		}
	})
}

// TestSortedIndexSplitsAndJoinsLeaves lets a topic grow and shrink by steps that an index is kept
// up through.
func TestSortedIndexSplitsAndJoinsLeaves(t *testing.T) {
	const most = 6 * leafSize
	key := indexKey{SubjectSet: model.SubjectSet{Topic: "topic"}}
	now, _ := newMoments().change(nil)
	o := newSortedIndex(key, nil, key.columnKeys(now.Table(0)))
	blocks := 0
	step := func(i int, value *float64) {
		next, changed := now.change([]subjectEdit{{fmt.Sprintf("%05d", i*7919%most), value, true}})
		if o = o.advance(now.seen(), next.seen(), changed); o == nil {
			t.Fatal("the index was dropped")
		}
		o.use.mark()
		now = next
		blocks = max(blocks, len(o.blocks))
	}
	check := func(subjects, leaves int) {
		t.Helper()
		if o.Count() != subjects || len(o.blocks) > leaves {
			t.Fatalf("%d subjects in %d leaves, want %d in at most %d", o.Count(), len(o.blocks), subjects, leaves)
		}
		all := rank.Page{Limit: most}
		if want := o.ranked(now, now.topic(), rank.Descending, all); !slices.Equal(o.numbersOf(now.Root, rank.Descending, all), want) {
			t.Fatal("not in order")
		}
	}
	for i := range most {
		v := float64(i % 1000)
		step(i, &v)
	}
	check(most, 12)
	if blocks < 6 {
		t.Errorf("at most %d leaves", blocks)
	}
	for i := range most - 100 {
		step(i, nil)
	}
	check(100, 1)
	for i := most - 100; i < most; i++ {
		step(i, nil)
	}
	check(0, 0)
}

// TestSortedIndexPagesOfALargeTableAreThoseOfARanking asks pages of many leaves, with and without
// equal figures on them.
func TestSortedIndexPagesOfALargeTableAreThoseOfARanking(t *testing.T) {
	const subjects = 20 * leafSize
	var edits []subjectEdit
	for i := range subjects {
		v := float64(i * 7919 % subjects)
		value := &v
		switch {
		case i%100 == 0:
			v = protocol.Missing
		case i%50 == 0:
			value = nil
		case i%400 < 3:
			v = float64(i / 400)
		}
		edits = append(edits, subjectEdit{fmt.Sprintf("%06d", i), value, true})
	}
	key := indexKey{SubjectSet: model.SubjectSet{Topic: "topic"}}
	now, _ := newMoments().change(edits)
	o := newSortedIndex(key, now.topic(), key.columnKeys(now.Table(0)))
	for _, d := range []rank.Direction{rank.Ascending, rank.Descending} {
		all := o.ranked(now, now.topic(), d, rank.Page{Limit: subjects})
		for offset := 0; offset < subjects+100; offset += 101 {
			for _, limit := range []int{1, 20, farTie, farTie + 1} {
				p := rank.Page{Offset: offset, Limit: limit}
				want := rank.Cut(p, all)
				if got := o.numbersOf(now.Root, d, p); !slices.Equal(got, want) {
					t.Fatalf("%+v in direction %x:\n%v, want\n%v", p, d, got, want)
				}
			}
		}
	}
}
