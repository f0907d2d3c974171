//go:build unix

package feeds_test

import (
	"net"
	"net/url"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/relay"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func isCurrent(f *protocol.Feed) bool { return !f.Failing && f.LagMillis == 0 }

func isBehind(f *protocol.Feed) bool { return f.LagMillis >= 2000 }

// leaveOpen runs statements in a transaction that stays open until end is called.
func (w *world) leaveOpen(sql string) (end func()) {
	w.Helper()
	conn, err := pgconn.Connect(w.Context(), w.db.URL)
	if err == nil {
		err = conn.Exec(w.Context(), "BEGIN; "+sql).Close()
	}
	if err != nil {
		w.Fatal(err)
	}
	return func() { conn.Close(w.Context()) }
}

func TestAHungSenderShowsAsLag(t *testing.T) {
	w := postgres(t, reportsTable)
	w.feed().says("streaming")
	w.status(isCurrent)
	sender, err := strconv.Atoi(w.db.Exec("SELECT active_pid " + ownSlots)[0][0])
	if err != nil {
		t.Fatal(err)
	}
	func() {
		if err := syscall.Kill(sender, syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		defer syscall.Kill(sender, syscall.SIGCONT)
		w.db.Exec("UPDATE reports SET v = 9")
		w.status(isBehind)
	}()
	w.status(isCurrent)
	if err := w.difference(); err != nil {
		t.Error(err)
	}
}

func TestAHungPollShowsAsLag(t *testing.T) {
	w := postgres(t, reportsTable)
	w.feed("-poll", "1s").says("polling")
	unlock := w.leaveOpen("LOCK reports")
	w.status(isBehind)
	unlock()
	w.status(isCurrent)
}

func TestTheRowsOfASlowPollAreOld(t *testing.T) {
	w := postgres(long(t), twoTables)
	w.start("-table", "fin", "-create", "-poll", "1s", "-query", "SELECT reports.* FROM reports, pg_sleep(3)").says("polling")
	for range 20 {
		w.status(func(f *protocol.Feed) bool {
			if f.LagMillis < 2000 {
				t.Fatalf("rows that are 3 s old have a lag of %d ms", f.LagMillis)
			}
			return true
		})
		time.Sleep(50 * time.Millisecond)
	}
}

func TestAnIdleTableStaysCurrent(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for proofs to expire")
	}
	t.Parallel()
	server := dbtest.StartPostgres(t) // no other test writes to its log
	w, other := newWorld(t, server.PostgresDatabase(t), oneNode), server.PostgresDatabase(t)
	w.db.Exec(reportsTable)
	w.feed().says("streaming")
	staysCurrent := func() {
		t.Helper()
		since := time.Now().Unix()
		w.status(func(f *protocol.Feed) bool {
			if f.Failing || f.LagMillis > 5000 {
				t.Fatalf("the record is %+v", f)
			}
			return f.Heartbeat > since+7 && isCurrent(f)
		})
	}
	const nextTransaction, fill = "SELECT txid_snapshot_xmax(txid_current_snapshot())", "CREATE TABLE other AS SELECT generate_series(1, 5000)"
	other.Exec(fill)
	before := w.db.Exec(nextTransaction)[0][0]
	staysCurrent()
	if after := w.db.Exec(nextTransaction)[0][0]; after != before {
		t.Errorf("the feeder has written to its source: transactions %s to %s", before, after)
	}
	defer w.leaveOpen(fill)() // the flushed log now ends within a record
	staysCurrent()
}

func TestAStandbyReplacesAFeederThatHasLostItsRoute(t *testing.T) {
	for name, c := range map[string]struct {
		database func(testing.TB) *dbtest.Database
		state    relay.State
	}{
		"replication, cut": {dbtest.Postgres, relay.Cut}, "replication, frozen": {dbtest.Postgres, relay.Frozen},
		"polling MariaDB, frozen": {dbtest.MariaDB, relay.Frozen},
	} {
		t.Run(name, func(t *testing.T) {
			if c.state == relay.Frozen && testing.Short() {
				t.Skip("it waits for a connection attempt to time out")
			}
			t.Parallel()
			w := newWorld(t, c.database(t), oneNode)
			w.db.Exec(marketSchema)
			direct := w.configure("")
			source, err := url.Parse(w.url)
			if err != nil {
				t.Fatal(err)
			}
			var route relay.Link
			source.Host = relay.Start(t, "127.0.0.1:0", source.Host, func(net.Conn) *relay.Link { return &route })
			w.url = source.String()
			first := w.launch("-config", w.configure(""), "-heartbeat", "1m") // its lease does not expire
			w.eventually(w.marketDifference)
			w.launch("-config", direct, "-heartbeat", "1s").says("standing by")
			route.Set(c.state)
			w.changeMarket("UPDATE prices SET close = 8")
			route.Set(relay.Up)
			first.says("standing by")
		})
	}
}
