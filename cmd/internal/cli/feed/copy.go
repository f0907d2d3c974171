package feed

import (
	"context"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// copyInFlight is the number of concurrent writes of a copy, as for an import.
const copyInFlight = 8

// writeBytes returns the size at which changes are divided into several writes.
func (f *Feeder) writeBytes() int {
	limit := importer.DefaultBatchBytes
	for _, n := range f.o.Client.Nodes() {
		if n.MaxRequest > 0 {
			limit = min(limit, n.MaxRequest/2)
		}
	}
	return limit
}

// mirror makes the table equal to the rows of a reader. Without a sink it only compares.
func (f *Feeder) mirror(ctx context.Context, r *reader, sink importer.MirrorSink, maxErrors int, yes bool) (*importer.MirrorSummary, error) {
	var last *dataset.RowError
	o := importer.Options{Table: r.table, MaxErrors: maxErrors, DryRun: sink == nil, InFlight: copyInFlight, BatchBytes: f.writeBytes(),
		OnReject: func(bad *dataset.RowError) {
			last = bad
			f.logRejected(bad)
		},
		Stored: f.reports}
	if m := f.o.Mapping; m != nil {
		o.Kinds, o.PerShare, o.Shares = m.Kinds(), m.PerShare(), m.Shares()
	}
	m := importer.MirrorOptions{Yes: yes, Subjects: f.subjects}
	if !r.HasReports() {
		m.Attributes = new(r.attributes())
	}
	sum, err := importer.Mirror(ctx, r.source(ctx), sink, o, m)
	if errors.Is(err, importer.ErrTooManyErrors) && last != nil {
		err = badRowError(last)
	}
	return &sum, err
}

// copy mirrors the rows that open reads, and then stores the cursor that finish completes. why is
// the reason that the cursor is not valid; "" for a periodic comparison.
func (s *session) copy(ctx context.Context, why string, open func() (*reader, error), finish func(*cursor)) error {
	began := time.Now()
	if err := s.copySubjects(ctx, open); err != nil {
		return err
	}
	r, err := open()
	if err != nil {
		return err
	}
	defer r.close()
	sum, err := s.mirror(ctx, r, s, s.o.MaxErrors, s.MayRemoveMost())
	if err != nil {
		return err
	}
	if why != "" || sum.Differences() > 0 {
		s.o.Log.Info("the table equals the source", "rows", sum.Rows, "new", sum.Changes.New, "changed", sum.Changes.Changed,
			"removed", sum.Removed, "subjects", sum.SubjectsChanged+sum.SubjectsCleared, "rejected", sum.Rejected,
			"took", time.Since(began).Round(time.Millisecond))
	}
	if why != "" && s.o.OnCopy != nil {
		if err := s.o.OnCopy(ctx, &r.table, sum); err != nil {
			return err
		}
	}
	next := s.cursor
	next.Compared, next.Trusted, s.bad = time.Now().UnixMilli(), s.o.configured(), r.bad
	if next.Undated = 0; s.o.DatedBy != "" {
		next.Undated = s.firstDay()
	}
	s.note(&next, r.plan)
	finish(&next)
	if err := s.advance(ctx, &protocol.FeedWrite{}, next); err != nil {
		return err
	}
	s.status.copies.Add(1)
	return nil
}

// staleness returns why the cursor does not fit a plan with this fingerprint; "" if it does.
func (s *session) staleness(p *plan, setup string) string {
	switch {
	case s.cursor.Setup == "":
		return "the feed has no complete copy"
	case s.cursor.Setup != setup:
		return "the source, its columns or the mapping have changed"
	case len(p.Created()) > 0:
		return "the table lacks indicators"
	}
	return ""
}
