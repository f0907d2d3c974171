package model

import (
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/keytable"
	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ChunkBits sizes a chunk: 256 subjects. Applying a write copies the chunks that it touches (some
// 20 KB each; of many columns only pieces), and a root lists one pointer per chunk.
const (
	ChunkBits = 8
	ChunkRows = 1 << ChunkBits
	ChunkMask = ChunkRows - 1
)

// rootStore is what a Root reads of a *store.Store. If Root named that type in a field or a method,
// every package that uses a Root would compile Pebble's generic types again.
type rootStore interface {
	FirstEpoch() uint64
	SeriesWithin(table uint32, subject string, from, to int64) (store.Series, error)

	Share() protocol.Share
	Slots() (map[string]uint16, error)
	Numbering() (store.Numbering, error)
	EachNumber(fn func(subject []byte, number uint32) error) error
	Imports() ([]protocol.Import, error)
}

// Root is the immutable state of all data at one log index.
type Root struct {
	store        rootStore
	epoch        uint64 // random, of each loading of a store: versions of two stores are not to be compared
	applied      uint64
	catalog      *Catalog
	keys         *keytable.Table // may know subjects numbered count and above; they are not of this moment
	former       *formerKeys
	hidden       *hiddenSet
	hiddenEdit   uint64    // the number of the draft that last hid or showed a subject
	numbers      numbering // by which clients know subjects
	subjectBytes int       // bytes of the subjects
	count        uint32    // all numbers of subjects are below it; a full copy gives them in the order of arrival
	gap          gap       // numbers below count that are still unused (share.go)
	draft        uint64    // the number of the draft that it was; roots of one draft have the same data
	subjects     []*subjectChunk
	subjectEdits []uint64           // of each chunk: the number of the draft that changed it last
	stepEdit     uint64             // see StepVersion
	all          Members            // every subject in key order
	topics       map[string]Members // topic -> its visible subjects in key order
	dated        *datedSubjects     // versions of the subjects' attributes
	today        int64              // a time whose attributes the subjects have
	turned       bool               // they have changed with the day, and nothing was written since
	change       int64              // when the next version of one begins; highest = none is ahead
	types        []string           // report types by number
	periods      []string           // periods by number
	defaults     defaultTypes       // of the catalog
	tables       []*Table           // by slot, as catalog.tables
	imports      []*protocol.Import // that are remembered, oldest first
	sharding     sharding
	dictionaries *Dictionaries
	borrowed     []Borrowed      // of one query; a published root has none
	ends         map[int]int64   // likewise; see WithEnds
	feeds        []protocol.Feed // by name

	edits        []tableEdits // by slot; it may lack the last tables
	universeEdit uint64       // the last draft that changed a subject, or in which a dated version began

	awaitsSubjects bool // see AwaitsSubjects
}

// subjectChunk is 256 subjects, and the short forms of their keys. An answer that is only encoded
// reads nothing else of most subjects, so these lie together: those of 5,000 subjects take 80 KB of
// cache, and 160 with the pointers between them.
type subjectChunk struct {
	all     [ChunkRows]*protocol.Subject
	_       [keyPadding]byte
	keys    [ChunkRows]protocol.ShortKey
	numbers [ChunkRows]uint32 // by which clients know them; 0 = none

	hashSlots [ChunkRows]uint16 // only in a share

	everDelisted expr.Bits
	// listingDays holds the listingDayOf each subject.
	listingDays [ChunkRows]int32
}

// keyPadding lets four keys fill a cache line, so that none lies across two: Go's allocator puts 8
// bytes before an object of this size.
const keyPadding = 56

// put makes s the subject of a row; nil = none.
func (sc *subjectChunk) put(row int, s *protocol.Subject) {
	if sc.all[row], sc.keys[row] = s, (protocol.ShortKey{}); s != nil {
		sc.keys[row] = protocol.ShortKeyOf(s.Key)
	}
}

// Table holds the reports of one table of the catalog.
type Table struct {
	chunks  []*Chunk // by subject number; nil where none of the chunk's subjects has a report
	reports int
	values  int
	series  int
	regular int // The number of series for which reportsRegularly holds.
	columns int // bytes of the chunks
	history int // bytes of the series that are on the heap
	blocks  int // of these, bytes of their blocks

	changes uint64 // of a subject's reports, since the table was loaded
	ticks   tickVersions
	// rewrites counts the changes that were not ticks.
	rewrites uint64

	calendar *calendar // of its reports
	lastDays *lastDays
}

// set is chunk.set for one of the table's chunks; it keeps the table's counts and calendar right.
func (t *Table) set(c *Chunk, number uint32, s series.Cursor, version uint64, all *series.Shapes) {
	row := int(number & ChunkMask)
	before, old := c.bytes(), c.series[row]
	c.set(row, s, version, all)
	t.columns += c.bytes() - before
	t.changes++
	t.rewrites++
	if s.Exists() {
		t.calendar = t.calendar.with(s, old)
	}
	c.weekly.Clear(row)
	if s.Exists() && s.EndsWithin(overdueDaily/missedIntervals) {
		c.weekly.Set(row)
	}
	if regular := reportsRegularly(s); regular != c.regular.Has(row) {
		c.regular[row/64] ^= 1 << (row % 64)
		if regular {
			t.regular++
		} else {
			t.regular--
		}
	}
}

// nearBytes is about what the second-level cache of a processor holds.
const nearBytes = 1 << 20

// Distant reports whether the newest reports are so many or so wide that a query finds most of what
// it reads in no cache near the processor, and had better ask for it first (package prefetch). For
// 5,000 subjects of 6 indicators that only takes time: 3 to 5 % of an event loop's.
func (t *Table) Distant() bool { return t.columns > nearBytes }

// ChunkOf returns the chunk and row of a subject number; the chunk is nil where the table has
// nothing there.
func (t *Table) ChunkOf(number uint32) (*Chunk, int) {
	i := int(number >> ChunkBits)
	if i >= len(t.chunks) {
		return nil, 0
	}
	return t.chunks[i], int(number & ChunkMask)
}

// Chunk returns a chunk by its place; nil = none.
func (t *Table) Chunk(i int) *Chunk {
	if i >= len(t.chunks) {
		return nil
	}
	return t.chunks[i]
}

// Summary returns what is known of the series of a subject; one without reports is zero.
func (t *Table) Summary(number uint32) series.Summary {
	c, row := t.ChunkOf(number)
	if c == nil {
		return series.Summary{}
	}
	return *c.sums.of(row)
}

// NewestDate returns the newest report date that is at most to; ok is false without one. It loads
// and decodes nothing, so of a subject with a later report it sees only a head that is on the heap.
func (t *Table) NewestDate(to int64) (date int64, ok bool) {
	date = series.Earliest
	for _, c := range t.chunks {
		for row := 0; c != nil && row < ChunkRows; row++ {
			switch sum := c.sums.of(row); {
			case sum.Reports == 0:
			case sum.Newest.Date <= to:
				date = max(date, sum.Newest.Date)
			default:
				date = max(date, c.series[row].HeadDateUpTo(to))
			}
		}
	}
	return date, date != series.Earliest
}

// Has reports whether the root has the given version of a series.
func (r *Root) Has(key series.Key) bool {
	if r.epoch != key.Epoch {
		return false
	}
	sum := r.tables[key.Slot].Summary(key.Subject)
	return sum.Version == key.Version && sum.Reports > 0
}

// Subject returns the subject of a number below r.count; nil = it was removed.
func (r *Root) Subject(number uint32) *protocol.Subject {
	return r.subjects[number>>ChunkBits].all[number&ChunkMask]
}

// LookupSubject returns the subject of any number, or nil.
func (r *Root) LookupSubject(number uint32) *protocol.Subject {
	if number >= r.count {
		return nil
	}
	return r.Subject(number)
}

// ShortKey returns the short form of a subject's key, for a number below r.count. Go's own
// expression would first read where the chunk begins, to see that it is not nil: in a large market
// that is a distant cache line more for each key.
func (r *Root) ShortKey(number uint32) *protocol.ShortKey {
	chunk := unsafe.Pointer(r.subjects[number>>ChunkBits])
	at := unsafe.Offsetof(subjectChunk{}.keys) + unsafe.Sizeof(protocol.ShortKey{})*uintptr(number&ChunkMask)
	return (*protocol.ShortKey)(unsafe.Add(chunk, at))
}

// DistantKeys reports whether a market has too many short keys for the caches near a processor.
func (r *Root) DistantKeys() bool {
	return uintptr(r.count)*unsafe.Sizeof(protocol.ShortKey{}) > nearBytes/4
}

// PrefetchKeys asks memory for the short keys of a page, if they are distant.
func (r *Root) PrefetchKeys(numbers []uint32) {
	if !r.DistantKeys() {
		return
	}
	var keys [protocol.MaxPageRows]*protocol.ShortKey
	numbers = numbers[:min(len(numbers), len(keys))]
	for i, n := range numbers {
		keys[i] = r.ShortKey(n)
	}
	prefetch.Each(keys[:len(numbers)])
}

// PrefetchSubjects lets the cache misses of the first rows of a page overlap: those of their
// subjects, and those of the texts that an encoder will read.
func (r *Root) PrefetchSubjects(numbers []uint32) {
	const most = 64
	subjects, texts := make([]*protocol.Subject, 0, most), make([]*byte, 0, 2*most)
	for _, n := range numbers[:min(len(numbers), most)] {
		subjects = append(subjects, r.Subject(n))
	}
	prefetch.Each(subjects)
	for _, s := range subjects {
		texts = append(texts, unsafe.StringData(s.Key), unsafe.StringData(s.Name))
	}
	prefetch.Each(texts)
}

// PrefetchCells is PrefetchSubjects for the values of a column that is stored by chunk. cellsOf
// returns the values of a chunk, which may have none.
func PrefetchCells[Chunk, Cell any](numbers []uint32, chunks []Chunk, cellsOf func(*Chunk) []Cell) {
	const most = 64
	wanted := make([]*Cell, 0, most)
	for _, n := range numbers[:min(len(numbers), most)] {
		if cells, row := cellsOf(&chunks[n>>ChunkBits]), int(n&ChunkMask); row < len(cells) {
			wanted = append(wanted, &cells[row])
		}
	}
	prefetch.Each(wanted)
}

// numberOf returns where the number is by which clients know a subject.
func (r *Root) numberOf(number uint32) *uint32 {
	return &r.subjects[number>>ChunkBits].numbers[number&ChunkMask]
}

func (r *Root) Key(number uint32) string {
	if number >= r.count {
		return "" // inserted after this moment: no key equals it
	}
	if s := r.Subject(number); s != nil {
		return s.Key
	}
	return "" // removed, from the table of keys too
}

// KeyToCompare is keyOf for settling a tie: the result borrows from r, and must not be kept. It is
// the short key, which a page reads anyway, where that has all of it. The subject and its text are
// two distant cache lines more, a hundredth of a ranking in a wide table.
func (r *Root) KeyToCompare(number uint32) string {
	if number < r.count {
		if k := r.ShortKey(number); !k.IsLong() {
			return k.Key()
		}
	}
	return r.Key(number)
}

// Find returns the number of the subject that has a key at this moment. Resolve also finds a
// subject by a former key.
func (r *Root) Find(key string) (uint32, bool) {
	n, ok := r.keys.Find(key, r.Key)
	return n, ok && n < r.count && !r.gap.has(n)
}
