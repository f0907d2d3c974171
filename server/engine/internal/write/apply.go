package write

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Apply commits log entries in one batch and publishes the resulting root. outcomes[i][j] is why
// write j of entry i was rejected, or nil. After an error, nothing more is applied.
func (w *Writer) Apply(entries []protocol.Entry) (outcomes [][]error, err error) {
	outcomes = make([][]error, len(entries))
	for i := range entries {
		outcomes[i] = make([]error, len(entries[i].Writes))
	}
	if w.failed != nil {
		return outcomes, w.failed
	}
	base := w.Root.Load()
	if len(entries) == 0 || entries[len(entries)-1].Index <= base.Applied() {
		return outcomes, nil
	}
	batch := w.store.NewBatch()
	defer batch.Close()
	d := newDraft(w, base, batch)
	defer d.close()
	if base.Applied() == 0 {
		d.build.ResetNumbers(w.store.FirstEpoch())
	}
	first := slices.IndexFunc(entries, func(entry protocol.Entry) bool { return entry.Index > base.Applied() })
	d.beginTimes(&entries[first])
	for i := range entries {
		if entries[i].Index > base.Applied() {
			d.apply(&entries[i], outcomes[i])
		}
	}
	d.flushImports()
	d.flushWritten()
	next, err := d.finish()
	if err != nil {
		w.failed = fmt.Errorf("apply log entry %d: %w", d.next.Applied(), err)
		return outcomes, w.failed
	}
	batch.PutTime(w.time)
	d.putTimes()
	batch.PutLogMark(entries[len(entries)-1].Mark)
	d.putNumbering()
	crashpoint.At(crashpoint.StoreCommitting)
	if err := batch.Commit(next.Applied(), w.Sync); err != nil {
		w.failed = fmt.Errorf("commit log entry %d: %w", next.Applied(), err)
		return outcomes, w.failed
	}
	crashpoint.At(crashpoint.StoreCommitted)
	w.store.NoteLongest(w.lengths.total())
	w.Headroom.setLongest(w.lengths.total())
	d.publishTimes()
	changed := d.changes()
	changed.publish(w.Versions, next.Applied())
	w.Derived.Move(base, next, &d.change)
	w.Publish(next)
	w.Headroom.grow(d.share.growth)
	w.noteBacklog(next.Catalog())
	w.noteUnpurged()
	w.dropIdleExams()
	return outcomes, nil
}

// draft is the next root while it is made: a copy of the base whose touched parts are copied before
// they change.
type draft struct {
	w      *Writer
	base   *model.Root
	next   *model.Root
	batch  *store.Batch
	build  *model.Builder // of next
	views  *derived.Root  // base with its views
	reader *series.Reader
	change derived.Change // for the views; set by finish
	index  uint64         // of the entry that is being applied

	tables     map[int]*tableEdit // by slot
	stale      map[int]bool       // slots whose sorted indexes and as-of views are not worth keeping up: too much of them changed
	everything bool               // the reports of whole tables changed
	changed    []scope            // in which a value has changed
	fault      error              // of the store, while a write was applied
	allocated  int                // bytes of the series that it has built; see hasRoom
	longest    int                // the largest staged.rows of a series that a Put has written to

	strict  bool             // the write that is being applied follows the rules of protocol.StrictLevel
	preview bool             // it only counts, and is never committed
	expired protocol.Removed // by retention, in the entry that is being applied
	share   shareDraft
	times   timesDraft

	ownImports   map[protocol.ImportID]*protocol.Import // records that are copies
	freshImports map[protocol.ImportID]bool             // those that began in this draft
	created      map[place]*createdBy
	journals     map[place]*journal
	cleared      map[uint32]bool                // tables of which the store's records of what was created count no more
	recorded     map[protocol.ImportID][]uint32 // caches store.TablesWithRecords
	assigned     bool                           // Writer.importTables has changed
}

func newDraft(e *Writer, base *derived.Root, batch *store.Batch) *draft {
	e.drafts++
	b := model.NewBuilder(&base.Root, e.drafts)
	b.AdvanceDay(e.Now())
	d := &draft{
		w: e, base: &base.Root, next: b.Root(), build: b, views: base, batch: batch, reader: &e.reader,
		tables: map[int]*tableEdit{},
		stale:  map[int]bool{}, ownImports: map[protocol.ImportID]*protocol.Import{},
		freshImports: map[protocol.ImportID]bool{}, created: map[place]*createdBy{}, cleared: map[uint32]bool{},
		journals: map[place]*journal{},
	}
	return d
}

// close gives the working memory back. What a write has read is no query's miss.
func (d *draft) close() {
	d.reader.EndWrite()
	d.w.loads.reset()
}

