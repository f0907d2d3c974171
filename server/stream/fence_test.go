package stream_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestFencedWritesWorkBeforeAndAfterTheVersionGate(t *testing.T) {
	for name, mixed := range map[string]bool{"before": true, "after": false} {
		t.Run(name, func(t *testing.T) {
			w, ctx := trial(t), t.Context()
			nodes, _, differs := w.serveTwoVersions()
			differs[0].Store(mixed)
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
			for _, err := range write("second") {
				w.must(err)
			}

			// A fence in the stream has enabled all lower levels.
			differs[0].Store(true)
			_, err = nodes[0].PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{
				{Name: "px", Indicators: []protocol.Indicator{{ID: "count", Shares: true}}}}})
			if mixed {
				w.wantError(err, protocol.ErrUnsupported, "too old")
			} else {
				w.must(err)
			}
		})
	}
}
