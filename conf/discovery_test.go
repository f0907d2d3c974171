package conf

import (
	"strings"
	"testing"
)

func TestFixedPeers(t *testing.T) {
	const file = "[server]\nmode = master\n[cluster]\ndiscovery = fixed\npeers = a:1, b:1, c:1\n"
	for set, want := range map[string]int{"": 3, "server.expect=2": 2, "cluster.discovery=etcd": 1, "server.mode=gateway": 1,
		"server.mode=gateway cluster.peers= gateway.nodes=a:2": 1} {
		if c, err := Parse([]byte(file), "node.ini", LoadOptions{Set: strings.Fields(set)}); err != nil {
			t.Errorf("%s: %v", set, err)
		} else if c.Server.Expect != want {
			t.Errorf("%s: expect is %d, want %d", set, c.Server.Expect, want)
		}
	}
	for set, want := range map[string]string{
		"cluster.peers=": "of all nodes", "cluster.peers=a:1,b:1,a:1": "twice", "server.expect=4": "including this one",
		"server.mode=standalone": "has no peers", "cluster.log=jetstream": "requires etcd", "server.replication_port=0": "peers can list",
	} {
		if _, err := Parse([]byte(file), "node.ini", LoadOptions{Set: []string{set}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", set, err, want)
		}
	}
}
