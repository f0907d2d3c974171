package feedstate

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Staleness judges a query by the feeds of the named tables that it reads, its own table first.
// Feeds without a table count too, since every result depends on the subjects. If several feeds
// delay it, it describes the feed that is furthest behind.
func Staleness(feeds []protocol.Feed, tables []string, now int64) (s protocol.Staleness) {
	for i := range feeds {
		f := &feeds[i]
		problem := problemOf(f, now)
		if problem == "" || f.Table != "" && !slices.Contains(tables, f.Table) {
			continue
		}
		if since := stoppedSince(f); !s.IsStale() || since < s.Since {
			s = protocol.Staleness{Code: protocol.NoticeFeedStopped, Since: since,
				Message: publicName(f, tables[0]) + " " + problem + "; kamaitachi feed status shows why"}
		}
	}
	return s
}

// stoppedSince returns the time from which the table of a stopped feed may lack changes.
func stoppedSince(f *protocol.Feed) int64 {
	since := f.CurrentAt()
	if f.LastSuccess > 0 {
		since = min(since, f.LastSuccess)
	}
	if emptied := EmptiedAt(f); emptied > 0 {
		since = min(since, emptied)
	}
	return since
}

// AnyDelays reports whether Staleness finds a feed for some query.
func AnyDelays(feeds []protocol.Feed, now int64) bool {
	for i := range feeds {
		if problemOf(&feeds[i], now) != "" {
			return true
		}
	}
	return false
}

// TableStopped reports whether a feed that writes the named table has stopped.
func TableStopped(feeds []protocol.Feed, table string, now int64) bool {
	return slices.ContainsFunc(feeds, func(f protocol.Feed) bool { return f.Table == table && outageOf(&f, now) != "" })
}

// AppendProblems appends a key that is equal for two times only if Staleness judges them alike.
func AppendProblems(dst []byte, feeds []protocol.Feed, now int64) []byte {
	for i := range feeds {
		dst = append(append(dst, problemOf(&feeds[i], now)...), 0)
	}
	return dst
}

// problemOf returns "" for a feed that keeps its table current, which it does as long as its quotes
// are current. The feed's error is left out: it may quote rows.
func problemOf(f *protocol.Feed, now int64) string {
	if f.AwaitsFirstCopy() && !Failing(f) && !Overdue(f, now) {
		return "has not finished its first copy"
	}
	if hasCurrentQuotes(f, now) && EmptiedAt(f) == 0 {
		return ""
	}
	return outageOf(f, now)
}

// outageOf is problemOf for a feed that has stopped. A short first copy is no outage.
func outageOf(f *protocol.Feed, now int64) string {
	switch {
	case Failing(f) || Overdue(f, now):
		return "has stopped"
	case f.Lagging(now):
		return "is behind its source"
	case EmptiedAt(f) > 0:
		return "has lost all its rows"
	}
	return ""
}

// publicName names only the feed of the query's own table. Users share results, and a formula may
// read tables that a user may not.
func publicName(f *protocol.Feed, own string) string {
	switch f.Table {
	case "":
		return "a feed of subjects"
	case own:
		return fmt.Sprintf("the feed %q of table %q", f.Name, f.Table)
	}
	return "the feed of another table that the query reads"
}
