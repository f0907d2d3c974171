package replica

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// upgradePolls is the number of polls between two attempts to enable the level of this release. An
// attempt opens a connection to every member, and fails for as long as one of them is old or held.
const upgradePolls = 2

// EnabledLevel returns the highest write level that every present and future member supports.
func (r *Raft) EnabledLevel() uint64 { return r.levels.enabled.Load() }

// upgradeWhenDue enables the next level, if this node is the master and all members respond: first
// BaseLevel, and then the level of this release. r.changing must be set.
func (r *Raft) upgradeWhenDue(servers raft.Configuration) {
	absent := func(s raft.Server) bool {
		p, _ := r.peers.get(string(s.ID))
		return string(s.ID) != r.node.String() && (!p.fresh() || p.refusal != nil)
	}
	level := uint64(BaseLevel)
	if r.baseEnabled() {
		level = r.offered()
	}
	if level <= r.EnabledLevel() || time.Now().Before(r.levels.nextAttempt) || slices.ContainsFunc(servers.Servers, absent) {
		return
	}
	if err := r.enableLevel(r.ctx, level); err != nil {
		r.levels.nextAttempt = time.Now().Add(upgradePolls * r.o.PollEvery)
		r.o.Logger.Debug("cannot enable a write level yet", "write_level", level, "error", err)
	}
}
