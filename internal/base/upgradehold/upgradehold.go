// Package upgradehold defines the setting [cluster] hold_release, which keeps the way back to an
// earlier release open by blocking the first use of any write level that the release lacks.
package upgradehold

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Release is the release at which a node is held. The zero value holds nothing.
type Release string

// levels has the highest write level of each release that a node can be held at.
var levels = map[Release]uint64{"0.3.0": 11, "0.4.0": 17, "0.5.0": 18}

// Names of the statistics by which a node reports its setting.
const (
	StatActive  = "hold_release"
	StatIgnored = "hold_release_ignored" // a later level is in use
)

// Validate returns an error unless a node can be held at r.
func (r Release) Validate() error {
	if _, known := levels[r]; known || r == "" {
		return nil
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		names = append(names, string(name))
	}
	return fmt.Errorf("expected %s, or an empty value", strings.Join(names, ", "))
}

// Blocks reports whether the release lacks a write level. A release that this program does not know
// is a later release, and lacks none.
func (r Release) Blocks(level uint64) bool { return r.Limit(level) < level }

// Limit returns the highest write level up to level that the release has.
func (r Release) Limit(level uint64) uint64 {
	if highest, known := levels[r]; known {
		return min(level, highest)
	}
	return level
}

// Explain says that a node blocks a write, and what to do.
func (r Release) Explain(node string) string {
	return fmt.Sprintf("%s is held at release %s: to finish the upgrade, remove [cluster] hold_release and restart the node", node, r)
}

// ExplainIgnored says why the setting has no effect, and what to do.
func (r Release) ExplainIgnored() string {
	return fmt.Sprintf("[cluster] hold_release = %s has no effect, because writes of a later release are already in use; remove the key", r)
}
