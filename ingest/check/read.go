package check

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Sizes of queries.
const (
	firstPage    = 4 // subjects
	maxPage      = 1_000
	wantedValues = 1 << 16 // of a response
)

// errEnough ends a scan early.
var errEnough = errors.New("the sample is large enough")

// history is the reports of one subject, oldest first.
type history struct {
	subject  *protocol.Subject
	result   *protocol.Result // newest first
	end, len int
}

func (h *history) head(row int) protocol.Head    { return h.result.Heads[h.end-1-row] }
func (h *history) value(row, column int) float64 { return h.result.Value(h.end-1-row, column) }
func (h *history) columns() int                  { return len(h.result.Values) / h.result.Rows() }
func (h *history) day(row int) int64             { return dayOf(h.result.Heads[h.end-1-row].ReportDate) }

// query returns a query of the scope, without subjects.
func (i *inquiry) query(ids []string) protocol.Period {
	return protocol.Period{View: protocol.View{Table: i.table.Name, IDs: ids, ReportTypes: i.ReportTypes, With: protocol.WithSubjects}, Range: i.Range}
}

// scan passes the history of each subject of the scope, or of the sample, to visit.
func (i *inquiry) scan(ctx context.Context, q protocol.Period, p pick, visit func(*history) error) error {
	s := scanner{source: i.source, query: q, visit: visit, budget: math.MaxInt}
	if i.sample != nil {
		keys, err := i.sample.subjects(ctx, i.source, q.Table, p)
		if err != nil {
			return err
		}
		s.budget = i.sample.values()
		return s.read(ctx, keys)
	}
	if len(i.Subjects) > 0 {
		return s.read(ctx, slices.Compact(slices.Sorted(slices.Values(i.Subjects))))
	}
	for page := (protocol.ListSubjects{Topic: i.Topic, Limit: maxPage}); ; {
		keys, err := listKeys(ctx, i.source, &page)
		if err == nil {
			err = s.read(ctx, keys)
		}
		if err != nil || len(keys) < page.Limit {
			return err
		}
		page.After = keys[len(keys)-1]
	}
}

func listKeys(ctx context.Context, source Source, q *protocol.ListSubjects) (keys []string, err error) {
	var list protocol.SubjectList
	if err := source.Subjects(ctx, q, &list); err != nil {
		return nil, err
	}
	for _, s := range list.Subjects {
		keys = append(keys, s.Key)
	}
	return keys, nil
}

// scanner reads histories in pages of about wantedValues.
type scanner struct {
	source Source
	query  protocol.Period
	visit  func(*history) error
	budget int // values that may still be read; a row's dates count as one
	size   int // subjects of the next page
}

func (s *scanner) read(ctx context.Context, keys []string) error {
	for len(keys) > 0 && s.budget > 0 {
		n := min(len(keys), cmp.Or(s.size, firstPage))
		s.query.Subjects = keys[:n]
		result, err := s.fetch(ctx, s.query)
		if errors.Is(err, protocol.ErrTooLarge) && n > 1 {
			s.size = n / 2
			continue
		} else if err != nil {
			return err
		}
		for g := range result.Groups {
			from, to := result.Group(g)
			if err := s.visit(&history{subject: result.Subjects[from], result: result, end: to, len: to - from}); errors.Is(err, errEnough) {
				return nil
			} else if err != nil {
				return err
			}
		}
		values := len(result.Values) + len(result.Heads)
		keys, s.budget, s.size = keys[n:], s.budget-values, max(min(n*wantedValues/max(values, 1), 8*n, maxPage), 1)
	}
	return nil
}

// fetch runs a query. It reads a single history that exceeds the node's limit in parts.
func (s *scanner) fetch(ctx context.Context, q protocol.Period) (*protocol.Result, error) {
	result := new(protocol.Result)
	err := s.source.Period(ctx, &q, result)
	from, to := cmp.Or(q.Range.From, protocol.At(protocol.MinTime)).Seconds, cmp.Or(q.Range.To, protocol.At(protocol.MaxTime)).Seconds
	if !errors.Is(err, protocol.ErrTooLarge) || len(q.Subjects) > 1 || from >= to {
		return result, err
	}
	middle := from + (to-from)/2
	q.Range = protocol.Range{From: protocol.At(middle + 1), To: protocol.At(to)}
	newer, err := s.fetch(ctx, q)
	if err != nil || len(newer.Values) >= s.budget {
		return newer, err
	}
	q.Range = protocol.Range{From: protocol.At(from), To: protocol.At(middle)}
	older, err := s.fetch(ctx, q)
	if err != nil || older.Rows() == 0 {
		return newer, err
	}
	result = &protocol.Result{Subjects: slices.Concat(newer.Subjects, older.Subjects), Heads: slices.Concat(newer.Heads, older.Heads),
		Groups: []int32{int32(newer.Rows() + older.Rows())}}
	for column := range q.IDs {
		result.Values = append(append(result.Values, newer.Column(column)...), older.Column(column)...)
	}
	return result, nil
}
