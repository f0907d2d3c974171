package stream_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestFencedWritesNeedTheCurrentCursor(t *testing.T) {
	w, ctx := trial(t), t.Context()
	nodes, _ := w.serveTwoShards()
	_, err := nodes[1].Feed(ctx, &protocol.FeedWrite{Name: "pg", Cursor: "second",
		Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a"}}}})
	w.must(err)
	write := func(cursor string) []error {
		fence := protocol.Fence{Feed: "pg", Cursor: cursor}
		_, renamed := nodes[0].Rename(ctx, &protocol.Rename{From: "a", To: "b", Fence: fence})
		_, created := nodes[0].PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: "fed"}}, Fence: fence})
		return []error{renamed, created}
	}
	for _, err := range write("first") {
		w.wantError(err, protocol.ErrCursorMismatch, "second")
	}
	_, err = nodes[0].Rename(ctx, &protocol.Rename{From: "a", To: "b", Dry: true, Fence: protocol.Fence{Feed: "pg", Cursor: "first"}})
	w.must(err) // a dry run ignores the fence
	for _, err := range write("second") {
		w.must(err)
	}
}
