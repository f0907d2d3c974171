package protocol

import "slices"

// FeatureCalendars is the HELLO feature for Table.Calendars, FeedList.Delays and Pong.Delayed.
const FeatureCalendars = "calendars"

// These are the limits of calendars.
const (
	// MaxCalendars is the maximum number of calendars of a table.
	MaxCalendars = 256
	// MaxCalendarDays is the maximum length of Calendar.Closed, and of Calendar.Short.
	MaxCalendarDays = 4_096
)

// Calendar says when the subjects of a table trade, and when their data is expected
// (docs/reference/catalog.md#calendars). Its days and times are local to its zone.
type Calendar struct {
	// Name is unique among the calendars of a table.
	Name string `wire:"name"`
	// Tag limits the calendar to the subjects with this tag. The zero value covers the whole table.
	Tag Tag `wire:"tag"`
	// Zone is the IANA name of a time zone.
	Zone string `wire:"zone"`
	// Weekdays lists the open days of a week, such as "mon-thu, sun". The default is "mon-fri".
	Weekdays string `wire:"weekdays"`
	// Hours lists the trading hours of an open day, such as "09:30-11:30, 13:00-15:00". The default
	// is the whole day.
	Hours string `wire:"hours"`
	// Closed lists holidays, as days such as "2027-01-01" or as ranges such as
	// "2027-02-05..2027-02-12".
	Closed []string `wire:"closed,max=MaxCalendarDays"`
	// Short lists the open days whose hours differ from Hours.
	Short []ShortDay `wire:"short,max=MaxCalendarDays"`
	// Due is the time, such as "18:30", by which at least one subject must have its report for an
	// open day. If it is empty, no daily report is expected.
	Due string `wire:"due"`
	// Every is the longest acceptable time without a changed value during the trading hours, such
	// as "5m". If it is empty, no change is expected.
	Every string `wire:"every"`
}

// ShortDay is an open day with hours of its own.
type ShortDay struct {
	// Day has the form YYYY-MM-DD.
	Day string `wire:"day"`
	// Hours has the form of Calendar.Hours.
	Hours string `wire:"hours"`
}

// Equal reports whether all fields of two calendars are equal. It compares the texts, not their
// meaning.
func (c Calendar) Equal(o Calendar) bool {
	return c.Name == o.Name && c.Tag == o.Tag && c.Zone == o.Zone &&
		c.Weekdays == o.Weekdays && c.Hours == o.Hours && c.Due == o.Due && c.Every == o.Every &&
		slices.Equal(c.Closed, o.Closed) && slices.Equal(c.Short, o.Short)
}

// ClearsCalendars reports whether a table in a PutTables requests the removal of all its calendars.
// Such a table has a single calendar, whose name is NoSetting and whose other fields are empty.
func (t *Table) ClearsCalendars() bool {
	return len(t.Calendars) == 1 && t.Calendars[0].Equal(Calendar{Name: NoSetting})
}

// TableDelay says whether the newest data of a table is delayed
// (docs/reference/watches.md#delayed-data).
type TableDelay struct {
	// Number and Table are the number and the name of the table.
	Number uint32 `wire:"number"`
	Table  string `wire:"table"`
	// Stale is the zero value if the table is up to date.
	Stale Staleness `wire:"stale"`
}
