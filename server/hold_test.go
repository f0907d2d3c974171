package server

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// nextRelease has a new kind of write: one that defines the table "new".
var nextRelease = replica.Release{Level: replica.BaseLevel + 1, IsNewKind: func(w *protocol.Write) bool {
	return w.Tables != nil && slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return t.Name == "new" })
}}

func TestAHoldBlocksANewKindOfWriteUntilItIsInUse(t *testing.T) {
	define := func(n *Node, table string) error {
		_, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: table}}})
		return err
	}
	wantHeld := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, protocol.ErrUnsupported) || !strings.Contains(err.Error(), "is held at release") {
			t.Errorf("%s: %v", what, err)
		}
	}
	free, o := onDisk(t), onDisk(t)
	free.Log.Release, o.Log.Release, o.HoldRelease = nextRelease, nextRelease, string(upgradehold.Previous)
	used := openNode(t, free)
	if err := errors.Join(define(used, "new"), used.Close()); err != nil {
		t.Fatal(err)
	}

	held := openNode(t, o)
	if err := define(held, "plain"); err != nil {
		t.Fatal(err)
	}
	wantHeld("a write", define(held, "new"))
	wantHeld("a restore", held.held.allowRestore(free.Dir, &held.o))

	free.HoldRelease = o.HoldRelease
	late := openNode(t, free)
	stats, err := late.Stats(t.Context())
	if err := errors.Join(err, define(late, "new")); err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(stats, protocol.Stat{Name: upgradehold.StatIgnored, Text: o.HoldRelease}) || holdOf(stats) != "" {
		t.Errorf("a hold that has come too late is not reported as such: %v", stats)
	}
}
