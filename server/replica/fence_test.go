package replica

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

func TestFenceStopsOnlyEntriesToTheOldAddress(t *testing.T) {
	c := &commits{}
	old, entries := raft.Server{ID: "a", Address: "old"}, &raft.AppendEntriesRequest{PrevLogEntry: 1}
	c.moving.during(old, func() {
		_, pipelined := (&pipeline{to: old, commits: c}).AppendEntries(entries, nil)
		plain := keptTransport{commits: c}.AppendEntries("a", "old", entries, nil)
		if !errors.Is(pipelined, errMoving) || !errors.Is(plain, errMoving) {
			t.Errorf("entries to the old address: %v; %v", pipelined, plain)
		}
		if c.moving.rejects("a", "new", entries) || c.moving.rejects("b", "old", entries) || c.moving.rejects("a", "old", &raft.AppendEntriesRequest{}) {
			t.Error("the fence rejects the new address, another member or a heartbeat")
		}
	})
	if c.moving.rejects("a", "old", entries) {
		t.Error("the fence outlasts the change")
	}
}
