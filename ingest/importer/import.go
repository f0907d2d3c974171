package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Defaults and bounds of Options.
const (
	DefaultBatchRows     = 4_096
	DefaultBatchBytes    = 512 << 10
	DefaultWindowBytes   = 64 << 20 // about 400,000 reports with six values
	DefaultWindowTime    = 3 * time.Second
	DefaultInFlight      = 1
	MaxInFlight          = 1_024
	DefaultMaxIdentities = 64 << 20 // of 11 to 21 bytes
)

// Options control an import. The zero value works once Table is set.
type Options struct {
	// Table is the table of the reports: the one that the source was opened with. It must have a
	// name.
	Table protocol.Table
	// Mapping describes the indicators that the import creates. May be nil.
	Mapping *dataset.Mapping
	// Indicators take precedence over Mapping, by ID (dataset.SourceOptions.Indicators).
	Indicators map[string]protocol.Indicator
	// About is what is known of the table and of the indicators that the import creates: those of
	// them that the table lacks are created with the first write, described so and in this order.
	// nil = nothing is known.
	About *protocol.Table
	// Intent rejects what is probably a mistake. With nil, the rows are stored as they are.
	Intent *Intent
	// MayDescribe returns why the user may not write attributes of subjects. If there are any, a
	// dry run calls it at its end, and an import before each write. May be nil.
	MayDescribe func(*Described) error
	// MergesAmendments makes merge the rule of a new table, unless Table or About decides it.
	MergesAmendments bool
	// MaxErrors is how many bad rows are skipped; one more ends the import. Negative = any number.
	// Default 0.
	MaxErrors int
	// DryRun checks every row and writes nothing; the sink may be nil.
	DryRun bool
	// AfterOthers says that the command has imported other files, so that an error must not claim
	// that nothing at all was written.
	AfterOthers bool
	// Keep gets what a dry run reads, for an import that need not read it again. May be nil.
	Keep *Kept
	// Limits makes a dry run check the limits of the destination. Set it only with DryRun.
	Limits *Limits
	// Pace divides the writes; a dry run finds it (Limits.Pace).
	Pace Pace
	// Replace replaces stored reports entirely. By default a report is merged with the stored one
	// of its identity, which keeps the values of columns that the source does not have. Replace
	// also makes the topics of a subject's rows its whole list.
	Replace bool
	// Stored queries the destination of the rows, so that the summary can count what the import
	// changes (Changes). Up to InFlight goroutines call it. nil = nothing is counted.
	Stored func(ctx context.Context, q *protocol.Period, r *protocol.Result) error
	// Instants is like Stored, and finds the reports stored at the instant of a row's local
	// midnight (midnight.go). nil = such a row is always of its calendar day.
	Instants func(ctx context.Context, q *protocol.Period, r *protocol.Result) error
	// Latest lets the latest time of a day win across several files. nil = there is only one file.
	Latest *Latest
	// Survey has what all files say of a new table. nil = the source alone decides its settings.
	Survey *Survey
	// Undo is told the sizes of the undo records, which the comparison with Stored finds. May be
	// nil.
	Undo *UndoBudget
	// Forecast is like Stored, for a dry run without Stored. It is used only if the source is so
	// large that it might exceed Undo. May be nil.
	Forecast func(ctx context.Context, q *protocol.Period, r *protocol.Result) error
	// StoredAtEnd is like Stored, and lets the import reject a source that seems to end in the
	// middle of a number (ErrTruncated). May be nil.
	StoredAtEnd func(ctx context.Context, q *protocol.Period, r *protocol.Result) error
	// BatchRows is the maximum number of rows of one write; default 4,096, at most
	// protocol.MaxWriteRows.
	BatchRows int
	// BatchBytes is the approximate maximum size of one write on the wire; default 512 KiB, half of
	// what a node accepts. A single row may be larger.
	BatchBytes int
	// WindowBytes and WindowTime bound the memory of rows that are held back to be grouped by
	// subject, and how long they are held; default 64 MiB and 3 s.
	WindowBytes int
	WindowTime  time.Duration
	// Unique says that no two rows of the source have the same identity, as a dry run has found
	// (Summary.Unique). They are then not tracked again. It excludes Limits.
	Unique bool
	// InFlight is the maximum number of concurrent writes; default 1, at most 1,024. Rows of one
	// identity, and attributes of one subject, are always written in the order of the file.
	InFlight int
	// MaxIdentities bounds the number of reports that are remembered to detect repeated identities;
	// default 64 Mi. Beyond it Superseded is too low (Summary.Uncounted), and writes are no longer
	// concurrent.
	MaxIdentities int
	// CountDays fills Summary.Days.
	CountDays bool
	// Ratios are those of the table. By default they follow from its own setting alone.
	Ratios Ratios
	// OnFirstRow is called with the subject of the first row, if that is good. May be nil.
	OnFirstRow func(subject string)
	// OnBatch is called with the reports of each batch, and must not keep them. May be nil.
	OnBatch func(*protocol.Put)
	// OnReject is called for each bad row. May be nil.
	OnReject func(*dataset.RowError)
	// OnWarning is called with a warning that cannot wait for the summary. May be nil.
	OnWarning func(text string)
	// OnProgress is called about once per batch, from the goroutine of Import. May be nil.
	OnProgress func(Progress)
}

