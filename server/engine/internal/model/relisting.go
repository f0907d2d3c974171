package model

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/daytext"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A vendor's daily series may hold two companies that have had the same ticker. The subject's
// listing date is that of the later company, so a long gap that ends there separates the two
// (docs/reference/expressions.md#reused-tickers). This file finds that gap. The relisting is the
// start of the day on which the gap ends, and no return spans it.

// NoRelisting is the relisting of a series that has only one company. It is before all reports.
const NoRelisting = series.Earliest

// maxClosure is the time, in seconds, for which a market may be closed. A longer pause is a gap,
// and the first report of a company may follow its listing date by this much.
const maxClosure = 14 * protocol.SecondsPerDay

// noListing is the listing day of a subject without a valid listing date. It is before all reports.
const noListing = math.MinInt32

// listingDayOf returns the day of a subject's listing date, counted from 1970, or noListing.
func listingDayOf(s *protocol.Subject) int32 {
	if seconds, ok := daytext.Parse(s.ListingDate); ok {
		return int32(seconds / protocol.SecondsPerDay)
	}
	return noListing
}

// listing returns the first second of a subject's listing date.
func (r *Root) listing(number uint32) int64 {
	return int64(r.subjects[number>>ChunkBits].listingDays[number&ChunkMask]) * protocol.SecondsPerDay
}

// MayRelistFrom reports whether a subject's listing date allows a relisting from a time on.
func (r *Root) MayRelistFrom(number uint32, time int64) bool {
	return r.listing(number)+maxClosure >= protocol.DayStart(time)
}

// Relisting returns the relisting of a subject's series in a daily table. It reads no report unless
// the series begins before the listing date.
func (r *Root) Relisting(number uint32, s series.Cursor) int64 {
	listing := r.listing(number)
	if s.Oldest() >= listing {
		return NoRelisting
	}
	before := s.Search(listing - 1)
	if before == 0 || before == s.Len() {
		return NoRelisting
	}
	return relistingBetween(s.Date(before), listing, s.Date(before-1))
}

// RelistingAmong is Relisting for a range of a subject's report dates, newest first.
func (r *Root) RelistingAmong(number uint32, dates []int64) int64 {
	listing := r.listing(number)
	if len(dates) == 0 || dates[len(dates)-1] >= listing || dates[0] < listing {
		return NoRelisting
	}
	before := slices.IndexFunc(dates, func(date int64) bool { return date < listing })
	return relistingBetween(dates[before], listing, dates[before-1])
}

// relistingBetween returns the relisting, given the dates of the last report before a listing date
// and of the next report.
func relistingBetween(last, listing, next int64) int64 {
	resumed := protocol.DayStart(next)
	if resumed-protocol.DayStart(last) > maxClosure && resumed-listing <= maxClosure {
		return resumed
	}
	return NoRelisting
}
