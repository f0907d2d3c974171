package pipeline

import (
	"context"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Session is a feed from the check of its source until an error of its whole group. A feed that
// fails alone makes several attempts within one session.
type Session struct {
	*record.Writer // nil until Claim
	Feed           *Feed
	Plan           *Plan // of the first check; nil = that has failed
	Err            error // why the feed cannot start with the others

	// Merger is set by the feed's Stage for each attempt; nil = the feed has no stage.
	Merger Merger
	// Delay says why polls are late; "" = they are not.
	Delay string
	// SourceDelay says why the source itself is late; "" = it is not.
	SourceDelay string

	completeness completeness
}

// Claim takes over the feed for the destination of a plan. Without a plan, the session only
// reports why the source cannot be read.
func (s *Session) Claim(ctx context.Context, p *Plan) error {
	f := s.Feed
	first := !f.Record.Claimed()
	table, err := f.tableOfClaim(ctx, p)
	if err != nil {
		return err
	}
	if f.Stage != nil {
		f.Record.QuoteTime, f.Record.QuoteHours = f.Stage.Marker(), f.QuoteHours.Stored()
	}
	f.Record.Archive = f.Archive
	w, err := f.Record.Claim(ctx, table)
	if err != nil {
		return err
	}
	if first {
		f.bad = badRows{unknown: w.Cursor.SkippedRows()}
		f.repeats = repeats{inherited: w.Cursor.Repeated, outdated: w.Cursor.Watched}
	}
	f.attachHider(w)
	s.Writer = w
	return nil
}

// Claimed reports whether the session may write.
func (s *Session) Claimed() bool { return s.Writer != nil }

func (f *Feed) tableOfClaim(ctx context.Context, p *Plan) (string, error) {
	switch {
	case p == nil:
		stored, err := f.Record.Load(ctx)
		if err != nil || stored.Name == "" {
			return f.LikelyTable, err
		}
		return stored.Table, nil
	case f.Policy.FailsAlone && f.Record.Known().Compared == 0:
		return p.Destination(), f.Record.DropPlaceholder(ctx, p.Destination())
	}
	return p.Destination(), nil
}

// Advance is Writer.Advance with the count of the rows that degrade the feed. It names them in the
// feed's last error, which only readers of the table see.
func (s *Session) Advance(ctx context.Context, w *protocol.FeedWrite, next record.Cursor) error {
	var reasons []string
	next.Lost = nil // The feed runs, so no column is missing.
	next.Skipped = s.Feed.bad.count()
	if rows := s.Feed.bad.summary(); rows != "" {
		reasons = append(reasons, rows)
	}
	next.Repeated, next.Watched = s.Feed.repeats.surplus(), s.Feed.repeats.watched()
	next.Skipped += next.Repeated
	if rows := s.Feed.repeats.summary(); rows != "" {
		reasons = append(reasons, rows)
	}
	if next.Emptied != 0 {
		next.Skipped++
		reasons = append(reasons, s.Feed.emptiedText())
	}
	for _, delay := range []string{s.SourceDelay, s.Delay} {
		if delay != "" {
			reasons = append(reasons, delay)
		}
	}
	if stage := s.Feed.Stage; stage != nil {
		if count, reason := stage.Skipped(); count > 0 {
			next.Skipped += count
			reasons = append(reasons, reason)
		}
	}
	return s.Explain(ctx, w, next, strings.Join(reasons, "; "))
}

// Review is ReviewTable for a feed that has begun to follow its source.
func (s *Session) Review(ctx context.Context) error {
	s.Feed.Holds.started.Store(true)
	return s.ReviewTable(ctx)
}

// ReviewTable requires a copy if the retention of the table has become longer, or another writer
// has emptied it. It stores whether the source has emptied it.
func (s *Session) ReviewTable(ctx context.Context) error { return s.completeness.review(ctx, s) }

// FinishRenames completes the renames that a crash has interrupted.
func (s *Session) FinishRenames(ctx context.Context) error {
	if s.Feed.ID == "" {
		return nil
	}
	if err := s.storeProfile(ctx); err != nil {
		return s.Feed.Named(err)
	}
	return s.Feed.Named(s.Feed.Keys.directory.Settle(ctx, s, nil))
}

// UpdateSubjects implements subjects.Writer, with as many writes as the updates need.
func (s *Session) UpdateSubjects(ctx context.Context, updates []protocol.SubjectUpdate) error {
	changes := make([]Change, len(updates))
	for i := range updates {
		changes[i].subject = &updates[i]
	}
	return s.WriteChanges(ctx, nil, changes)
}

// WriteChanges stores changes as they are, and keeps the cursor. It is safe for concurrent use.
func (s *Session) WriteChanges(ctx context.Context, columns []string, changes []Change) error {
	for len(changes) > 0 {
		var w protocol.FeedWrite
		changes = pack(&w, columns, changes, s.Feed.Record.WriteBytes())
		if err := s.Write(ctx, &w); err != nil {
			return err
		}
	}
	return nil
}
