package model

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// MeasureColumns returns the ColumnBytes of the root that a load of the store would build. It reads
// all subjects and reports, but keeps only a key and a shape for each chunk.
func MeasureColumns(st *store.Store, now int64) (int64, error) {
	m := measurer{store: st, root: EmptyRoot(new(Dictionaries)), now: now}
	tables, err := st.Tables()
	if err != nil {
		return 0, err
	}
	if err := m.root.loadShare(st); err != nil {
		return 0, err
	}
	if err := st.EachSubject(m.subject); err != nil {
		return 0, err
	}
	for i := range tables {
		if err := m.table(&tables[i]); err != nil {
			return 0, err
		}
	}
	return m.bytes, nil
}

// measurer adds up what subjects and chunks take.
type measurer struct {
	store     *store.Store
	root      *Root // has only the share and the dictionaries
	now       int64
	bytes     int64
	subjects  [2]int      // by group
	firstKeys [2][]string // of each chunk, by group
}

// group is 1 for the subjects of other shards, to which allot gives chunks of their own.
func (m *measurer) group(key string) int {
	if share := m.root.sharding.share; share != nil && share.Owner(m.root.HashSlot(key)) != share.Shard {
		return 1
	}
	return 0
}

// subject counts the next subject in key order, as loadSubject does.
func (m *measurer) subject(s *protocol.Subject, versions []protocol.SubjectVersion) error {
	group := m.group(s.Key)
	if m.subjects[group]%ChunkRows == 0 {
		m.firstKeys[group] = append(m.firstKeys[group], s.Key)
	}
	m.subjects[group]++
	if t := newTimeline(s, versions); t != nil {
		m.bytes += int64(t.bytes())
		s = t.At(m.now)
	}
	m.bytes += int64(subjectBytes(s))
	return nil
}

// table counts the chunks of a table. A chunk has the columns of all of its series.
func (m *measurer) table(info *protocol.Table) error {
	all := &m.root.dictionaries.Shapes
	converter := series.Converter{Shapes: all, Columns: len(info.Indicators),
		Names: func(*protocol.Report) (typ, period uint32, ok bool) { return 0, 0, true }}
	var reader series.Reader
	shapes := map[[2]int]*series.Shape{} // by group and chunk
	err := m.store.EachSeriesWithin(info.Number, "", "", func(key string, stamp protocol.Stamp, rows []protocol.Report) error {
		s, err := converter.Flat(rows, stamp)
		if err != nil {
			return err
		}
		group := m.group(key)
		chunk, first := slices.BinarySearch(m.firstKeys[group], key)
		if !first {
			chunk--
		}
		at := [2]int{group, chunk}
		shapes[at] = all.Union(cmp.Or(shapes[at], series.EmptyShape), reader.Open(s).Shape())
		return nil
	})
	for _, shape := range shapes {
		m.bytes += int64(chunkBytes(shape))
	}
	return err
}
