package members

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ListOf returns the memberships of the rows of a source, by subject.
func ListOf(rows map[string][]Row) *List {
	l := newList()
	for key, own := range rows {
		for i := range own {
			l.add(protocol.Subject{Key: key, Topics: own[i].Topics, Tags: slices.Clip(own[i].Tags)}, stayOf(own[i].From, own[i].To))
		}
	}
	return l
}

// RowsOf returns a row for each stay of a subject.
func (l *List) RowsOf(key string) (rows []Row) {
	for g, days := range l.subjects[key] {
		u := protocol.SubjectUpdate{Set: protocol.FieldTags, Subject: protocol.Subject{Key: key, Tags: []protocol.Tag{g}}}
		if g.Kind == topicKind {
			u.Set, u.Topics, u.Tags = protocol.FieldTopics, []string{g.Text}, nil
		}
		for _, s := range days {
			rows = append(rows, Row{SubjectUpdate: u, From: protocol.Instant{Given: s.from != beginning, Seconds: s.from},
				To: protocol.Instant{Given: s.to != never, Seconds: s.to}})
		}
	}
	return rows
}

// scopeOf returns what a whole list covers: one topic, since each index has its own dates, or all
// tags of a kind, since a sector without members has no row.
func scopeOf(g group) group {
	if g.Kind != topicKind {
		g.Text = ""
	}
	return g
}

// firstDays returns the distinct first days of each scope, in order.
func (l *List) firstDays() map[group][]int64 {
	days := map[group][]int64{}
	for _, groups := range l.subjects {
		for g, rows := range groups {
			for _, s := range rows {
				days[scopeOf(g)] = append(days[scopeOf(g)], s.from)
			}
		}
	}
	for scope, all := range days {
		slices.Sort(all)
		days[scope] = slices.Compact(all)
	}
	return days
}

// EndAtNextList reads the rows as whole lists: each row lasts until the next list of its scope.
func (l *List) EndAtNextList() {
	days := l.firstDays()
	for _, groups := range l.subjects {
		for g, rows := range groups {
			dates := days[scopeOf(g)]
			for i := range rows {
				if at, _ := slices.BinarySearch(dates, rows[i].from); at+1 < len(dates) {
					rows[i].to = dates[at+1]
				}
			}
			groups[g] = union(rows)
		}
	}
}

// ShapeWarning says that the rows look like whole lists, or like ranges that end on the last day
// in, although they were not read so; "" = they do not. dash precedes the names of options.
func (l *List) ShapeWarning(read dataset.MemberDays, dash string) string {
	if read.AsOf+read.Through != "" {
		return ""
	}
	days := l.firstDays()
	if repeats := l.repeats(days); repeats.N > 0 {
		return fmt.Sprintf("%d rows add a member again that has not left, such as %s, and no row ends a membership; if the rows are a "+
			"whole list for each date, use %smember-as-of instead of %[3]smember-from", repeats.N, repeats.First, dash)
	}
	if gaps := l.gaps(days); gaps.N > 0 {
		return fmt.Sprintf("%d memberships end on the day before others begin, such as %s, which leaves a gap of one day; if that is the "+
			"last day in, name its column with %smember-through instead of %[3]smember-to", gaps.N, gaps.First, dash)
	}
	return ""
}

// CheckShape rejects rows that look like whole lists, or like ranges that end on the last day in,
// unless an option says how their days are meant.
func (l *List) CheckShape(read dataset.MemberDays) error {
	if read.AsOf+read.Through != "" {
		return nil
	}
	days := l.firstDays()
	if repeats := l.repeats(days); repeats.N > 0 && read.From == "" {
		return fmt.Errorf("%w: %d rows add a member again that has not left, such as %s, and no row ends a membership; add "+
			"-member-as-of from if the rows are a whole list for each date, or -member-from from if they are additions",
			ErrAmbiguous, repeats.N, repeats.First)
	}
	if gaps := l.gaps(days); gaps.N > 0 && read.To == "" {
		return fmt.Errorf("%w: %d memberships end on the day before others begin, such as %s; add -member-through to if that "+
			"is the last day in, or -member-to to if it is the first day out", ErrAmbiguous, gaps.N, gaps.First)
	}
	return nil
}

