package pipeline

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Batch turns changed rows into changes, and writes them.
type Batch struct {
	// Rereads says that rows may be put although they have not changed. Such a row must not replace
	// a later row of its day: see Recheck.
	Rereads bool
	// Unique says that the source has at most one row of each identity.
	Unique bool
	// Unindexed says that a table is known to lack a unique index on the identity: see
	// FindDuplicates. It is false for queries, whose keys are unknown.
	Unindexed bool

	session *Session
	feed    *Feed
	plan    *Plan
	mapped  protocol.SubjectUpdate // the attributes that rows can set
	limit   int                    // bytes of a write

	attributes attributeChanges

	open    transaction
	staged  transaction // see StageRows
	day     int64       // of its commit
	touched *touched    // by a running comparison; nil = there is none
	created int         // how many of the plan's new indicators exist

	timed   bool      // a row has had a time of day since checked
	checked time.Time // see checkMarket

	// described has the last attributes that report rows gave each subject. Writing them with every
	// report would invalidate cached responses.
	described map[string]*protocol.SubjectUpdate
	record    dataset.Record
	keyRow    dataset.Row
}

// NewBatch returns an empty batch for rows of a plan.
func (s *Session) NewBatch(p *Plan) *Batch {
	s.Feed.Mapper.note(&s.Cursor, p) // for a cursor of an earlier release
	b := &Batch{session: s, feed: s.Feed, plan: p, mapped: p.attributes(), limit: s.Feed.Record.WriteBytes(), day: p.today(),
		described: map[string]*protocol.SubjectUpdate{}}
	b.attributes = attributeChanges{batch: b, unites: s.Feed.unitesRows(p)}
	return b
}

// SetTime sets the time from whose day the following rows count, if the source has no dates.
func (b *Batch) SetTime(seconds int64) { b.day = b.plan.Market().Zone.Day(seconds) }

// Take returns the net changes of the rows since the last call. Those of the stage come first, so
// that a deleted report gives way to the provisional report that its transaction has left.
func (b *Batch) Take() []Change {
	if staged := b.staged.take(); len(staged) > 0 {
		return append(staged, b.open.take()...)
	}
	return b.open.take()
}

// HasPart reports whether the rows since Take are enough to be stored as a part of a transaction.
func (b *Batch) HasPart() bool { return b.open.bytes+b.staged.bytes > partBytes }

// Overflows reports whether the rows since Take need more memory than a transaction may have.
func (b *Batch) Overflows() bool { return b.open.bytes+b.staged.bytes > transactionBytes }

// Fits reports whether changes of some size fit into one write.
func (b *Batch) Fits(bytes int) bool { return bytes <= b.limit }

// Remove removes what a row has written. Only the identity of the row is read. version tells it
// from other rows with that identity.
func (b *Batch) Remove(row *dataset.Row, version uint64) {
	p, key, rec := b.plan, &b.keyRow, &b.record
	if b.touched != nil || b.feed.bad.count() > 0 {
		hash := b.feed.Hash.fields(row, p.Key)
		b.feed.bad.set(hash, "")
		b.touched.add(touch{row: hash})
	}
	key.Fields, key.Types = append(key.Fields[:0], make([][]byte, len(row.Fields))...), row.Types
	for _, i := range p.Key {
		key.Fields[i] = row.Fields[i]
	}
	if p.keyTag != "" {
		if *rec = (dataset.Record{}); p.identify(key, rec) != nil {
			return
		}
	} else if err := p.convertAnyDate(key, rec); err != nil || rec.NoReport && !rec.Empty && p.HasReports() {
		if bad, ok := errors.AsType[*dataset.RowError](err); !ok || !bad.Skip {
			b.doubt(key, version)
		}
		return // it has written nothing
	}
	c := Change{removes: true}
	if p.HasReports() {
		c.report, c.column = b.report()
		c.report.Values = nil
		c.origin = b.originOf(&c, row)
	} else {
		c.subject, c.origin = new(b.mapped), b.attributes.originOf(row)
		c.subject.Key, c.subject.Effective = strings.Clone(rec.Report.Subject), rec.Attributes.Effective
	}
	b.open.remove(c, version)
}

// report returns a copy of the report of the last row, and in long format the column of its value.
func (b *Batch) report() (r protocol.Report, column int) {
	r = b.record.Report
	r.Subject, r.Type = b.feed.spelling(r.Subject), cmp.Or(r.Type, b.plan.table.DefaultReportType, protocol.DefaultReportType)
	if b.feed.DatedBy != "" {
		r.ReportDate = b.day
	}
	if b.plan.IsLong() {
		r.Values = make([]float64, 1)
		column, r.Values[0] = b.plan.Cell()
	} else {
		r.Values = slices.Clone(r.Values)
	}
	return r, column
}

