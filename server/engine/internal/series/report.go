package series

import (
	"math"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Earliest and Latest are the open ends of a range of times.
const (
	Earliest = math.MinInt64
	Latest   = math.MaxInt64
)

// NoDate is an absent date. It sorts before every date (docs/internals/spec/semantics.md, rule 2).
const NoDate = protocol.NoDate

// Report is the metadata of one report: everything except its values.
type Report struct {
	Date    int64 // UTC seconds
	Declare int64 // UTC seconds, or NoDate
	meta    uint64
}

// Report.meta packs report type, period and year in the format of protocol.PackedReports.
const (
	nameBits = protocol.HeadNameBits
	yearBits = protocol.HeadYearBits
)

// MaxNames is the maximum number of distinct report types, and of distinct periods.
const MaxNames = 1<<nameBits - 1

// ReportOf returns the metadata of r, given the dictionary numbers of its type and period. A
// missing year is derived from the report date here, so that queries need not compute it.
func ReportOf(r *protocol.Report, typ, period uint32) Report {
	year := r.Year
	if year == 0 {
		year = YearOf(r.ReportDate)
	}
	return Report{r.ReportDate, declared(r), uint64(typ)<<(nameBits+yearBits) | uint64(period)<<yearBits | uint64(year)}
}

func declared(r *protocol.Report) int64 {
	if !r.DeclareDate.Given {
		return NoDate
	}
	return r.DeclareDate.Seconds
}

// YearOf returns the UTC year of a time in seconds.
func YearOf(date int64) int32 { return int32(time.Unix(date, 0).UTC().Year()) }

// Type returns the dictionary number of the report type.
func (r Report) Type() uint32 { return uint32(r.meta >> (nameBits + yearBits)) }

// Period returns the dictionary number of the period.
func (r Report) Period() uint32 { return uint32(r.meta>>yearBits) & MaxNames }

// Year returns the year that was written, or that of the report date.
func (r Report) Year() int32 { return int32(r.meta & (1<<yearBits - 1)) }

// KnownFrom returns the time from which the report counts as declared
// (docs/internals/spec/semantics.md, rule 2).
func (r Report) KnownFrom() int64 {
	if r.Declare == NoDate {
		return r.Date
	}
	return r.Declare
}

// DeclareDate returns the declare date, if the report has one.
func (r Report) DeclareDate() protocol.Instant {
	if r.Declare == NoDate {
		return protocol.Instant{}
	}
	return protocol.At(r.Declare)
}

// ID identifies a report within its series.
type ID struct {
	Date, Declare int64
	Type          uint32
}

// ID returns the identity of the report.
func (r Report) ID() ID { return ID{r.Date, r.Declare, r.Type()} }

// IDOf returns the identity of r, given the dictionary number of its type.
func IDOf(r *protocol.Report, typ uint32) ID { return ID{r.ReportDate, declared(r), typ} }

// Report returns a report with this identity, and without period and year.
func (i ID) Report() Report {
	return Report{i.Date, i.Declare, uint64(i.Type) << (nameBits + yearBits)}
}

// Filter selects reports by type and by when they were known (docs/internals/spec/semantics.md,
// rule 4). The zero value selects the latest declaration of every report.
type Filter struct {
	Types      []uint32 // nil = all
	NoTypes    bool     // none of the requested types exists, so nothing passes
	Ranked     bool     // Types are in order of preference: of one date, only the best that passes counts
	Superseded bool     // include superseded declarations
	HasKnown   bool
	Known      int64

	// The next two fields delay some reports, and have no effect without HasKnown. Lagged makes a
	// report without a declare date known FilingLag after its report date. Unfinished is the first
	// second of a day that is not over: a report that is known from that or a later midnight fails.
	Lagged     bool
	Unfinished protocol.Instant
}

// FilingLag is the time, in seconds, after which the figures of a quarter are assumed to be public.
const FilingLag = 90 * protocol.SecondsPerDay

// Delays reports whether the filter may hide a report whose Report.KnownFrom is within the limit.
func (f *Filter) Delays() bool { return f.Lagged || f.Unfinished.Given }

// Certain returns a time such that the filter knows every report whose Report.KnownFrom is not
// later.
func (f *Filter) Certain() int64 {
	certain := f.Known
	if f.Unfinished.Given {
		certain = min(certain, f.Unfinished.Seconds-1)
	}
	if f.Lagged {
		certain -= FilingLag
	}
	return certain
}

// KnownFrom returns the time from which the filter takes a report to be known.
func (f *Filter) KnownFrom(r Report) int64 {
	if f.Lagged && r.Declare == NoDate {
		return r.Date + FilingLag
	}
	return r.KnownFrom()
}

// Knows reports whether a report is within the limit on declare dates, if there is one.
func (f *Filter) Knows(r Report) bool { return !f.HasKnown || f.knows(r) }

// knows reports whether a report was known by f.Known.
func (f *Filter) knows(r Report) bool {
	known := f.KnownFrom(r)
	inUnfinishedDay := f.Unfinished.Given && known >= f.Unfinished.Seconds && known%protocol.SecondsPerDay == 0
	return known <= f.Known && !inUnfinishedDay
}

// PassesAll reports whether every report passes, so that the newest one is at position 0.
func (f *Filter) PassesAll() bool { return f.Types == nil && !f.NoTypes && !f.HasKnown }

// Passes reports whether a report has a selected type and was known in time.
func (f *Filter) Passes(r Report) bool {
	if f.HasKnown && !f.knows(r) {
		return false
	}
	if f.Types == nil {
		return !f.NoTypes
	}
	for _, t := range f.Types {
		if t == r.Type() {
			return true
		}
	}
	return false
}
