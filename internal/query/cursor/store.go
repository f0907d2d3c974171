// Package cursor keeps the pages of a result, so that all of them show one applied index.
//
// A cursor keeps encoded pages. Their size is exact, it does not grow with later writes, and other
// shards need to keep nothing. But most readers of a screen never request its second page, so a
// screen's later pages are deferred where that is safe (deferred.go).
package cursor

import (
	"bytes"
	"cmp"
	"container/list"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A cursor expires after maxIdle without a request, and maxAge after its first page.
const (
	maxIdle = 5 * time.Minute
	maxAge  = time.Hour
)

// The memory of a cursor and of a page besides their data.
const cursorBytes, pageBytes = 512, 32

// ErrExpired is the error of a cursor whose pages are lost.
var ErrExpired = protocol.Errorf(protocol.CodeExpired, "cursor: it has expired, or its node has restarted; request the first page again")

var errOtherRequest = protocol.Errorf(protocol.CodeBadRequest, "cursor: it belongs to another request; change nothing but the cursor between pages, "+
	"and request the first page again if a saved screen was redefined")

// ErrMalformed is the error of a text that no response has returned.
var ErrMalformed = protocol.Errorf(protocol.CodeBadRequest, "cursor: expected the value of next in a response")

// Store holds the cursors of a node. It is safe for concurrent use.
type Store struct {
	MaxBytes int

	mu        sync.Mutex
	byID      map[string]*list.Element
	users     map[string]*account // by owner.account
	ofEndUser map[owner][]*list.Element
	bytes     int

	// deferring lists the cursors with deferred pages, the oldest first.
	deferring list.List
	// watching is set while a call of checkSnapshots is scheduled or running.
	watching bool
	// overdrawn is set while the snapshots of these cursors take too much memory.
	overdrawn bool
}

// account has the cursors of a user, the least recently used first.
type account struct {
	cursors list.List
	bytes   int
}

// owner is a user, or one of the end users for whom that user sends requests.
type owner struct{ user, endUser string }

// account returns the name of the owner's account. All end users share one account, so that they
// cannot displace the cursors of other users. Its name is not a valid user name.
func (o owner) account() string {
	if o.endUser != "" {
		return ":"
	}
	return o.user
}

type cursor struct {
	id           string
	owner        owner
	request      [sha256.Size]byte
	op           protocol.Op
	applied      uint64
	pages        [][]byte
	bytes        int
	opened, used time.Time
	// deferred is nil if pages has all pages. Otherwise pages has only the first page.
	deferred *deferral
}

func digest(q *protocol.Page) [sha256.Size]byte {
	return sha256.Sum256(append([]byte{byte(q.Op)}, q.Query...))
}

func (c *cursor) page(n int) protocol.PageResult {
	r := protocol.PageResult{Applied: c.applied, Result: c.pages[n]}
	if c.op == protocol.OpScreen {
		r.Op = c.op
	}
	if c.op == protocol.OpScreen || c.op == protocol.OpGroups {
		r.LeftOutIn = c.op
	}
	if c.op.ListsRenamed(r.Result) {
		r.RenamedIn = c.op
	}
	if n+1 < len(c.pages) || c.deferred != nil {
		r.Next = c.id + "-" + strconv.Itoa(n+1)
	}
	return r
}

// Open computes the first page of a result from data, which it releases when it needs it no longer.
func (s *Store) Open(ctx context.Context, data Snapshot, user string, q *protocol.Page) (protocol.PageResult, error) {
	c := &cursor{id: rand.Text(), owner: owner{user, strings.Clone(q.EndUser)}, op: q.Op, request: digest(q)}
	pages := encodedPages{bytes: cursorBytes + len(q.EndUser), limit: s.MaxBytes / 2, query: running.From(ctx)}
	later, err := firstPages(ctx, data.Call, q, func(response protocol.Message) error {
		c.applied = *operation.Applied(response)
		return pages.add(response)
	})
	if later != nil {
		c.deferred = s.mayDefer(data, later, pages.bytes, len(q.Query)+later.count*pages.sizeOf(0))
	}
	if c.deferred == nil {
		defer data.Release()
	}
	if later != nil && c.deferred == nil {
		err = later.each(ctx, data.Call, pages.add)
	}
	if err != nil {
		return protocol.PageResult{}, err
	}
	c.pages, c.bytes = pages.list, pages.bytes
	first := c.page(0)
	if first.Next != "" {
		s.add(c, max(q.MaxCursors, 1))
	}
	return first, nil
}

// encodedPages collects the pages of a cursor.
type encodedPages struct {
	list [][]byte
	// bytes is the memory of the cursor, which may exceed limit only if it has a single page.
	bytes, limit int
	query        *running.Query
}

func (e *encodedPages) sizeOf(page int) int { return cap(e.list[page]) + pageBytes }

func (e *encodedPages) add(response protocol.Message) error {
	e.list = append(e.list, bytes.Clone(response.AppendTo(nil)))
	e.bytes += e.sizeOf(len(e.list) - 1)
	if e.bytes > e.limit && len(e.list) > 1 {
		return protocol.Errorf(protocol.CodeTooLarge, "cursor: the whole result exceeds %d bytes; request fewer subjects or columns", e.limit)
	}
	return e.query.Hold(running.Pages, e.bytes)
}

// Page returns the page of q.Cursor, which may be requested again. Its Result must not be changed.
func (s *Store) Page(ctx context.Context, user string, q *protocol.Page) (protocol.PageResult, error) {
	page, incomplete, err := s.find(user, q)
	if incomplete == nil {
		return page, err
	}
	if err := s.complete(ctx, incomplete); err != nil {
		return page, err
	}
	page, _, err = s.find(user, q)
	return page, err
}

// find returns the page of q.Cursor, or else its cursor if that has deferred the page.
func (s *Store) find(user string, q *protocol.Page) (r protocol.PageResult, incomplete *cursor, _ error) {
	id, number, _ := strings.Cut(q.Cursor, "-")
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 {
		return r, nil, ErrMalformed
	}
	request := digest(q)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	e := s.byID[id]
	if e == nil {
		return r, nil, ErrExpired
	}
	c := e.Value.(*cursor)
	switch {
	case time.Since(c.opened) > maxAge:
		s.remove(e)
		return r, nil, ErrExpired
	case c.owner != owner{user, q.EndUser}:
		return r, nil, protocol.Errorf(protocol.CodeForbidden, "cursor: it belongs to another user")
	case c.request != request:
		return r, nil, errOtherRequest
	case n >= len(c.pages) && c.deferred == nil:
		return r, nil, ErrMalformed
	}
	s.users[c.owner.account()].cursors.MoveToBack(e)
	c.used = time.Now()
	if c.deferred != nil {
		return r, c, nil
	}
	return c.page(n), nil, nil
}

// add stores a new cursor. An end user keeps at most maxOwn cursors.
func (s *Store) add(c *cursor, maxOwn int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.expire(); s.byID == nil {
		s.byID, s.users, s.ofEndUser = map[string]*list.Element{}, map[string]*account{}, map[owner][]*list.Element{}
	}
	for len(s.ofEndUser[c.owner]) >= maxOwn {
		s.remove(slices.MinFunc(s.ofEndUser[c.owner], func(a, b *list.Element) int { return a.Value.(*cursor).used.Compare(b.Value.(*cursor).used) }))
	}
	if c.deferred != nil {
		s.beginDeferring(c)
	}
	s.makeRoom(c.bytes)
	a := cmp.Or(s.users[c.owner.account()], new(account))
	c.opened, c.used = time.Now(), time.Now()
	s.users[c.owner.account()], s.byID[c.id], a.bytes, s.bytes = a, a.cursors.PushBack(c), a.bytes+c.bytes, s.bytes+c.bytes
	if c.owner.endUser != "" {
		s.ofEndUser[c.owner] = append(s.ofEndUser[c.owner], s.byID[c.id])
	}
}

// makeRoom frees memory for so many more bytes, at the expense of the user who has most.
func (s *Store) makeRoom(size int) {
	for s.bytes+size > s.MaxBytes {
		largest := slices.MaxFunc(slices.Collect(maps.Values(s.users)), func(a, b *account) int { return a.bytes - b.bytes })
		s.remove(largest.cursors.Front())
	}
}

func (s *Store) remove(e *list.Element) {
	c := e.Value.(*cursor)
	s.endDeferring(c)
	a := s.users[c.owner.account()]
	a.cursors.Remove(e)
	delete(s.byID, c.id)
	if rest := slices.DeleteFunc(s.ofEndUser[c.owner], func(other *list.Element) bool { return other == e }); len(rest) > 0 {
		s.ofEndUser[c.owner] = rest
	} else {
		delete(s.ofEndUser, c.owner)
	}
	if a.bytes, s.bytes = a.bytes-c.bytes, s.bytes-c.bytes; a.bytes == 0 {
		delete(s.users, c.owner.account())
	}
}

func (s *Store) expire() {
	for _, a := range s.users {
		for e := a.cursors.Front(); e != nil && time.Since(e.Value.(*cursor).used) > maxIdle; e = a.cursors.Front() {
			s.remove(e)
		}
	}
}

// Counts returns the number of cursors and their memory.
func (s *Store) Counts() (cursors, size int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	return len(s.byID), s.bytes
}
