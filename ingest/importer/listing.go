package importer

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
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

// storedTopics looks up the topics of subjects. It keeps whole pages, so that an import lists the
// subjects about once, in whichever order it names them.
type storedTopics struct {
	list   Lister
	topics map[string]listHistory // of the subjects of the pages that have any
	pages  []keyRange             // ordered by after
	since  time.Time
}

// keyRange is the keys of a page. last is "" if no subject follows the page.
type keyRange struct{ after, last string }

// maxPageAge bounds how long pages are kept, since a pipe may stay open.
const maxPageAge = time.Minute

// of returns the stored topics of a subject.
func (s *storedTopics) of(ctx context.Context, key string) (listHistory, error) {
	if time.Since(s.since) > maxPageAge {
		s.topics, s.pages, s.since = map[string]listHistory{}, nil, time.Now()
	}
	for {
		_, size := utf8.DecodeLastRuneInString(key)
		after := key[:len(key)-size]
		at, _ := slices.BinarySearchFunc(s.pages, key, func(r keyRange, key string) int { return strings.Compare(r.after, key) })
		if at > 0 {
			last := s.pages[at-1].last
			if last == "" || key <= last {
				return s.topics[key], nil
			}
			after = max(after, last)
		}
		if len(s.pages) == 0 {
			after = "" // one request then answers for a small or empty destination
		}
		page, err := s.load(ctx, after)
		if err != nil {
			return nil, err
		}
		s.pages = slices.Insert(s.pages, at, page)
	}
}

// load reads the page after a key.
func (s *storedTopics) load(ctx context.Context, after string) (keyRange, error) {
	q := protocol.ListSubjects{After: after, History: true, Limit: subjectsPage}
	page, err := s.list.page(ctx, &q)
	if err != nil {
		return keyRange{}, err
	}
	for subject, history := range withHistory(page) {
		var topics listHistory
		if len(history) == 0 && len(subject.Topics) > 0 {
			topics.on(undated).setTopics(subject.Topics)
		}
		for i := range history {
			if v := &history[i]; v.Set&protocol.FieldTopics != 0 {
				topics.on(versionDay(v.Effective)).setTopics(v.Topics)
			}
		}
		if topics != nil {
			s.topics[subject.Key] = topics
		}
	}
	if n := len(page.Subjects); n >= q.Limit {
		return keyRange{after, page.Subjects[n-1].Key}, nil
	}
	return keyRange{after: after}, nil
}

// HasReports reports whether a table has a report.
func (l Lister) HasReports(ctx context.Context, table string) (bool, error) {
	page, err := l.page(ctx, &protocol.ListSubjects{Table: table, MinReports: 1, Limit: 1})
	return len(page.Subjects) > 0, err
}
