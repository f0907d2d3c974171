package pipeline

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A feed that follows every change can still lack reports: a retention has dropped them and was
// then lengthened, or the source or the table has lost its rows by mistake.

// rowCheckSubjects is the maximum page size of a search for a table's rows.
const rowCheckSubjects = 1000

// completeness notices such losses within about a heartbeat.
type completeness struct {
	reviewed time.Time

	counted        bool  // the session has looked for rows
	found          bool  // some, at its last look
	puts, removals int64 // of the feed at that time

	subjectRows rowEvidence
}

// rowEvidence is what a feed of subjects knows about the rows of its source. The cluster cannot
// tell: subjects outlive their rows, and other writers give them attributes too.
type rowEvidence int

const (
	rowsUnknown rowEvidence = iota
	rowsExist
	rowsAsNoted // in the cursor
)

// review compares the table with what the cursor knows of it.
func (c *completeness) review(ctx context.Context, s *Session) error {
	f := s.Feed
	if time.Since(c.reviewed) < f.Heartbeat/2 {
		return nil
	}
	c.reviewed = time.Now()
	if s.Table() == "" {
		return c.reviewSubjects(ctx, s)
	}
	catalog, err := f.Record.Catalog(ctx)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(catalog.Tables, func(t *protocol.Table) bool { return t.Name == s.Table() })
	if at < 0 { // the first row creates it
		return nil
	}
	f.Mapper.noteRetention(catalog.Tables[at])
	next := s.Cursor
	if next.Keep = catalog.Tables[at].Keep; keepsMore(next.Keep, s.Cursor.Keep) {
		return s.RequireCopy(ctx, fmt.Errorf("%w: the retention of the table has become longer", fault.ErrRestart))
	}
	puts, removals := f.Record.Status.ReportChanges()
	if !c.counted || next.Filled || removals != c.removals || puts != c.puts {
		filled, err := f.hasRows(ctx, s.Table())
		if err != nil {
			return err
		}
		deleted := next.Filled && c.found && !filled && removals == c.removals
		c.counted, c.found, c.puts, c.removals = true, filled, puts, removals
		if deleted {
			return s.RequireCopy(ctx, fmt.Errorf("%w: another writer has emptied the table", fault.ErrRestart))
		}
		s.noteRows(&next, filled)
	}
	if next.Keep == s.Cursor.Keep && next.Filled == s.Cursor.Filled {
		return nil
	}
	return s.Advance(ctx, &protocol.FeedWrite{}, next)
}

// noteChanges follows the net changes of a feed of subjects. Only a final removal leaves a doubt.
func (c *completeness) noteChanges(changes []Change) {
	if n := len(changes); n > 0 && changes[n-1].removes {
		c.subjectRows = rowsUnknown
	} else if n > 0 {
		c.subjectRows = rowsExist
	}
}

// reviewSubjects is review for a feed of subjects. A polled feed finds removals by a copy, so only
// a replicated feed has to ask its source.
func (c *completeness) reviewSubjects(ctx context.Context, s *Session) (err error) {
	f, filled := s.Feed, c.subjectRows == rowsExist
	if c.subjectRows == rowsAsNoted || !f.needsSubjectRows() || !filled && f.Poll > 0 {
		return nil
	}
	if !filled {
		if filled, err = f.sourceHasRows(ctx); err != nil { // as behind a lock; the stream must go on
			f.Log.Warn("cannot tell yet whether the source still has rows", "error", err)
			return nil
		}
	}
	if next := s.Cursor; filled != next.Filled {
		s.noteRows(&next, filled)
		if err := s.Advance(ctx, &protocol.FeedWrite{}, next); err != nil {
			return err
		}
	}
	c.subjectRows = rowsAsNoted
	return nil
}

// needsSubjectRows reports whether an empty source of subjects is a loss. A list of members may
// well have none.
func (f *Feed) needsSubjectRows() bool { return !f.Members }

