package pipeline

import "slices"

// Release 0.2.0 followed some sources that a new feed rejects. Such a feed keeps running. Its first
// claim after the upgrade stores the conditions that the checks have found. Each later claim keeps
// only those that are still present, so the set never grows.

// MayTolerate reports whether the feed had a condition when it was upgraded.
func (f *Feed) MayTolerate(condition string) bool {
	c := f.Record.Known()
	return f.Policy.KeepsOldConditions && (c.AwaitsUpgrade() || c.Tolerated.Has(condition))
}

// Tolerate reports whether the feed may run despite a condition. If so, it warns, and the next
// claim stores the condition.
func (f *Feed) Tolerate(condition, warning string) bool {
	if !f.MayTolerate(condition) {
		return false
	}
	if !slices.Contains(f.tolerated, condition) {
		f.tolerated = append(f.tolerated, condition)
	}
	f.WarnOnce("this feed of release 0.2.0 continues with periodic comparisons, although " + warning)
	return true
}

// RowSecurity is the condition that policies apply to the feed's user. Replication ignores them,
// but no copy is possible.
const RowSecurity = "row security"

// Tolerates reports whether the current session runs despite some condition.
func (f *Feed) Tolerates() bool { return len(f.tolerated) > 0 }
