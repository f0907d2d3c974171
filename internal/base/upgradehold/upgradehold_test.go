package upgradehold_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
)

func TestWhatAHoldBlocks(t *testing.T) {
	for _, c := range []struct {
		release           upgradehold.Release
		valid, base, next bool
	}{
		{release: "", valid: true},
		{release: "0.6.0", base: true, next: true},
		{release: upgradehold.Previous, valid: true, next: true},
		{release: "0.100.0"},
	} {
		base, next := c.release.Blocks(upgradehold.PreviousLevel), c.release.Blocks(upgradehold.PreviousLevel+1)
		if err := c.release.Validate(); (err == nil) != c.valid || base != c.base || next != c.next {
			t.Errorf("%q: %v; it blocks the base level: %t, and the next: %t", c.release, err, base, next)
		}
	}
}
