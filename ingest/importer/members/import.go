package members

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrAmbiguous means that a list can be read in several ways, and the options do not decide.
var ErrAmbiguous = errors.New("the file is ambiguous")

// Options control an import.
type Options struct {
	// Subjects and Put read and write the destination.
	Subjects importer.Lister
	Put      func(context.Context, *protocol.PutSubjects) error
	// MaxRequest is the maximum size of the updates of one write, in bytes; 0 = any.
	MaxRequest int

	DryRun bool
	// Mirror makes each topic or tag equal to the list, from the earliest day of its rows on.
	Mirror bool
	// Replace keeps no stored day of the list's memberships, nor with Mirror of any other member.
	Replace bool
	// Yes allows a mirror to end more than half of the memberships, removals although a rejected
	// row has no subject, and new tags beside stored ones of their kind.
	Yes bool
}

// After a conflict with another writer the import starts again, with a growing pause.
const (
	maxAttempts   = 20
	conflictPause = 10 * time.Millisecond
)

// Import applies a list. It checks the limits of all subjects before it writes. The summary
// describes the subjects as they were first read.
func Import(ctx context.Context, l *List, o Options) (Summary, error) {
	p, err := newPlan(ctx, l, &o)
	if err != nil {
		return Summary{}, fmt.Errorf("nothing was written: %w", err)
	}
	sum := p.sum
	if err := p.check(); err != nil {
		return sum, fmt.Errorf("nothing was written: %w", err)
	}
	if o.DryRun {
		return sum, nil
	}
	if sum.NeedsYes() && !o.Yes {
		return sum, fmt.Errorf("%w: the file lacks %d of the %d members of its topics and tags; nothing was written; if that is right, add -yes",
			importer.ErrMassRemoval, sum.Removed.N, sum.Mirrored)
	}
	written := 0
	for attempt := 1; len(p.writes) > 0; {
		w := &p.writes[0]
		err := o.Put(ctx, &protocol.PutSubjects{Subjects: w.updates, Expected: w.expected})
		conflict := errors.Is(err, protocol.ErrCursorMismatch)
		switch {
		case err == nil:
			written += w.subjects
			p.writes = p.writes[1:]
		case w.continues || w.subjects == 0 && !conflict:
			return sum, fmt.Errorf("the import stopped after %d subjects, and %q may be changed in part; undo it before you repeat it: %w",
				written, w.updates[0].Key, err)
		case conflict && attempt < maxAttempts:
			if err = pause.For(ctx, time.Duration(attempt)*conflictPause); err == nil {
				p, err = newPlan(ctx, l, &o) // the subjects that are done need no further write
			}
			if err == nil {
				err = p.check()
			}
			attempt++
		}
		if err != nil {
			return sum, fmt.Errorf("the import stopped after %d subjects, and is safe to repeat: %w", written, err)
		}
	}
	return sum, nil
}

// check rejects a plan that rests on a guess about what the list means.
func (p *plan) check() error {
	switch s := &p.sum; {
	case s.Former.N > 0:
		return fmt.Errorf("%w: %d memberships have ended, such as %s, and their rows have no day; give the day on which they begin "+
			"again (-member-from =DATE), or erase the stored dates with -replace", ErrAmbiguous, s.Former.N, s.Former.First)
	case s.Leaving.N > 0:
		return fmt.Errorf("%w: the file lacks %d members that have stored dates, such as %s; give the day on which they leave "+
			"(-member-as-of =DATE), or remove them on every date with -replace", ErrAmbiguous, s.Leaving.N, s.Leaving.First)
	case p.o.Yes:
		return nil
	case s.Beside.N > 0:
		return fmt.Errorf("%w: %d stored tags would stay beside a new one of their kind, such as %s; to replace a tag, add a row that "+
			"ends it in the column to, or import without -members; to keep both, list both or add -yes",
			ErrAmbiguous, s.Beside.N, s.Beside.First)
	case p.list.unidentified > 0 && (p.o.Mirror || p.o.Replace) && s.Removed.N+s.Shortened.N > 0:
		return fmt.Errorf("%w: %d rejected rows have no readable subject, so they may have some of the %d memberships that would be "+
			"removed or shortened; correct the rows, or add -yes", ErrAmbiguous, p.list.unidentified, s.Removed.N+s.Shortened.N)
	}
	return nil
}
