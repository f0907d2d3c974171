package dataset

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Limits of files.
const (
	MaxRowBytes     = 1 << 20                                        // one CSV record or NDJSON line
	MaxColumns      = protocol.MaxIndicators + 16 + protocol.MaxTags // one file
	MaxSpread       = 1 << 18                                        // columns that are named by dates or subjects
	MaxMappingBytes = 1 << 20                                        // a mapping file
	MaxNames        = 1 << 20                                        // rows of the file of names of a mapping
)

// Record is one good row. Its strings and slices are valid until the next call of Next, except Type
// and Period of the report, which may be kept.
type Record struct {
	// Report always has its subject. Values has one entry per column of the source, Missing where
	// there is no value.
	Report protocol.Report
	// NoReport is set if the row only describes its subject.
	NoReport bool
	// Empty is set, with NoReport, if Form.SkipEmpty has left out the row's report because it has
	// no value. Report still has its identity.
	Empty bool
	// ZeroDate is set if the report date is the digit 0, which is 1970-01-01 but in many files
	// stands for no date.
	ZeroDate bool
	// Shift leads from the report's dates to the instants that the file has.
	Shift Shift
	// Timing describes the times of day that the dates had in the file.
	Timing Timing
	// Guesses are those that were made up to this row; nil = none.
	Guesses *Guesses
	// Late is set if the declare date is probably that of a later filing: see known_by in mappings.
	Late bool
	// TypeWarning is the mapping's warning about the report's type, if it has one.
	TypeWarning string
	// Line is the line on which the row begins, as in RowError.
	Line int64
	// Attributes are those of the row; Set is 0 if it has none.
	Attributes protocol.SubjectUpdate
	// Delisted is the day from which the subject is delisted (see Delisting), or NotDelisted if the
	// row's delisting date is empty. It is not given if the row has no such field.
	Delisted protocol.Instant
	// Overwritten is the number of values of the report that the file has twice, and differently,
	// in a form with a row for each value. The last one counts.
	Overwritten int
	// Dropped is a tag of the subject that is ignored in such a form, because only the first row
	// of a report gives tags. It is empty if there is no such tag. The caller may keep the string.
	Dropped string
	// Currencies are those that the values were written with. In a form with a row for each value,
	// the first report of a subject has those of all its reports.
	Currencies []Currency
}

// Shift has, for each date that is a local midnight read as a calendar day, the seconds from that
// day's start in UTC to the midnight. For a time that was moved to the day of its offset, it has
// the seconds from there to its instant.
type Shift struct{ ReportDate, DeclareDate int32 }

// CloneAttributes returns a copy of a record's attributes that stays valid after Source.Next.
func CloneAttributes(u *protocol.SubjectUpdate) protocol.SubjectUpdate {
	own := protocol.SubjectUpdate{Set: u.Set, Effective: u.Effective, TopicMode: u.TopicMode, Subject: protocol.Subject{
		Key: strings.Clone(u.Key), Name: strings.Clone(u.Name), Status: strings.Clone(u.Status),
		ListingDate: strings.Clone(u.ListingDate), Category: strings.Clone(u.Category),
		Topics: slices.Clone(u.Topics), Tags: slices.Clone(u.Tags), FiscalYearEnd: u.FiscalYearEnd,
	}}
	for i, topic := range own.Topics {
		own.Topics[i] = strings.Clone(topic)
	}
	for i, tag := range own.Tags {
		own.Tags[i] = protocol.Tag{Kind: strings.Clone(tag.Kind), Text: strings.Clone(tag.Text)}
	}
	return own
}

// Source yields the rows of one file. It is not safe for concurrent use.
type Source interface {
	// Columns returns the columns of Report.Values, by ids or codes of the table. Next may append
	// to them.
	Columns() []string
	// Created returns the columns that the table does not have, in the order of their appearance.
	// Next may append to them.
	Created() []string
	// Keep returns which parts of a stored report a merging import keeps: period and year too, if
	// the file has no such column. Next may clear bits.
	Keep() protocol.Keep
	// Next fills rec with the next row. It returns io.EOF after the last row, and a *RowError for a
	// bad row, after which it can be called again. Any other error is final.
	Next(rec *Record) error
	// Progress returns how much is read, and the total (0 = unknown), in a unit of the source's
	// own.
	Progress() (done, total int64)
}

// SourceOptions control how a file is read. The zero value reads attributes only: no indicator is
// known.
type SourceOptions struct {
	// Name is the name of the file in errors; default "input".
	Name string
	// Path is that of the file, after which a mapping may name the subject; "" = the source is not
	// a regular file.
	Path string
	// Table is the destination: its indicators are the known columns.
	Table protocol.Table
	// Columns are indicators that the source has from the beginning, as if a row had named them:
	// those that an earlier reading of the same NDJSON found, or that Edit fills in an adjusted
	// source.
	Columns []string
	// Create makes every unknown column a new indicator instead of an error.
	Create bool
	// Mapping translates a foreign CSV; nil = canonical.
	Mapping *Mapping
	// Indicators receives the indicators that the file itself describes when it is opened; pass
	// importer.Options.Indicators. May be nil.
	Indicators map[string]protocol.Indicator
	about      *protocol.Table // See Expect.
	// Names opens the file of names of a mapping, by the name in the mapping. Default: none, and a
	// mapping that needs one is an error.
	Names func(name string) (Input, error)
	// MarksAbsent tells the keys that a JSON object lacks from those that are null: see IsAbsent.
	MarksAbsent bool
	// Plain says that a program wrote the texts of a table, with a decimal point in numbers.
	Plain bool
	// Sheet says that a table is a sheet of a workbook, which may have several headers.
	Sheet bool
	// AssumeUTC reads a time of day without a zone as UTC, with a guess, instead of rejecting it.
	AssumeUTC bool
	// Exported says that Kamaitachi wrote the file, so that its times without a zone are UTC.
	Exported bool
	// Waits says that a read may wait for another program, so that rows are read one by one.
	Waits bool
	// Live says that the rows of a stream are needed as they arrive, since it may stay open.
	Live bool
	// OnWarning is called when rows of a Live stream must wait or are read again, and when Table
	// cannot adjust the values for splits. May be nil.
	OnWarning func(text string)
	// OnNote is called with the mapping's notes about columns that the file lacks. May be nil.
	OnNote func(text string)
	// OnHeader is called with the names of the columns of an adjusted source. May be nil.
	OnHeader func(names []string)
	// Edit may change the subject and the values of each good row, whose values belong to columns.
	// Several goroutines call it at once. May be nil.
	Edit func(columns []string, r *protocol.Report)
	// OnRead is called from time to time while a source reads ahead, with the number of rows until
	// then. May be nil.
	OnRead func(rows int)
	// OnAbout is called when a file is opened that says what it knows of its table. May be nil.
	OnAbout func(*protocol.Table)
	// Size is the length of the input in the unit of its Position, for progress; 0 = unknown.
	Size int64
}

func (s *SourceOptions) name() string {
	if s.Name == "" {
		return "input"
	}
	return s.Name
}