// Validate returns an error that names the first option out of its bounds.
func (o *Options) Validate() error {
	for _, v := range []struct {
		name           string
		value, maximum int
	}{
		{"BatchRows", o.BatchRows, protocol.MaxWriteRows}, {"BatchBytes", o.BatchBytes, 1 << 30},
		{"InFlight", o.InFlight, MaxInFlight}, {"MaxIdentities", o.MaxIdentities, 1 << 32},
		{"WindowBytes", o.WindowBytes, 1 << 30},
	} {
		if v.value < 0 || v.value > v.maximum {
			return fmt.Errorf("%w: %s = %d: expected 0 (the default) to %d", dataset.ErrOptions, v.name, v.value, v.maximum)
		}
	}
	if o.Table.Name == "" {
		return fmt.Errorf("%w: Table has no name", dataset.ErrOptions)
	}
	return nil
}

// withDefaults returns the options with defaults in place of zeros.
func (o Options) withDefaults() Options {
	for _, v := range []struct {
		value   *int
		standby int
	}{
		{&o.BatchRows, DefaultBatchRows}, {&o.BatchBytes, DefaultBatchBytes}, {&o.InFlight, DefaultInFlight},
		{&o.MaxIdentities, DefaultMaxIdentities}, {&o.WindowBytes, DefaultWindowBytes},
	} {
		if *v.value == 0 {
			*v.value = v.standby
		}
	}
	if o.Ratios == nil {
		o.Ratios = RatiosIn(&o.Table, nil)
	}
	o.Latest = cmp.Or(o.Latest, new(Latest))
	o.WindowTime = cmp.Or(o.WindowTime, DefaultWindowTime)
	if len(o.Pace.reports) > 0 {
		o.InFlight = 1 // a node counts the writes of one log entry together
	}
	return o
}

// Import writes all rows of a source into a sink. The summary is also valid after an error: it
// counts what was acknowledged until then, and says up to which line every good row is written
// (Prefix); later rows may be written too. An import that ended early can be repeated: the same
// rows leave the same state.
//
// Import returns ErrTooManyErrors with the last bad row, or the error of the source, the sink or
// the context.
func Import(ctx context.Context, src dataset.Source, sink Sink, o Options) (Summary, error) {
	return run(ctx, src, sink, o, (*importer).read)
}

// run runs one import, whose rows hand hands over.
func run(ctx context.Context, src dataset.Source, sink Sink, o Options, hand func(*importer) error) (Summary, error) {
	start := time.Now()
	if err := o.Validate(); err != nil {
		return Summary{}, err
	}
	im := newImporter(ctx, src, sink, o.withDefaults())
	err := hand(im)
	err = cmp.Or(err, im.releaseWindow()) // the rows before a bad one are written too
	im.inFlight.Wait()
	im.cancel()
	if err == nil && o.DryRun {
		err = o.mayDescribe(&im.attributes)
	}
	if err == nil {
		err = o.Limits.finish(ctx, &o.Table, &im.seen.reports)
	}
	if err == nil || errors.Is(err, context.Canceled) {
		if failed := im.failed(); failed != nil {
			err = failed
		}
	}
	s := im.summary()
	s.Elapsed = time.Since(start)
	if err != nil {
		return s, fmt.Errorf("%s: %w", s.broken(&o, err), err)
	}
	if o.DryRun && o.Keep != nil {
		o.Keep.finish(im, &s)
	}
	return s, nil
}

