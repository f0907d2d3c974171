// Package marketzone has the rules by which the market zone of a table turns instants into stored
// dates. Files, feeds, HTTP and the node all use it, so that an instant has one stored date.
//
// All times are UTC seconds, and a day is 00:00:00Z of that calendar day. The methods take
// instants. A date without a time never shifts, so the caller must not pass one: only the code
// that reads a date can tell a day from 19:00 in New York, which is also 00:00:00Z.
package marketzone

import (
	"fmt"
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
	location, err := time.LoadLocation(name)
	if err != nil || name == "Local" || name == "localtime" { // these two differ between machines
		return Zone{}, fmt.Errorf("unknown market zone %q: use an IANA name such as America/New_York", name)
	}
	loaded.Store(name, Zone{location})
	return Zone{location}, nil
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
	return instant - (instant%secondsPerDay+secondsPerDay)%secondsPerDay
}

// DeclareTime returns the stored declare date of an instant. East of Greenwich, a morning may lie
// in the previous UTC day, where queries for that day would see it too early. Such a time moves
// forward to the start of its calendar day. No time moves back.
func (z Zone) DeclareTime(instant int64) int64 { return max(instant, z.Day(instant)) }
