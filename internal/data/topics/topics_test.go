package topics

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// update parses "DAY:TOPICS", in which day 0 is the beginning and each letter is a topic.
func update(text string, mode protocol.TopicMode) protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: "A", Topics: strings.Split(text[2:], "")}, Set: protocol.FieldTopics, TopicMode: mode}
	if day := int64(text[0] - '0'); day > 0 {
		u.Effective = protocol.At(day * protocol.SecondsPerDay)
	}
	return u
}

// storedAs returns a subject whose lists are in the notation of update, the initial list first.
func storedAs(lists string) Stored {
	var versions []protocol.SubjectVersion
	for text := range strings.FieldsSeq(lists) {
		u := update(text, protocol.ReplaceTopics)
		versions = append(versions, protocol.SubjectVersion{Effective: u.Effective, Set: u.Set, Topics: u.Topics})
	}
	return func(key string) (*protocol.Subject, []protocol.SubjectVersion) {
		if versions == nil {
			return nil, nil
		}
		return &protocol.Subject{Key: key, Topics: versions[0].Topics}, versions[1:]
	}
}

func TestResolveWritesWholeLists(t *testing.T) {
	for _, c := range []struct {
		name, stored, updates string
		mode                  protocol.TopicMode
		want                  string
	}{
		{"a new subject", "", "0:a 0:b", protocol.AddUndatedTopics, "0:a 0:ab"},
		{"other topics stay", "0:x", "0:a", protocol.AddUndatedTopics, "0:xa"},
		{"an empty list adds nothing", "0:x", "0:", protocol.AddUndatedTopics, "-"},
		{"later versions get the topic once", "0:x 3:y 5:", "0:a 0:b", protocol.AddUndatedTopics, "0:xa 0:xab 3:yab 5:ab"},
		{"a member keeps its first day", "0: 3:a", "0:a", protocol.AddUndatedTopics, "-"},
		{"a former member stays out", "0:a 3:", "0:a", protocol.AddUndatedTopics, "-"},
		{"a dated list is whole", "0:x 3:x", "0:a 3:y", protocol.AddUndatedTopics, "0:xa 3:y"},
		{"a dated addition ends at a stored stay", "0:x 3:y 5:a 7:", "2:a", protocol.AddTopics, "2:xa 3:ya"},
		{"a needless dated addition removes no version", "0: 3:a", "3:a", protocol.AddTopics, "-"},
	} {
		var w protocol.PutSubjects
		for text := range strings.FieldsSeq(c.updates) {
			w.Subjects = append(w.Subjects, update(text, c.mode))
		}
		resolved, err := resolve(&w, storedAs(c.stored))
		if err != nil || resolved.Expected == 0 || hasMode(resolved) || !hasMode(&w) {
			t.Fatalf("%s: %+v, %v", c.name, resolved, err)
		}
		var got []string
		for _, u := range resolved.Subjects {
			text := fmt.Sprint(u.Effective.Seconds/protocol.SecondsPerDay, ":", strings.Join(u.Topics, ""))
			if u.Set == 0 && !u.Effective.Given {
				text = "-"
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestResolveRejectsBadUpdates(t *testing.T) {
	full := "0:" + strings.Repeat("x", protocol.MaxTopics)
	for _, u := range []protocol.SubjectUpdate{update("0:a", protocol.AddTopics), update("0:x", protocol.AddTopics+1)} {
		if _, err := resolve(&protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}, storedAs(full)); !errors.Is(err, protocol.ErrBadRequest) {
			t.Errorf("mode %d: %v", u.TopicMode, err)
		}
	}
}

func TestPutReadsAgainAfterAConflict(t *testing.T) {
	stored, written := "0:x", ""
	d := Destination{
		Read: func(context.Context, *protocol.PutSubjects) (Stored, error) { return storedAs(stored), nil },
		Write: func(_ context.Context, w *protocol.PutSubjects) (uint64, error) {
			stored = "0:xy"
			if w.Expected != protocol.SubjectDigest(storedAs(stored)("A")) {
				return 0, protocol.ErrCursorMismatch
			}
			written = strings.Join(w.Subjects[0].Topics, "")
			return 1, nil
		},
	}
	w := &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{update("0:a", protocol.AddTopics)}}
	if _, err := Put(t.Context(), w, d); err != nil || written != "xya" {
		t.Errorf("wrote %q, %v", written, err)
	}
	w.Expected = protocol.SubjectDigest(storedAs("0:x")("A"))
	if _, err := Put(t.Context(), w, d); !errors.Is(err, protocol.ErrCursorMismatch) {
		t.Errorf("with an outdated condition: %v", err)
	}
}
