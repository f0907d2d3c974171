package model

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// lastDays counts the subjects of a table by the day of their newest report. A query of the present
// then finds the table's newest day without reading a subject. It is immutable once its table is
// published, and nil for a table without reports.
type lastDays struct {
	// list ascends by day.
	list []lastDay
	// leader and lone cache the results of provenLeader and loneLeader.
	leader, lone atomic.Pointer[leadingDay]
}

type lastDay struct {
	start    int64
	subjects int32
	// lone counts those of the subjects that have no other report.
	lone int32
}

// leadingDay is the day with the most subjects among the first n days of a list.
type leadingDay struct {
	n        int
	start    int64
	subjects int
	// proven is set if the subjects of the later days cannot give another day the lead.
	proven bool
}

// days returns the list, which the caller must not change.
func (l *lastDays) days() []lastDay {
	if l == nil {
		return nil
	}
	return l.list
}

func (l *lastDays) search(start int64) (i int, found bool) {
	return slices.BinarySearchFunc(l.days(), start, func(d lastDay, start int64) int { return cmp.Compare(d.start, start) })
}

// moveLastDay updates the counts after a subject's series has changed.
func (t *TableBuilder) moveLastDay(before, after series.Summary) {
	sameDay := protocol.DayStart(before.Newest.Date) == protocol.DayStart(after.Newest.Date)
	if sameDay && min(before.Reports, 2) == min(after.Reports, 2) {
		return
	}
	if !t.ownsLastDays {
		t.t.lastDays, t.ownsLastDays = &lastDays{list: slices.Clone(t.t.lastDays.days())}, true
	}
	l := t.t.lastDays
	l.add(before, -1)
	l.add(after, 1)
	l.leader.Store(nil)
	l.lone.Store(nil)
}

// add counts a series (sign 1), or takes it away (sign -1).
func (l *lastDays) add(sum series.Summary, sign int32) {
	if sum.Reports == 0 {
		return
	}
	start := protocol.DayStart(sum.Newest.Date)
	i, found := l.search(start)
	if !found {
		l.list = slices.Insert(l.list, i, lastDay{start: start})
	}
	l.list[i].subjects += sign
	if sum.Reports == 1 {
		l.list[i].lone += sign
	}
	if l.list[i].subjects == 0 {
		l.list = slices.Delete(l.list, i, i+1)
	}
}

// before returns the number of days in the list that begin before a time.
func (l *lastDays) before(time int64) int {
	n, _ := l.search(time)
	return n
}

// provenLeader returns the day with the most subjects among the first n days. The subjects of the
// later days may have an earlier report on any day, so the result is proven only if the lead is
// greater than their number.
func (l *lastDays) provenLeader(n int) (start int64, proven bool) {
	if l == nil {
		return NoDay, true
	}
	leader := l.leader.Load()
	if leader == nil || leader.n != n {
		leader = &leadingDay{n: n, start: NoDay}
		second, later := 0, 0
		for _, d := range l.list[:n] {
			second = max(second, min(int(d.subjects), leader.subjects))
			if int(d.subjects) >= leader.subjects {
				leader.start, leader.subjects = d.start, int(d.subjects)
			}
		}
		for _, d := range l.list[n:] {
			later += int(d.subjects)
		}
		leader.proven = later == 0 || leader.subjects > second+later
		l.leader.Store(leader)
	}
	return leader.start, leader.proven
}

// LoneReports counts, by its day, the subjects of this node that have a single report.
func (t *Table) LoneReports() DayCounts {
	counts := DayCounts{}
	for _, d := range t.lastDays.days() {
		if d.lone > 0 {
			counts[d.start] = int(d.lone)
		}
	}
	return counts
}

// LoneLeader returns the leader of LoneReports.
func (t *Table) LoneLeader() (day int64, subjects int) {
	l := t.lastDays
	if l == nil {
		return NoDay, 0
	}
	leader := l.lone.Load()
	if leader == nil {
		leader = &leadingDay{start: NoDay}
		for _, d := range l.list {
			if int(d.lone) >= max(leader.subjects, 1) {
				leader.start, leader.subjects = d.start, int(d.lone)
			}
		}
		l.lone.Store(leader)
	}
	return leader.start, leader.subjects
}
