// Package cursor keeps the pages of a result, so that all of them show one applied index.
//
// The first request computes the whole result. Its encoded pages are far smaller than the old
// versions of the data from which they could be computed later, their size is exact, and other
// shards need to keep nothing.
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

var errExpired = protocol.Errorf(protocol.CodeExpired, "cursor: it has expired, or its node has restarted; request the first page again")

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
}

func digest(q *protocol.Page) [sha256.Size]byte {
	return sha256.Sum256(append([]byte{byte(q.Op)}, q.Query...))
}

func (c *cursor) page(n int) protocol.PageResult {
	r := protocol.PageResult{Applied: c.applied, Result: c.pages[n]}
	if c.op == protocol.OpScreen {
		r.Op = c.op
	}
	if n+1 < len(c.pages) {
		r.Next = c.id + "-" + strconv.Itoa(n+1)
	}
	return r
}

// Open computes a result with read, which must stay at one index, and returns its first page.
func (s *Store) Open(ctx context.Context, read operation.Handler, user string, q *protocol.Page) (protocol.PageResult, error) {
	c := &cursor{id: rand.Text(), owner: owner{user, strings.Clone(q.EndUser)}, op: q.Op, request: digest(q), bytes: cursorBytes + len(q.EndUser)}
	err := eachPage(ctx, read, q, func(response protocol.Message) error {
		page := bytes.Clone(response.AppendTo(nil))
		c.applied, c.pages, c.bytes = *operation.Applied(response), append(c.pages, page), c.bytes+cap(page)+pageBytes
		if limit := s.MaxBytes / 2; c.bytes > limit && len(c.pages) > 1 {
			return protocol.Errorf(protocol.CodeTooLarge, "cursor: the whole result exceeds %d bytes; request fewer subjects or columns", limit)
		}
		return running.From(ctx).Hold(running.Pages, c.bytes)
	})
	if err != nil {
		return protocol.PageResult{}, err
	}
	if len(c.pages) > 1 {
		s.add(c, max(q.MaxCursors, 1))
	}
	return c.page(0), nil
}

// Page returns the page of q.Cursor, which may be requested again. Its Result must not be changed.
func (s *Store) Page(user string, q *protocol.Page) (r protocol.PageResult, _ error) {
	id, number, _ := strings.Cut(q.Cursor, "-")
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 {
		return r, ErrMalformed
	}
	request := digest(q)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	e := s.byID[id]
	if e == nil {
		return r, errExpired
	}
	c := e.Value.(*cursor)
	switch {
	case time.Since(c.opened) > maxAge:
		s.remove(e)
		return r, errExpired
	case c.owner != owner{user, q.EndUser}:
		return r, protocol.Errorf(protocol.CodeForbidden, "cursor: it belongs to another user")
	case c.request != request:
		return r, errOtherRequest
	case n >= len(c.pages):
		return r, ErrMalformed
	}
	s.users[c.owner.account()].cursors.MoveToBack(e)
	c.used = time.Now()
	return c.page(n), nil
}

// add makes room at the expense of the user who has most. An end user keeps at most
// maxOwn cursors.
func (s *Store) add(c *cursor, maxOwn int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.expire(); s.byID == nil {
		s.byID, s.users, s.ofEndUser = map[string]*list.Element{}, map[string]*account{}, map[owner][]*list.Element{}
	}
	for len(s.ofEndUser[c.owner]) >= maxOwn {
		s.remove(slices.MinFunc(s.ofEndUser[c.owner], func(a, b *list.Element) int { return a.Value.(*cursor).used.Compare(b.Value.(*cursor).used) }))
	}
	for s.bytes+c.bytes > s.MaxBytes {
		largest := slices.MaxFunc(slices.Collect(maps.Values(s.users)), func(a, b *account) int { return a.bytes - b.bytes })
		s.remove(largest.cursors.Front())
	}
	a := cmp.Or(s.users[c.owner.account()], new(account))
	c.opened, c.used = time.Now(), time.Now()
	s.users[c.owner.account()], s.byID[c.id], a.bytes, s.bytes = a, a.cursors.PushBack(c), a.bytes+c.bytes, s.bytes+c.bytes
	if c.owner.endUser != "" {
		s.ofEndUser[c.owner] = append(s.ofEndUser[c.owner], s.byID[c.id])
	}
}

func (s *Store) remove(e *list.Element) {
	c := e.Value.(*cursor)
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
