package model

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/internal/query/keytable"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// minKeySlots is how many slots the table of subject keys has at least.
const minKeySlots = 1024

// OpenStore returns a builder with the catalog, subjects and imports of a store, and empty tables.
// It stops if fits returns an error for the bytes of the subjects so far.
func OpenStore(st *store.Store, shared *Dictionaries, now int64, draft uint64, fits func(bytes int64) error) (*Builder, error) {
	rt := EmptyRoot(shared)
	rt.store, rt.applied, rt.today = st, st.Applied(), now
	stored, err := st.Tables()
	if err != nil {
		return nil, err
	}
	tables := make([]*protocol.Table, len(stored))
	for i := range stored {
		tables[i] = &stored[i]
		rt.tables = append(rt.tables, &Table{})
	}
	rt.catalog = NewCatalog(tables, st.CatalogVersion())
	if err := rt.loadShare(st); err != nil {
		return nil, err
	}
	own := map[int]bool{}
	err = st.EachSubject(func(s *protocol.Subject, versions []protocol.SubjectVersion) error {
		if err := rt.loadSubject(s, versions, own); err != nil {
			return err
		}
		return fits(int64(rt.subjectBytes))
	})
	if err != nil {
		return nil, err
	}
	rt.hidden = newHiddenSet(rt, func(n uint32) bool { return hidden.Is(rt.Subject(n)) })
	if err := rt.loadNumbers(st); err != nil {
		return nil, fmt.Errorf("load the numbers of subjects: %w", err)
	}
	if rt.dated != nil {
		rt.dated.past = new(pastTopics)
	}
	rt.change = rt.dated.next(rt.today)
	if err := rt.loadImports(st); err != nil {
		return nil, err
	}
	if rt.feeds, err = st.Feeds(); err != nil {
		return nil, err
	}
	return NewBuilder(rt, draft), nil
}

// loadSubject adds the next subject in key order. own are the chunks of timelines that there are.
func (r *Root) loadSubject(s *protocol.Subject, versions []protocol.SubjectVersion, own map[int]bool) error {
	n, hashSlot := r.allot(s.Key)
	r.loadFormerKeys(n, s)
	if t := newTimeline(s, versions); t != nil {
		r.dated = r.dated.put(n, t, own)
		r.subjectBytes += t.bytes()
		s = t.At(r.today)
	}
	if n&ChunkMask == 0 {
		r.subjects, r.subjectEdits = append(r.subjects, new(subjectChunk)), append(r.subjectEdits, 0)
	}
	r.subjects[n>>ChunkBits].put(int(n&ChunkMask), s)
	r.subjects[n>>ChunkBits].noteStatus(int(n&ChunkMask), r.dated.of(n))
	r.subjects[n>>ChunkBits].hashSlots[n&ChunkMask] = hashSlot
	r.subjectBytes += subjectBytes(s)
	r.keys = r.keys.Insert(s.Key, n)
	r.all = append(r.all, n)
	for _, t := range visibleTopics(s) {
		r.topics[t] = append(r.topics[t], n)
	}
	return nil
}

// loadImports reads what the store remembers of imports.
func (r *Root) loadImports(st rootStore) error {
	list, err := st.Imports()
	if err != nil {
		return err
	}
	for i := range list {
		r.imports = append(r.imports, &list[i])
	}
	slices.SortFunc(r.imports, CompareImports)
	return nil
}

// CompareImports orders imports by when they began; of several in one log entry by id, so that all
// nodes forget the same one.
func CompareImports(a, b *protocol.Import) int {
	return cmp.Or(cmp.Compare(a.Index, b.Index), slices.Compare(a.ID[:], b.ID[:]))
}

// EmptyRoot returns a root of a new epoch, without a catalog or subjects.
func EmptyRoot(shared *Dictionaries) *Root {
	return &Root{dictionaries: shared, epoch: rand.Uint64(), keys: keytable.New(minKeySlots), topics: map[string]Members{}}
}
