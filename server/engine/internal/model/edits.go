package model

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A rank or an aggregate depends on all subjects, so the versions of chunks cannot validate it, and
// on a shard they lack the subjects of other shards. Instead, a root records for each table which
// drafts have changed it from which day on. A quote of today then leaves valid what was computed
// for earlier days, and from other tables.

// tableEdit says that a draft may have changed any report from a date on. In the edits of a chunk,
// the index of a log entry stands for the draft.
type tableEdit struct {
	since int64
	draft uint64
}

// tableEdits ascends by both date and draft, since an edit makes those of later dates redundant.
// It is immutable. The last edit is kept apart so that a tick replaces it without a copy.
type tableEdits struct {
	earlier []tableEdit
	last    tableEdit // zero = there are no edits
}

// maxEdits bounds tableEdits.earlier, which gains an edit for each new day.
const maxEdits = 64

func (t tableEdits) with(e tableEdit) tableEdits {
	kept := t.earlier
	if t.last.draft != 0 && t.last.since < e.since {
		kept = append(slices.Clip(kept), t.last)
	}
	for len(kept) > 0 && kept[len(kept)-1].since >= e.since {
		kept = kept[:len(kept)-1]
	}
	if len(kept) > maxEdits { // one edit covers them all, which invalidates their days once
		kept = []tableEdit{{kept[0].since, kept[len(kept)-1].draft}}
	}
	return tableEdits{kept, e}
}

// version returns the last draft that may have changed a report up to a date.
func (t tableEdits) version(until int64) uint64 {
	if t.last.since <= until {
		return t.last.draft
	}
	for _, e := range slices.Backward(t.earlier) {
		if e.since <= until {
			return e.draft
		}
	}
	return 0
}

// NoteEdit records that reports of a table may have changed from a report date on, on any shard.
// series.Earliest stands for all reports.
func (b *Builder) NoteEdit(slot int, since int64) {
	if !b.ownEdits || slot >= len(b.next.edits) {
		own := make([]tableEdits, len(b.next.tables))
		copy(own, b.next.edits)
		b.ownEdits, b.next.edits = true, own
	}
	b.next.edits[slot] = b.next.edits[slot].with(tableEdit{startOfEdit(since), b.next.draft})
}

// startOfEdit extends an edit to its whole day, because a split applies to that day.
func startOfEdit(since int64) int64 {
	if since == series.Earliest {
		return since
	}
	return protocol.DayStart(since)
}

// UniverseVersion returns the last draft that may have changed any subject, or a report of some
// tables up to a date. Two roots of one epoch and catalog with the same version agree on these.
// With a first copy or with estimates, later reports count too.
func (r *Root) UniverseVersion(slots []int, until int64) uint64 {
	readsLater := func(slot int) bool { return r.mayReadLaterSplits(slot) || r.catalog.HoldsEstimates(slot) }
	if until != series.Latest && slices.ContainsFunc(slots, readsLater) {
		until = series.Latest
	}
	version := r.universeEdit
	for _, slot := range slots {
		if slot < len(r.edits) {
			version = max(version, r.edits[slot].version(until))
		}
	}
	return version
}
