package cursor

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// rows has so many subjects, and rejects a page of more than 3,000.
func rows(n int) operation.Handler {
	return func(_ context.Context, c operation.Call) (uint64, error) {
		q, r := c.Request.(*protocol.Screen), c.Response.(*protocol.ScreenResult)
		for r.Kept = n; len(r.Rows) < min(q.Limit, n-q.Offset); {
			r.Rows = append(r.Rows, protocol.ScreenRow{Subject: fmt.Sprint(q.Offset + len(r.Rows))})
		}
		if len(r.Rows) > 3_000 {
			return 0, protocol.ErrTooLarge
		}
		return 0, nil
	}
}

// snapshot counts the rows that were computed from it.
type snapshot struct {
	read     operation.Handler
	lasts    bool
	retained atomic.Int64
	computed atomic.Int64
	released atomic.Int64
}

func lasting(n int) *snapshot { return &snapshot{read: rows(n), lasts: true} }

func (s *snapshot) Lasts() bool              { return s.lasts }
func (s *snapshot) BytesBeyond(Snapshot) int { return int(s.retained.Load()) }
func (s *snapshot) Release()                 { s.released.Add(1) }

func (s *snapshot) Call(ctx context.Context, c operation.Call) (uint64, error) {
	applied, err := s.read(ctx, c)
	if s.released.Load() != 0 {
		return 0, errors.New("the snapshot was read after its release")
	}
	s.computed.Add(int64(len(c.Response.(*protocol.ScreenResult).Rows)))
	return applied, err
}

func request(cursor string) *protocol.Page {
	return &protocol.Page{Op: protocol.OpScreen, Query: (&protocol.Screen{Limit: 7}).AppendTo(nil), Cursor: cursor}
}

func TestPagesContinueAcrossChunks(t *testing.T) {
	s, seen := Store{MaxBytes: 1 << 20}, 0
	for page, err := s.Open(t.Context(), lasting(12_345), "", request("")); ; page, err = s.Page(t.Context(), "", request(page.Next)) {
		var r protocol.ScreenResult
		if err != nil || r.Decode(page.Result) != nil || len(r.Rows) != min(7, 12_345-seen) || r.Rows[0].Subject != fmt.Sprint(seen) {
			t.Fatalf("after %d rows: %v (%v)", seen, r.Rows, err)
		}
		if seen += len(r.Rows); seen == 12_345 && page.Next == "" {
			return
		}
	}
}

func TestCursorsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Store{MaxBytes: 20_000}
		open := func(user string) string {
			page, err := s.Open(t.Context(), lasting(100), user, request(""))
			if _, size := s.Counts(); err != nil || size > s.MaxBytes {
				t.Fatalf("%d bytes (%v)", size, err)
			}
			return page.Next
		}
		want := func(user, cursor string, want error) {
			t.Helper()
			if _, err := s.Page(t.Context(), user, request(cursor)); !errors.Is(err, want) {
				t.Fatalf("%v, want %v", err, want)
			}
		}
		modest, oldest := open("ann"), open("bob")
		for range 100 {
			open("bob")
		}
		want("bob", oldest, protocol.ErrExpired)
		want("bob", modest, protocol.ErrForbidden)
		want("ann", modest+"00", protocol.ErrBadRequest)
		idle := open("ann")
		for range maxAge / maxIdle {
			time.Sleep(maxIdle)
			want("ann", modest, nil)
		}
		want("ann", idle, protocol.ErrExpired)
		time.Sleep(time.Second)
		want("ann", modest, protocol.ErrExpired)
		_, err := s.Open(t.Context(), lasting(2_000), "ann", request(""))
		if n, size := s.Counts(); !errors.Is(err, protocol.ErrTooLarge) || n+size != 0 {
			t.Errorf("%d cursors of %d bytes remain after %v", n, size, err)
		}
	})
}
