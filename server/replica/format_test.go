package replica_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// A log that a newer version has written is refused before anything is changed, and is no damage.
func TestLogOfNewerFormatIsRefused(t *testing.T) {
	c := lone(t, options())
	n := c.nodes[0]
	n.stop()
	dir := filepath.Join(n.dir, "raft")
	found, err := raftfiles.ReadState(vfs.Default, dir)
	if err != nil {
		t.Fatal(err)
	}
	s, err := found.Open(vfs.Default, dir, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.SetUint64([]byte("kamaitachi/format"), replica.LogFormat+1), s.Close()); err != nil {
		t.Fatal(err)
	}
	_, err = openNode(t, n.dir, options())
	if !errors.Is(err, replica.ErrFormat) || !strings.Contains(err.Error(), "use the version that wrote it, or a newer one") {
		t.Errorf("error is %v", err)
	}
	if _, err := replica.Verify(dir); !errors.Is(err, newer.Err) || errors.Is(err, raftfiles.ErrDamaged) {
		t.Errorf("the error of Verify is %v", err)
	}
}
