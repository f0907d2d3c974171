package gateway

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAGatewayRefusesNodesOfAnOlderReleaseWithTheRemedy(t *testing.T) {
	features := protocol.AllFeatures() &^ protocol.FeatureSetOf(protocol.FeatureFormerKeys)
	old := scriptedWithOnly(t, features.Names(), func(h protocol.RequestHeader, _ []byte) []byte {
		t.Errorf("the node received %s", h.Op)
		return nil
	})
	g, err := Open(Options{Logger: slog.New(slog.DiscardHandler), Client: transport.Options{Addresses: []string{old}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.Close() })
	wait.Until(t, "requests fail with the remedy", func() bool {
		_, err := g.link.get()
		if err == nil {
			t.Fatal("the gateway uses the node")
		}
		return strings.Contains(err.Error(), "upgrade the nodes and gateways to 0.7.0 or later first")
	})
}
