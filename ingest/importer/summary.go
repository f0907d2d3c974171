package importer

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Summary counts what an import did. After a complete one Rows = Written + Superseded + Repeated +
// Described + Rejected + Skipped.
type Summary struct {
	Rows       int // rows read, good and bad
	Written    int // acknowledged reports that no later row of the file replaced; in a dry run those that would be written
	Superseded int // reports that a later row of the same identity replaced
	// FirstSuperseded is the first row that has the identity of an earlier one and other values,
	// unless the user has asked for the last row; "" = there is none.
	FirstSuperseded string
	Repeated        int // likewise, where the later row is equal
	Unknown         int // reports of failed writes that may be stored all the same
	Described       int // rows that only describe a subject
	Rejected        int // bad rows
	Skipped         int // rows that the mapping skips
	Empty           int // rows without a value that were left out: Described with attributes, else Skipped
	Subjects        int // distinct subjects of the written rows
	Changes         Changes
	// Early counts the reports that are declared before the day of their report date; FirstEarly is
	// the first of them.
	Early      int
	FirstEarly string
	// Daily is set if the table has the cadence day, or the dates of the reports are days apart.
	Daily bool
	// Cadence is what the dates suggest; it is unknown if no subject that was sampled has two.
	Cadence protocol.Cadence
	// Table has the name and the settings of the table, if the import created it. Unset names the
	// settings that the destination rejected, with the reason.
	Table *protocol.Table
	Unset []string
	// Listed and Unlisted count the reports by whether their type is among the table's default
	// types, if it has any. UnlistedTypes are some of the other types.
	Listed, Unlisted int
	UnlistedTypes    []string
	// PreferredTypes is Intent.PreferredTypes, if the table needs them.
	PreferredTypes []string
	// Hiding describes a declaration that lacks values of an earlier one; "" = none was found.
	Hiding string
	// MarketDays is zero unless the table has a market zone.
	MarketDays MarketDays
	// Days counts the reports by the first second of their day, if Options.CountDays is set.
	Days ReportDays
	// Guesses are the warnings about cells that have several readings.
	Guesses dataset.Guesses
	// Late counts the reports that are dated by a later filing; FirstLate is the first of them.
	Late      int
	FirstLate string
	// TypeWarnings are the mapping's warnings about the report types that the file has.
	TypeWarnings []TypeWarning
	// ZeroDates counts the reports whose report date is the digit 0; FirstZeroDate is the first of
	// them.
	ZeroDates     int
	FirstZeroDate string
	Losses        []string // warnings about replaced topics and tags, and mixed currencies
	Created       []string
	Prefix        Prefix // the part of the file whose good rows are all written
	Uncounted     bool   // MaxIdentities was reached: Superseded and Repeated may be too low, and Written too high
	Elapsed       time.Duration
}

// NothingWritten says that a failed file has changed nothing. See Options.AfterOthers.
func NothingWritten(afterOthers bool) string {
	if afterOthers {
		return "nothing of this file was written"
	}
	return ErrNotWritten.Error()
}

// broken says how far an import came before an error: what is written, and what may be.
func (s *Summary) broken(o *Options, err error) string {
	if o.DryRun {
		return fmt.Sprintf("the check stopped after %d rows, %s", s.Rows, NothingWritten(o.AfterOthers))
	}
	subject := "the import"
	if o.AfterOthers {
		subject = "the import of this file"
	}
	text := fmt.Sprintf("%s stopped after %d rows: ", subject, s.Rows)
	if s.Prefix.Rows > 0 {
		text += fmt.Sprintf("the first %d (to line %d) are stored, ", s.Prefix.Rows, s.Prefix.Line)
	}
	switch {
	case s.Written == 0 && s.Unknown > 0:
		text += fmt.Sprintf("no report is known to be stored, up to %d may be, as the last writes were not acknowledged", s.Unknown)
	case s.Written == 0:
		text += "no report is stored"
	case s.Unknown > 0:
		text += fmt.Sprintf("at least %d reports in total; up to %d more may be stored, as the last writes were not "+
			"acknowledged", s.Written, s.Unknown)
	default:
		text += fmt.Sprintf("%d reports in total", s.Written)
	}
	recurs := errors.Is(err, ErrTooManyErrors) || errors.Is(err, ErrAmbiguous) || errors.Is(err, ErrLimit) || errors.Is(err, protocol.ErrBadRequest)
	if s.Written+s.Unknown > 0 && !recurs {
		text += "; run the same command again to complete it"
	}
	return text
}

// Prefix is the beginning of a file.
type Prefix struct {
	Rows int
	Line int64 // its last line; 0 = unknown
}

// Progress is the progress of an import.
type Progress struct {
	Rows, Rejected, Superseded int
	// Done of Total, in the source's unit: bytes of a file before unpacking, rows of a table. Total
	// 0 = unknown.
	Done, Total int64
}

// TypeWarning is a mapping's warning about a report type that a file has.
type TypeWarning struct {
	Type, Text string
	Reports    int
}

// countWarned counts a report whose type has a warning.
func (s *Summary) countWarned(rec *dataset.Record) {
	at := slices.IndexFunc(s.TypeWarnings, func(w TypeWarning) bool { return w.Type == rec.Report.Type })
	if at < 0 {
		at = len(s.TypeWarnings)
		s.TypeWarnings = append(s.TypeWarnings, TypeWarning{Type: rec.Report.Type, Text: rec.TypeWarning})
	}
	s.TypeWarnings[at].Reports++
}
