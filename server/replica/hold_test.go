package replica_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

const previousRelease = "0.5.0"

func TestAReleaseAddsOneLevel(t *testing.T) {
	if newest := replica.MaxWriteLevel(); upgradehold.Release(previousRelease).Limit(newest) != newest-1 {
		t.Errorf("level %d is not the only level after release %s", newest, previousRelease)
	}
}

func TestAHeldMemberBlocksALevelUntilItIsInUse(t *testing.T) {
	c, level := three(t, func(*replica.RaftOptions) {}), replica.MaxWriteLevel()
	allow := func(level uint64) (err error) {
		within(t, "the master decides", func() bool {
			err = c.master().AllowLevel(t.Context(), level)
			return err == nil || errors.Is(err, protocol.ErrUnsupported)
		})
		return err
	}
	o := options()
	o.Learner, o.HoldRelease = true, previousRelease
	held := c.grow(o)
	if err := allow(level - 1); err != nil {
		t.Fatal(err)
	}
	err := allow(level)
	if err == nil || held.UsedLevel() != level-1 || c.master().UsedLevel() != level-1 {
		t.Fatalf("the levels in use are %d and %d after %v", held.UsedLevel(), c.master().UsedLevel(), err)
	}
	wantAll(t, err.Error(), held.NodeID(), "is held at release "+previousRelease, "hold_release")

	held.stop()
	held.o.HoldRelease = ""
	*held = *held.again()
	if err := allow(level); err != nil {
		t.Fatal(err)
	}
	if late := c.grow(o); late.UsedLevel() != level {
		t.Errorf("a held node that joins later has level %d", late.UsedLevel())
	}
}
