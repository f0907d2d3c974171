package engine

import (
	"cmp"
	"slices"
	"sync"
)

// journal lists the series that the latest writes have replaced, so that a live page can test only
// their subjects. It implements screen.Journal, and is safe for concurrent use.
type journal struct {
	mu      sync.RWMutex
	first   uint64         // All changes after the root of this draft are listed.
	last    uint64         // This is the draft of the newest root.
	entries []journalEntry // They ascend by draft.
	size    int
}

// journalEntry is the subjects whose series in one table a draft has replaced.
type journalEntry struct {
	draft   uint64
	slot    int
	numbers []uint32
}

// size returns the memory of an entry, in subject numbers.
func (j *journalEntry) size() int {
	const fixed = 10
	return fixed + cap(j.numbers)
}

// maxJournalSize bounds the sum of the sizes of the entries. It covers the pause of a slowed watch
// at several hundred writes a second.
const maxJournalSize = 1 << 16

// add records the changes between the roots of two drafts. If the first is not the newest root that
// the journal knows, some changes were not recorded, and the earlier entries are of no use.
func (j *journal) add(from, to uint64, entries []journalEntry) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if from != j.last {
		j.first, j.entries, j.size = from, nil, 0
	}
	j.last, j.entries = to, append(j.entries, entries...)
	for i := range entries {
		j.size += entries[i].size()
	}
	for j.size > maxJournalSize {
		oldest := &j.entries[0]
		j.first, j.size = oldest.draft, j.size-oldest.size()
		*oldest, j.entries = journalEntry{}, j.entries[1:]
	}
}

// Changed implements screen.Journal.
func (j *journal) Changed(from, to uint64, slots []int, each func(numbers []uint32)) bool {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if from < j.first || to < from || to > j.last {
		return false
	}
	start, _ := slices.BinarySearchFunc(j.entries, from+1, func(e journalEntry, draft uint64) int { return cmp.Compare(e.draft, draft) })
	for _, e := range j.entries[start:] {
		if e.draft > to {
			break
		}
		if slices.Contains(slots, e.slot) {
			each(e.numbers)
		}
	}
	return true
}
