package quotebook

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// zoneHeartbeats is the number of heartbeats after which the zones are read again although the feed
// of subjects has written nothing. Another writer may have changed the tags.
const zoneHeartbeats = 12

// errHiddenSubject is why the quote of a hidden subject waits. It is no fault.
var errHiddenSubject = errors.New("the subject is hidden, and has no zone")

// subjectZones caches the tags that decide the trading days of each subject: its zone, and those of
// its calendars.
type subjectZones struct {
	feed    *pipeline.Feed
	closed  closedDays
	names   map[string]string // by key; "" = the subject has no such tag, and is not hidden
	hides   bool              // the feed of subjects has hide-missing
	readAt  time.Time
	updates int64 // of the feed of subjects, before that reading
}

// readsTags reports whether any tag matters.
func (s *subjectZones) readsTags() bool { return s.feed.Quotes.Zone != "" || s.closed.set.HasTags() }

// due reports whether the tags may have changed.
func (s *subjectZones) due() bool {
	age, other := time.Since(s.readAt), s.feed.Keys.Referenced
	if other == nil {
		return age > s.feed.Heartbeat
	}
	return age > zoneHeartbeats*s.feed.Heartbeat || other.Record.Status.SubjectUpdates() != s.updates
}

// settled reports whether a missing tag is a fault. A new subject gets its key before its tags.
func (s *subjectZones) settled() bool {
	other := s.feed.Keys.Referenced
	return other == nil || !s.readsTags() || !other.Health.IsBusy() && other.Record.Status.SubjectUpdates() == s.updates
}

// load reads today's tags, and reports whether they have changed.
func (s *subjectZones) load(ctx context.Context) (changed bool, err error) {
	if !s.readsTags() {
		return false, nil
	}
	if other := s.feed.Keys.Referenced; other != nil {
		s.updates, s.hides = other.Record.Status.SubjectUpdates(), other.HideMissing
	}
	names, tags := s.names, s.closed.tags
	s.names, s.closed.tags, s.readAt = map[string]string{}, map[string][]protocol.Tag{}, time.Now()
	err = sqldb.Subjects(s.feed.Record.SubjectsToday).Each(ctx, func(subject *protocol.Subject) {
		s.note(subject)
		s.closed.note(subject)
	})
	return !maps.Equal(names, s.names) || !maps.EqualFunc(tags, s.closed.tags, slices.Equal), err
}

func (s *subjectZones) note(subject *protocol.Subject) {
	var names []string
	hidden := false
	for _, tag := range subject.Tags {
		hidden = hidden || tag.Kind == tagkind.Hidden
		if tag.Kind == s.feed.Quotes.Zone && tag.Text != "" {
			names = append(names, tag.Text)
		}
	}
	if len(names) > 0 || !hidden {
		s.names[strings.Clone(subject.Key)] = strings.Clone(strings.Join(names, ";"))
	}
}

// preview adds the tags that the feed of subjects would write, for a dry run.
func (s *subjectZones) preview(ctx context.Context) error {
	switch {
	case s.feed.References == "" || !s.readsTags():
		return nil
	case s.feed.Keys.Referenced == nil:
		return s.readHiding(ctx)
	}
	r, err := s.feed.Keys.Referenced.ReadAll(ctx, "")
	if err != nil {
		return err
	}
	defer r.Close()
	for rec := new(dataset.Record); ; {
		err := r.Next(rec)
		switch _, bad := errors.AsType[*dataset.RowError](err); {
		case err == io.EOF:
			return nil
		case bad: // its own feed reports it
		case err != nil:
			return err
		default:
			s.closed.note(&rec.Attributes.Subject)
			if r.Provides(protocol.TagPrefix+s.feed.Quotes.Zone) || s.names[rec.Attributes.Key] == "" {
				s.note(&rec.Attributes.Subject)
			}
		}
	}
}

// readHiding sets hides in a comparison of one feed, which has no configuration file.
func (s *subjectZones) readHiding(ctx context.Context) error {
	stored, err := s.feed.Record.Load(ctx)
	if err != nil {
		return err
	}
	for _, other := range stored.Others {
		if other.Name == s.feed.References {
			s.hides = record.HidesMissing(&other)
		}
	}
	return nil
}

// of returns the zone of a subject.
func (s *subjectZones) of(key string) (marketzone.Zone, error) {
	name, listed := s.names[key]
	switch tag := s.feed.Quotes.Zone; {
	case !listed && s.hides:
		return marketzone.Zone{}, errHiddenSubject
	case name == "":
		return marketzone.Zone{}, fmt.Errorf("%s has no tag %s with its zone", key, tag)
	default:
		zone, err := marketzone.Load(name)
		if err != nil {
			return zone, fmt.Errorf("the tag %s of %s: %w", tag, key, err)
		}
		return zone, nil
	}
}
