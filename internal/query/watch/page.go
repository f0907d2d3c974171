package watch

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Counts are those of a protocol.ScreenResult.
type Counts struct{ Total, Kept, Universe, LeftOut int }

// page is one result of a feed. Its contents are immutable.
type page struct {
	Counts
	layout *layout
	rows   []*Row
	// renamed has the former keys by which the feed lists the subjects of some rows.
	renamed []protocol.Renamed
	stale   *protocol.Staleness // nil = the page is current
	copies  int                 // further forms in which it is held: as shared events, or by a gateway's stream

	// Guarded by the mutex of its feed.
	number uint64 // counts the pages of the feed
	refs   int
}

// Estimates of memory, in bytes.
const (
	feedBytes   = 1 << 10 // a feed with one watcher, without its query and its rows
	queryFactor = 2       // a query is held as its key and decoded
	listedBytes = 32      // a subject in a list, and its entry in the plan
	memberBytes = 128     // a subject in a plan
	rowBytes    = 288     // a row without its values
	nativeBytes = 32      // the fields of a row for its native encoding
	valueBytes  = 24
	textFactor  = 2 // a text is held decoded and encoded
	copyShare   = 3 // a copy of a page takes this fraction of its rows
)

// equal reports whether a page, which may be nil, has the contents of another.
func (p *page) equal(other *page) bool {
	return p != nil && p.Counts == other.Counts && p.stale == other.stale && p.sameFrame(other) && slices.EqualFunc(p.rows, other.rows, (*Row).equal)
}

// sameFrame reports whether two pages agree in all that only a whole page can tell a client.
func (p *page) sameFrame(other *page) bool {
	return p.layout.equal(other.layout) && slices.Equal(p.renamed, other.renamed)
}

// use adds 1 or -1 to the references of its rows. It returns the memory that only this page needs,
// and that of all its rows.
func (p *page) use(delta int32) (own, whole int) {
	const pointer = 8
	prefetch.Each(p.rows)
	for _, r := range p.rows {
		if whole += r.bytes; r.refs.Add(delta) == max(delta, 0) {
			own += r.bytes + nativeBytes + len(r.native.encoded)
		}
	}
	return own + pointer*len(p.rows) + p.copies*whole/copyShare, whole
}

// fill makes r a result with the counts of the page and some of its rows.
func (p *page) fill(r *protocol.ScreenResult, rows []*Row) {
	r.Total, r.Kept, r.Universe, r.LeftOut, r.Renamed = p.Total, p.Kept, p.Universe, p.LeftOut, nil
	p.layout.fill(r, rows)
}
