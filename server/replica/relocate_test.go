package replica_test

import (
	"net"
	"slices"
	"testing"
	"time"
)

// renumber stops all nodes, and gives node i the address places[i]: 0 to 2 are the old addresses,
// and higher numbers are new ones.
func (c *cluster) renumber(places ...int) {
	c.t.Helper()
	c.same()
	var peers []string
	for _, place := range places {
		if place < len(c.nodes) {
			peers = append(peers, c.nodes[place].Addr())
			continue
		}
		l, err := net.Listen("tcp", anyPort)
		if err != nil {
			c.t.Fatal(err)
		}
		defer l.Close()
		peers = append(peers, l.Addr().String())
	}
	for i, n := range c.nodes {
		n.stop()
		n.o.Listen, n.o.Peers = peers[i], peers
	}
}

func (c *cluster) recordsAddresses() {
	c.t.Helper()
	within(c.t, "the configuration has the new addresses", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.down && (c.addressOf(n) != n.Addr() || !n.Ready()) })
	})
}

func TestFixedPeersFindEachOtherAtNewAddresses(t *testing.T) {
	for name, places := range map[string][]int{"new": {3, 4, 5}, "rotated": {1, 2, 0}, "shifted": {1, 2, 3}} {
		t.Run(name, func(t *testing.T) {
			c := three(t, nil)
			c.renumber(places...)
			c.nodes[0], c.nodes[1] = c.nodes[0].again(), c.nodes[1].again()
			c.recordsAddresses()
			c.write(put("s", 1))
			c.nodes[2] = c.nodes[2].again()
			c.recordsAddresses()
			c.voters(3)
			c.write(put("s", 2))
			c.same()
		})
	}
}

func TestFixedPeerWithAnotherIDGivesNoMajority(t *testing.T) {
	c := three(t, nil)
	c.renumber(3, 1, 5)
	survivor := c.nodes[0].again()
	for _, lost := range c.nodes[1:] {
		mustNode(t, t.TempDir(), lost.o)
	}
	if soon(time.Second, func() bool { return survivor.Status().Master.Node != "" }) {
		t.Error("nodes without data have elected a master in place of members")
	}
}
