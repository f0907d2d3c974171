package pipeline

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

// Release 0.2.0 followed some sources that a new feed rejects. Such a feed keeps running. Its first
// claim after the upgrade stores the conditions that the checks have found. Each later claim keeps
// only those that are still present, so the set never grows.

// Tolerance has the conditions despite which a feed runs.
type Tolerance struct {
	record *record.Record
	warn   *Warnings
	found  []string // by the current session
}

// Allows reports whether the feed had a condition when it was upgraded.
func (t *Tolerance) Allows(condition string) bool {
	c := t.record.Known()
	return t.record.Policy.KeepsOldConditions && (c.AwaitsUpgrade() || c.Tolerated.Has(condition))
}

// Tolerate reports whether the feed may run despite a condition. If so, it warns, and the next
// claim stores the condition.
func (t *Tolerance) Tolerate(condition, warning string) bool {
	if !t.Allows(condition) {
		return false
	}
	if !slices.Contains(t.found, condition) {
		t.found = append(t.found, condition)
	}
	t.warn.Once("this feed of release 0.2.0 continues with periodic comparisons, although " + warning)
	return true
}

// RowSecurity is the condition that policies apply to the feed's user. Replication ignores them,
// but no copy is possible.
const RowSecurity = "row security"

// InUse reports whether the current session runs despite some condition.
func (t *Tolerance) InUse() bool { return len(t.found) > 0 }

// hidesRows reports whether queries may lack rows that replication sends.
func (t *Tolerance) hidesRows() bool { return slices.Contains(t.found, RowSecurity) }
