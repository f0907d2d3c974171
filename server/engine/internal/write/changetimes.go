package write

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ChangeTimes has the time at which a write last changed a value: for each table, and for the tag
// of each calendar with the setting every. The times are those of the log entries, and are stored
// with the commit that changes them. It is safe for concurrent use.
type ChangeTimes struct {
	list atomic.Pointer[timeList]
	// unsaved is true if the store lacked the start of a wait, which then began when it was loaded.
	unsaved atomic.Bool
}

// Of returns the times of a table, or of its subjects with a tag. Those that are not known are 0.
func (c *ChangeTimes) Of(table uint32, tag protocol.Tag) store.ChangeTime {
	return c.list.Load().of(table, tag)
}

// timeList is sorted by table and tag. It is immutable, so that queries read it without a lock.
type timeList []store.ChangeTime

func (t timeList) search(table uint32, tag protocol.Tag) (int, bool) {
	return slices.BinarySearchFunc(t, store.ChangeTime{Table: table, Tag: tag}, compareScopes)
}

func compareScopes(a, b store.ChangeTime) int {
	return cmp.Or(cmp.Compare(a.Table, b.Table), cmp.Compare(a.Tag.Kind, b.Tag.Kind), cmp.Compare(a.Tag.Text, b.Tag.Text))
}

func (t timeList) of(table uint32, tag protocol.Tag) store.ChangeTime {
	if i, found := t.search(table, tag); found {
		return t[i]
	}
	return store.ChangeTime{Table: table, Tag: tag}
}

// follow returns the list for the catalog of a root, with an item for each table and for each tag
// that a calendar watches. The waits that are new begin at now.
func (t timeList) follow(rt *model.Root, now int64) (next timeList) {
	for slot := range rt.Slots() {
		info := rt.Catalog().Table(slot)
		if info == model.DeletedTable {
			continue
		}
		watched := map[protocol.Tag]bool{{}: false}
		for i := range info.Calendars {
			if info.Calendars[i].Every != "" {
				watched[info.Calendars[i].Tag] = true
			}
		}
		for tag, isWatched := range watched {
			item := t.of(info.Number, tag)
			if isWatched {
				item.Watched = cmp.Or(item.Watched, now)
			} else {
				item.Watched = 0
			}
			next = append(next, item)
		}
	}
	slices.SortFunc(next, compareScopes)
	return next
}

// loadChangeTimes takes over the stored times for a loaded root. A time in the future is from a
// clock that was wrong, and would hide a delay until then.
func (w *Writer) loadChangeTimes(stored timeList, rt *model.Root) {
	now := w.Now()
	list := stored.follow(rt, now)
	unsaved := false
	for i := range list {
		item := &list[i]
		item.Changed, item.Watched = min(item.Changed, now), min(item.Watched, now)
		unsaved = unsaved || *item != stored.of(item.Table, item.Tag)
	}
	w.Changes.list.Store(&list)
	w.Changes.unsaved.Store(unsaved)
}

// withVerdicts returns the list in which exactly the given tables are late, or nil if that is the
// present list and the store has it. lateSince is by table number.
func (c *ChangeTimes) withVerdicts(lateSince map[uint32]int64) timeList {
	since := func(item store.ChangeTime) int64 {
		if item.Tag != (protocol.Tag{}) {
			return 0
		}
		return lateSince[item.Table]
	}
	list := *c.list.Load()
	if !c.unsaved.Load() && !slices.ContainsFunc(list, func(item store.ChangeTime) bool { return item.Late != since(item) }) {
		return nil
	}
	list = slices.Clone(list)
	for i := range list {
		list[i].Late = since(list[i])
	}
	return list
}

// NeedsSaving reports whether SaveChangeTimes has anything to store.
func (c *ChangeTimes) NeedsSaving(lateSince map[uint32]int64) bool {
	return c.withVerdicts(lateSince) != nil
}

// SaveChangeTimes stores what no log entry brings: the waits that began when the store was loaded,
// and since when split tables are late, by table number. On a full disk it stores nothing.
func (w *Writer) SaveChangeTimes(lateSince map[uint32]int64) error {
	list := w.Changes.withVerdicts(lateSince)
	if list == nil || w.failed != nil {
		return nil
	}
	stored, err := w.store.SetChangeTimes(list)
	if stored {
		w.Changes.list.Store(&list)
		w.Changes.unsaved.Store(false)
	}
	return err
}

// maxCommitSpan is how many seconds the entries with reports in one commit may be apart.
const maxCommitSpan = 1

// CommitLength returns how many of some entries one commit may take. All changes of a commit get
// one time, so a node that catches up would otherwise date old changes by later writes.
func CommitLength(entries []protocol.Entry) int {
	hasReports := func(w *protocol.Write) bool { return PutOf(w) != nil && len(PutOf(w).Reports) > 0 }
	first := -1
	for i := range entries {
		switch {
		case !slices.ContainsFunc(entries[i].Writes, hasReports):
		case first < 0:
			first = i
		case entries[i].Time > entries[first].Time+maxCommitSpan:
			return i
		}
	}
	return len(entries)
}

// timesDraft is the part of a draft that keeps the change times.
type timesDraft struct {
	list     timeList
	edited   bool           // list is a copy that the draft owns
	catalog  *model.Catalog // that list describes
	previous int64          // the time of the log before the draft
	putAt    int64          // the time of the last entry with reports
}

// entryTime returns the time of the entry that is being applied. It is never ahead of this node's
// clock, since the time of a log does not go back when the clock of a master is corrected.
func (d *draft) entryTime() int64 {
	if d.w.time > 0 {
		return min(d.w.Now(), d.w.time)
	}
	return d.w.Now()
}

// beginTimes takes the first entry of a draft. No change is unknown from that entry on, so a wait
// that began when the store was loaded begins no later.
func (d *draft) beginTimes(first *protocol.Entry) {
	t := &d.times
	*t = timesDraft{list: *d.w.Changes.list.Load(), catalog: d.next.Catalog(), previous: d.w.time}
	if !d.w.Changes.unsaved.Load() {
		return
	}
	t.edit()
	if first.Time > 0 {
		for i := range t.list {
			t.list[i].Watched = min(t.list[i].Watched, max(first.Time, d.w.time))
		}
	}
}

func (t *timesDraft) edit() {
	if !t.edited {
		t.list, t.edited = slices.Clone(t.list), true
	}
}

// followCatalog begins and ends waits after a write that has changed the catalog.
func (d *draft) followCatalog() {
	if t := &d.times; t.catalog != d.next.Catalog() {
		t.list, t.edited, t.catalog = t.list.follow(d.next, d.entryTime()), true, d.next.Catalog()
	}
}

// putTimes dates the changes of the draft, and adds the times to its batch if the stored ones are
// outdated. A steady stream of writes causes that about once a second for each table.
func (d *draft) putTimes() {
	t := &d.times
	for _, s := range d.changed {
		i, found := t.list.search(t.catalog.Table(s.slot).Number, s.tag)
		if found && t.list[i].Changed != t.putAt {
			t.edit()
			t.list[i].Changed = t.putAt
		}
	}
	if t.edited || t.previous != d.w.time {
		d.batch.PutChangeTimes(d.w.time, t.list)
	}
}

// publishTimes follows the commit.
func (d *draft) publishTimes() {
	if d.times.edited {
		d.w.Changes.list.Store(new(d.times.list))
		d.w.Changes.unsaved.Store(false)
	}
}
