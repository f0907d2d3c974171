package engine

import "testing"

func TestTheJournalListsAllChangesBetweenTwoDraftsOrNone(t *testing.T) {
	const drafts, perEntry = 100, 1_000
	var j journal
	for draft := uint64(1); draft <= drafts; draft++ {
		j.add(draft-1, draft, []journalEntry{{draft, 0, make([]uint32, perEntry)}, {draft, 1, make([]uint32, perEntry)}, {draft, 2, []uint32{1}}})
		known := 0
		for from := range draft {
			listed := 0
			if !j.Changed(from, draft, []int{0, 1}, func(numbers []uint32) { listed += len(numbers) }) {
				continue
			}
			if known++; listed != int(draft-from)*2*perEntry {
				t.Fatalf("%d changes from draft %d to %d", listed, from, draft)
			}
		}
		if known < min(int(draft), 30) || j.size > maxJournalSize {
			t.Fatalf("at draft %d it knows %d drafts, and has the size %d", draft, known, j.size)
		}
	}
	if j.Changed(drafts, drafts+1, nil, nil) || j.Changed(drafts, drafts-1, nil, nil) {
		t.Error("it knows a later draft, or the way back")
	}
}
