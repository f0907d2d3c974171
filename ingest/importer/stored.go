package importer

import (
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// EachStored runs a query whose range has both ends, and calls fn with each result that has rows;
// fn may keep it. While a request or result is too large, it halves the subjects, then the range.
// It leaves out former keys: a write under such a key never reaches the renamed subject.
func EachStored(ctx context.Context, stored func(context.Context, *protocol.Period, *protocol.Result) error, q protocol.Period,
	fn func(*protocol.Result)) error {
	var r protocol.Result
	err := stored(ctx, &q, &r)
	first, second := q, q
	switch from, to := q.Range.From.Seconds, q.Range.To.Seconds; {
	case err == nil && len(r.Renamed) > 0:
		isFormer := func(key string) bool { return protocol.CurrentKey(r.Renamed, key) != key }
		if q.Subjects = slices.DeleteFunc(slices.Clone(q.Subjects), isFormer); len(q.Subjects) == 0 {
			return nil
		}
		return EachStored(ctx, stored, q, fn)
	case err == nil && len(r.Subjects) > 0:
		fn(&r)
		return nil
	case !errors.Is(err, protocol.ErrTooLarge):
		return err
	case len(q.Subjects) > 1:
		first.Subjects, second.Subjects = q.Subjects[:len(q.Subjects)/2], q.Subjects[len(q.Subjects)/2:]
	case from < to:
		middle := from + (to-from)/2
		first.Range.To, second.Range.From = protocol.At(middle), protocol.At(middle+1)
	default:
		return err
	}
	if err := EachStored(ctx, stored, first, fn); err != nil {
		return err
	}
	return EachStored(ctx, stored, second, fn)
}

// eachDeclared is EachStored for a comparison with a source. An inherited value that follows splits
// differs from an equal one that is filed again, so the query omits such values. omitted is false
// if the table can have none.
func eachDeclared(ctx context.Context, stored func(context.Context, *protocol.Period, *protocol.Result) error, t *protocol.Table,
	q protocol.Period, fn func(r *protocol.Result, omitted bool)) error {
	q.OmitInherited = t.Amendments == protocol.AmendmentsMerge && dataset.HasFlags(t)
	return EachStored(ctx, stored, q, func(r *protocol.Result) { fn(r, q.OmitInherited) })
}