// importer is one import.
type importer struct {
	ctx    context.Context
	cancel context.CancelFunc
	src    dataset.Source
	sink   Sink
	o      Options
	sum    Summary // except for what mu guards
	seen   tracker
	ledger ledger
	judge  *judge // It is nil without Options.Intent.
	losses losses
	topics *topicRules // It is nil in the mirror of a feed.
	dates  dateSample
	hidden sightings
	hiding atomic.Bool     // a batch has Changes.Hiding
	put    int             // number of the source's created columns that the sink has
	about  *protocol.Table // of the options, until it is written

	attributes Described
	delistings delistings

	forecast forecast
	surveyed protocol.Cadence // The cadence of Options.Survey, which precedes that of dates.

	table      protocol.Table // of the options, with the settings that it has or gets
	borrowed   []string       // The indicators that the import has created for later files.
	exists     bool           // the import has created the table
	typed      bool           // it has written the default report types, or tried to
	configured protocol.Table // the settings that it has written

	current  *batch
	last     protocol.Report    // The last report of the batches before current.
	lines    []int64            // of the reports of current
	recency  []dataset.Recency  // of those reports, for collect in a market zone
	shifted  []shiftedRow       // of current
	collect  func(*batch) error // takes the batches of a dry run; may be nil
	free     chan *batch
	inFlight sync.WaitGroup

	live    bool  // the source is a pipe that may stay open
	badRow  int64 // line of the last bad row since the last flush; 0 = none
	window  window
	handed  place // of the last batch that was handed over; guarded by window.mu
	batches int   // how many were, likewise
	line    int64
	skipped skippedTypes

	mu    sync.Mutex
	acks  Summary       // Written, Superseded, Repeated, Described, Subjects, Changes of acknowledged batches; Unknown of others
	ahead map[int]place // acknowledged batches that follow an unacknowledged one
	next  int           // the first unacknowledged batch
	err   error         // the first error of the sink
}

func newImporter(ctx context.Context, src dataset.Source, sink Sink, o Options) *importer {
	im := &importer{src: src, sink: sink, o: o, about: o.About, free: make(chan *batch, o.InFlight+1), ahead: map[int]place{}}
	im.table, im.judge = o.planned(), newJudge(&o)
	if o.Survey != nil {
		im.surveyed = o.Survey.cadence(&im.table)
	}
	im.ctx, im.cancel = context.WithCancel(ctx)
	im.seen = newTracker(&o, o.Limits.identities(&o.Table))
	im.ledger.counted.limit = o.MaxIdentities
	for range o.InFlight {
		im.free <- &batch{}
	}
	im.current, im.losses = &batch{}, newLosses()
	im.topics = &topicRules{constant: o.Mapping.ConstantTopics(), replace: o.Replace, lists: map[string]map[int64][]string{}}
	return im
}

// read reads the source to its end.
func (i *importer) read() error {
	pipe, ok := i.src.(interface{ OnWait(flush func() error) bool })
	i.live = ok && pipe.OnWait(i.drain) && !i.o.DryRun
	next, stop := dataset.ReadAhead(i.src)
	defer stop()
	for {
		rec, err := next()
		if err == io.EOF {
			if err := cmp.Or(i.checkSkippedTypes(), i.checkEnd()); err != nil {
				return err
			}
			if err := i.addDelistings(); err != nil {
				return err
			}
			return i.flushRead()
		}
		if err == nil && i.judge != nil {
			err = i.judgeRow(rec)
		}
		if err == nil {
			err = i.add(rec)
		} else if row, ok := errors.AsType[*dataset.RowError](err); ok {
			err = i.reject(row)
		}
		if err != nil {
			return err
		}
	}
}

