package replica

import (
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// A new node records its cluster's id before it asks to join. If that was the wrong cluster and
// no master ever contacted the node, it has promised nothing to anybody and may be given another
// id.

// NeverJoined reports whether dir has the log of a node that has neither formed a cluster nor
// heard from a master. It returns false if the log cannot be read; Open reports why.
func NeverJoined(fsys vfs.FS, dir string) bool {
	votes, err := raftfiles.ReadState(fsys, dir)
	return err == nil && votes.Exists && votes.Uint64(string(keyTerm)) == 0 && votes.Get(string(keyRepairing)) == nil
}

// reassignable is a Machine that can change its cluster after SetMember, as long as it has no data.
type reassignable interface {
	Reassign(cluster string) error
}

// adopt gives the machine the id of RaftOptions.ClusterID. used reports whether the log has any
// entry, snapshot or term.
func (r *Raft) adopt(used bool) error {
	m := r.o.Machine
	former, _ := m.Identity()
	other, ok := m.(reassignable)
	if !ok || used || !m.Member() || former == r.o.ClusterID || r.Repairing() != "" {
		return m.Adopt(r.o.ClusterID)
	}
	// The log forgets the id first, so that it never contradicts the data after a crash.
	if err := r.files.Set(keyCluster, nil); err != nil {
		return err
	}
	r.o.Logger.Info("the node never joined its former cluster and switches to another", "former", former, "cluster", r.o.ClusterID)
	return other.Reassign(r.o.ClusterID)
}
