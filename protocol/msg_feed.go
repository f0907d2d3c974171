package protocol

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode"
)

// These are the limits of feeds.
const (
	// MaxFeeds is the maximum number of feeds in a cluster.
	MaxFeeds = 256
	// MaxCursorLen is the maximum length of a feed's cursor, in bytes.
	MaxCursorLen = 1_024
)

// FeedWrite atomically applies changes from an external source and advances the cursor of their
// feed. The cursor is the feed's position in the source.
//
// The write succeeds only if the stored cursor equals Expected. This applies each change exactly
// once, and locks out a second feeder. A write without changes whose Cursor equals Expected only
// updates the feed's status.
type FeedWrite struct {
	// Name is the name of the feed. If it is empty, the write only applies the changes, and the
	// other fields that describe the feed must be zero.
	Name string `wire:"name"`
	// Expected must equal the stored cursor, or be empty for a new feed. Otherwise the write fails
	// with ErrCursorMismatch.
	Expected string `wire:"expected"`
	// Cursor is the new cursor, a text of 1 to MaxCursorLen bytes.
	Cursor string `wire:"cursor"`
	// Put holds the reports. Put.Table is also the table of the removals and of the feed, so every
	// write must set it, unless the feed writes only attributes of subjects. Put.Origin is not
	// used.
	Put      Put       `wire:"put"`
	Removals []Removal `wire:"removals,max=MaxWriteRows"`
	// Subjects are applied in order, before the reports and the removals.
	Subjects []SubjectUpdate `wire:"subjects,max=MaxWriteRows"`
	// Source describes the source to people, and must not contain secrets. If it is empty, the
	// stored description stays.
	Source string     `wire:"source"`
	Status FeedStatus `wire:"status"`
	// Drop deletes the feed's record and keeps its data. With Drop, an empty Expected matches any
	// cursor.
	Drop   bool   `wire:"drop"`
	Origin Origin `wire:",inline"`
}

// Op returns OpFeed.
func (f *FeedWrite) Op() Op { return OpFeed }

// WriteOrigin returns f.Origin.
func (f *FeedWrite) WriteOrigin() *Origin { return &f.Origin }

// Remove adds the removal of a report. The removal takes effect after the reports that are in f.Put
// so far.
func (f *FeedWrite) Remove(subject string, date int64, typ string, declared Instant) {
	f.Removals = append(f.Removals, Removal{
		Subject:     subject,
		ReportDate:  date,
		Type:        typ,
		DeclareDate: declared,
		After:       len(f.Put.Reports),
	})
}

// Removal removes the report with the given subject, report date, type and declare date, if it
// exists.
type Removal struct {
	Subject    string `wire:"subject"`
	ReportDate int64  `wire:"report_date"`
	// Type is empty for the table's default report type.
	Type        string  `wire:"type"`
	DeclareDate Instant `wire:"declare_date"`
	// After is the number of the write's reports that are applied before this removal.
	After int `wire:"after"`
}

// Cleared returns the update that reverts s, for a source row that was deleted. The subject and its
// reports remain. If s has an effective day, the result removes that dated version. Otherwise it
// resets the attributes and the kinds of tags that s sets to the defaults of NewSubject.
func (s *SubjectUpdate) Cleared() SubjectUpdate {
	if s.Effective.Given {
		return SubjectUpdate{Subject: Subject{Key: s.Key}, Effective: s.Effective}
	}
	cleared := SubjectUpdate{Subject: NewSubject(s.Key), Set: s.Set}
	for _, tag := range s.Tags {
		if kind := (Tag{Kind: tag.Kind}); !slices.Contains(cleared.Tags, kind) {
			cleared.Tags = append(cleared.Tags, kind)
		}
	}
	return cleared
}

// FeedStatus is what a feeder reports with each write.
type FeedStatus struct {
	// Error says why the feed makes no progress. It is empty if the feed works.
	Error string `wire:"error"`
	// LagMillis is how far the feed is behind its source, in milliseconds.
	LagMillis int64 `wire:"lag_millis"`
	// SlotBytes is the size of the log that the source retains for the feed.
	SlotBytes int64 `wire:"slot_bytes"`
	// Interval is the maximum number of seconds between two writes. 0 means DefaultFeedInterval.
	Interval int64 `wire:"interval"`
}

// These are the default and the maximum of FeedStatus.Interval, in seconds.
const (
	DefaultFeedInterval = 60
	MaxFeedInterval     = 366 * SecondsPerDay
)