func (f *Feed) sourceHasRows(ctx context.Context) (found bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	rows, err := f.startQuery(ctx, source.Query{AnyRow: true})
	if err != nil {
		return false, err
	}
	defer rows.Close()
	var row dataset.Row
	for err = rows.NextRow(&row); err == nil; err = rows.NextRow(&row) {
		found = true
	}
	if err != io.EOF {
		return false, err
	}
	return found, nil
}

// keepsMore reports whether a retention may keep reports that an earlier retention has dropped.
func keepsMore(keep, earlier string) bool {
	a, invalid := protocol.ParseRetention(keep)
	b, invalidEarlier := protocol.ParseRetention(earlier)
	now := time.Now().Unix()
	return keep != earlier && (invalid != nil || invalidEarlier != nil || a.Cutoff(now) < b.Cutoff(now))
}

// hasRows reports whether a table has a report that is not provisional.
func (f *Feed) hasRows(ctx context.Context, table string) (bool, error) {
	for q := (protocol.ListSubjects{Table: table, MinReports: 1, Limit: 1}); ; q.Limit = rowCheckSubjects {
		var list protocol.SubjectList
		if err := f.Record.Subjects(ctx, &q, &list); err != nil || len(list.Subjects) == 0 {
			return false, err
		}
		if f.Stage == nil {
			return true, nil
		}
		var keys []string
		for _, s := range list.Subjects {
			keys = append(keys, strings.Clone(s.Key))
		}
		if found, err := f.Stage.HasFinal(ctx, table, keys); found || err != nil {
			return found, err
		}
		q.After = keys[len(keys)-1]
	}
}

// noteRows notes in a cursor whether the table has rows.
func (s *Session) noteRows(c *record.Cursor, filled bool) {
	switch {
	case filled:
		c.Emptied = 0
	case c.Filled:
		c.Emptied = time.Now().Unix()
		s.Feed.Log.Warn(s.Feed.emptiedText())
	}
	c.Filled = filled
}

// noteCopied is noteRows after a copy.
func (s *Session) noteCopied(c *record.Cursor, r *Reader, sum *importer.MirrorSummary) {
	filled := sum.Changes.New+sum.Changes.Changed+sum.Changes.Same > 0
	switch {
	case !r.HasReports() && s.Feed.needsSubjectRows(): // even a poll mirrors all rows
		filled, s.completeness.subjectRows = sum.Rows > 0, rowsAsNoted
	case !r.HasReports():
		c.Filled, c.Emptied = false, 0
		return
	case r.partial:
		return
	default:
		c.Keep = r.table.Keep
	}
	c.Filled = c.Filled || sum.Removed+sum.SubjectsCleared > 0
	if s.Feed.Holds.acceptsLoss() {
		c.Filled, c.Emptied = false, 0
	}
	s.noteRows(c, filled)
}

func (f *Feed) emptiedText() string {
	return "the table was emptied; load the rows at the source again, or accept that with kamaitachi feed resume " + shellword.Quote(f.Name) + " -yes"
}

// awaitRows returns the error of a copy that would remove most of the table. It has no hold, so the
// feed keeps trying that copy.
func (s *Session) awaitRows(ctx context.Context, sum *importer.MirrorSummary) error {
	s.Feed.Holds.started.Store(true)
	what, off := "reports", "wait-for-rows = false"
	if s.Feed.Source == "" {
		off = "-wait-for-rows=false and -yes"
	}
	if sum.OfAttributes {
		what = "subjects"
	}
	return s.RequireCopy(ctx, fmt.Errorf("the source lacks %d of the %d stored %s, which is more than half, so nothing was written; "+
		"the feed continues when the rows are back; if they are gone for good, run kamaitachi feed resume %s -yes; "+
		"if that is normal for this source, set %s",
		sum.Lost(), sum.Stored, what, shellword.Quote(s.Feed.Name), off))
}
