package replica

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestQuorumCountsOnlyNewResponsesOfVoters(t *testing.T) {
	cluster := raft.Configuration{Servers: []raft.Server{
		{ID: "master", Suffrage: raft.Voter}, {ID: "a", Suffrage: raft.Voter}, {ID: "b", Suffrage: raft.Voter},
		{ID: "copy", Suffrage: raft.Nonvoter}, {ID: "joining", Suffrage: raft.Nonvoter},
	}}
	since := ack{term: 7, epoch: 3}
	for _, c := range []struct {
		name     string
		self     raft.ServerID
		accepted map[raft.ServerID]ack
		want     bool
	}{
		{"no response", "master", nil, false},
		{"a voter", "master", map[raft.ServerID]ack{"a": since}, true},
		{"a later request", "master", map[raft.ServerID]ack{"a": {7, 4}}, true},
		{"non-voters", "master", map[raft.ServerID]ack{"copy": since, "joining": since}, false},
		{"a former member", "master", map[raft.ServerID]ack{"gone": since}, false},
		{"requests sent before the read", "master", map[raft.ServerID]ack{"a": {7, 2}, "b": {7, 2}}, false},
		{"requests of another term", "master", map[raft.ServerID]ack{"a": {6, 3}, "b": {8, 3}}, false},
		{"a master that removes itself, and one voter", "gone", map[raft.ServerID]ack{"a": since}, false},
		{"a master that removes itself, and two voters", "gone", map[raft.ServerID]ack{"a": since, "b": since}, true},
	} {
		var a acks
		for node, accepted := range c.accepted {
			a.record(node, accepted)
			a.record(node, ack{term: accepted.term, epoch: 1}) // a late response changes nothing
		}
		if got := a.quorum(cluster, c.self, since); got != c.want {
			t.Errorf("%s: quorum is %v, want %v", c.name, got, c.want)
		}
	}
}
