package pipeline

import (
	"context"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// copyInFlight is the number of concurrent writes of a copy, as for an import.
const copyInFlight = 8

// mirror makes the table equal to the rows of a reader. Without a sink it only compares. yes and
// approve are those of importer.MirrorOptions.
func (f *Feed) mirror(ctx context.Context, r *Reader, sink importer.MirrorSink, maxErrors int, yes bool,
	approve func(*importer.MirrorSummary) error) (*importer.MirrorSummary, error) {
	var last *dataset.RowError
	rejected := 0
	o := importer.Options{Table: r.table, MaxErrors: maxErrors, DryRun: sink == nil, InFlight: copyInFlight, BatchBytes: f.Record.WriteBytes(),
		OnReject: func(bad *dataset.RowError) {
			last = bad
			rejected++
			f.Rejects.Log(bad)
		},
		Stored: f.Record.Reports, OnBatch: f.OnBatch, Mapping: f.Mapping}
	m := importer.MirrorOptions{Yes: yes, MovesOn: f.WaitForRows, Subjects: f.Record.Subjects, Parts: r.IsLong(),
		Withhold: r.withholder(), Blank: r.blank, LimitsLead: true}
	if approve != nil {
		m.Approve = func(sum *importer.MirrorSummary) error {
			r.addEnded(sum)
			return approve(sum)
		}
	}
	r.restrict(&m)
	m.OnExcess = func(e importer.Excess) error {
		f.Rejects.noteExcess(&r.bad, e)
		rejected++
		if maxErrors >= 0 && rejected > maxErrors {
			return f.Holds.badRowError(e)
		}
		return nil
	}
	m.OnRepeat, m.Agree, r.repeats.moves = r.repeatReport, r.agree, f.Keys.Moves()
	run := importer.Mirror
	if !r.HasReports() {
		run = (&attributeCopy{reader: r}).mirror
	}
	if f.Stage != nil {
		newest, err := f.Stage.Newest(ctx, r.Plan)
		if err != nil {
			return nil, err
		}
		m.Provisional, m.Newest = f.Stage.Marker(), protocol.Instant{Given: newest > protocol.MinTime, Seconds: newest}
	}
	sum, err := run(ctx, r.source(ctx), sink, o, m)
	sum.Rows -= r.salvages
	r.addEnded(&sum)
	sum.Repeats, sum.FirstSuperseded = r.repeats.describe(maxLoggedRows), ""
	r.contested = r.ordered && r.repeats.rows > 0
	if errors.Is(err, importer.ErrTooManyErrors) && last != nil {
		err = f.Holds.badRowError(last)
	} else if errors.Is(err, importer.ErrMassRemoval) {
		err = f.Holds.massRemovalError(err)
	}
	if errors.Is(err, importer.ErrCadence) {
		err = fault.Stop(err)
	}
	return &sum, err
}

// BeginCopy stores that the table has no valid position. p is a plan of Inspect.
func (s *Session) BeginCopy(ctx context.Context, p *Plan) error {
	s.Cursor.Footprint = string(s.Feed.Mapper.footprintOf(p))
	return s.RequireCopy(ctx, nil)
}

// Copy mirrors the rows that open reads, and then stores the cursor that finish completes. why is
// the reason that the cursor is not valid; "" for a periodic comparison.
func (s *Session) Copy(ctx context.Context, why string, open func() (*Reader, error), finish func(*record.Cursor)) error {
	began := time.Now()
	if err := s.copySubjects(ctx, open); err != nil {
		return err
	}
	r, sum, err := s.mirrorOnce(ctx, open)
	for errors.Is(err, errRenamed) {
		s.Feed.Log.Info("comparing the table again", "reason", errRenamed)
		r, sum, err = s.mirrorOnce(ctx, open)
	}
	// After a mirror of some subjects, the caller counts exactly by a copy of all.
	if s.Feed.WaitForRows && errors.Is(err, importer.ErrMassRemoval) && (r.scope == nil || !r.partial) {
		return s.awaitRows(ctx, sum)
	}
	if err != nil {
		return err
	}
	if why != "" || sum.Differences() > 0 {
		s.Feed.Log.Info("the table equals the source", "rows", sum.Rows, "new", sum.Changes.New, "changed", sum.Changes.Changed,
			"removed", sum.Removed, "subjects", sum.SubjectsChanged+sum.SubjectsCleared, "rejected", sum.Rejected,
			"took", time.Since(began).Round(time.Millisecond))
	}
	if why != "" && s.Feed.OnCopy != nil {
		if err := s.Feed.OnCopy(ctx, s.Writer, &r.table, sum); err != nil {
			return err
		}
	}
	s.Feed.warnAfterCopy(&sum.Summary, why != "")
	next := s.Cursor
	next.Trusted, s.Feed.bad = s.Feed.Policy.TrustsSource, r.bad
	if !r.partial {
		next.Compared = time.Now().UnixMilli()
	}
	if next.Undated = 0; s.Feed.DatedBy != "" {
		next.Undated = s.Feed.stored.firstDay(r.Plan)
	}
	s.noteCopied(&next, r, sum)
	s.Feed.Holds.started.Store(true)
	next.Begun, next.Approved, next.HidesMost = false, false, false
	next.Claims = !r.HasReports()
	s.Feed.adoptRepeats(r)
	s.Feed.Mapper.note(&next, r.Plan)
	if s.Feed.References != "" {
		next.IDs = s.Feed.Keys.directory.Equality()
	}
	finish(&next)
	if err := s.Advance(ctx, &protocol.FeedWrite{}, next); err != nil || r.partial {
		return err
	}
	s.Feed.Record.Status.CountCopy()
	return nil
}

// Staleness returns why the cursor does not fit a plan with this fingerprint; "" if it does.
func (s *Session) Staleness(p *Plan, setup string) string {
	switch {
	case s.Cursor.Setup == "":
		return "the feed has no complete copy, or was resumed"
	case s.Cursor.Setup != setup:
		return "the source, its columns or the mapping have changed"
	case !p.HasReports() && !s.Cursor.Claims:
		return "the feed has not recorded which attributes it has given"
	case len(p.Created()) > 0:
		return "the table lacks indicators"
	case s.Feed.References != "" && s.Feed.Keys.directory.Misfiled() && s.Cursor.IDs != s.Feed.Keys.directory.Equality():
		return "rows are stored under another spelling of their ID"
	}
	return ""
}
