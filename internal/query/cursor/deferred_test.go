package cursor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// inBubble runs a test with a store in simulated time, and lets its cursors expire afterwards.
func inBubble(t *testing.T, test func(t *testing.T, s *Store)) {
	synctest.Test(t, func(t *testing.T) {
		s := &Store{MaxBytes: 100_000}
		test(t, s)
		time.Sleep(maxIdle + time.Second)
		if n, size := s.Counts(); n != 0 || size != 0 {
			t.Errorf("%d cursors of %d bytes remain", n, size)
		}
	})
}

func openCursor(t *testing.T, s *Store, data *snapshot) (next string) {
	t.Helper()
	page, err := s.Open(t.Context(), data, "", request(""))
	if err != nil {
		t.Fatal(err)
	}
	return page.Next
}

func (s *snapshot) expect(t *testing.T, computed, released int64) {
	t.Helper()
	if s.computed.Load() != computed || s.released.Load() != released {
		t.Fatalf("%d rows were computed with %d releases, want %d and %d", s.computed.Load(), s.released.Load(), computed, released)
	}
}

func secondPage(t *testing.T, s *Store, next string) (r protocol.ScreenResult) {
	t.Helper()
	page, err := s.Page(t.Context(), "", request(next))
	if err != nil || r.Decode(page.Result) != nil || len(r.Rows) != 7 || r.Rows[0].Subject != "7" {
		t.Errorf("the second page is %v (%v)", r.Rows, err)
	}
	return r
}

func TestLaterPagesAreComputedOnceAndOnlyOnRequest(t *testing.T) {
	inBubble(t, func(t *testing.T, s *Store) {
		read, abandoned, short := lasting(100), lasting(100), lasting(7)
		next := openCursor(t, s, read)
		openCursor(t, s, abandoned)
		openCursor(t, s, short)
		short.expect(t, 7, 1)
		time.Sleep(maxIdle - time.Second)
		read.expect(t, 7, 0)
		var readers sync.WaitGroup
		for range 4 {
			readers.Go(func() { secondPage(t, s, next) })
		}
		readers.Wait()
		read.expect(t, 100, 1)
		time.Sleep(2 * time.Second)
		abandoned.expect(t, 7, 1)
	})
}

func TestASnapshotThatDoesNotLastIsReadAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, s *Store) {
		data := &snapshot{read: rows(100)}
		next := openCursor(t, s, data)
		data.expect(t, 100, 1)
		secondPage(t, s, next)
	})
}

func TestGrowingSnapshotsAreReplacedByTheirPages(t *testing.T) {
	inBubble(t, func(t *testing.T, s *Store) {
		older, newer := lasting(100), lasting(100)
		next := openCursor(t, s, older)
		openCursor(t, s, newer)
		newer.retained.Store(int64(s.MaxBytes / 2))
		time.Sleep(time.Second)
		older.expect(t, 7, 0)
		newer.retained.Store(int64(s.MaxBytes))
		time.Sleep(time.Second)
		older.expect(t, 100, 1)
		newer.expect(t, 100, 1)
		secondPage(t, s, next)
	})
}

func TestAFailedPageMayBeRequestedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, s *Store) {
		data := lasting(100)
		next := openCursor(t, s, data)
		data.read = func(context.Context, operation.Call) (uint64, error) { return 0, protocol.ErrUnavailable }
		if _, err := s.Page(t.Context(), "", request(next)); !errors.Is(err, protocol.ErrUnavailable) {
			t.Fatal(err)
		}
		data.read = rows(100)
		secondPage(t, s, next)
		data.expect(t, 100, 1)
	})
}

func TestACursorThatExpiresDuringItsCompletionKeepsItsSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T, s *Store) {
		data := lasting(100)
		next := openCursor(t, s, data)
		data.read = func(ctx context.Context, c operation.Call) (uint64, error) {
			time.Sleep(2 * maxIdle)
			return rows(100)(ctx, c)
		}
		if _, err := s.Page(t.Context(), "", request(next)); !errors.Is(err, protocol.ErrExpired) {
			t.Fatal(err)
		}
		data.expect(t, 100, 1)
	})
}

func TestLaterPagesHaveTheDelaysOfTheFirstPage(t *testing.T) {
	inBubble(t, func(t *testing.T, s *Store) {
		stopped, late, key := protocol.Notice{Code: protocol.NoticeFeedStopped}, protocol.Notice{Code: protocol.NoticeDataLate},
			protocol.Notice{Code: protocol.NoticeUnknownKey}
		data, notices := lasting(100), []protocol.Notice{stopped}
		data.read = func(ctx context.Context, c operation.Call) (uint64, error) {
			c.Response.(*protocol.ScreenResult).Notices = notices
			return rows(100)(ctx, c)
		}
		next := openCursor(t, s, data)
		notices = []protocol.Notice{key, late}
		if got := secondPage(t, s, next).Notices; !slices.Equal(got, []protocol.Notice{key, stopped}) {
			t.Errorf("the second page has the notices %v", got)
		}
	})
}
