package calendar

import (
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func load(t *testing.T, c protocol.Calendar) *Calendar {
	t.Helper()
	c.Name = "test"
	set, err := Load([]protocol.Calendar{c})
	if err != nil {
		t.Fatal(err)
	}
	return set[0]
}

// at parses a day, or a time in UTC.
func at(t *testing.T, text string) int64 {
	t.Helper()
	parsed, err := time.Parse(time.DateTime[:len(text)], text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Unix()
}

var (
	newYork = protocol.Calendar{Zone: "America/New_York", Hours: "09:30-16:00", Closed: []string{"2027-11-25"},
		Short: []protocol.ShortDay{{Day: "2027-11-26", Hours: "09:30-13:00"}}, Every: "5m"}
	shanghai = protocol.Calendar{Zone: "Asia/Shanghai", Hours: "09:30-11:30, 13:00-15:00", Closed: []string{"2027-10-01..2027-10-07"}, Every: "5m"}
	night    = protocol.Calendar{Zone: "UTC", Hours: "09:00-15:00, 21:00-02:30", Every: "5m"}
	always   = protocol.Calendar{Zone: "UTC", Weekdays: "mon-sun", Every: "5m"}
)

func TestChangeDeadline(t *testing.T) {
	for name, c := range map[string]struct {
		calendar    protocol.Calendar
		since, want string
	}{
		"during the hours":         {newYork, "2027-03-12 15:00", "2027-03-12 15:05"},
		"before the opening":       {newYork, "2027-03-12 14:29", "2027-03-12 14:35"},
		"exactly at the close":     {newYork, "2027-03-12 20:55", "2027-03-12 21:00"},
		"over a change of clocks":  {newYork, "2027-03-12 20:56", "2027-03-15 13:35"},
		"over a holiday":           {newYork, "2027-11-24 21:00", "2027-11-26 14:35"},
		"after a short day":        {newYork, "2027-11-26 17:58", "2027-11-29 14:35"},
		"over lunch":               {shanghai, "2027-09-30 03:28", "2027-09-30 05:05"},
		"over a closed week":       {shanghai, "2027-09-30 07:00", "2027-10-08 01:35"},
		"in the night of Friday":   {night, "2027-03-13 01:00", "2027-03-13 01:05"},
		"after the night":          {night, "2027-03-13 02:29", "2027-03-15 09:05"},
		"midnight is not a reopen": {always, "2027-03-13 23:58", "2027-03-14 00:03"},
	} {
		if got := load(t, c.calendar).ChangeDeadline(at(t, c.since)); got != at(t, c.want) {
			t.Errorf("%s: %s, want %s", name, protocol.AppendTime(nil, got), c.want)
		}
	}
}

func TestDueDay(t *testing.T) {
	for _, c := range []struct{ due, now, want string }{
		{"18:00", "2027-03-12 23:00", "2027-03-11"},
		{"18:00", "2027-03-12 23:01", "2027-03-12"},
		{"18:00", "2027-03-15 21:59", "2027-03-12"},
		{"18:00", "2027-03-15 22:01", "2027-03-15"}, // summer time
		{"18:00", "2027-11-26 12:00", "2027-11-24"},
		{"06:00", "2027-03-12 12:00", "2027-03-11"}, // before the close, so on the next day
		{"06:00", "2027-03-13 11:01", "2027-03-12"},
		{"10:00 +0d", "2027-03-12 15:01", "2027-03-12"},
		{"18:00 +1d", "2027-03-13 23:01", "2027-03-12"},
		{"18:00 +1 open day", "2027-03-15 21:59", "2027-03-11"},
		{"18:00 +1 open day", "2027-03-15 22:01", "2027-03-12"},
	} {
		calendar := newYork
		calendar.Due = c.due
		if got := load(t, calendar).DueDay(at(t, c.now)); got != at(t, c.want) {
			t.Errorf("due %s at %s: %s, want %s", c.due, c.now, protocol.AppendDay(nil, got), c.want)
		}
	}
}

func TestTheCalendarOfATagDecidesWhetherADayIsClosed(t *testing.T) {
	gulf := protocol.Tag{Kind: "exchange", Text: "Riyadh"}
	set := Set{load(t, newYork), load(t, protocol.Calendar{Tag: gulf, Zone: "Asia/Riyadh", Weekdays: "Sun-Thu"})}
	friday, saturday, sunday := at(t, "2027-03-12"), at(t, "2027-03-13"), at(t, "2027-03-14")
	for name, c := range map[string]struct{ got, want bool }{
		"Friday by the table":          {set.IsClosed(nil, friday), false},
		"Sunday by the table":          {set.IsClosed(nil, sunday), true},
		"a holiday":                    {set.IsClosed(nil, at(t, "2027-11-25")), true},
		"Friday by the tag":            {set.IsClosed([]protocol.Tag{gulf}, friday), true},
		"Sunday by the tag":            {set.IsClosed([]protocol.Tag{gulf}, sunday), false},
		"a subject without a calendar": {set[1:].IsClosed(nil, saturday), false},
		"the end of Friday's night":    {load(t, night).IsClosed(saturday), false},
		"the day after it":             {load(t, night).IsClosed(sunday), true},
	} {
		if c.got != c.want {
			t.Errorf("%s: closed is %t", name, c.got)
		}
	}
}

func TestInvalidCalendars(t *testing.T) {
	for want, change := range map[string]func(*protocol.Calendar){
		"zone is required":      func(c *protocol.Calendar) { c.Zone = "" },
		"unknown market zone":   func(c *protocol.Calendar) { c.Zone = "Mars/Olympus" },
		"reserved":              func(c *protocol.Calendar) { c.Name = "none" },
		"value of the tag":      func(c *protocol.Calendar) { c.Tag.Kind = "exchange" },
		`weekdays "mo-fr"`:      func(c *protocol.Calendar) { c.Weekdays = "mo-fr" },
		`hours "9-16"`:          func(c *protocol.Calendar) { c.Hours = "9-16" },
		"ascending order":       func(c *protocol.Calendar) { c.Hours = "13:00-15:00, 09:30-11:30" },
		`closed "2027-02-30"`:   func(c *protocol.Calendar) { c.Closed = []string{"2027-02-30"} },
		"at most 92 days":       func(c *protocol.Calendar) { c.Closed = []string{"2027-10-01..2028-10-07"} },
		"also listed as closed": func(c *protocol.Calendar) { c.Closed = []string{"2027-11-26"} },
		`due "25:00"`:           func(c *protocol.Calendar) { c.Due = "25:00" },
		`every "5"`:             func(c *protocol.Calendar) { c.Every = "5" },
		"could never be late":   func(c *protocol.Calendar) { c.Every = "7h" },
	} {
		c := newYork
		c.Name = "us"
		change(&c)
		if _, err := Load([]protocol.Calendar{c}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	twice := protocol.Calendar{Name: "us", Zone: "UTC"}
	if err := Check([]protocol.Calendar{twice, twice}); err == nil {
		t.Error("a name may be used twice")
	}
}

// New York changes its clocks on Sunday, 14 March 2027, at 02:00.
func TestMomentsFollowTheLocalClock(t *testing.T) {
	day := Set{load(t, protocol.Calendar{Zone: "America/New_York", Hours: "09:30-16:00"})}
	night := Set{load(t, protocol.Calendar{Zone: "America/New_York", Weekdays: "sat", Hours: "21:00-04:00"})}
	always := Set{load(t, protocol.Calendar{Zone: "UTC"})}
	for _, c := range []struct {
		set              Set
		instant, dayTime string
		margin           int64
		phase            Phase
	}{
		{day, "2027-03-12 13:30", "2027-03-12 13:30", 0, BeforeHours},
		{day, "2027-03-15 13:30", "2027-03-15 13:30", 0, InHours},
		{day, "2027-03-15 20:30", "2027-03-15 19:59:59", 0, AfterHours},
		{day, "2027-03-16 04:00", "2027-03-16 04:00", 0, BeforeHours},
		{day, "2027-03-16 04:00", "2027-03-15 19:59:59", 8 * 60 * 60, InHours},
		{night, "2027-03-14 08:00", "2027-03-14 04:59:59", 0, InHours},
		{night, "2027-03-14 08:30", "2027-03-14 04:59:59", 0, AfterHours},
		{always, "2027-03-16 00:00:30", "2027-03-16 00:00:30", 60, InHours},
		{always, "2027-03-13 00:30", "2027-03-13 00:30", 0, BeforeHours},
		{nil, "2027-03-13 00:30", "2027-03-13 00:30", 0, InHours},
	} {
		if got, want := c.set.MomentOf(nil, at(t, c.instant), c.margin), (Moment{c.phase, at(t, c.dayTime)}); got != want {
			t.Errorf("%s with a margin of %d s: got %+v, want %+v", c.instant, c.margin, got, want)
		}
	}
}
