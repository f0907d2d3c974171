package clienttest_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAServerOfAnOlderReleaseIsRefusedWithTheRemedy(t *testing.T) {
	n := &fakeNode{tooOld: true, handle: func(_ *peer, q request) { t.Errorf("the node received %s", q.Op) }}
	n.welcome.Features = (protocol.AllFeatures() &^ protocol.FeatureSetOf(protocol.FeatureFormerKeys)).Names()
	n.start("127.0.0.1:0")
	t.Cleanup(n.stop)
	c, err := client.Connect(t.Context(), n.options())
	if err == nil {
		c.Close()
		t.Fatal("the client connected")
	}
	for _, want := range []string{n.addr(), "upgrade the nodes and gateways to 0.7.0 or later first"} {
		if !errors.Is(err, protocol.ErrUnsupported) || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
