//go:build unix

package feeds_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ledgerTable has rows whose values sum to 0. Every transaction keeps that sum, in statements that
// each break it, so a reader of half a transaction sees another sum.
const ledgerTable = `
CREATE TABLE reports (id int PRIMARY KEY, subject varchar(9) NOT NULL, report_date date NOT NULL, declare_date date, v bigint NOT NULL,
  version bigint NOT NULL);
INSERT INTO reports VALUES (0, 'z', '2000-01-01', NULL, 0, 0)`

// randomTransaction returns inserts, updates, key changes and deletes, each balanced by row 0.
func randomTransaction(r *rand.Rand, version int) string {
	sql := "BEGIN;"
	for range 1 + r.IntN(4) {
		id, subject := 1+r.IntN(150), subjects[r.IntN(20)]
		date := time.Date(2000, 1, 1+id+200*r.IntN(3), 0, 0, 0, 0, time.UTC).Format(time.DateOnly) // no two rows share one
		switch r.IntN(6) {
		case 0, 1:
			sql += fmt.Sprintf("DELETE FROM reports WHERE id = %d; INSERT INTO reports VALUES (%[1]d, '%s', '%s', NULL, %d, %d);",
				id, subject, date, 1+r.IntN(1000), version)
		case 2:
			sql += fmt.Sprintf("UPDATE reports SET v = v + %d, version = %d WHERE id = %d;", 1+r.IntN(1000), version, id)
		case 3:
			sql += fmt.Sprintf("UPDATE reports SET subject = '%s', report_date = '%s', version = %d WHERE id = %d;", subject, date, version, id)
		case 4:
			sql += fmt.Sprintf("UPDATE reports SET declare_date = '2010-01-%02d', version = %d WHERE id = %d;", 1+r.IntN(28), version, id)
		default:
			sql += fmt.Sprintf("DELETE FROM reports WHERE id = %d;", id)
		}
	}
	return sql + fmt.Sprintf("UPDATE reports SET v = v - (SELECT total FROM (SELECT sum(v) AS total FROM reports) AS t), version = %d "+
		"WHERE id = 0; COMMIT;", version)
}

// churn changes the source until stop is called. commits counts the transactions.
func (w *world) churn(commits *atomic.Int64) (stop func()) {
	seed := rand.Uint64()
	w.Logf("seed %d", seed)
	r, version := rand.New(rand.NewPCG(seed, 0)), 0
	return w.repeat(func() {
		const transactions = 5
		var sql string
		for range transactions {
			version++
			sql += randomTransaction(r, version)
		}
		if _, err := w.db.Try(sql); err == nil { // it fails while the database is down
			commits.Add(transactions)
		}
	})
}

// repeat calls a function again and again, until stop is called or the test ends.
func (w *world) repeat(call func()) (stop func()) {
	ctx, cancel := context.WithCancel(w.Context())
	var running sync.WaitGroup
	running.Go(func() {
		// The race detector slows the feeder and the nodes, but not the source.
		for ; ctx.Err() == nil; time.Sleep(raceflag.Stretch(10 * time.Millisecond)) {
			call()
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	w.Cleanup(stop)
	return stop
}

// watchBalance fails the test if a read sees half a transaction. states counts the changes it sees.
func (w *world) watchBalance(states *atomic.Int64) (stop func()) {
	var last string
	return w.repeat(func() {
		r, err := w.stored()
		if err != nil {
			return // the master is down
		}
		sum := 0.0
		for _, v := range r.Values {
			sum += v
		}
		if sum != 0 {
			w.Errorf("half a transaction is visible at index %d: the sum is %v", r.Applied, sum)
		}
		if now := fmt.Sprint(r.Values); now != last {
			last = now
			states.Add(1)
		}
	})
}

// survive kills the feeder, the master and the database in turn while the source changes.
func survive(w *world, server *dbtest.Server, rounds int, replicated bool, args ...string) {
	var commits, states atomic.Int64
	progress := func() {
		w.Helper()
		counter := &commits
		if replicated {
			counter = &states
		}
		want := counter.Load() + 20
		w.cluster.Within("progress", func() bool { return counter.Load() >= want })
	}
	f := w.feed(args...)
	w.eventually(w.difference)
	w.status(func(f *protocol.Feed) bool { return strings.Contains(f.Cursor, "position") })
	stopChurn, copies := w.churn(&commits), 0
	if replicated {
		defer w.watchBalance(&states)()
	}
	for range rounds {
		progress()
		f.kill()
		copies += f.copies()
		f = w.feed(args...)
		progress()

		master := w.cluster.Master()
		master.Kill()
		progress()
		master.Start()
		w.cluster.AwaitReady()

		server.Kill()
		w.status(func(f *protocol.Feed) bool { return f.Failing && strings.Contains(f.LastError, "refused") })
		server.Start(w)
		w.status(func(f *protocol.Feed) bool { return !f.Failing })
	}
	progress()
	stopChurn()
	w.eventually(w.difference)
	w.run(0, w.confirmed("verify fin"))
	if copies += f.copies(); copies != 1 {
		w.Errorf("the source was copied %d times, want once", copies)
	}
	w.Logf("%d transactions, %d balanced states seen", commits.Load(), states.Load())
}

func surviveReplicating(t *testing.T, rounds int) {
	t.Parallel()
	server := dbtest.StartPostgres(t)
	w := newWorld(t, server.PostgresDatabase(t), clustertest.Options{})
	w.db.Exec(ledgerTable + "; ALTER TABLE reports REPLICA IDENTITY FULL")
	survive(w, server, rounds, true, "-ignore", "id,version")

	// A feeder that starts while its source is down waits for it.
	server.Kill()
	f := w.feed("-ignore", "id,version").says("the feed is interrupted")
	server.Start(t)
	f.says("streaming")
	w.change("UPDATE reports SET declare_date = '2011-01-01'")
}

func TestFeedSurvivesKills(t *testing.T) { surviveReplicating(t, 1) }

func TestLongFeedSurvivesKills(t *testing.T) { surviveReplicating(t, 10) }

func TestMariaDBFeedSurvivesKills(t *testing.T) {
	t.Parallel()
	server := dbtest.StartMariaDB(t)
	w := newWorld(t, server.MariaDBDatabase(t), clustertest.Options{})
	w.db.Exec(ledgerTable)
	survive(w, server, 2, false, words("-poll 50ms -watermark version -overlap 5 -compare 500ms -yes "+noWaitFlag)...)
}
