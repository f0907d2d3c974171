package exchange

import "fmt"

// Version identifies the messages of a kind of call between shards, and their order. A node speaks
// one version of each kind, and any change needs a new one.
type Version int

// The versions of this program.
const (
	// Surveys are the calls that accompany a write. They cannot be forwarded, since some follow its
	// commit, so all releases that can be in one cluster must share them: add questions, but change
	// none.
	Surveys Version = 1
	// Reads are the calls of a query. A node that finds too few others of its version forwards it.
	Reads Version = 9
)

// otherVersion is in the response with which a node declines a version. It is part of the protocol:
// the response has no other field for that.
const otherVersion = "of the messages between shards, not"

// Decline returns the error of a node that speaks v, and was called with another version.
func (v Version) Decline(asked Version) error {
	return fmt.Errorf("%w: it has version %d %s %d", ErrDeclined, v, otherVersion, asked)
}

// VersionError is the error of a shard that is unavailable in this node's version. Any version that
// covers all shards has a node among Nodes.
type VersionError struct {
	error
	Nodes []string // of that shard, which speak other versions
}

// Unwrap returns the error that names the shard.
func (v *VersionError) Unwrap() error { return v.error }
