package model

import (
	"cmp"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file lists the days on which a table has reports.

// reportDay is a day on which a table has, or had, reports.
type reportDay struct {
	// start is the first second of the day, and known is the earliest time from which one of its
	// reports was known.
	start, known int64
}

// reportDays is an immutable list that ascends by day.
type reportDays struct {
	list []reportDay
	// used counts the elements of the list's array that any version of the list has. The version
	// that has them all may append in place, so a new day does not copy a long history.
	used *atomic.Int64
}

// upTo returns the number of days that begin by a time.
func (r reportDays) upTo(time int64) int {
	return sort.Search(len(r.list), func(i int) bool { return r.list[i].start > time })
}

// covers reports whether the list has a day with the same or an earlier time of knowledge. next is
// the index of the day that was looked up before, since most series have every day.
func (r reportDays) covers(day reportDay, next *int) bool {
	if *next == 0 || r.list[*next-1].start != day.start {
		*next = r.upTo(day.start)
	}
	if *next == 0 || r.list[*next-1].start != day.start {
		return false
	}
	*next--
	return r.list[*next].known <= day.known
}

// with returns the list with more days, which need be in no order.
func (r reportDays) with(more []reportDay) reportDays {
	if len(more) == 0 {
		return r
	}
	more = sortDays(more)
	n := len(r.list)
	follows := n > 0 && r.list[n-1].start < more[0].start
	if follows && n+len(more) <= cap(r.list) && r.used.CompareAndSwap(int64(n), int64(n+len(more))) {
		return reportDays{append(r.list, more...), r.used}
	}
	const spare = 64
	list := sortDays(append(append(make([]reportDay, 0, n+len(more)+spare), r.list...), more...))
	used := new(atomic.Int64)
	used.Store(int64(len(list)))
	return reportDays{list, used}
}

// sortDays sorts days, and keeps the earliest time of knowledge of each.
func sortDays(days []reportDay) []reportDay {
	slices.SortFunc(days, func(a, b reportDay) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.known, b.known))
	})
	return slices.CompactFunc(days, func(a, b reportDay) bool { return a.start == b.start })
}

// LastVisibleDay returns the first second of a day after which no report up to a time passes a
// filter, or NoDay. It reads no subject.
func (t *Table) LastVisibleDay(f *series.Filter, to int64) int64 {
	if c := t.calendar; c != nil && !f.NoTypes {
		for _, listed := range slices.Backward(c.days.list[:c.days.upTo(to)]) {
			if !f.HasKnown || listed.known <= f.Known {
				return listed.start
			}
		}
	}
	return NoDay
}

// SameReports reports whether a later version of the table has the same reports, apart from the
// values that ticks have replaced.
func (t *Table) SameReports(later *Table) bool {
	return t.rewrites == later.rewrites && t.calendar == later.calendar
}

// EndsAfter reports whether the table has, or had, a report on a day after that of a time.
func (t *Table) EndsAfter(time int64) bool {
	c := t.calendar
	return c != nil && len(c.days.list) > 0 && c.days.list[len(c.days.list)-1].start > time
}
