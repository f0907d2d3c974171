package sqlitedb

import (
	"context"
	"database/sql"
	"errors"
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

// ReadDates returns the pairs in the order of their first rows. It leaves out rows without a valid
// report_date, which the import dates by end_date or rejects.
func ReadDates(ctx context.Context, path string) (pairs Dates, err error) {
	if err := checkFile(path); err != nil {
		return nil, err
	}
	db, err := openDatabase(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	has, err := (&Source{db: db}).columns(ctx)
	if err != nil || !slices.Contains(has, reportDate) {
		return nil, err
	}
	day := "NULL"
	if slices.Contains(has, endDate) {
		day = text(endDate)
	}
	query := fmt.Sprintf("SELECT %s, %s, count(*), min(rowid) FROM %s GROUP BY 1, 2 ORDER BY 4", text(reportDate), day, tableName)
	rows, err := db.QueryContext(ctx, query)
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
			pair.Instant, pair.Day = at.Seconds, parseDate(day.String)
			pair.Day.Seconds = protocol.DayStart(pair.Day.Seconds)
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

// Timed returns the rows whose report_date is not a midnight in UTC.
func (d Dates) Timed() Rows {
	return d.where(func(p DatePair) bool { return p.Instant != protocol.DayStart(p.Instant) })
}

// Misfits returns the rows whose report_date is not the midnight of their end_date in a zone.
func (d Dates) Misfits(zone marketzone.Zone) Rows {
	return d.where(func(p DatePair) bool {
		day := zone.Day(p.Instant)
		return zone.Midnight(day) != p.Instant || p.Day.Given && p.Day.Seconds != day
	})
}

// Disagreeing returns the rows that a market stores on another day than their end_date.
func (d Dates) Disagreeing(market times.Market) Rows {
	return d.where(func(p DatePair) bool {
		stored := market.ReportDate(times.Reading{Seconds: p.Instant})
		return p.Day.Given && protocol.DayStart(stored) != p.Day.Seconds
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
