package write

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/dedup"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/versions"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ErrHeapBytes means that the data which must be in memory exceeds the limit.
var ErrHeapBytes = errors.New("engine: the columns exceed the memory limit")

// Config connects a writer to its engine.
type Config struct {
	Root         *atomic.Pointer[derived.Root] // the published one
	Publish      func(*derived.Root)
	Now          func() int64 // UTC seconds
	Dictionaries *model.Dictionaries
	Pager        *series.Pager
	Derived      *derived.Manager
	Versions     *versions.Table
	Since        protocol.Instant // older reports are not loaded (recent.go)
	Sync         bool             // fsync each commit
	HistoryBytes int64            // limit of the series on the heap; 0 = none
	HeapBytes    int64            // limit of all data and views on the heap; 0 = none
	DraftBytes   int              // by which a draft may exceed the limit; 0 = the default (draftShare)
}

// Writer applies log entries. The caller serializes all calls except entryOf and historyLimit.
type Writer struct {
	Config
	store   *store.Store
	reader  series.Reader
	drafts  uint64 // that were begun
	failed  error  // why nothing more is applied
	time    int64  // newest stamp of a log entry, in UTC seconds
	repeats dedup.Table
	created createdPlaces
	clock   clock
	lengths lengths
	long    longLists
	loads   loads

	maxUndo    int       // bytes of the journals of one import
	step       []byte    // scratch: a step of a journal
	stepValues []float64 // scratch: its values

	stepWork     int // see the constant
	residue      residue
	unpurged     atomic.Int64 // series in residue
	exams        map[protocol.ImportID]*exam
	compared     int                // see Compared
	importTables store.ImportTables // nil until imports are kept for each table

	retained map[int]*retained      // by slot
	backlog  atomic.Pointer[string] // the name of a table with expired reports; nil = none

	Headroom  Headroom
	Declared  DeclaredTables
	Changes   ChangeTimes
	sharing   sharing
	outcomes  outcomes
	uncounted protocol.Import // takes the counts of other shards' subjects
}

// New returns a writer. Call reload before anything else.
func New(c Config) *Writer {
	return &Writer{Config: c, reader: c.Pager.NewReader(), long: newLongLists(), maxUndo: protocol.MaxUndoBytes, stepWork: stepWork}
}

// Time returns the stamp of the newest applied entry, in UTC seconds.
func (w *Writer) Time() int64 { return w.time }

// EntryOf returns the index of the entry that applied the write of an origin, if it is remembered.
func (w *Writer) EntryOf(o protocol.Origin) (index uint64, ok bool) { return w.repeats.EntryOf(o) }

// load reads all data of a store. Of the history that exceeds the limit, at most one series per
// processor is in memory at a time.
func (w *Writer) load(st *store.Store) (*loader, error) {
	release, err := st.LimitCache()
	if err != nil {
		return nil, err
	}
	defer release()
	b, err := model.OpenStore(st, w.Dictionaries, w.Now(), w.drafts+1, w.fits)
	if err != nil {
		return nil, err
	}
	l := &loader{w: w, rt: b.Root(), build: b, store: st, retained: map[int]*retained{}, residue: residue{}, declared: map[uint32]bool{}}
	if err := l.tables(); err != nil {
		return nil, err
	}
	b.Finish()
	b.JudgeTables()
	w.evict(b)
	return l, nil
}

// Load reads everything that st holds and publishes it.
func (w *Writer) Load(st *store.Store) error {
	remembered, err := dedup.Load(st)
	if err != nil {
		return fmt.Errorf("load the deduplication records: %w", err)
	}
	unloaded, err := w.unloadedIn(st)
	if err != nil {
		return err
	}
	shared, err := w.loadSharing(st)
	if err != nil {
		return fmt.Errorf("load the records of the share: %w", err)
	}
	importTables, err := st.ImportTables()
	if err != nil {
		return fmt.Errorf("load the tables of imports: %w", err)
	}
	changeTimes, err := st.ChangeTimes()
	if err != nil {
		return fmt.Errorf("load the times of the last changes: %w", err)
	}
	l, err := w.load(st)
	if errors.Is(err, ErrHeapBytes) {
		err = w.measureExcess(st, err)
	}
	if err != nil {
		return fmt.Errorf("load the columns: %w", err)
	}
	if err := st.DropCache(); err != nil {
		return err
	}
	w.store, w.time, w.created, w.failed = st, st.Time(), newCreatedPlaces(), nil
	w.long.clear()
	w.loadChangeTimes(changeTimes, l.rt)
	w.lengths = lengths{unloaded, longestIn(l.rt)}
	st.NoteLongest(w.lengths.total())
	w.repeats.Replace(remembered)
	w.retained, w.sharing = l.retained, shared
	w.residue, w.exams, w.importTables = l.residue, map[protocol.ImportID]*exam{}, importTables
	w.Declared.reset(l.declared)
	w.noteUnpurged()
	w.Headroom.setLongest(w.lengths.total())
	w.noteBacklog(l.rt.Catalog())
	w.drafts++
	rt := derived.NewRoot(l.rt)
	changed := rt.Applied() // everything may have changed, and nothing says when
	if before := w.Root.Load(); before != nil {
		changed = max(changed, before.Applied()+1)
	}
	w.Versions.SetAll(changed)
	w.Publish(rt)
	w.Headroom.grow(protocol.MaxSubjectRows) // the other shards may have other data too
	return nil
}

// AdvanceDay publishes a root with the attributes of today. The applied index
// stays, so what has changed counts as changed by the next write, and Turned until then.
func (w *Writer) AdvanceDay() {
	base := w.Root.Load()
	if w.failed != nil || w.Now() < base.NextChange() {
		return
	}
	batch := w.store.NewBatch()
	defer batch.Close()
	d := newDraft(w, base, batch)
	defer d.close()
	d.build.MarkDayAdvanced()
	next, err := d.finish()
	if err != nil {
		return // the next write meets the same error, and reports it
	}
	changed := d.changes()
	changed.publish(w.Versions, next.Applied()+1)
	w.Derived.Move(base, next, &d.change)
	w.Publish(next)
}
