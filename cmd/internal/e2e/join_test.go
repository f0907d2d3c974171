package e2e_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// logFormatOf returns the format of the raft log in a stopped member's directory.
func logFormatOf(t *testing.T, dir string) uint64 {
	t.Helper()
	state, err := raftfiles.ReadState(vfs.Default, filepath.Join(dir, "raft"))
	if err != nil {
		t.Fatal(err)
	}
	return state.Uint64("kamaitachi/format")
}

// The directory of a member that was killed after a join opens, offline and as a node.
func TestLogFormat2Opens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "log-format-2")
	dir, want := unpack(t, formats, "member-killed"), string(read(t, filepath.Join(formats, "rows.csv")))
	if format := logFormatOf(t, dir); format != 2 {
		t.Fatalf("the fixture has log format %d", format)
	}
	if got := must(t, "export", "-db", dir, "-table", "codes"); got != want {
		t.Errorf("the stopped member has\n%s\nwant\n%s", got, want)
	}
	c := clustertest.New(t, clustertest.Options{Nodes: 1})
	n := c.Nodes[0]
	if err := os.CopyFS(n.Dir, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	c.StartEtcd()
	n.Start()
	c.AwaitReady()
	if got := must(t, "export", "-addr", n.Native, "-table", "codes"); got != want {
		t.Errorf("the running member has\n%s\nwant\n%s", got, want)
	}
}
