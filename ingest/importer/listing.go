package importer

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Lister lists the subjects of a destination. It must see all earlier writes.
type Lister func(context.Context, *protocol.ListSubjects, *protocol.SubjectList) error

// page lists subjects. It lowers q.Limit until the response fits.
func (l Lister) page(ctx context.Context, q *protocol.ListSubjects) (*protocol.SubjectList, error) {
	for {
		var page protocol.SubjectList
		err := l(ctx, q, &page)
		if !errors.Is(err, protocol.ErrTooLarge) || q.Limit == 1 {
			return &page, err
		}
		q.Limit /= 2
	}
}

// Each calls fn for every subject of a listing. If q asks for the history, a subject with dated
// versions comes with them, after a version that has its initial values.
func (l Lister) Each(ctx context.Context, q protocol.ListSubjects, fn func(*protocol.Subject, []protocol.SubjectVersion)) error {
	for q.Limit = subjectsPage; ; {
		page, err := l.page(ctx, &q)
		if err != nil {
			return fmt.Errorf("list the subjects: %w", err)
		}
		for s, history := range withHistory(page) {
			fn(s, history)
			q.After = s.Key
		}
		if len(page.Subjects) < q.Limit {
			return nil
		}
	}
}

// EachOf is Each for the subjects with some sorted keys. Its pages grow, so it reads little for a
// few keys, and needs few requests for many.
func (l Lister) EachOf(ctx context.Context, q protocol.ListSubjects, keys []string, fn func(*protocol.Subject, []protocol.SubjectVersion)) error {
	for q.Limit = 32; len(keys) > 0; q.Limit = min(2*q.Limit, subjectsPage) {
		_, size := utf8.DecodeLastRuneInString(keys[0])
		q.After = max(q.After, keys[0][:len(keys[0])-size])
		page, err := l.page(ctx, &q)
		if err != nil {
			return fmt.Errorf("list the subjects: %w", err)
		}
		for s, history := range withHistory(page) {
			at, found := slices.BinarySearch(keys, s.Key)
			if found {
				fn(s, history)
				at++
			}
			keys, q.After = keys[at:], s.Key
		}
		if len(page.Subjects) < q.Limit {
			break
		}
	}
	return nil
}

// withHistory yields each subject of a page with its part of the history.
func withHistory(page *protocol.SubjectList) iter.Seq2[*protocol.Subject, []protocol.SubjectVersion] {
	return func(yield func(*protocol.Subject, []protocol.SubjectVersion) bool) {
		history := page.History
		for _, s := range page.Subjects {
			n := 0
			for n < len(history) && history[n].Subject == s.Key {
				n++
			}
			if !yield(s, history[:n:n]) {
				return
			}
			history = history[n:]
		}
	}
}

// HasReports reports whether a table has a report.
func (l Lister) HasReports(ctx context.Context, table string) (bool, error) {
	page, err := l.page(ctx, &protocol.ListSubjects{Table: table, MinReports: 1, Limit: 1})
	return len(page.Subjects) > 0, err
}
