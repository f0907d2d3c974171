// Package feedstate interprets the stored record of a feed. Times are UTC seconds by the clock of a
// node.
package feedstate

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Explanation starts a last error that only says why a feed is degraded. The write that stores it
// sets Feed.Failing in the stored record until the next write, although the feed has not stopped.
const Explanation = "the feed continues: "

// These texts start the error of each write of a feed whose quotes are current although its bars
// are not. The first is an Explanation, and the second precedes the error that stops the bars.
const (
	BarsAreBehind   = Explanation + "its quotes are current, but its bars are behind"
	BarsHaveStopped = "the quotes continue, but the bars have stopped: "
)

// VouchesForQuotes reports whether the error of a write says that the feed's quotes are current.
func VouchesForQuotes(text string) bool {
	return strings.HasPrefix(text, BarsAreBehind) || strings.HasPrefix(text, BarsHaveStopped)
}

// hasCurrentQuotes reports whether the last write of a stored feed has vouched for its quotes, and
// is recent enough to count.
func hasCurrentQuotes(f *protocol.Feed, now int64) bool {
	return f.Failing && VouchesForQuotes(f.LastError) && !Overdue(f, now)
}

// Failing reports whether the last write of a stored feed had an error other than an Explanation.
func Failing(f *protocol.Feed) bool { return f.Failing && !strings.HasPrefix(f.LastError, Explanation) }

// Findings are the keys of a JSON cursor that nodes and commands show.
type Findings struct {
	Repaired int64 `json:"repaired,omitempty"`     // differences that comparisons have found under replication
	Skipped  int   `json:"skipped_rows,omitempty"` // bad rows that the table lacks, wholly or in part
	// Undated is the day of the first copy of a source without dates. 0 = the source has dates.
	Undated int64 `json:"undated_before,omitempty"`
	// QuoteTime is the indicator that has the time of a quote. A report is a quote exactly if it
	// has a value for it. "" = the feed has no quotes.
	QuoteTime string `json:"quote_time,omitempty"`
	// Emptied is when the table has lost its last row; 0 = it has not, or that was accepted.
	Emptied int64 `json:"empty,omitempty"`
	// Archive says that the source is not expected to get new reports.
	Archive bool `json:"archive,omitempty"`
}

// Beginning is 1900-01-01, the date of the reports that extend the first copy into the past.
const Beginning = -2_208_988_800

// FindingsOf returns the findings in a feed's cursor.
func FindingsOf(f *protocol.Feed) (found Findings) {
	if json.Unmarshal([]byte(f.Cursor), &found) != nil {
		return Findings{} // another program may store any text
	}
	return found
}

// UndatedBefore returns Findings.Undated, without parsing the cursors that lack it.
func UndatedBefore(f *protocol.Feed) int64 {
	if !strings.Contains(f.Cursor, `"undated_before"`) {
		return 0
	}
	return FindingsOf(f).Undated
}

// QuoteTime returns Findings.QuoteTime, without parsing the cursors that lack it.
func QuoteTime(f *protocol.Feed) string {
	if !strings.Contains(f.Cursor, `"quote_time"`) {
		return ""
	}
	return FindingsOf(f).QuoteTime
}

// EmptiedAt returns Findings.Emptied, without parsing the cursors that lack it.
func EmptiedAt(f *protocol.Feed) int64 {
	if !strings.Contains(f.Cursor, `"empty":`) {
		return 0
	}
	return FindingsOf(f).Emptied
}

// IsArchive returns Findings.Archive, without parsing the cursor.
func IsArchive(f *protocol.Feed) bool { return strings.Contains(f.Cursor, `"archive":true`) }

// Overdue reports whether the feeder has missed three heartbeats, so that its status is out of
// date. Unlike Feed.Silent, which pages people, it allows no time for an election.
func Overdue(f *protocol.Feed, now int64) bool {
	return now-f.Heartbeat > 3*cmp.Or(f.Interval, protocol.DefaultFeedInterval)
}

// LagMillis returns how far the table may be behind its source. It grows while no feeder reports.
func LagMillis(f *protocol.Feed, now int64) int64 {
	if Overdue(f, now) {
		return f.LagMillis + 1000*(now-f.Heartbeat)
	}
	return f.LagMillis
}
