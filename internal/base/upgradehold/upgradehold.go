// Package upgradehold names the release from which a cluster upgrades node by node. It also defines
// the setting [cluster] hold_release, which keeps the way back to that release open by blocking the
// first use of the write level that it lacks.
package upgradehold

import (
	"fmt"
	"go/version"
)

// Previous is the previous release. It changes after each release, and so does PreviousLevel.
const Previous Release = "0.7.0"

// PreviousLevel is the highest write level of the previous release.
const PreviousLevel = 20

// Release is the release at which a node is held. The zero value holds nothing.
type Release string

// Names of the statistics by which a node reports its setting.
const (
	StatActive  = "hold_release"
	StatIgnored = "hold_release_ignored" // a later level is in use
)

// Validate returns an error unless a node can be held at r.
func (r Release) Validate() error {
	if r == Previous || r == "" {
		return nil
	}
	return fmt.Errorf("expected %s, or an empty value", Previous)
}

// Blocks reports whether the release lacks a write level from PreviousLevel on. Nodes of other
// releases may be held at an earlier or a later release than this program can.
func (r Release) Blocks(level uint64) bool {
	switch r {
	case "":
		return false
	case Previous:
		return level > PreviousLevel
	}
	return version.Compare("go"+string(r), "go"+string(Previous)) < 0 // Go's versions have this form
}

// Explain says that a node blocks a write, and what to do.
func (r Release) Explain(node string) string {
	return fmt.Sprintf("%s is held at release %s: to finish the upgrade, remove [cluster] hold_release and restart the node", node, r)
}

// ExplainIgnored says why the setting has no effect, and what to do.
func (r Release) ExplainIgnored() string {
	return fmt.Sprintf("[cluster] hold_release = %s has no effect, because writes of a later release are already in use; remove the key", r)
}

// ExplainTooOld says that a node is older than the previous release, and what to do.
func ExplainTooOld(node string) string {
	return fmt.Sprintf("%s is too old for a rolling upgrade to this release: stop all nodes, or upgrade to %s first", node, Previous)
}
