package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A feed runs beside the feed of the subjects that it references, which may rename them at any
// time.

// subjectsWait is how long a copy or poll of subjects delays the feeds that reference them.
const subjectsWait = 5 * time.Second

var errRenamed = errors.New("a subject was renamed during the copy")

// Link gives the feeds of a process their common directories. Each feed must come after the feed
// that it references.
func Link(feeds []*Feed) {
	byName := map[string]*Feed{}
	var first *Feed
	for _, f := range feeds {
		if f.directory == nil {
			continue
		}
		byName[f.Name] = f
		if other := byName[f.References]; other != nil {
			f.referenced, f.directory = other, other.directory
			other.SetBusy(true) // its group may start later
		}
		first = cmp.Or(first, f)
		f.directory.Join(first.directory, f.Record.RevokeAbandoned)
	}
}

// SharesSubjects reports whether two feeds use one directory.
func (f *Feed) SharesSubjects(other *Feed) bool {
	return f.directory != nil && f.directory == other.directory
}

// ExpireSubjects makes the feed read its directory again, as another feeder may have changed it.
func (f *Feed) ExpireSubjects() {
	if f.directory != nil {
		f.directory.Expire()
	}
}

// Wanted receives when rows have referred to IDs that this feed has not returned. It is nil for a
// feed without an ID column.
func (f *Feed) Wanted() <-chan struct{} {
	if f.ID == "" {
		return nil
	}
	return f.directory.Unknown()
}

// SetBusy notes whether the feed is about to read, or is reading, its source by a query.
func (f *Feed) SetBusy(busy bool) {
	if busy {
		f.busySince.Store(new(time.Now()))
	} else {
		f.busySince.Store(nil)
	}
}

// AwaitSubjects lets the referenced feed go first, so that new IDs are known. Before that feed has
// its first copy, no ID is known, and a copy would remove the reports of every subject.
func (f *Feed) AwaitSubjects(ctx context.Context) error {
	for other := f.referenced; other != nil; {
		copied, failing, since := other.Record.Known().Compared != 0, other.Record.Status.Failing(), other.busySince.Load()
		switch {
		case copied && (failing || since == nil || time.Since(*since) > subjectsWait):
			return nil
		case !copied && other.Blocker() != nil:
			return fault.Stopf("waiting for the first copy of the feed %s, which needs an operator", other.Name)
		case !copied && failing && since == nil:
			return fmt.Errorf("waiting for the first copy of the feed %s, which has failed", other.Name)
		}
		if err := pause.For(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// withKeys runs a function during which no other feed renames this feed's subjects.
func (f *Feed) withKeys(ctx context.Context, use func() error) error {
	if f.directory == nil {
		return use()
	}
	return f.directory.Use(ctx, use)
}

// keyMoves loads the directory if necessary, and returns its Moves.
func (f *Feed) keyMoves(ctx context.Context) (moves int64, err error) {
	if f.directory == nil {
		return 0, nil
	}
	err = f.directory.Use(ctx, func() error {
		moves = f.directory.Moves()
		return nil
	})
	return moves, err
}

// mirrorOnce makes the table equal to the rows that open reads, and returns the closed reader. It
// fails with errRenamed if the keys that it has resolved are out of date.
func (s *Session) mirrorOnce(ctx context.Context, open func() (*Reader, error)) (*Reader, *importer.MirrorSummary, error) {
	r, err := open()
	if err != nil {
		return nil, nil, err
	}
	defer r.Close()
	sink := &keyedSink{Session: s, ctx: ctx}
	if sink.moves, err = s.Feed.keyMoves(ctx); err != nil {
		return nil, nil, err
	}
	sum, err := s.Feed.mirror(ctx, r, sink, s.Feed.MaxErrors, s.Feed.MayRemoveMost())
	return r, sum, sink.guard(func() error { return err })
}

// keyedSink writes a copy as long as no subject has been renamed since its start.
type keyedSink struct {
	*Session
	moves int64
	// ctx replaces the mirror's context: a write that the mirror cancels could follow a rename.
	ctx context.Context
}

func (k *keyedSink) guard(write func() error) error {
	return k.Feed.withKeys(k.ctx, func() error {
		if k.Feed.directory != nil && k.Feed.directory.Moves() != k.moves {
			return errRenamed
		}
		return write()
	})
}

// Put implements importer.Sink.
func (k *keyedSink) Put(_ context.Context, w *protocol.Put) error {
	if k.Quotes != nil {
		return k.guard(func() error { return k.Quotes.putBars(k.ctx, w) })
	}
	return k.guard(func() error { return k.Writer.Put(k.ctx, w) })
}

// PutSubjects implements importer.Sink.
func (k *keyedSink) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	return k.guard(func() error { return k.Writer.PutSubjects(k.ctx, w) })
}

// Remove implements importer.MirrorSink.
func (k *keyedSink) Remove(_ context.Context, table string, removals []protocol.Removal) error {
	if k.Quotes != nil {
		return k.guard(func() error { return k.Quotes.removeBars(k.ctx, removals) })
	}
	return k.guard(func() error { return k.Writer.Remove(k.ctx, table, removals) })
}
