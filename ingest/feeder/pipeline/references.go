package pipeline

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A feed runs beside the feed of the subjects that it references, which may rename them at any
// time.

// SubjectsWait is how long a copy or poll of subjects delays the feeds that reference them.
const SubjectsWait = 5 * time.Second

var errRenamed = errors.New("a subject was renamed during the copy")

// Link gives the feeds of a process their common directories, and their leaders. Each feed must
// come after the feed that it references.
func Link(feeds []*Feed) {
	linkLeaders(feeds)
	byName := map[string]*Feed{}
	var first *Feed
	for _, f := range feeds {
		if f.Keys.directory == nil {
			continue
		}
		byName[f.Name] = f
		if other := byName[f.References]; other != nil {
			f.Keys.Referenced, f.Keys.directory = other, other.Keys.directory
			other.Health.SetBusy(true) // its group may start later
		}
		first = cmp.Or(first, f)
		f.Keys.directory.Join(first.Keys.directory, f.Record.RevokeAbandoned)
	}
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
	if sink.moves, err = s.Feed.Keys.load(ctx); err != nil {
		return nil, nil, err
	}
	approve := func(sum *importer.MirrorSummary) error {
		if err := s.approveCopy(ctx, sum); err != nil || sum.Differences() == 0 {
			return err
		}
		return s.Feed.AwaitLeaders(ctx, DigestByReading)
	}
	sum, err := s.Feed.mirror(ctx, r, sink, s.Feed.MaxErrors, s.Feed.Holds.MayRemoveMost(), approve)
	err = s.Feed.Mapper.withoutMarker(r.Plan, err)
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
	return k.Feed.Keys.Use(k.ctx, func() error {
		if k.Feed.Keys.directory != nil && k.Feed.Keys.directory.Moves() != k.moves {
			return errRenamed
		}
		return write()
	})
}

// Put implements importer.Sink.
func (k *keyedSink) Put(_ context.Context, w *protocol.Put) error {
	return k.guard(func() error { return k.putCopied(k.ctx, w) })
}

// PutSubjects implements importer.Sink.
func (k *keyedSink) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	return k.guard(func() error { return k.Writer.PutSubjects(k.ctx, w) })
}

// Remove implements importer.MirrorSink.
func (k *keyedSink) Remove(_ context.Context, table string, removals []protocol.Removal) error {
	return k.guard(func() error { return k.removeCopied(k.ctx, table, removals) })
}
