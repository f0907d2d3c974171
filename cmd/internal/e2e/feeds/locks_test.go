//go:build unix

package feeds_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestALockedTableFailsAloneAtTheStart(t *testing.T) {
	w := postgres(long(t), twoTables)
	w.both("").says("streaming").stop()
	w.db.Exec("UPDATE reports SET v = 7")
	unlock := w.leaveOpen("LOCK reports")
	w.both("")
	w.shows("fin", "failing", "public.reports is locked by process")
	w.quotesFlow()
	unlock()
	w.eventually(w.difference)
	w.shows("fin", "ok")
}

// The stream has none of the rewritten values, and the lock keeps the feed from inspecting them.
func TestARewrittenTableBehindALockIsNotOK(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.StartPostgres(long(t)).PostgresDatabase(t), oneNode) // the lock delays new slots
	w.db.Exec(twoTables)
	w.both("").says("streaming")
	unlock := w.leaveOpen("ALTER TABLE reports ALTER v TYPE numeric USING v + 1; COMMIT; BEGIN; LOCK reports")
	w.eventually(func() error {
		var list protocol.FeedList
		if err := w.sdk.Feeds(t.Context(), &list); err != nil || list.Feeds[0].LagMillis > 3000 {
			return err
		}
		return fmt.Errorf("the feed has no lag: %+v", list.Feeds[0])
	})
	w.quotesFlow()
	unlock()
	w.eventually(w.difference)
}
