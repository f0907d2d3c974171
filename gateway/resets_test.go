package gateway

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/resets"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestResetsWhileRequestsAreRelayedEndNothing resets clients whose requests are on their way to a
// node and back.
func TestResetsWhileRequestsAreRelayedEndNothing(t *testing.T) {
	each := 500 // more are made at real processes (cmd/internal/e2e/ports -resets)
	if raceflag.On {
		each = 100
	}
	n := realNode(t)
	g := before(t, wire.Limits{}, n.Addr().String())
	made, err := resets.Run(t.Context(), resets.Options{Address: g.Addr().String(), Each: each,
		Points: resets.Native(protocol.OpSnapshot, &question)})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d connections were reset", made)
	var r protocol.Result
	if err := sdkOf(t, g).Snapshot(t.Context(), &question, &r); err != nil {
		t.Error(err)
	}
}
