// Package marketzone has the rules by which the market zone of a table turns instants into stored
// dates. Files, feeds, HTTP and the node all use it, so that an instant has one stored date.
//
// All times are UTC seconds, and a day is 00:00:00Z of that calendar day. The methods take
// instants. A date without a time never shifts, so the caller must not pass one: only the code
// that reads a date can tell a day from 19:00 in New York, which is also 00:00:00Z.
package marketzone

import (
	"fmt"
	"sort"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // for systems without a zone database
)

const secondsPerDay = 24 * 60 * 60

// Zone is a market zone. The zero value stands for a table without one, whose days are UTC days.
type Zone struct{ location *time.Location }

// loaded maps names to zones, since time.LoadLocation reads a file in each call.
var loaded sync.Map

// Load returns the zone with an IANA name, or the zero Zone for "".
func Load(name string) (Zone, error) {
	if name == "" {
		return Zone{}, nil
	}
	if cached, ok := loaded.Load(name); ok {
		if zone, ok := cached.(Zone); ok {
			return zone, nil
		}
	}
	if err := CheckName(name); err != nil {
		return Zone{}, err
	}
	name = strings.Clone(name) // it may point into a request
	location, err := time.LoadLocation(name)
	if err != nil {
		return Zone{}, unknown(name)
	}
	loaded.Store(name, Zone{location})
	return Zone{location}, nil
}

// maxName is twice the length of the longest IANA name.
const maxName = 64

// CheckName rejects a name that cannot mean one zone on all machines, such as Local, localtime or
// right/UTC. It reads no zone data, so all nodes agree on it.
func CheckName(name string) error {
	const characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/"
	if len(name) > maxName || strings.Trim(name, characters) != "" {
		return unknown(name)
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part[0] < 'A' || part[0] > 'Z' || part == "Local" || part == "Factory" || part == "SystemV" {
			return unknown(name)
		}
	}
	return nil
}

func unknown(name string) error {
	return fmt.Errorf("unknown market zone %.80q: use an IANA name such as America/New_York", name)
}

// Given reports whether z is a zone, and not the zero value.
func (z Zone) Given() bool { return z.location != nil }

// Location returns the location of the zone, or nil for the zero Zone.
func (z Zone) Location() *time.Location { return z.location }

// Day returns the calendar day of an instant in the zone. It is the report date of that instant in
// a daily table, and "today" if the instant is now.
func (z Zone) Day(instant int64) int64 {
	if z.Given() {
		_, offset := time.Unix(instant, 0).In(z.location).Zone()
		instant += int64(offset)
	}
	return dayStart(instant)
}

// Midnight returns the instant at which a calendar day begins in a given zone.
func (z Zone) Midnight(day int64) int64 {
	year, month, date := time.Unix(day, 0).UTC().Date()
	start := time.Date(year, month, date, 0, 0, 0, 0, z.location)
	if z.Day(start.Unix()) < day { // The clocks skip midnight, and the day begins when they change.
		_, start = start.ZoneBounds()
	}
	return start.Unix()
}

func dayStart(seconds int64) int64 {
	return seconds - (seconds%secondsPerDay+secondsPerDay)%secondsPerDay
}

// DeclareTime returns the stored declare date of an instant. East of Greenwich, a morning may lie
// in the previous UTC day, where queries for that day would see it too early. Such a time moves
// forward to the start of its calendar day. No time moves back.
func (z Zone) DeclareTime(instant int64) int64 { return max(instant, z.Day(instant)) }

// Lead says by how many seconds a zone is ahead of UTC from an instant on; 0 = it is not ahead.
type Lead struct{ From, Seconds int64 }

// Leads is as much of a zone's data as DeclareTime needs, in ascending order. It can travel in the
// log, so that nodes with different zone data come to the same decision.
type Leads []Lead

// Leads returns the leads of a given zone from the year 1 on. The last one before 2200 stays.
func (z Zone) Leads() (leads Leads) {
	var previous int64
	for at := (time.Time{}).In(z.location); at.Year() < 2200; {
		_, offset := at.Zone()
		if lead := int64(max(offset, 0)); lead != previous {
			leads, previous = append(leads, Lead{at.Unix(), lead}), lead
		}
		switch _, end := at.ZoneBounds(); {
		case end.IsZero():
			return leads
		case end.After(at):
			at = end
		default: // ZoneBounds ends a leap year one day early
			at = at.Add(time.Hour)
		}
	}
	return leads
}

// Moves reports whether Zone.DeclareTime changes an instant.
func (l Leads) Moves(instant int64) bool {
	next := sort.Search(len(l), func(i int) bool { return l[i].From > instant })
	return next > 0 && dayStart(instant+l[next-1].Seconds) > instant
}
