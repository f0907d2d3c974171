// Package members imports memberships in topics and tags (docs/internals/spec/semantics.md, rule
// 40).
//
// A node stores all topics of a subject as one list for each dated version, and likewise the tags
// of a kind. So the import reads each subject, computes the days of the memberships that the file
// names, and writes the versions that differ. A write is conditional on what was read, and the
// import starts again if another writer was faster.
//
// An Owner does the same for a feed, which must also remove what its source no longer has.
package members

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// group is what a subject can be a member of: a tag, or a topic, whose Kind is topicKind.
type group = protocol.Tag

const topicKind = ""

// List is a file of memberships, in memory.
type List struct {
	Rows, Rejected, Skipped int
	Guesses                 dataset.Guesses

	subjects map[string]map[group][]stay // as the rows have them
	groups   map[group]int64             // the earliest first day of each
	dated    map[group]bool              // Some row of the group has a day.

	// incomplete are the subjects of the rejected rows, and unidentified counts the rejected rows
	// whose subject is unknown.
	incomplete   map[string]bool
	unidentified int
}

func newList() *List {
	return &List{subjects: map[string]map[group][]stay{}, groups: map[group]int64{}, dated: map[group]bool{},
		incomplete: map[string]bool{}}
}

// Read reads a whole file. It passes bad rows to reject, and fails if there are more than
// maxErrors; a negative maxErrors allows any number. It also fails if keys does not admit a
// subject; with nil, each key is meant as it is written.
func Read(ctx context.Context, src *dataset.MemberRows, keys *importer.Keys, maxErrors int,
	reject func(*dataset.RowError)) (*List, error) {
	l := newList()
	var rec dataset.Record
	for ; ctx.Err() == nil; l.Rows++ {
		err := src.Next(&rec)
		row, bad := errors.AsType[*dataset.RowError](err)
		switch {
		case err == nil:
			if keys != nil {
				if err := keys.Admit(ctx, rec.Attributes.Key, false); err != nil {
					return nil, fmt.Errorf("line %d: %w", rec.Line, err)
				}
			}
			l.add(dataset.CloneAttributes(&rec.Attributes).Subject, stayOf(src.Days()))
			l.Guesses.Add(rec.Guesses)
		case err == io.EOF:
			if src.AreLists() {
				l.EndAtNextList()
			}
			return l, nil
		case !bad:
			return nil, err
		case row.Skip:
			l.Skipped++
		default:
			l.Rejected++
			if row.Identity != nil {
				l.incomplete[row.Identity.Report.Subject] = true
			} else {
				l.unidentified++
			}
			reject(row)
			if maxErrors >= 0 && l.Rejected > maxErrors {
				return nil, fmt.Errorf("%w: %d, and at most %d may be skipped (-max-errors); the last is %s:%d",
					importer.ErrTooManyErrors, l.Rejected, maxErrors, row.File, row.Line)
			}
		}
	}
	return nil, ctx.Err()
}

// stayOf returns the stay of a row. The first and the last day of the calendar are no bounds.
func stayOf(from, to protocol.Instant) stay {
	s := always
	if from.Given && from.Seconds > protocol.MinTime {
		s.from = from.Seconds
	}
	if to.Given && to.Seconds > protocol.MinTime && to.Seconds < protocol.DayStart(protocol.MaxTime) {
		s.to = to.Seconds
	}
	return s
}

func (l *List) add(s protocol.Subject, days stay) {
	rows := l.subjects[s.Key]
	if rows == nil {
		rows = map[group][]stay{}
		l.subjects[s.Key] = rows
	}
	groups := s.Tags
	for _, topic := range s.Topics {
		groups = append(groups, group{Kind: topicKind, Text: topic})
	}
	for _, g := range groups {
		rows[g] = append(rows[g], days)
		if days != always {
			l.dated[g] = true
		}
		if first, ok := l.groups[g]; !ok || days.from < first {
			l.groups[g] = days.from
		}
	}
}
