package members

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// The bounds of a stay without a first day, and of a stay without an end.
const (
	beginning = math.MinInt64
	never     = math.MaxInt64
)

// stay is a time of membership: the first day in and the first day out, in UTC seconds.
type stay struct{ from, to int64 }

// always is the stay of a row without days.
var always = stay{beginning, never}

// stays are the days of one membership. They are ordered, and neither overlap nor touch.
type stays []stay

// union returns the days of stays in any order. It reuses their memory.
func union(all []stay) stays {
	slices.SortFunc(all, func(a, b stay) int { return cmp.Compare(a.from, b.from) })
	merged := all[:0]
	for _, s := range all {
		if last := len(merged) - 1; last >= 0 && s.from <= merged[last].to {
			merged[last].to = max(merged[last].to, s.to)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// index returns the position of the stay that includes a day, or -1.
func (s stays) index(day int64) int {
	at := sort.Search(len(s), func(i int) bool { return s[i].to > day })
	if at == len(s) || s[at].from > day {
		return -1
	}
	return at
}

// before returns the days before a day.
func (s stays) before(day int64) (earlier stays) {
	for _, one := range s {
		if one.from < day {
			earlier = append(earlier, stay{one.from, min(one.to, day)})
		}
	}
	return earlier
}

// covers reports whether s has all days of other.
func (s stays) covers(other stays) bool {
	return !slices.ContainsFunc(other, func(o stay) bool {
		at := s.index(o.from)
		return at < 0 || s[at].to < o.to
	})
}

// overlaps reports whether s has a day of other.
func (s stays) overlaps(other stays) bool {
	return slices.ContainsFunc(other, func(o stay) bool {
		return slices.ContainsFunc(s, func(own stay) bool { return own.from < o.to && o.from < own.to })
	})
}

// dated reports whether the membership ever begins or ends.
func (s stays) dated() bool { return len(s) > 0 && s[0] != always }

// open reports whether the membership has no end.
func (s stays) open() bool { return s.index(never-1) >= 0 }

// amended returns the stored days with those of some rows. The end of a row also ends the stored
// stay that includes that day. A row with only an end keeps the last stored start before it.
func (s stays) amended(rows []stay) stays {
	rows = slices.Clone(rows)
	for i, row := range rows {
		if row.from != beginning || row.to == never {
			continue
		}
		if earlier := s.before(row.to); len(earlier) > 0 {
			rows[i].from = earlier[len(earlier)-1].from
		}
	}
	added, kept := union(rows), slices.Clone(s)
	for _, row := range added {
		if at := s.index(row.to); at >= 0 {
			kept[at].to = min(kept[at].to, row.to)
		}
	}
	kept = slices.DeleteFunc(kept, func(k stay) bool { return k.from == k.to })
	return union(append(kept, added...))
}
