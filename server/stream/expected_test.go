package stream_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestExpectedSubjectsAreCheckedOnEveryShard(t *testing.T) {
	w := trial(t)
	nodes, _ := w.serveTwoShards()
	write := func(node int) error {
		_, err := nodes[node].PutSubjects(t.Context(), &protocol.PutSubjects{Expected: protocol.SubjectDigest(&protocol.Subject{Key: "a"}, nil),
			Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a", Topics: []string{"x"}}, Set: protocol.FieldTopics}}})
		return err
	}
	w.must(write(0))
	w.wantError(write(1), protocol.ErrCursorMismatch, "another write")
}
