package series

import (
	"encoding/binary"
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
	TypeChoice
	Knowledge
	// Superseded includes the declarations that later ones have replaced.
	Superseded bool
}

// TypeChoice selects report types. The zero value selects all.
type TypeChoice struct {
	// Types is nil if all types are selected.
	Types []uint32
	// NoTypes is set if none of the requested types exists, so that nothing passes.
	NoTypes bool
	// Ranked is set if Types are in order of preference. Of the reports of one date, only the best
	// that passes then counts.
	Ranked bool
}

// AppendKey appends the choice to the key of a cache.
func (t *TypeChoice) AppendKey(key []byte) []byte {
	var flags byte
	if t.NoTypes {
		flags |= 1
	}
	if t.Ranked {
		flags |= 2
	}
	key = binary.AppendUvarint(append(key, flags), uint64(len(t.Types)))
	for _, typ := range t.Types {
		key = binary.AppendUvarint(key, uint64(typ))
	}
	return key
}

// Knowledge limits the declare dates of reports. It is comparable, and part of the keys of caches.
// The zero value hides no report.
type Knowledge struct {
	// Known is the latest declare date, if HasKnown is set.
	Known int64
	// Unfinished is the first second of a day that is not over. A report that is known from that or
	// a later midnight is hidden. It has no effect without HasKnown.
	Unfinished protocol.Instant
	HasKnown   bool
	// Lagged makes a report without a declare date known FilingLag after its report date. It has no
	// effect without HasKnown.
	Lagged bool
}

// KnownBy returns the Knowledge that has only an optional limit on declare dates.
func KnownBy(limit protocol.Instant) Knowledge {
	if !limit.Given {
		return Knowledge{}
	}
	return Knowledge{HasKnown: true, Known: limit.Seconds}
}

// FilingLag is the time, in seconds, after which the figures of a quarter are assumed to be public.
const FilingLag = 90 * protocol.SecondsPerDay

// Delays reports whether the limit may hide a report whose Report.KnownFrom is within the limit.
func (k *Knowledge) Delays() bool { return k.Lagged || k.Unfinished.Given }

// Certain returns a time such that every report whose Report.KnownFrom is not later is known.
func (k *Knowledge) Certain() int64 {
	certain := k.Known
	if k.Unfinished.Given {
		certain = min(certain, k.Unfinished.Seconds-1)
	}
	if k.Lagged {
		certain -= FilingLag
	}
	return certain
}

// KnownFrom returns the time from which a report counts as known.
func (k *Knowledge) KnownFrom(r Report) int64 {
	if k.Lagged && r.Declare == NoDate {
		return r.Date + FilingLag
	}
	return r.KnownFrom()
}

// Knows reports whether a report is within the limit on declare dates, if there is one.
func (k *Knowledge) Knows(r Report) bool { return !k.HasKnown || k.knows(r) }

// knows reports whether a report was known by k.Known.
func (k *Knowledge) knows(r Report) bool {
	known := k.KnownFrom(r)
	inUnfinishedDay := k.Unfinished.Given && known >= k.Unfinished.Seconds && known%protocol.SecondsPerDay == 0
	return known <= k.Known && !inUnfinishedDay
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
