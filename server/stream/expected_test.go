package stream_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestExpectedSubjectsWaitForTheVersionGate(t *testing.T) {
	w := trial(t)
	nodes, _, differs := w.serveTwoVersions()
	write := func(node int) error {
		_, err := nodes[node].PutSubjects(t.Context(), &protocol.PutSubjects{Expected: protocol.SubjectDigest(&protocol.Subject{Key: "a"}, nil),
			Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a", Topics: []string{"x"}}, Set: protocol.FieldTopics}}})
		return err
	}
	differs[0].Store(true)
	w.wantError(write(0), protocol.ErrUnsupported, "too old")
	differs[0].Store(false)
	w.must(write(0))
	w.wantError(write(1), protocol.ErrCursorMismatch, "another write")
}
