package replica

import (
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// ListensAt returns the address at which the node listens, which may differ from the advertised
// one.
func (r *Raft) ListensAt() string { return r.stream.listener.Addr().String() }

// OpenEntryLog opens the log of a stopped node.
func OpenEntryLog(dir string) (*raftfiles.Log, error) {
	f, err := raftfiles.Scan(vfs.Default, filepath.Join(dir, raftfiles.LogDir))
	if err != nil {
		return nil, err
	}
	return f.Open(func(error) {})
}

// ConvertVotes converts the votes of an older version, with a log that ends with the given term.
func ConvertVotes(old map[string][]byte, last uint64) (map[string][]byte, error) {
	r := &Raft{o: RaftOptions{Dir: "raft", FS: vfs.NewMem()}}
	return r.convertVotes(&onDisk{old: old, log: &raftfiles.Found{}, snapshot: &raft.SnapshotMeta{Term: last}})
}

// Differ notes that the rows of a node are wrong.
func (r *Raft) Differ(why string) { r.differ(why) }

// SetVoter calls setVoter.
func (r *Raft) SetVoter(node, address string) error {
	return r.setVoter(raft.ServerID(node), raft.ServerAddress(address))
}

// TransferTo calls transferTo.
func (r *Raft) TransferTo(node, address string) error {
	return r.transferTo(raft.Server{ID: raft.ServerID(node), Address: raft.ServerAddress(address)})
}

// ErrHeirNotReady is errHeirNotReady.
var ErrHeirNotReady = errHeirNotReady

// BaseEnabled calls baseEnabled.
func (r *Raft) BaseEnabled() bool { return r.baseEnabled() }

// LogFormat is the newest format of the directory.
const LogFormat = logFormat