// apply applies one log entry.
func (d *draft) apply(entry *protocol.Entry, outcomes []error) {
	d.index, d.expired, d.share.expired = entry.Index, protocol.Removed{}, protocol.Removed{}
	d.build.SetApplied(entry.Index)
	d.batch.At(entry.Index)
	d.w.time = max(d.w.time, entry.Time)
	d.settleRows(entry)
	for i, w := range entry.Writes {
		outcomes[i] = d.once(w)
		d.followCatalog()
	}
}

// once applies one write, unless it was carried out before.
func (d *draft) once(w *protocol.Write) error {
	origin := w.Origin()
	if !origin.Given() {
		return d.write(w)
	}
	if err := d.w.repeats.Check(origin); err != nil {
		return err
	}
	if err := d.write(w); err != nil {
		return err
	}
	d.w.repeats.Record(origin, d.index, d.batch)
	return nil
}

// write applies one write wholly or returns why not.
func (d *draft) write(w *protocol.Write) error {
	d.strict = w.Strict() || d.preview // A dry run counts by the newest rules.
	if logstep.Is(w) && !d.preview {   // a dry run comes from a client
		return d.step(w.Remove)
	}
	if err := cmp.Or(checkFence(d.next, w.Fence()), checkOwner(d.next, w)); err != nil {
		return err
	}
	if d.strict {
		if err := checkFormerKeys(d.next, w); err != nil {
			return err
		}
	}
	if d.next.Share() != nil {
		return d.writeShare(w)
	}
	return d.execute(w)
}

// execute is the part of write that a full copy and a share have in common.
func (d *draft) execute(w *protocol.Write) error {
	if !d.w.covers(d.next.Catalog(), w, d.longest) {
		return errNotLoaded
	}
	if err := d.checkZones(w); err != nil {
		return err
	}
	if w.Delete != nil || w.Rename != nil || w.Remove != nil && w.Remove.Kind != protocol.RemoveExpired {
		d.w.outdateRetention()
	}
	switch {
	case w.Put != nil && w.Strict():
		return d.putStrict(w.Put, w.Time)
	case w.Put != nil:
		return d.putRetained(w.Put, w.Time)
	case w.Delete != nil:
		return d.delete(w.Delete)
	case w.Subjects != nil:
		return d.putSubjects(w.Subjects)
	case w.Tables != nil:
		return d.putTables(w.Tables, w.Time)
	case w.Remove != nil:
		w.Removed = protocol.Removed{}
		return d.remove(w)
	case w.Rename != nil:
		w.Removed = protocol.Removed{}
		return d.rename(w.Rename, &w.Removed)
	case w.Feed != nil:
		return d.feed(w.Feed, w.Time)
	}
	return validate.BadRequest("empty write: no operation is set")
}

func (d *draft) put(p *protocol.Put, time int64) error {
	plan, err := checkPut(d.next.Catalog(), p)
	if err != nil {
		return err
	}
	if !d.next.Partial(plan.slot) { // otherwise its owners have checked it (sharelimit.go)
		if err := d.checkRoom(d.table(plan.slot), p); err != nil {
			return err
		}
	}
	return d.stage(p, &plan, time)
}

// stage applies a checked Put. It fails only if the store does.
func (d *draft) stage(p *protocol.Put, plan *putPlan, time int64) error {
	err := d.stageReports(p, plan, time)
	if err != nil {
		d.fault = err
	}
	return err
}

func (d *draft) stageReports(p *protocol.Put, plan *putPlan, time int64) (err error) {
	edit, info := d.table(plan.slot), d.next.Catalog().Table(plan.slot)
	width := len(info.Indicators)
	keep := newColumnMerger(d, plan, p, width)
	defer keep.close()
	finder := newChangeFinder(d, &keep, edit)
	if len(p.Reports) > 0 {
		d.times.putAt = d.entryTime()
	}
	notes := d.importing(p, plan.slot, time)
	if d.next.Partial(plan.slot) {
		p = d.ownPart(p, info, &notes)
	}
	edit.reserve(p.Reports)
	named := plan.width()
	slab := d.w.loads.values.take(len(p.Reports) * named)[:len(p.Reports)*named]
	var number uint32
	var rows *staged // of the subject; several reports of one often follow each other
	for i := range p.Reports {
		r := p.Reports[i]
		row := slab[i*named : (i+1)*named : (i+1)*named]
		spread(row, r.Values, plan.columns)
		if r.Values = row; r.Type == "" {
			r.Type = info.DefaultReportType
		}
		if rows == nil || r.Subject != p.Reports[i-1].Subject {
			number = notes.subjectNumber(r.Subject)
			rows = edit.staged(number)
			notes.run = ofSameSubject(p.Reports[i:])
			rows.edits = d.w.loads.edits.grow(rows.edits, notes.run)
			finder.begin(number, rows)
		}
		id := d.w.identityOf(&r)
		old := replaced{}
		if p.Keep != 0 || notes.record != nil {
			if old, err = keep.find(id, number, rows); err != nil {
				return err
			}
			if old.exists && named < width {
				r.Values = widened(append(d.w.loads.values.take(width), row...), width)
			}
			keep.complete(&r, &old)
		}
		if r.Year != 0 && r.Year == series.YearOf(r.ReportDate) {
			r.Year = 0 // the year of the report date is said by leaving it out, so that equal rows are stored equal
		}
		d.batch.PutRow(info.Number, &r)
		if notes.record != nil {
			if err := notes.note(&r, id, &old, keep.same(&r, &old)); err != nil {
				return err
			}
		}
		if err := finder.inspect(id, r.Values); err != nil {
			return err
		}
		finder.noteRepeat(id)
		rows.add(d.w.reportOf(&r), r.Values, time)
		rows.stampAs(p)
		d.longest = max(d.longest, rows.rows())
	}
	return finder.confirm(p.Reports, info.DefaultReportType)
}

