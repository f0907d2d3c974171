package replica_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

func TestAReleaseAddsAtMostOneLevel(t *testing.T) {
	if newest := (replica.Release{}).MaxLevel(); newest != replica.BaseLevel && newest != newLevel {
		t.Errorf("level %d does not follow that of release %s", newest, upgradehold.Previous)
	}
}

func TestANewFunctionHasTheLevelOfThisRelease(t *testing.T) {
	for _, f := range syntax.Functions() {
		formula := protocol.Formula{ID: "f", Expression: strings.Replace(f.Example, ", ...", "", 1)}
		level := replica.Release{}.StoredLevel([]protocol.Table{{Name: "t", Formulas: []protocol.Formula{formula}}})
		if (level > replica.BaseLevel) != (f.Since == language.New) {
			t.Errorf("%s has write level %d; see maxLevel in writekinds.go", f.Example, level)
		}
	}
}

func TestAHeldMemberBlocksALevelUntilItIsInUse(t *testing.T) {
	o := supporting(newLevel)
	o.Learner, o.HoldRelease = true, string(upgradehold.Previous)
	c, held := upgradedBut(t, o)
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
