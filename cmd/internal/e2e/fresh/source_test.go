//go:build linux

package fresh_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
)

// pollInterval is that of the example's polled feeds. Their promise counts from the next poll.
const pollInterval = 30 * time.Second

// version is the content of all pages after a transaction.
type version struct {
	pages    map[string]content
	replaced time.Time // zero for the newest version
	// Replicated prices overtake a change of a polled table. Until pollDue, the pages without that
	// change are current too.
	unpolled map[string]content
	pollDue  time.Time
}

// change is a transaction at the source.
type change struct {
	sql  string
	undo string // reverts a change of a polled table; "" = the table is replicated
}

// source writes to PostgreSQL, and keeps what SQL gives for each page after each transaction.
type source struct {
	writing sync.Mutex
	conn    *pgx.Conn
	loader  string // the statement of a tick; "" = there are no ticks
	undo    string // of the change that waits for its poll
	pollDue time.Time

	mutex    sync.Mutex
	versions []version
}

// setLoader returns once the previous loader has committed its last tick.
func (s *source) setLoader(sql string) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.loader = sql
}

func (s *source) tick(ctx context.Context) (err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.loader != "" {
		_, err = s.commit(ctx, s.loader)
	}
	return err
}

// apply commits a change, and returns the names of the pages that it has changed. The previous
// change must have reached the cluster.
func (s *source) apply(ctx context.Context, c change) ([]string, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.undo, s.pollDue = c.undo, time.Now().Add(pollInterval)
	return s.commit(ctx, c.sql)
}

// commit records a version before its transaction ends, so that no customer sees it earlier.
func (s *source) commit(ctx context.Context, sql string) (changed []string, err error) {
	v := version{pollDue: s.pollDue}
	if v.pages, err = s.pagesAfter(ctx, "BEGIN; "+sql+"; SAVEPOINT written"); err == nil && s.undo != "" {
		v.unpolled, err = s.pagesAfter(ctx, s.undo)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", sql, err)
	}
	s.mutex.Lock()
	if n := len(s.versions); n > 0 {
		s.versions[n-1].replaced = time.Now()
		for name, before := range s.versions[n-1].pages {
			if !before.equal(v.pages[name]) {
				changed = append(changed, name)
			}
		}
	}
	s.versions = append(s.versions, v)
	s.mutex.Unlock()
	_, err = s.conn.Exec(ctx, "ROLLBACK TO written; COMMIT")
	return changed, err
}

// pagesAfter runs statements, and then the SQL of all pages.
func (s *source) pagesAfter(ctx context.Context, sql string) (map[string]content, error) {
	if _, err := s.conn.Exec(ctx, sql); err != nil {
		return nil, err
	}
	var fields []string
	for _, p := range pages {
		fields = append(fields, fmt.Sprintf("'%s', (SELECT json_agg(page) FROM (%s) AS page)", p.name, p.sql))
	}
	var rows map[string][]map[string]any
	query := "WITH figures AS MATERIALIZED (TABLE figures) SELECT json_build_object(" + strings.Join(fields, ", ") + ")"
	if err := s.conn.QueryRow(ctx, query).Scan(&rows); err != nil {
		return nil, err
	}
	contents := map[string]content{}
	for _, p := range pages {
		all := rows[p.name]
		if len(all) == 0 && !p.mayBeEmpty {
			return nil, fmt.Errorf("the page %s is empty, so it tests nothing", p.name)
		}
		c := content{Rows: all[:min(len(all), p.limit)]}
		if p.route == "screen" {
			c.Total = len(all)
		}
		contents[p.name] = c
	}
	return contents, nil
}

// newest returns the number of the newest version.
func (s *source) newest() int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return len(s.versions) - 1
}

// reached reports whether a page equals SQL at a version or later.
func (s *source) reached(name string, c content, number int) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return slices.ContainsFunc(s.versions[number:], func(v version) bool { return c.equal(v.pages[name]) })
}

var errWrongPage = errors.New("SQL has never given this page")

// behind returns for how long the content of a page has been out of date at a time.
func (s *source) behind(name string, c content, at time.Time) (time.Duration, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, v := range slices.Backward(s.versions) {
		var age time.Duration
		if !v.replaced.IsZero() {
			age = max(0, at.Sub(v.replaced))
		}
		if c.equal(v.pages[name]) {
			return age, nil
		} else if v.unpolled != nil && c.equal(v.unpolled[name]) {
			return max(age, at.Sub(v.pollDue)), nil
		}
	}
	newest := s.versions[len(s.versions)-1].pages[name]
	return 0, fmt.Errorf("%w; -newest +shown:\n%.3000s", errWrongPage, cmp.Diff(newest, c, cmp.Comparer(func(a, b float64) bool { return sameValue(a, b) })))
}
