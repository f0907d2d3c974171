package clienttest_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node would close the connection over a field that it does not know.
func TestFieldsAreNotSentToANodeWithoutTheirFeature(t *testing.T) {
	var received atomic.Int64
	n := node(t, func(p *peer, q request) {
		if q.Op == protocol.OpPutTables {
			received.Add(1)
		}
		p.reply(q, 1, protocol.Empty{})
	})
	c, err := client.Open(n.options())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := withTestTimeout()
	defer cancel()
	w := &protocol.PutTables{Tables: []protocol.Table{{Name: "t", Cadence: protocol.CadenceDay}}}
	_, err = c.PutTables(ctx, w)
	if !errors.Is(err, protocol.ErrUnsupported) || !strings.Contains(err.Error(), n.addr()+" runs a version without the feature numbers") {
		t.Errorf("the error is %v", err)
	}
	w.Tables[0].Cadence = protocol.CadenceUnknown
	if _, err := c.PutTables(ctx, w); err != nil || received.Load() != 1 {
		t.Errorf("without the field: %v; the node received %d writes, want 1", err, received.Load())
	}
}
