package engine_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Another write may enter the log after a conditional write has passed its check.
func TestExpectedSubjectsAreCheckedWhenTheirWriteIsApplied(t *testing.T) {
	e := unchecked{open().(*target)}
	defer e.Close()
	with := func(topics ...string) *protocol.Subject { return &protocol.Subject{Key: "a", Topics: topics} }
	for i, step := range []struct {
		read, written *protocol.Subject
		want          error
	}{
		{with(), with("x"), nil},
		{with(), with("y"), protocol.ErrCursorMismatch},
		{with("x"), with("x", "y"), nil},
	} {
		u := protocol.SubjectUpdate{Subject: *step.written, Set: protocol.FieldTopics}
		w := &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u, u}, Expected: protocol.SubjectDigest(step.read, nil)}
		if _, err := e.Apply(protocol.WriteOf(w)); !errors.Is(err, step.want) {
			t.Errorf("write %d: %v, want %v", i, err, step.want)
		}
	}
}
