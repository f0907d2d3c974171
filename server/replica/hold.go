package replica

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
)

// A held node reports the level of the release that it is held at, so that a master of any release
// stops at step 1 of levels.go. It still stores a level that a master requires of it: that level is
// in use, and the node must be able to join its cluster.

// activeHold returns the node's hold, unless a later level is in use.
func (r *Raft) activeHold() upgradehold.Release {
	if held := upgradehold.Release(r.o.HoldRelease); held != "" && !held.Blocks(r.UsedLevel()) {
		return held
	}
	return ""
}

// offered returns the highest level that this node agrees to use.
func (r *Raft) offered() uint64 { return r.activeHold().Limit(r.supported()) }

// explainLowLevel says why a member has not offered a level.
func (r *Raft) explainLowLevel(ctx context.Context, s raft.Server) error {
	held := r.activeHold()
	if string(s.ID) != r.node.String() {
		ctx, cancel := context.WithTimeout(ctx, levelsTimeout)
		defer cancel()
		// Releases without the setting reject the question.
		answer, _ := r.control.ask(ctx, string(r.book.find(s.ID, s.Address)), askHold, nil)
		held = upgradehold.Release(answer)
	}
	if held != "" {
		return errors.New(held.Explain(r.describe(s)))
	}
	return fmt.Errorf("%s runs a version that is too old: upgrade it", r.describe(s))
}