// width returns how many values a row has that ends with the last column that the Put names: most
// tables have more columns than a file.
func (p *putPlan) width() (n int) {
	for _, column := range p.columns {
		n = max(n, column+1)
	}
	return n
}

// ofSameSubject returns how many reports from the first on are of its subject.
func ofSameSubject(reports []protocol.Report) int {
	n := 1
	for n < len(reports) && reports[n].Subject == reports[0].Subject {
		n++
	}
	return n
}

// widened returns the values of a row with those of all columns of its table.
func widened(values []float64, width int) []float64 {
	for len(values) < width {
		values = append(values, protocol.Missing)
	}
	return values
}

// spread lays the values of a Put out in table order.
func spread(row, values []float64, columns []int) {
	for i := range row {
		row[i] = protocol.Missing
	}
	for i, v := range values {
		row[columns[i]] = v
	}
}

// reportOf returns what a series keeps of r besides its values.
func (w *Writer) reportOf(r *protocol.Report) series.Report {
	return series.ReportOf(r, w.Dictionaries.Types.Intern(r.Type), w.Dictionaries.Periods.Intern(r.Period))
}

// checkRoom refuses a Put after which a subject could have more rows than allowed. Rows that its
// log entry replaces count too.
func (d *draft) checkRoom(edit *tableEdit, p *protocol.Put) error {
	if len(edit.series) == 0 && d.w.lengths.loaded+len(p.Reports) <= protocol.MaxSubjectRows {
		return nil
	}
	var incoming map[string]int // by subject; counted when one is near the limit
	for i := range p.Reports {
		key := p.Reports[i].Subject
		if i > 0 && key == p.Reports[i-1].Subject {
			continue
		}
		n, ok := d.next.Find(key)
		if !ok || edit.rows(n)+len(p.Reports) <= protocol.MaxSubjectRows {
			continue
		}
		if incoming == nil {
			incoming = map[string]int{}
			for j := range p.Reports {
				incoming[p.Reports[j].Subject]++
			}
		}
		if err := checkRows(key, edit.rows(n)+incoming[key]); err != nil {
			return err
		}
	}
	return nil
}

func (d *draft) delete(p *protocol.Delete) error {
	slot, err := checkDelete(d.next.Catalog(), p)
	if err != nil {
		return err
	}
	edit := d.table(slot)
	for _, key := range p.Subjects {
		n, ok := d.next.Find(key)
		if !ok || edit.rows(n) == 0 {
			continue
		}
		d.batch.DeleteRows(d.next.Catalog().Table(slot).Number, key)
		edit.staged(n).forget()
	}
	return nil
}

// finish returns the next root; the draft is used up.
func (d *draft) finish() (*derived.Root, error) {
	if d.fault != nil {
		return nil, d.fault
	}
	d.build.Finish()
	for slot, edit := range d.tables {
		if err := edit.finish(d, slot); err != nil {
			return nil, err
		}
	}
	if err := d.reader.Err(); err != nil {
		return nil, err
	}
	d.build.JudgeTables()
	next := *d.views
	if next.Root = *d.next; next.HasViews() {
		d.change = derived.Change{Touched: slices.Collect(d.build.ChangedSubjects()), Written: map[int][]uint32{}, Stale: d.stale}
		for slot, edit := range d.tables {
			d.change.Written[slot] = edit.numbers
		}
		d.w.Derived.Advance(d.views, &next, &d.change, d.reader) // while the changed series are on the heap
	}
	d.w.evict(d.build)
	next.Root = *d.next
	return &next, nil
}
