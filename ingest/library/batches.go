package library

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// CountIn returns the Count of a source.
func CountIn(ctx context.Context, source Screener) Count {
	return func(table, where string) (int, error) {
		var result protocol.ScreenResult
		err := screenInBatches(ctx, source, protocol.Screen{Table: table, Where: where, Limit: 1}, &result)
		return result.Total, err
	}
}

// screenInBatches runs a screen that judges each subject by itself, and has only numeric columns.
// If the screen costs more than the node allows, as years of bars of a large market do, it runs on
// each half of its subjects. The rows of the first half then precede those of the second. That
// rejection has no code of its own; any other bad request ends at the first single subject.
// A median of the universe is then that of each half, which suffices for a check.
//
// These screens examine the stored data, so they keep overdue and delisted subjects, and see all
// declarations unless they set KnownAt.
func screenInBatches(ctx context.Context, source Screener, q protocol.Screen, result *protocol.ScreenResult) error {
	q.Fresh = protocol.FreshNone
	if q.At.Given && !q.KnownAt.Given {
		q.KnownAt = protocol.At(protocol.MaxTime)
	}
	err := source.Screen(ctx, &q, result)
	if !errors.Is(err, protocol.ErrBadRequest) {
		return err
	}
	keys := q.Subjects
	if len(keys) == 0 {
		listed, listErr := listSubjects(ctx, source, &q)
		if listErr != nil {
			return errors.Join(err, listErr)
		}
		keys, q.Topic = listed, ""
	}
	if len(keys) < 2 {
		return err
	}
	*result = protocol.ScreenResult{Columns: make([]protocol.ScreenValues, len(q.Columns))}
	for _, half := range [][]string{keys[:len(keys)/2], keys[len(keys)/2:]} {
		var part protocol.ScreenResult
		q.Subjects = half
		if err := screenInBatches(ctx, source, q, &part); err != nil {
			return err
		}
		result.Total += part.Total
		result.Universe += part.Universe
		result.Rows = append(result.Rows, part.Rows...)
		for i := range part.Columns {
			result.Columns[i].Numbers = append(result.Columns[i].Numbers, part.Columns[i].Numbers...)
		}
	}
	return nil
}

// listSubjects returns the keys of the subjects that a screen covers.
func listSubjects(ctx context.Context, source Screener, q *protocol.Screen) (keys []string, _ error) {
	for {
		var page protocol.ScreenResult
		list := protocol.Screen{Table: q.Table, Topic: q.Topic, At: q.At, KnownAt: q.KnownAt, Fresh: q.Fresh,
			Offset: len(keys), Limit: protocol.MaxLimit}
		if err := source.Screen(ctx, &list, &page); err != nil {
			return nil, err
		}
		for _, row := range page.Rows {
			keys = append(keys, row.Subject)
		}
		if len(page.Rows) < protocol.MaxLimit {
			return keys, nil
		}
	}
}