// each visits the rows of all memberships, in the order of their subjects and groups.
func (l *List) each(visit func(key string, g group, rows []stay)) {
	for _, key := range slices.Sorted(maps.Keys(l.subjects)) {
		for _, g := range slices.SortedFunc(maps.Keys(l.subjects[key]), compareGroups) {
			visit(key, g, l.subjects[key][g])
		}
	}
}

func compareGroups(a, b group) int {
	return slices.Compare([]string{a.Kind, a.Text}, []string{b.Kind, b.Text})
}

// repeats counts the rows that repeat a membership on a later date, in scopes where no row has an
// end. It returns none if they are less than a quarter of the rows after the first date.
func (l *List) repeats(days map[group][]int64) (repeats Count) {
	ended, later := map[group]bool{}, 0
	l.each(func(_ string, g group, rows []stay) {
		ended[scopeOf(g)] = ended[scopeOf(g)] || slices.ContainsFunc(rows, func(s stay) bool { return s.to != never })
	})
	l.each(func(key string, g group, rows []stay) {
		if ended[scopeOf(g)] {
			return
		}
		joined := int64(never)
		for _, s := range rows {
			joined = min(joined, s.from)
		}
		for _, s := range rows {
			if s.from > days[scopeOf(g)][0] {
				later++
			}
			if s.from > joined {
				repeats.add(key, g)
			}
		}
	})
	if 4*repeats.N < later {
		return Count{}
	}
	return repeats
}

// gaps counts the rows whose end is followed by a first day on the next day or weekday: of the same
// subject, or else in the same scope. It returns none unless they outnumber the ends that are a
// first day, and are at least half of the ends before the last first day.
func (l *List) gaps(days map[group][]int64) (gaps Count) {
	ends, seamless, last := 0, 0, int64(beginning)
	for _, dates := range days {
		last = max(last, dates[len(dates)-1])
	}
	l.each(func(key string, g group, rows []stay) {
		var own []int64
		for _, s := range rows {
			if s.to > last {
				continue
			}
			if own == nil {
				own = l.firstDaysOf(key, g.Kind)
			}
			ends++
			for _, dates := range [][]int64{own, days[scopeOf(g)]} {
				at, isFirstDay := slices.BinarySearch(dates, s.to)
				if isFirstDay {
					seamless++
					break
				}
				if at < len(dates) && follows(dates[at], s.to) {
					if gaps.add(key, g); gaps.N == 1 {
						gaps.First += " on " + cells.Day(s.to)
					}
					break
				}
			}
		}
	})
	if gaps.N <= seamless || 2*gaps.N < ends {
		return Count{}
	}
	return gaps
}

// firstDaysOf returns the first days of a subject's rows of one kind, in order.
func (l *List) firstDaysOf(key, kind string) (days []int64) {
	for g, rows := range l.subjects[key] {
		for i := 0; i < len(rows) && g.Kind == kind; i++ {
			days = append(days, rows[i].from)
		}
	}
	slices.Sort(days)
	return days
}

// follows reports whether a later day may be the trading day after another. Markets close for up to
// nine days around the turn of a month, as at New Year and in China's October.
func follows(later, day int64) bool {
	const longestClosure = 10 * protocol.SecondsPerDay
	month := func(day int64) time.Month { return time.Unix(day, 0).UTC().Month() }
	endsMonth := month(nextWeekday(nextWeekday(day))) != month(day)
	return later <= nextWeekday(day) || endsMonth && later-day <= longestClosure
}

func nextWeekday(day int64) int64 {
	for {
		day += protocol.SecondsPerDay
		if weekday := time.Unix(day, 0).UTC().Weekday(); weekday != time.Saturday && weekday != time.Sunday {
			return day
		}
	}
}
