package server

import (
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

func TestAStandaloneNodeHasTheNewRulesUnlessItIsHeld(t *testing.T) {
	for hold, want := range map[upgradehold.Release]uint64{"": nextRelease.Level, upgradehold.Previous: replica.BaseLevel} {
		o := onDisk(t)
		o.Log.Release = nextRelease
		o.HoldRelease = string(hold)
		if got := openNode(t, o).writeLevel(); got != want {
			t.Errorf("with the hold %q, writes have level %d, want %d", hold, got, want)
		}
	}
}

func TestAnUpgradeWaitsForANodeThatMayBeRestarting(t *testing.T) {
	listed, began := lastListed{}, time.Now()
	both := []Peer{{Node: "a"}, {Node: "b"}}
	for _, step := range []struct {
		peers    []Peer
		after    time.Duration
		complete bool
	}{
		{both, 0, true},
		{both[:1], time.Second, false},
		{both, time.Minute, true},
		{both[:1], returnWait, false},
		{both[:1], returnWait + 2*time.Minute, true},
	} {
		if got := listed.update(step.peers, began.Add(step.after)); got != step.complete {
			t.Errorf("after %v with %d nodes, complete is %t", step.after, len(step.peers), got)
		}
	}
}