// Put adds a row. It fails if that is bad and may not be skipped. The source's log keeps such a row
// even after it is corrected, so the caller must require a copy.
func (b *Batch) Put(row *dataset.Row, version uint64) error {
	rec := &b.record
	bad, usable := b.plan.convert(row, rec)
	if !usable {
		b.keepVisible(row, version)
		if !bad.Skip {
			b.doubt(row, version)
		}
	}
	if err := b.reject(row, bad); err != nil || !usable {
		return err
	}
	if rec.Attributes.Set != 0 || !b.plan.HasReports() {
		u := new(dataset.CloneAttributes(&rec.Attributes))
		if !b.plan.HasReports() {
			b.open.put(Change{subject: u, delisted: rec.Delisted, origin: b.attributes.originOf(row)}, version)
		} else if !reflect.DeepEqual(b.described[u.Key], u) {
			b.described[u.Key], b.open.described = u, append(b.open.described, Change{subject: new(*u)})
		}
	}
	if !rec.NoReport {
		c := Change{flawed: bad != nil}
		c.report, c.column = b.report()
		if cells := b.plan.inheritedCells(&c.report); cells != nil {
			b.feed.bad.doubts.join(c.report.Subject, doubt{})
		}
		c.origin = b.originOf(&c, row)
		b.noteTimes()
		b.open.put(c, version)
	}
	return nil
}

// reject counts the fault of a row, which may be nil.
func (b *Batch) reject(row *dataset.Row, bad *dataset.RowError) error {
	if bad == nil || bad.Skip {
		return nil
	}
	b.feed.Rejects.Log(bad)
	hash := b.feed.Hash.fields(row, b.plan.Key)
	b.feed.bad.add(hash, bad)
	b.touched.add(touch{row: hash})
	return b.feed.Rejects.skip(b.feed.Hash.Row(row), bad)
}

// Store writes changes, in several parts if they exceed a write. Only the last part has the new
// position.
func (b *Batch) Store(ctx context.Context, changes []Change, position string, last record.Commit) error {
	if err := b.checkMarket(ctx); err != nil {
		return b.feed.Named(err)
	}
	if !b.plan.HasReports() {
		b.session.completeness.noteChanges(changes)
	}
	if err := b.assign(ctx, changes); err != nil {
		return b.feed.Named(err)
	}
	b.feed.Warn.ofMidnights()
	return b.feed.Named(b.feed.Keys.Use(ctx, func() error { return b.store(ctx, changes, position, last) }))
}

func (b *Batch) store(ctx context.Context, changes []Change, position string, last record.Commit) (err error) {
	if len(changes) > 0 && !b.plan.HasReports() {
		if err := b.attributes.apply(ctx, changes); err != nil {
			return err
		}
		changes = nil
	}
	b.resolve(changes)
	switch {
	case len(changes) == 0:
	case b.plan.IsLong():
		changes, err = b.wholeReports(ctx, changes)
	case b.feed.DatedBy != "":
		changes, err = b.datedReports(ctx, changes)
	}
	if err != nil {
		return err
	}
	added, err := b.countNewRows(ctx, changes)
	if err != nil {
		return err
	}
	b.session.Cursor.Rows += added
	return b.session.merge(ctx, changes, func(changes []Change) error { return b.write(ctx, changes, position, last) })
}

// write stores changes of subjects and of whole reports.
func (b *Batch) write(ctx context.Context, changes []Change, position string, last record.Commit) error {
	err := b.reviewExcess(ctx, changes)
	next := b.session.Cursor
	next.Last = last
	for err == nil {
		w, cursor := &protocol.FeedWrite{}, next
		rest := b.fill(w, changes)
		if len(rest) == 0 {
			cursor.Position = position
		}
		err = b.session.Advance(ctx, w, cursor)
		switch {
		case err != nil:
			changes, err = b.makeRoom(ctx, changes, w, err)
			next.Position = b.session.Cursor.Position
		case len(rest) == 0:
			return nil
		default:
			changes = rest
		}
	}
	return err
}

// fill is pack for the batch, and tells a running audit of the changes.
func (b *Batch) fill(w *protocol.FeedWrite, changes []Change) []Change {
	rest := pack(w, b.plan.Columns(), changes, b.limit)
	b.feed.Warn.ofActions(&w.Put)
	for i := range len(changes) - len(rest) {
		b.touched.addChange(&changes[i])
	}
	return rest
}

// pack moves up to limit bytes of changes into a write, and returns the others.
func pack(w *protocol.FeedWrite, columns []string, changes []Change, limit int) []Change {
	for i, bytes := 0, 0; i < len(changes); i++ {
		c := &changes[i]
		if bytes += c.size(); bytes > limit && i > 0 {
			return changes[i:]
		}
		switch r := &c.report; {
		case c.subject != nil:
			w.Subjects = append(w.Subjects, *c.subject)
		case c.removes:
			w.Remove(r.Subject, r.ReportDate, r.Type, r.DeclareDate)
		default:
			w.Put.IDs, w.Put.Reports = columns, append(w.Put.Reports, *r)
		}
	}
	return nil
}
