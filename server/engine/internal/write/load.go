package write

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// splitRows is how many rows a part reads between two offers to split, so that the seeks of a split
// cost little beside them.
const splitRows = 4096

// errSplit ends the scan of a part whose range has shrunk.
var errSplit = errors.New("the part was split")

// loader builds a root. Parts of tables are read and encoded concurrently, and add their series to
// it one at a time. Each table begins as one part. While a processor is idle, a part gives it half
// of its remaining subjects, so all processors have work however the rows are spread over subjects.
type loader struct {
	w     *Writer
	rt    *model.Root
	build *model.Builder
	store *store.Store
	parts errgroup.Group
	mu    sync.Mutex // guards the dictionaries, the tables, eviction and the fields below

	retained map[int]*retained // by slot
	residue  residue
	declared map[uint32]bool // It has the tables with a report that has a declare date.
}

// tables loads all tables, part by part.
func (l *loader) tables() error {
	if err := l.w.fits(int64(l.rt.ColumnBytes())); err != nil {
		return err
	}
	l.w.clock = newClock()
	l.parts.SetLimit(runtime.GOMAXPROCS(0))
	for slot := range l.rt.Slots() {
		l.build.EditTable(slot).Reserve(l.rt.ChunkCount())
	}
	for slot := range l.rt.Slots() {
		l.parts.Go(func() error { return l.part(slot, keyRange{subjects: l.rt.AllSubjects()}) })
	}
	return l.parts.Wait()
}

// keyRange is the range of a part. The ranges of a table cover all keys, also those of subjects
// that do not exist, so that no row goes unseen.
type keyRange struct {
	from, before string   // "" = unbounded
	subjects     []uint32 // in the range, in key order
}

// part loads a range of a table.
func (l *loader) part(slot int, keys keyRange) error {
	info := l.rt.Catalog().Table(slot)
	p := loading{loader: l, slot: slot, keys: keys, info: info, retired: retiredColumns(info),
		types: numbers{of: &l.w.Dictionaries.Types, known: map[string]uint32{}}, periods: numbers{of: &l.w.Dictionaries.Periods, known: map[string]uint32{}}}
	p.rows = series.Converter{Shapes: &l.w.Dictionaries.Shapes, Columns: len(info.Indicators), Names: p.names}
	for {
		if err := l.w.readSeries(l.store, info, p.keys.from, p.keys.before, p.next); !errors.Is(err, errSplit) {
			return err
		}
	}
}

// loading is the loading of a part of a table.
type loading struct {
	*loader
	slot    int
	keys    keyRange
	read    int // rows since the last offer to split
	info    *protocol.Table
	retired []int // columns
	types   numbers
	periods numbers
	rows    series.Converter
	reader  series.Reader
}

// names returns the numbers of a row's type and period.
func (l *loading) names(r *protocol.Report) (typ, period uint32, ok bool) {
	return l.types.find(r.Type, &l.mu), l.periods.find(r.Period, &l.mu), true
}

// next takes the next series of the scan. It returns errSplit if the scan must continue with the
// new l.keys.
func (l *loading) next(key string, stamp protocol.Stamp, rows []protocol.Report) error {
	l.read += len(rows)
	split := l.read >= splitRows && l.splitAfter(key)
	if err := l.subject(key, stamp, rows); err != nil || !split {
		return err
	}
	return errSplit
}

// splitAfter gives the later half of the subjects after a key to an idle processor, and reports
// whether there was one.
func (l *loading) splitAfter(key string) bool {
	l.read = 0
	after := key + "\x01" // before every later key, because keys have no control characters
	done, _ := slices.BinarySearchFunc(l.keys.subjects, after, func(n uint32, key string) int { return strings.Compare(l.rt.Key(n), key) })
	rest := l.keys.subjects[done:]
	if len(rest) == 0 {
		return false
	}
	half := len(rest) / 2
	later := keyRange{from: l.rt.Key(rest[half]), before: l.keys.before, subjects: rest[half:]}
	if !l.parts.TryGo(func() error { return l.part(l.slot, later) }) {
		return false
	}
	l.keys = keyRange{from: after, before: later.from, subjects: rest[:half]}
	return true
}

// subject takes the rows of one subject.
func (l *loading) subject(key string, stamp protocol.Stamp, rows []protocol.Report) error {
	n, ok := l.rt.Find(key)
	if !ok {
		return fmt.Errorf("table %d has rows of subject %q, which does not exist; run kamaitachi verify", l.info.Number, key)
	}
	if l.rt.Partial(l.slot) && !l.rt.Owns(n) {
		return fmt.Errorf("table %d has rows of subject %q, which belongs to shard %d; run kamaitachi verify", l.info.Number, key, l.rt.ShardOf(n))
	}
	origins := l.inherit(rows)
	s, err := l.rows.Convert(rows, stamp)
	if err != nil {
		return fmt.Errorf("table %d, subject %q: %w", l.info.Number, key, err)
	}
	declared := slices.ContainsFunc(rows, isDeclared)
	l.mu.Lock()
	defer l.mu.Unlock()
	if declared {
		l.declared[l.info.Number] = true
	}
	l.noteDates(l.reader.Open(s))
	l.noteResidue(n, l.reader.Open(s))
	l.build.EditTable(l.slot).Set(n, l.reader.Open(s), origins, l.rt.Applied(), series.Earliest)
	if err := l.w.fits(int64(l.rt.ColumnBytes())); err != nil {
		return err
	}
	l.w.admitLoaded(l.build, l.slot, n)
	return nil
}

// numbers are those of types, or of periods, as far as a part has met them. Most rows have the type
// of the row before.
type numbers struct {
	of     *model.Dictionary
	known  map[string]uint32
	text   string // that was asked for last
	number uint32
}

// find returns the number of a text, which the parts give together.
func (n *numbers) find(text string, mu *sync.Mutex) uint32 {
	if text == n.text && n.number > 0 {
		return n.number - 1
	}
	number, ok := n.known[text]
	if !ok {
		mu.Lock()
		number = n.of.Intern(text)
		mu.Unlock()
		n.known[text] = number
	}
	n.text, n.number = text, number+1
	return number
}