// Feed is the stored record of a feed. Its times are Unix seconds, and 0 means never. They are
// stored by the master's clock. A node corrects those that it returns if they do not fit the time
// that has passed since the last write arrived, so they can be compared with FeedList.Now.
type Feed struct {
	Name string `wire:"name"`
	// Table is empty if the feed writes only attributes of subjects.
	Table  string `wire:"table"`
	Source string `wire:"source"`
	Cursor string `wire:"cursor"`
	// Heartbeat is the time of the last write.
	Heartbeat int64 `wire:"heartbeat"`
	// LastSuccess is the time of the last write without an error.
	LastSuccess int64 `wire:"last_success"`
	// LastError is the last reported error. A later success does not clear it.
	LastError   string `wire:"last_error"`
	LastErrorAt int64  `wire:"last_error_at"`
	// Failing is true if the last write reported an error.
	Failing bool `wire:"failing"`
	// LagMillis, SlotBytes and Interval are copied from the FeedStatus of the last write.
	LagMillis int64 `wire:"lag_millis"`
	SlotBytes int64 `wire:"slot_bytes"`
	Interval  int64 `wire:"interval"`
}

// These are the states that Feed.State returns.
const (
	FeedOK = "ok"
	// FeedFailing means that the feeder has reported an error.
	FeedFailing = "failing"
	// FeedSilent means that the feeder has not written for three intervals plus 30 seconds.
	FeedSilent = "silent"
	// FeedLagging means that the table may lack recent changes of the source, or that its first
	// copy has not ended.
	FeedLagging = "lagging"
	// FeedDegraded means that the feed runs but skips invalid rows. Its cursor is then a JSON
	// object with the key skipped_rows.
	FeedDegraded = "degraded"
)

// Silent reports whether the last write is more than three intervals plus 30 seconds before now,
// which is in Unix seconds.
func (f *Feed) Silent(now int64) bool {
	interval := f.Interval
	if interval == 0 {
		interval = DefaultFeedInterval
	}
	return now-f.Heartbeat > 3*interval+30
}

// CurrentAt returns the last time, in Unix seconds, at which the table is known to have had all
// changes of its source.
func (f *Feed) CurrentAt() int64 { return f.Heartbeat - f.LagMillis/1000 }

// Lagging reports whether CurrentAt is more than three intervals plus 5 seconds before now.
func (f *Feed) Lagging(now int64) bool {
	return now-f.CurrentAt() > 3*cmp.Or(f.Interval, DefaultFeedInterval)+5
}

// AwaitsFirstCopy reports whether kamaitachi feed has claimed the feed, and has not completed a
// copy yet. It is false for the cursors of other programs.
func (f *Feed) AwaitsFirstCopy() bool {
	return !strings.Contains(f.Cursor, `"compared":`) && strings.Contains(f.Cursor, `"owner":"`) && strings.Contains(f.Cursor, `"session":`)
}

// State returns FeedOK or another of the feed states. A feeder that stopped with an error counts as
// failing, not as silent.
func (f *Feed) State(now int64) string {
	switch {
	case f.Failing:
		return FeedFailing
	case f.Silent(now):
		return FeedSilent
	case f.Lagging(now), f.AwaitsFirstCopy():
		return FeedLagging
	case strings.Contains(f.Cursor, `"skipped_rows":`):
		return FeedDegraded
	}
	return FeedOK
}

// FeedList is the response to FEEDS. It lists all feeds, sorted by name.
type FeedList struct {
	Applied uint64
	Feeds   []Feed `wire:"feeds,max=MaxFeeds"`
	// Now is the node's time in Unix seconds, to be passed to Feed.State.
	Now int64 `wire:"now"`
	// Delays tells for every table whether its data is delayed. It is empty if the node lacks
	// FeatureCalendars.
	Delays []TableDelay `wire:"delays,max=MaxTables,feature=calendars"`
}

// StoredCursor returns the stored cursor that an ErrCursorMismatch reports. The cursor is empty if
// the feed does not exist. ok is false for any other error.
func StoredCursor(err error) (cursor string, ok bool) {
	if e, ok := errors.AsType[*Error](err); ok && e.Code == CodeCursorMismatch {
		return e.Detail, true
	}
	return "", false
}

// FeedText converts any text into a valid error or source of a feed: one line of UTF-8 of at most
// MaxTextLen bytes.
func FeedText(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
	return strings.ToValidUTF8(text[:min(len(text), MaxTextLen)], "")
}

var (
	feedWriteLayout = layoutOf[FeedWrite]()
	feedListLayout  = layoutOfReply[FeedList]()
)

// AppendTo appends the message.
func (f *FeedWrite) AppendTo(dst []byte) []byte { return feedWriteLayout.appendTo(dst, f) }

// Decode reads the message, which borrows from payload.
func (f *FeedWrite) Decode(payload []byte) error { return feedWriteLayout.decodeMessage(payload, f) }

func (f *FeedWrite) decode(c *cursor) { feedWriteLayout.decode(c, f) }

// AppendTo appends the message.
func (f *FeedList) AppendTo(dst []byte) []byte { return feedListLayout.appendTo(dst, f) }

// Decode reads the message, which owns what it holds.
func (f *FeedList) Decode(payload []byte) error { return feedListLayout.decodeMessage(payload, f) }
