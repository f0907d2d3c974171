package pipeline

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/hiding"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// How copies, batches and comparisons use a hiding.Hider.

// attachHider prepares a new session of a feed that hides subjects, or refers to such a feed.
func (f *Feed) attachHider(w *record.Writer) {
	if f.hider != nil {
		f.hider.Resume()
	} else if f.Keys.Referenced != nil && f.Keys.Referenced.hider != nil {
		w.Intercept = f.Keys.Referenced.hider.Send
	}
}

// rowID returns the ID in a row of subjects, even if the rest of the row is bad.
func (p *Plan) rowID(row *dataset.Row) (id string, ok bool) {
	var rec dataset.Record
	err := p.identify(row, &rec)
	return strings.Clone(rec.Report.Subject), err == nil
}

// noteIDs makes the reader of a feed that hides subjects add the IDs of its rows to a set.
func (r *Reader) noteIDs(returned map[string]bool) {
	if r.feed.hider == nil {
		return
	}
	next := r.OnRow
	r.OnRow = func(row *dataset.Row) error {
		if id, ok := r.rowID(row); ok {
			returned[id] = true
		}
		if next == nil {
			return nil
		}
		return next(row)
	}
}

// badRowID returns the ID in a bad row, if the feed hides subjects.
func (b *Batch) badRowID(row *dataset.Row) (id string, ok bool) {
	if b.feed.hider == nil {
		return "", false
	}
	return b.plan.rowID(row)
}

// keepVisible notes that the ID of a bad row is not missing. Its subject loses only its attributes.
func (b *Batch) keepVisible(row *dataset.Row, version uint64) {
	if id, ok := b.badRowID(row); ok {
		c := Change{subject: new(b.mapped), removes: true, badRow: true, origin: b.attributes.originOf(row)}
		c.subject.Key, c.subject.Effective = id, protocol.Instant{}
		b.open.put(c, version)
	}
}

// withHiding runs settle, which gives subjects their keys, and hides or shows subjects around it.
// Without hide-missing, a copy shows the subjects that the feed has hidden before.
func (s *Session) withHiding(ctx context.Context, rows hiding.Rows, settle func() error) error {
	f := s.Feed
	if f.hider == nil {
		if err := settle(); err != nil || !rows.Whole {
			return err
		}
		return f.Keys.Use(ctx, func() error {
			updates, err := hiding.Release(ctx, f.Record.Subjects, f.Name)
			if err != nil {
				return err
			}
			return s.UpdateSubjects(ctx, updates)
		})
	}
	// -yes counts only for the first copy of the process, since it may stay in a systemd unit.
	hideMost := rows.Whole && (s.Cursor.Approved || f.Yes && !f.yesSpent)
	err := f.hider.Apply(ctx, s.UpdateSubjects, rows, hideMost, settle)
	if errors.Is(err, hiding.ErrMost) {
		f.yesSpent, s.Cursor.HidesMost = true, true
		return s.RequireCopy(ctx, fmt.Errorf("%w; the feed continues when the rows are back; if they are gone for good, run "+
			"kamaitachi feed resume %s -yes", err, shellword.Quote(f.Name)))
	}
	f.yesSpent = f.yesSpent || err == nil
	return err
}

// verifyHiding adds the subjects that are wrongly hidden or visible to a comparison.
func (f *Feed) verifyHiding(ctx context.Context, returned map[string]bool, sum *importer.MirrorSummary) error {
	if f.hider == nil {
		return nil
	}
	p, err := f.hider.Plan(ctx, hiding.Rows{Returned: returned, Whole: true})
	if err != nil {
		return err
	}
	add := func(kind string, updates []protocol.SubjectUpdate) {
		const maxExamples = 10
		sum.SubjectsChanged += len(updates)
		for i := range min(len(updates), maxExamples) {
			sum.Examples = append(sum.Examples, kind+": "+updates[i].Key)
		}
	}
	add("missing, but not hidden", p.Hide)
	add("hidden, but in the source", p.Show)
	if err := p.Check(); err != nil && !f.Yes && !f.Record.Known().Approved {
		return fmt.Errorf("%w; -yes allows it", err)
	}
	return nil
}
