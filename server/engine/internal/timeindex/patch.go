package timeindex

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// snapshot identifies the series from which an index was built. Indexes of one chunk with the same
// version have the same entries.
type snapshot struct {
	version  uint64
	versions [model.ChunkRows]uint64 // see series.Summary.Version
	present  expr.Bits
}

func (s *snapshot) record(c *model.Chunk) {
	s.version = c.Version()
	for row := range s.versions {
		if summary := c.Summary(row); summary.Reports > 0 {
			s.versions[row] = summary.Version
			s.present.Set(row)
		}
	}
}

// patch adapts an index to another version of its chunk.
type patch struct {
	version uint64
	changed expr.Bits // the rows for which the index does not hold
	count   int       // of these rows
}

var noChanges patch

func (o *order) patchFor(c *model.Chunk) *patch {
	if c.Version() == o.version {
		return &noChanges
	}
	if p := o.patch.Load(); p != nil && p.version == c.Version() {
		return p
	}
	p := &patch{version: c.Version()}
	for row, version := range &o.versions {
		if summary := c.Summary(row); summary.Version != version || (summary.Reports > 0) != o.present.Has(row) {
			p.changed.Set(row)
			p.count++
		}
	}
	o.patch.Store(p)
	return p
}

// entriesPerRead is how many entries are built, with a few columns, in the time that a query needs
// to read one subject from its series.
const entriesPerRead = 2

// wornOut counts a use of a patch. It reports whether patches have now cost as much as a new index,
// so that no rate of writes makes queries spend most of their time on building.
func (o *order) wornOut(p *patch) bool {
	return p.version > o.version && o.bypassed.Add(int64(p.count))*entriesPerRead > int64(len(o.links))
}
