package engine_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A claim may enter the log after a write has passed its check.
func TestAFenceIsCheckedWhenItsWriteIsApplied(t *testing.T) {
	e := unchecked{open().(*target)}
	defer e.Close()
	rename := func(feed, cursor string) *protocol.Rename {
		return &protocol.Rename{From: "a", To: "b", Fence: protocol.Fence{Feed: feed, Cursor: cursor}}
	}
	create := func(cursor string) *protocol.PutTables {
		return &protocol.PutTables{Tables: []protocol.Table{{Name: cursor, Number: 7}}, Fence: protocol.Fence{Feed: "pg", Cursor: cursor}}
	}
	for i, step := range []struct {
		write protocol.WriteMessage
		want  error
	}{
		{&protocol.FeedWrite{Name: "pg", Cursor: "first", Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a"}}}}, nil},
		{&protocol.FeedWrite{Name: "pg", Expected: "first", Cursor: "second"}, nil},
		{rename("pg", "first"), protocol.ErrCursorMismatch},
		{create("first"), protocol.ErrCursorMismatch},
		{rename("dropped", "second"), protocol.ErrCursorMismatch},
		{rename("dropped", ""), protocol.ErrBadRequest},
		{rename("", "second"), protocol.ErrBadRequest},
		{rename("pg", "second"), nil},
		{create("second"), nil},
	} {
		if _, err := e.Apply(protocol.WriteOf(step.write)); !errors.Is(err, step.want) {
			t.Errorf("write %d: %v, want %v", i, err, step.want)
		}
	}
}
