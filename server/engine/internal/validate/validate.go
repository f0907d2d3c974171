package validate

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Instant refuses times outside the years 1 to 9999.
func Instant(what string, i protocol.Instant) error {
	if i.Given && (i.Seconds < protocol.MinTime || i.Seconds > protocol.MaxTime) {
		return protocol.Errorf(protocol.CodeBadRequest, "%s: %d is outside the years 1 to 9999", what, i.Seconds)
	}
	return nil
}

// Range returns a range as two inclusive ends.
func Range(r *protocol.Range) (from, to int64, err error) {
	from, to = series.Earliest, series.Latest
	if err := Instant("from", r.From); err != nil {
		return 0, 0, err
	}
	if err := Instant("to", r.To); err != nil {
		return 0, 0, err
	}
	if r.From.Given {
		from = r.From.Seconds
	}
	if r.To.Given {
		to = r.To.Seconds
	}
	if from > to {
		return 0, 0, protocol.Errorf(protocol.CodeBadRequest, "from %s is after to %s", times.Format(from), times.Format(to))
	}
	return from, to, nil
}

// Page returns the offset and limit to use (docs/internals/spec/semantics.md, rule 11).
func Page(offset, limit, def, most int) (skip, n int, err error) {
	switch {
	case offset < 0 && offset != protocol.All:
		return 0, 0, protocol.Errorf(protocol.CodeBadRequest, "offset: %d is negative", offset)
	case limit < 0 && limit != protocol.All:
		return 0, 0, protocol.Errorf(protocol.CodeBadRequest, "limit: %d is negative; use -1 for all", limit)
	case limit > most:
		return 0, 0, protocol.Errorf(protocol.CodeBadRequest, "limit: %d exceeds the maximum of %d", limit, most)
	}
	return max(0, offset), protocol.PageLimit(limit, def, most), nil
}

// Size refuses an answer over the limit before its memory is taken.
func Size(rows, columns, maxValues int) error {
	if rows > protocol.MaxResultRows || rows*columns > maxValues {
		return protocol.Errorf(protocol.CodeTooLarge, "the result has %d rows of %d indicators, at most %d rows and %d values are "+
			"allowed; request fewer subjects or a shorter range", rows, columns, protocol.MaxResultRows, maxValues)
	}
	return nil
}

// BadRequest returns an error with the code protocol.CodeBadRequest.
func BadRequest(format string, args ...any) error {
	return protocol.Errorf(protocol.CodeBadRequest, format, args...)
}
