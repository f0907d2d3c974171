package replica

import "github.com/kamaitachi/kamaitachi/internal/base/upgradehold"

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
func (r *Raft) offered() uint64 {
	if r.activeHold().Blocks(r.supported()) {
		return BaseLevel
	}
	return r.supported()
}