// add adds a good row to the current batch.
func (i *importer) add(rec *dataset.Record) error {
	if i.sum.Rows++; i.sum.Rows == 1 && i.o.OnFirstRow != nil {
		i.o.OnFirstRow(rec.Report.Subject)
	}
	i.line = rec.Line
	i.sum.Guesses.Add(rec.Guesses)
	if rec.Delisted.Given {
		i.delistings.note(rec)
	}
	if rec.Empty {
		i.sum.Empty++
		if rec.Attributes.Set == 0 {
			i.sum.Skipped++
			return nil
		}
	}
	b := i.current
	if changed, again := i.seen.attributes(&rec.Attributes); changed {
		b.ordered = b.ordered || again
		b.addSubject(&rec.Attributes)
		u := &b.subjects.Subjects[len(b.subjects.Subjects)-1]
		own := updateBytes(u)
		i.topics.apply(u)
		b.bytes += updateBytes(u) - own
		i.losses.describe(u)
		i.attributes.add(u)
	}
	if rec.Currencies != nil {
		if err := i.addCurrencies(rec); err != nil {
			return err
		}
	}
	if rec.Dropped != "" {
		i.losses.tags.dropped[strings.Clone(rec.Report.Subject)] = rec.Dropped
	}
	switch {
	case rec.NoReport:
		i.attributes.Undated = i.attributes.Undated || !rec.Empty
		i.addDescribed(rec.Report.Subject)
	case !i.holdsBack(rec):
		i.attributes.HasReports = true
		i.addReport(rec)
	}
	if b.full(&i.o) || i.judge.heldBack() >= i.o.BatchRows {
		return i.flushRead()
	}
	return nil
}

// addDescribed counts a row that only describes its subject.
func (i *importer) addDescribed(subject string) {
	i.current.described++
	if i.seen.subject(subject) {
		i.current.fresh++
	}
}

// addReport adds the report of a row to the current batch, unless its day has had a later time.
func (i *importer) addReport(rec *dataset.Record) {
	if i.table.MarketZone != "" && i.outdated(rec) {
		return
	}
	b := i.current
	var flags rowFlags
	if i.seen.subject(rec.Report.Subject) {
		flags |= rowFresh
	}
	if rec.Timing.Recency != 0 {
		flags |= rowTimed
	}
	if rec.Timing.Moved {
		flags |= rowMoved
	}
	i.suspect(rec)
	if rec.Shift != (dataset.Shift{}) && i.o.Instants != nil {
		i.shifted = append(i.shifted, shiftedRow{len(b.put.Reports), rec.Shift})
	}
	b.addReport(&rec.Report, i.seen.last.text, flags)
	i.lines = append(i.lines, rec.Line)
	if i.collect != nil && i.table.MarketZone != "" {
		i.recency = append(i.recency, rec.Timing.Recency)
	}
}

// reject counts a bad row.
func (i *importer) reject(row *dataset.RowError) error {
	i.sum.Rows++
	i.line = row.Line
	if row.Skip {
		i.skipped.add(row)
		i.sum.Skipped++
		return nil
	}
	i.sum.Rejected++
	i.badRow = row.Line
	if i.o.OnReject != nil {
		i.o.OnReject(row)
	}
	if i.o.MaxErrors >= 0 && i.sum.Rejected > i.o.MaxErrors {
		return fmt.Errorf("%w: %d, and at most %d may be skipped (-max-errors); the last is %s:%d", ErrTooManyErrors, i.sum.Rejected,
			i.o.MaxErrors, row.File, row.Line)
	}
	return nil
}

// keep returns which parts of stored reports a write keeps.
func (i *importer) keep() protocol.Keep {
	if i.o.Replace {
		return 0
	}
	return i.src.Keep()
}

func (i *importer) failed() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.err
}

func (i *importer) progress() {
	if i.o.OnProgress != nil {
		p := Progress{Rows: i.sum.Rows, Rejected: i.sum.Rejected, Superseded: i.seen.superseded}
		p.Done, p.Total = i.src.Progress()
		i.o.OnProgress(p)
	}
}

// summary returns the summary. The caller must have waited for all writes.
func (i *importer) summary() Summary {
	s := i.sum
	s.Written, s.Superseded, s.Repeated, s.Described = i.acks.Written, i.acks.Superseded, i.acks.Repeated, i.acks.Described
	s.Subjects, s.Changes, s.Prefix, s.Unknown = i.acks.Subjects, i.acks.Changes, i.acks.Prefix, i.acks.Unknown
	s.Superseded += s.MarketDays.Dropped
	s.Uncounted = s.Uncounted || i.seen.reports.full()
	s.Hiding = cmp.Or(s.Hiding, s.Changes.Hiding)
	if i.exists {
		s.Table = &i.configured
	}
	s.Losses = append(s.Losses, i.losses.remaining(i.src.Columns())...)
	s.Created = slices.Concat(i.src.Created()[:i.put], i.borrowed)
	return s
}
