package write

import (
	"fmt"
	"runtime"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// partSubjects is how many subjects of a table one part of the loading has: enough that beginning
// to read costs little, and so few that all processors have work to the end.
const partSubjects = 8 * model.ChunkRows

// loader builds a root. Parts of tables are read and encoded concurrently, and add their series to
// it one at a time.
type loader struct {
	w     *Writer
	rt    *model.Root
	build *model.Builder
	store *store.Store
	mu    sync.Mutex // guards the dictionaries, the tables, eviction and the fields below

	amended  amendedSeries
	retained map[int]*retained // by slot
	residue  residue
}

// tables loads all tables, part by part.
func (l *loader) tables() error {
	if err := l.w.fits(int64(l.rt.ColumnBytes())); err != nil {
		return err
	}
	l.w.clock = newClock()
	var parts errgroup.Group
	parts.SetLimit(runtime.GOMAXPROCS(0))
	for slot := range l.rt.Slots() {
		l.build.EditTable(slot).Reserve(l.rt.ChunkCount())
	}
	for slot := range l.rt.Slots() {
		for first := 0; first == 0 || first < len(l.rt.AllSubjects()); first += partSubjects {
			parts.Go(func() error { return l.part(slot, first) })
		}
	}
	return parts.Wait()
}

// part loads the subjects of a table from position first in key order on. The first and the last
// part reach beyond the subjects that there are, so that no row goes unseen.
func (l *loader) part(slot, first int) error {
	info := l.rt.Catalog().Table(slot)
	p := loading{loader: l, slot: slot, info: info, retired: retiredColumns(info),
		types: numbers{of: &l.w.Dictionaries.Types, known: map[string]uint32{}}, periods: numbers{of: &l.w.Dictionaries.Periods, known: map[string]uint32{}}}
	p.rows = series.Converter{Shapes: &l.w.Dictionaries.Shapes, Columns: len(info.Indicators), Names: p.names}
	var from, before string
	all := l.rt.AllSubjects()
	if first > 0 {
		from = l.rt.Key(all[first])
	}
	if next := first + partSubjects; next < len(all) {
		before = l.rt.Key(all[next])
	}
	return l.w.readSeries(l.store, info, from, before, p.subject)
}

// loading is the loading of a part of a table.
type loading struct {
	*loader
	slot    int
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

// subject takes the rows of one subject.
func (l *loading) subject(key string, stamp protocol.Stamp, rows []protocol.Report) error {
	n, ok := l.rt.Find(key)
	if !ok {
		return fmt.Errorf("table %d has rows of subject %q, which does not exist; run kamaitachi verify", l.info.Number, key)
	}
	if l.rt.Partial(l.slot) && !l.rt.Owns(n) {
		return fmt.Errorf("table %d has rows of subject %q, which belongs to shard %d; run kamaitachi verify", l.info.Number, key, l.rt.ShardOf(n))
	}
	l.inherit(n, rows)
	s, err := l.rows.Convert(rows, stamp)
	if err != nil {
		return fmt.Errorf("table %d, subject %q: %w", l.info.Number, key, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteDates(l.reader.Open(s))
	l.noteResidue(n, l.reader.Open(s))
	l.build.EditTable(l.slot).Set(n, l.reader.Open(s), l.rt.Applied())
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
