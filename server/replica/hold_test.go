package replica_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

func TestAReleaseAddsAtMostOneLevel(t *testing.T) {
	if newest := (replica.Release{}).MaxLevel(); newest != replica.BaseLevel && newest != newLevel {
		t.Errorf("level %d does not follow that of release %s", newest, upgradehold.Previous)
	}
}

func TestAHeldMemberBlocksALevelUntilItIsInUse(t *testing.T) {
	c := three(t, withNewKind)
	o := supporting(newLevel)
	o.Learner, o.HoldRelease = true, string(upgradehold.Previous)
	held := c.grow(o)
	c.write(put("plain:1", 1))
	wantAll(t, c.rejected("new:1"), held.NodeID(), "is held at release "+o.HoldRelease, "hold_release")
	if held.UsedLevel() != replica.BaseLevel || c.master().UsedLevel() != replica.BaseLevel {
		t.Fatalf("the levels in use are %d and %d", held.UsedLevel(), c.master().UsedLevel())
	}

	held.o.HoldRelease = ""
	c.restartAs(held, newLevel)
	c.write(put("new:1", 2))
	if late := c.grow(o); late.UsedLevel() != newLevel {
		t.Errorf("a held node that joins later has level %d", late.UsedLevel())
	}
}
