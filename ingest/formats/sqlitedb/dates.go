package sqlitedb

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Dates are the distinct pairs of report_date and end_date in a database of the legacy server. That
// server selects reports by the instant report_date, and shows the day end_date. The pairs tell in
// which zone the instants are midnights.
type Dates []DatePair

// DatePair is a report_date and an end_date that some rows share.
type DatePair struct {
	Instant  int64
	Day      protocol.Instant // not given if end_date is missing or invalid
	Rows     int
	FirstRow int64 // the lowest rowid
}

// readDates returns the pairs in the order of their first rows. It leaves out rows without a valid
// report_date, which the import dates by end_date or rejects. has lists the columns of the table.
func (s *Source) readDates(ctx context.Context, has []string) (pairs Dates, err error) {
	if !slices.Contains(has, reportDate) {
		return nil, nil
	}
	day := "NULL"
	if slices.Contains(has, endDate) {
		day = text(endDate)
	}
	query := fmt.Sprintf("SELECT %s, %s, count(*), min(rowid) FROM %s GROUP BY 1, 2 ORDER BY 4", text(reportDate), day, tableName)
	rows, err := s.db.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var instant, day sql.NullString
		var pair DatePair
		if err := rows.Scan(&instant, &day, &pair.Rows, &pair.FirstRow); err != nil {
			return nil, err
		}
		if at := parseDate(instant.String); at.Given {
			pair.Instant, pair.Day = at.Seconds, parseDay(day.String)
			pairs = append(pairs, pair)
		}
	}
	return pairs, rows.Err()
}

// parseDate reads a date as the import does. The result is not given for an invalid text.
func parseDate(date string) protocol.Instant {
	date = string(appendDate(nil, []byte(date)))
	seconds, err := times.Date(date)
	if err != nil {
		return protocol.Instant{}
	}
	if read := (times.Reading{Seconds: seconds, Offset: times.Offset(date)}); read.IsDay() {
		return protocol.At(read.Day())
	}
	return protocol.At(seconds)
}

// parseDay reads an end_date, and drops its time of day.
func parseDay(date string) protocol.Instant {
	day := parseDate(date)
	day.Seconds = protocol.DayStart(day.Seconds)
	return day
}

// Count returns the number of rows.
func (d Dates) Count() int { return d.where(func(DatePair) bool { return true }).Count }

// HasDays reports whether any row has an end_date that can confirm a zone.
func (d Dates) HasDays() bool {
	return slices.ContainsFunc(d, func(p DatePair) bool { return p.Day.Given })
}

// Rows is a number of rows, with the pair of the first one.
type Rows struct {
	Count int
	First DatePair
}

// where returns the rows whose pairs satisfy a condition.
func (d Dates) where(condition func(DatePair) bool) (rows Rows) {
	for _, p := range d {
		if !condition(p) {
			continue
		}
		if rows.Count == 0 {
			rows.First = p
		}
		rows.Count += p.Rows
	}
	return rows
}

// Timed returns the pairs whose report_date is not a midnight in UTC.
func (d Dates) Timed() Dates {
	return slices.DeleteFunc(slices.Clone(d), func(p DatePair) bool { return p.Instant == protocol.DayStart(p.Instant) })
}

// Zone returns the name of the zone in which the report dates are midnights, or "" if none fits.
func (d Dates) Zone() string {
	return marketzone.Fitting(d.Count(), func(zone marketzone.Zone) int { return d.Misfits(zone).Count })
}

// Misfits returns the rows whose report_date is not the midnight of their end_date in a zone.
func (d Dates) Misfits(zone marketzone.Zone) Rows {
	return d.where(func(p DatePair) bool {
		day := zone.Day(p.Instant)
		return zone.Midnight(day) != p.Instant || p.Day.Given && p.Day.Seconds != day
	})
}

// maxLead is the largest number of seconds by which a day begins earlier in a zone than in UTC.
const maxLead = 14 * 60 * 60

// Contradictory returns the rows whose report_date is before their end_date has begun anywhere, or
// after it has ended in UTC.
func (d Dates) Contradictory() Rows {
	return d.where(func(p DatePair) bool {
		return p.Day.Given && (p.Instant < p.Day.Seconds-maxLead || p.Instant >= p.Day.Seconds+protocol.SecondsPerDay)
	})
}

// WithoutDay returns the rows that have no end_date, and whose report_date is a midnight neither in
// a zone nor in UTC.
func (d Dates) WithoutDay(zone marketzone.Zone) Rows {
	return d.where(func(p DatePair) bool {
		return !p.Day.Given && p.Instant != protocol.DayStart(p.Instant) && p.Instant != zone.Midnight(zone.Day(p.Instant))
	})
}

// String names the first row and its dates.
func (r Rows) String() string {
	text := fmt.Sprintf("row %d has the report_date %d (%s)", r.First.FirstRow, r.First.Instant, times.Format(r.First.Instant))
	if r.First.Day.Given {
		text += " and the end_date " + times.Format(r.First.Day.Seconds)
	}
	return text
}
