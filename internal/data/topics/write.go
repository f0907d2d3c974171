package topics

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Stored returns the initial attributes and the dated versions of a subject, with all lists in the
// order of a node. initial is nil if the subject does not exist.
type Stored func(key string) (initial *protocol.Subject, dated []protocol.SubjectVersion)

// Destination reads and writes subjects for Put.
type Destination struct {
	// Read returns the current state of the subjects of a write.
	Read func(context.Context, *protocol.PutSubjects) (Stored, error)
	// Write performs a write in which no update has a TopicMode.
	Write func(context.Context, *protocol.PutSubjects) (index uint64, err error)
}

// A conflict means that another write of the same subjects has succeeded. The growing pause lets
// many concurrent writers finish in turn.
const (
	maxAttempts   = 100
	conflictPause = time.Millisecond
)

// hasMode reports whether an update of a write has a TopicMode, so that the write must go through
// Put or resolve before it enters a log.
func hasMode(w *protocol.PutSubjects) bool {
	return slices.ContainsFunc(w.Subjects, func(u protocol.SubjectUpdate) bool { return u.TopicMode != protocol.ReplaceTopics })
}

// Put performs any write of subjects, and does not change w. If another writer changes the subjects
// between the read and the write, Put begins again, unless w has a condition of its own.
func Put(ctx context.Context, w *protocol.PutSubjects, d Destination) (index uint64, err error) {
	if !hasMode(w) {
		return d.Write(ctx, w)
	}
	for attempt := 1; ; attempt++ {
		index, err = putOnce(ctx, w, d)
		if !errors.Is(err, protocol.ErrCursorMismatch) || w.Expected != 0 || attempt == maxAttempts {
			return index, err
		}
		if err := pause.For(ctx, time.Duration(attempt)*conflictPause); err != nil {
			return 0, err
		}
	}
}

func putOnce(ctx context.Context, w *protocol.PutSubjects, d Destination) (index uint64, err error) {
	stored, err := d.Read(ctx, w)
	if err != nil {
		return 0, err
	}
	resolved, err := resolve(w, stored)
	if err != nil {
		return 0, err
	}
	return d.Write(ctx, resolved)
}

// resolve returns a write without TopicModes that has the effect of w. If w adds topics, that write
// fails with protocol.ErrCursorMismatch unless the subjects are still as stored has them.
func resolve(w *protocol.PutSubjects, stored Stored) (*protocol.PutSubjects, error) {
	resolved := *w
	resolved.Subjects = slices.Clone(w.Subjects)
	histories := make(map[string]*History, len(w.Subjects))
	var keys []string
	var digest uint64
	adds := false
	for i := range resolved.Subjects {
		u := &resolved.Subjects[i]
		if u.TopicMode > protocol.AddTopics {
			return nil, protocol.Errorf(protocol.CodeBadRequest, "subject %.80q: unknown topic_mode %d", u.Key, u.TopicMode)
		}
		if len(u.Topics) > protocol.MaxTopics {
			return nil, tooManyTopics(u.Key, len(u.Topics))
		}
		h := histories[u.Key]
		if h == nil {
			initial, dated := stored(u.Key)
			if initial == nil {
				initial = &protocol.Subject{Key: u.Key}
			}
			h = HistoryOf(initial.Topics, dated)
			histories[u.Key], keys = h, append(keys, u.Key)
			digest += protocol.SubjectDigest(initial, dated)
		}
		adds = adds || u.AddsTopics()
		if err := h.resolve(u); err != nil {
			return nil, err
		}
	}
	if !adds {
		return &resolved, nil
	}
	if w.Expected != 0 && w.Expected != digest {
		return nil, protocol.Errorf(protocol.CodeCursorMismatch, "another write has changed the subjects since they were read")
	}
	resolved.Expected = digest
	for _, key := range keys {
		resolved.Subjects = histories[key].appendExtended(resolved.Subjects, key)
	}
	return &resolved, nil
}

func tooManyTopics(key string, n int) error {
	return protocol.Errorf(protocol.CodeBadRequest, "subject %.80q would have %d topics, at most %d are allowed", key, n, protocol.MaxTopics)
}

// resolve applies an update, and rewrites an addition so that it replaces the list of its day.
func (h *History) resolve(u *protocol.SubjectUpdate) error {
	adds := u.AddsTopics()
	added := h.Apply(u)
	u.TopicMode = protocol.ReplaceTopics
	switch {
	case added && h.MaxTopics() > protocol.MaxTopics:
		return tooManyTopics(u.Key, h.MaxTopics())
	case added:
		at, _ := h.find(u)
		u.Topics = h.lists[at].topics
	case adds:
		u.Topics = nil
		u.Set &^= protocol.FieldTopics
		if u.Set == 0 {
			// A dated update that sets nothing would remove the version of its day.
			u.Effective = protocol.Instant{}
		}
	}
	return nil
}

// appendExtended appends an update for each later list that additions have changed. A dated version
// has the whole list, so it would otherwise end the new memberships.
func (h *History) appendExtended(updates []protocol.SubjectUpdate, key string) []protocol.SubjectUpdate {
	for _, l := range h.lists {
		if l.extended {
			updates = append(updates, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Topics: l.topics},
				Set: protocol.FieldTopics, Effective: protocol.At(l.day)})
		}
	}
	return updates
}
