package pipeline

import (
	"context"
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Audit is a comparison of a replicated table with its source, during which the stream goes on.
//
// It mirrors the source into a sink that only counts. A difference is no fault if the stream
// touches its report between the start of the audit and the source's position at its end. Any other
// one is repaired by a copy, so an audit that errs never damages the table.
type Audit struct {
	batch     *Batch
	touched   *touched
	caughtUp  func() error // waits for the stream
	keep      protocol.Retention
	ofReports bool

	faults, excused atomic.Int64
	bad             badRows
	repeats         repeats
	hadRepeats      bool
}

// StartAudit makes the batch note what it touches, until Detach. caughtUp waits until the batch has
// stored all that the source has committed.
func (b *Batch) StartAudit(caughtUp func() error) *Audit {
	a := &Audit{batch: b, touched: &touched{seed: maphash.MakeSeed()}, caughtUp: sync.OnceValue(caughtUp)}
	b.touched = a.touched
	a.hadRepeats, b.feed.repeats.recounted = b.feed.repeats.watched(), map[repeatID]bool{}
	if d := b.feed.Keys.directory; d != nil {
		d.Observe(func(key string) { a.touched.add(touch{subject: key, whole: true}) })
	}
	return a
}

// Detach ends the tracking of changes, after Run has returned. It returns the differences that
// need a repair, and those that concurrent changes may explain.
func (a *Audit) Detach() (faults, excused int64) {
	a.batch.touched = nil
	if d := a.batch.feed.Keys.directory; d != nil {
		d.Observe(nil)
	}
	return a.faults.Load(), a.excused.Load()
}

// Accept stores the time and the bad rows of an audit without faults, with a new cursor.
func (a *Audit) Accept(ctx context.Context, next record.Cursor) error {
	f := a.batch.feed
	for _, row := range slices.AppendSeq(slices.Collect(maps.Keys(a.bad.reasons)), maps.Keys(f.bad.reasons)) {
		if a.touched.has(touch{row: row}) { // the stream knows better
			a.bad.set(row, f.bad.reasons[row])
		}
	}
	if a.bad.full == nil {
		a.bad.full = f.bad.full
	}
	for subject, skipped := range f.bad.full {
		if a.bad.full[subject] == nil || a.bad.full[subject].until < skipped.until {
			a.bad.full[subject] = skipped
		}
	}
	for subject := range f.bad.doubts { // The next change of the subject finds what its doubt is.
		a.bad.doubts.join(subject, doubt{})
	}
	f.bad = a.bad
	f.repeats.accept(a.repeats, a.touched)
	next.Compared = time.Now().UnixMilli()
	f.Record.Status.CountCopy()
	return a.batch.session.Advance(ctx, &protocol.FeedWrite{}, next)
}

// touch is a subject's reports of a date, a whole subject, or the hash of a row's identity.
type touch struct {
	subject string
	date    int64
	whole   bool
	row     uint64
}

// touched is a Bloom filter of touches. A false positive leaves a fault to the next audit, which
// has another seed. Adding to nil does nothing.
type touched struct {
	seed   maphash.Seed
	bits   [1 << 18]atomic.Uint64
	newest atomic.Int64 // report date
}

func (t *touched) place(key touch) (word *atomic.Uint64, mask uint64) {
	hash := maphash.Comparable(t.seed, key)
	return &t.bits[(hash>>12)%uint64(len(t.bits))], 1<<(hash&63) | 1<<(hash>>6&63)
}

func (t *touched) add(key touch) {
	if t != nil {
		word, mask := t.place(key)
		word.Or(mask)
	}
}

func (t *touched) has(key touch) bool {
	word, mask := t.place(key)
	return word.Load()&mask == mask
}

func (t *touched) addChange(c *Change) {
	if t != nil {
		id := c.identity()
		t.add(touch{subject: id.subject, date: id.date})
		t.newest.Store(max(t.newest.Load(), id.date))
	}
}

// judge counts a difference.
func (a *Audit) judge(subject string, date int64) {
	t := a.touched
	switch {
	case a.caughtUp() != nil: // the callers return it
	case t.has(touch{subject: subject, date: date}), t.has(touch{subject: subject, whole: true}),
		a.ofReports && a.keep.N > 0 && date < a.keep.Cutoff(t.newest.Load()):
		a.excused.Add(1)
	default:
		a.faults.Add(1)
	}
}

// PutTables implements importer.Sink.
func (a *Audit) PutTables(context.Context, *protocol.PutTables) error { return nil }

// PutSubjects implements importer.Sink. A feed of reports does not own the attributes that it sets.
func (a *Audit) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	for i := 0; i < len(w.Subjects) && !a.ofReports; i++ {
		a.judge(w.Subjects[i].Key, 0)
	}
	return a.caughtUp()
}

// Put implements importer.Sink.
func (a *Audit) Put(_ context.Context, w *protocol.Put) error {
	for i := range w.Reports {
		a.judge(w.Reports[i].Subject, w.Reports[i].ReportDate)
	}
	return a.caughtUp()
}

// Remove implements importer.MirrorSink.
func (a *Audit) Remove(_ context.Context, _ string, removals []protocol.Removal) error {
	for i := range removals {
		a.judge(removals[i].Subject, removals[i].ReportDate)
	}
	return a.caughtUp()
}

// Run compares all rows. It runs beside the goroutine that uses the batch.
func (a *Audit) Run(ctx context.Context) error {
	f := a.batch.feed
	if _, err := f.Keys.load(ctx); err != nil {
		return err
	}
	r, err := f.ReadAll(ctx, "")
	if err != nil {
		return err
	}
	defer r.Close()
	if a.keep, err = protocol.ParseRetention(r.table.Keep); err != nil {
		return err
	}
	a.ofReports = r.HasReports()
	_, err = f.mirror(ctx, r, a, -1, true, nil)
	a.bad, a.repeats = r.bad, r.repeats
	if err == nil && a.hadRepeats { // the changes that have corrected them must still be rechecked
		return a.caughtUp()
	}
	return err
}
