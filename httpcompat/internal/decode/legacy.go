package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/dates"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The legacy server validates almost nothing, and its clients rely on that. This file accepts
// their requests in Mode.Legacy (docs/legacy/http-compatibility.md, Parity with the legacy server).

// rangeEnd reads an end of a range of report dates. In Mode.Legacy, every number is Unix seconds.
func (r *reader) rangeEnd(meaning func(times.Span) int64) protocol.Instant {
	if !r.Legacy || !r.AtNumber() {
		return r.time(meaning)
	}
	return r.clampSeconds(r.Int())
}

// rangeEndOrZero is rangeEnd for a field in which 0 means "not given".
func (r *reader) rangeEndOrZero(meaning func(times.Span) int64) protocol.Instant {
	if !r.Legacy || !r.AtNumber() {
		return r.timeOrZero(meaning)
	}
	if n := r.Int(); n != 0 {
		return r.clampSeconds(n)
	}
	return protocol.Instant{}
}

// minMilliseconds is the smallest number that is more likely to be milliseconds than seconds.
const minMilliseconds = 100_000_000_000

// timestamp reads the time of a snapshot. The legacy server ignores it and returns the latest
// reports, as a very large number of seconds does here. A small number would silently hide all
// reports, so it stays an error.
func (r *reader) timestamp() protocol.Instant {
	if !r.Legacy || !r.AtNumber() {
		return r.timeOrZero(times.Span.Upper)
	}
	switch n := r.Int(); {
	case n == 0:
		return protocol.Instant{}
	case n >= minMilliseconds:
		return r.clampSeconds(n)
	default:
		return r.secondsOf(n)
	}
}

// clampSeconds returns the valid time that is nearest to a number that was just read.
func (r *reader) clampSeconds(n int64) protocol.Instant {
	r.lastText, r.lastDate = "", min(max(n, protocol.MinTime), protocol.MaxTime)
	return protocol.At(r.lastDate)
}

// acceptLegacyPage reads an offset and a limit as SQLite does: a negative offset is 0, and a
// negative limit is no limit. A limit above the maximum becomes a request for all rows. Without a
// limit, a search has all rows, and a ranking has its default page even if it names more subjects.
func (b *body) acceptLegacyPage(op protocol.Op) {
	if b.offset < protocol.All {
		b.offset = 0
	}
	switch {
	case b.limit > protocol.MaxLimit || b.limit < protocol.All || b.limit == 0 && op == protocol.OpSearch:
		b.limit = protocol.All
	case b.limit == 0:
		b.limit = protocol.DefaultLimit
	}
}

// acceptLegacyScope lets a topic win over subjects, and a reversed range select nothing. A query
// that lacks its required subjects is left for the node to reject.
func acceptLegacyScope(query protocol.Query) {
	switch q := query.(type) {
	case *protocol.Snapshot:
		if q.Topic != "" {
			q.Subjects = nil
		}
		if dates.Reversed(q.Range) && (q.Topic != "" || len(q.Subjects) > 0) {
			q.Topic, q.Subjects, q.Range = "", []string{protocol.NoSubject}, protocol.Range{}
		}
	case *protocol.Period:
		if dates.Reversed(q.Range) && len(q.Subjects) > 0 {
			q.Subjects, q.Range = []string{protocol.NoSubject}, protocol.Range{}
		}
	case *protocol.Search:
		if dates.Reversed(q.Range) {
			q.Subjects, q.Range = []string{protocol.NoSubject}, protocol.Range{}
		}
	}
}
