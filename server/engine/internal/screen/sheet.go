package screen

import (
	"slices"
	"sync/atomic"
	"unique"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// Many customers run one saved screen between two writes, each with other filters, columns, sort
// keys or subjects. A sheet holds what these requests have in common: the screen's members and
// matches, the values of its columns and sort keys, and the findings of its notices. It belongs to
// one root and one moment, so nothing ever invalidates it. The next root gets a new sheet.
//
// A sheet has nothing that depends on a request's filters, list or page. A request is checked by
// the ordinary rules before it reads a sheet (sheet_query.go), and reads only the parts that it
// names. It therefore sees the same, whichever request has filled the sheet.
//
// This file has the sheet and its place in the column cache. plan_sheet.go fills it, and
// sheet_page.go reads it.

// sheet is a saved screen, evaluated on one root. It is immutable, so adding a part makes a copy.
type sheet struct {
	// refused is set if the screen gets no sheet on this root. The other fields are then zero.
	refused bool
	members *sheetMembers
	columns []*sheetColumn
	classes []notices.Classes
}

// sheetMembers holds the subjects of a sheet at each step of narrowing. Each set includes the next.
type sheetMembers struct {
	// size is the number of subjects from which the cost of the screen is estimated.
	size int
	// beforeFresh and beforeAmong are the subjects that these options see. Each is nil without its
	// option.
	beforeFresh, beforeAmong subjectBits
	// amongDecided holds the subjects for which the option "among" is true or false.
	amongDecided subjectBits
	universe     subjectBits
	// decided holds the members for which the condition is true or false.
	decided subjectBits
	matches subjectBits
	// leftOut holds the overdue and delisted subjects. It has no chunks if there are none.
	leftOut subjectBits
	// widest lists the first of the sets beforeAmong and universe that is not nil.
	widest []notices.ChunkRows
}

// sheetColumn holds the values of an output column or of a sort key. Only those of members are
// defined.
type sheetColumn struct {
	id  columnID
	typ expr.Type
	// chunks is indexed by chunk. The entry of a chunk without members is zero.
	chunks []sheetChunk
	bytes  int
}

// sheetChunk holds the values of a column in one chunk, as texts or as numbers. Both usually share
// their memory with a view of the column cache.
type sheetChunk struct {
	texts   *expr.TextColumn
	numbers []float64
	// present marks the numbers that are not missing.
	present expr.Bits
}

// columnID identifies a column within a sheet.
type columnID = unique.Handle[columnSource]

// columnSource is the name of an output column, or the expression of a sort key.
type columnSource struct {
	text  string
	isKey bool
}

// column returns a column of the sheet, or nil if no request has needed it yet.
func (s *sheet) column(id columnID) *sheetColumn {
	for _, c := range s.columns {
		if c.id == id {
			return c
		}
	}
	return nil
}

// findClasses returns a finding of the rules of notices, or nil if no request has needed it yet.
func (s *sheet) findClasses(id notices.ClassesID) *notices.Classes {
	for i := range s.classes {
		if s.classes[i].ID == id {
			return &s.classes[i]
		}
	}
	return nil
}

// merged returns a sheet with the parts of two sheets of the same root.
func (s *sheet) merged(other *sheet) *sheet {
	if s.refused || other.refused {
		return &sheet{refused: true}
	}
	all := &sheet{members: s.members, columns: slices.Clip(s.columns), classes: slices.Clip(s.classes)}
	for _, c := range other.columns {
		if s.column(c.id) == nil {
			all.columns = append(all.columns, c)
		}
	}
	for _, c := range other.classes {
		if s.findClasses(c.ID) == nil {
			all.classes = append(all.classes, c)
		}
	}
	return all
}

// bytes returns the memory that the sheet keeps alive. That includes the views which it shares with
// the column cache, because the cache may evict them first.
func (s *sheet) bytes() int {
	if s.refused {
		return 0
	}
	const setsOfMembers = 9
	total := setsOfMembers * len(s.members.universe) * int(unsafe.Sizeof(expr.Bits{}))
	for _, c := range s.columns {
		total += c.bytes
	}
	for i := range s.classes {
		total += s.classes[i].Bytes()
	}
	return total
}

// sheetSlot takes the place of a table's slot in the key of a sheet's entry in the column cache.
const sheetSlot = -3

// maxSheetShare limits one sheet to a part of the column cache, so that it cannot evict the
// columns from which the next sheet will be filled.
const maxSheetShare = 3

// sheetEntry is the place of the sheets of one saved screen and moment. It is a derivedColumn with
// a single view, which holds the sheet of the newest root that has one.
type sheetEntry struct {
	cache *columnCache
	*derivedColumn
	// stamp is the rootStamp of the query's root.
	stamp uint64
}

// load returns the sheet of the query's root, or nil.
func (s sheetEntry) load() *sheet {
	if v := s.views[0].Load(); v != nil && v.version == s.stamp {
		v.use()
		return v.sheet
	}
	return nil
}

// isOutdated reports whether a newer root than the query's has a sheet.
func (s sheetEntry) isOutdated() bool {
	v := s.views[0].Load()
	return v != nil && v.version > s.stamp
}

// store adds the parts of a sheet to those that other queries have stored for the same root. A
// sheet that becomes too large is replaced by a refusal.
func (s sheetEntry) store(filled *sheet) {
	for {
		previous := s.views[0].Load()
		v := &columnView{slot: &s.views[0], version: s.stamp, sheet: filled}
		if previous != nil && previous.version > s.stamp {
			return
		}
		if previous != nil && previous.version == s.stamp {
			v.sheet = previous.sheet.merged(filled)
		}
		if !s.cache.fitsSheet(v.sheet.bytes()) {
			v.sheet = &sheet{refused: true}
		}
		v.use()
		if s.cache.publish(v, previous) {
			return
		}
	}
}

// fitsSheet reports whether a sheet may take so many bytes.
func (c *columnCache) fitsSheet(bytes int) bool { return bytes*maxSheetShare <= c.limit*viewBytes }

// sheetEntry returns the entry of a query's sheet at the universe's moment. ok is false if there is
// no entry. A query on an event loop creates none.
func (u *universe) sheetEntry(q *sheetQuery) (entry sheetEntry, ok bool) {
	cache := &u.service.columns
	u.derived.inputs = u.reader.AppendAttributesKey(u.reader.AppendKey(u.derived.inputs[:0]))
	key := derivedKey{
		epoch:     u.Root.Epoch(),
		slot:      sheetSlot,
		catalog:   u.Root.Catalog().Edition(),
		shared:    unsafe.String(unsafe.SliceData(u.derived.inputs), len(u.derived.inputs)),
		derivedID: derivedID{id: q.sheetKey},
	}
	entry = sheetEntry{cache, cache.derivedColumn(&key, 1, !u.Quick), rootStamp(u.Root)}
	return entry, entry.derivedColumn != nil
}

// sheetDemand counts the requests for a sheet. A sheet costs more than one request does, so it is
// filled only if enough requests come between two writes. The counts are approximate, because
// concurrent requests may overwrite each other's changes.
type sheetDemand struct {
	// current counts the requests on the root of the stamp.
	stamp   atomic.Uint64
	current atomic.Int64
	// usual is a moving average of the counts of earlier roots that had any request.
	usual atomic.Int64
}

// note counts a request, and reports whether its root has had enough requests, or roots usually do.
func (s *sheetDemand) note(stamp uint64, enough int64) bool {
	if seen := s.stamp.Load(); seen < stamp && s.stamp.CompareAndSwap(seen, stamp) {
		s.usual.Store((s.usual.Load() + s.current.Swap(0)) / 2)
	}
	// Further requests only read the count, since other CPUs share its cache line.
	const maxFactor = 2
	return s.current.Load() >= maxFactor*enough || s.current.Add(1) >= enough || s.usual.Load() >= enough
}
