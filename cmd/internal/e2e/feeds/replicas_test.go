//go:build unix

package feeds_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/relay"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func isMariaDB(db *dbtest.Database) bool {
	return strings.Contains(db.Exec("SELECT version()")[0][0], "MariaDB")
}

// pollReplica returns the arguments with which a healthy replica of a database counts as current.
func pollReplica(db *dbtest.Database) []string {
	if isMariaDB(db) {
		return words(pollReports + " -trust-replica")
	}
	return words(pollReports)
}

// follow makes a server of MySQL or MariaDB the replica of a port. options has MySQL's terms.
func follow(replica *dbtest.Database, port, options string) {
	change := "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %s, SOURCE_USER = 'admin', SOURCE_PASSWORD = '%s'" + options
	if isMariaDB(replica) {
		change = strings.NewReplacer("REPLICATION SOURCE", "MASTER", "SOURCE", "MASTER").Replace(change)
	} else {
		change += ", GET_SOURCE_PUBLIC_KEY = 1"
	}
	replica.Exec(fmt.Sprintf(change, port, dbtest.Password) + "; START REPLICA")
}

// linkTo returns a link to a server, and the port at which it starts.
func linkTo(t *testing.T, s *dbtest.Server) (_ *relay.Link, port string) {
	link := new(relay.Link)
	address := relay.Start(t, "127.0.0.1:0", "127.0.0.1:"+s.Port, func(net.Conn) *relay.Link { return link })
	return link, strings.TrimPrefix(address, "127.0.0.1:")
}

// isLateSince waits until the feed lags. The same response must have a verdict on the table that
// covers a missing change. Lags count in whole seconds, so two responses can differ when the feed
// starts to lag.
func (w *world) isLateSince(change time.Time) {
	w.Helper()
	list, _ := w.listShowing("fin", protocol.FeedLagging, "does not follow its primary")
	coversChange := func(d protocol.TableDelay) bool {
		return d.Table == w.table && d.Stale.Code == protocol.NoticeFeedStopped && d.Stale.Since <= change.Unix()
	}
	if !slices.ContainsFunc(list.Delays, coversChange) {
		w.Fatalf("a change of %d is missing, and the delays are %+v", change.Unix(), list.Delays)
	}
}

// checkLostPrimary feeds from a replica of w.db, as a user who starts without its privileges.
func checkLostPrimary(w *world, link *relay.Link, isConnected func() bool) {
	dryRun := words("feed " + w.url + " -dry-run -table fin -create -poll 1s -from reports -ignore id")
	grant := printedGrant(w.T, w.run(0, dryRun, "replica"))
	w.run(0, words("feed init "+w.url), grant)
	w.db.Exec(grant)
	w.cluster.Within("the grant ends the warning", func() bool { return !strings.Contains(w.run(0, dryRun), "GRANT") })
	f := w.start(pollReplica(w.db)...)
	w.change("UPDATE reports SET v = 5")
	w.shows("fin", protocol.FeedOK)

	link.Set(relay.Frozen)
	w.db.Exec("UPDATE reports SET v = 6")
	changed := time.Now()
	w.isLateSince(changed)
	if !isConnected() {
		w.Error("only the replica's timeout has shown the silence")
	}
	f.stop()
	f = w.start(pollReplica(w.db)...)
	f.polls("fin")
	w.isLateSince(changed)
	link.Set(relay.Up)
	w.shows("fin", protocol.FeedOK)
	w.eventually(w.difference)

	link.Set(relay.Frozen)
	w.db.Exec("UPDATE reports SET v = 7")
	changed = time.Now()
	time.Sleep(3 * time.Second) // so that the end of the link is later than the change
	link.Set(relay.Cut)
	w.isLateSince(changed)
	if strings.Contains(f.log(), "cannot see") {
		w.Error("a user with the printed grant is warned")
	}
}

func TestAStandbyIsLateFromItsLastContact(t *testing.T) {
	long(t).Parallel()
	primary := dbtest.StartPostgres(t)
	w := newWorld(t, primary.PostgresDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	w.db.Exec("ALTER SYSTEM SET wal_receiver_timeout = '30s'")
	w.url = w.oddUser("")
	link, port := linkTo(t, primary)
	standby := primary.Standby(t, &dbtest.Database{Name: w.db.Name, URL: strings.Replace(w.db.URL, ":"+primary.Port, ":"+port, 1)})
	_, address, _ := strings.Cut(standby.Address, "@")
	login, _, _ := strings.Cut(w.url, "@")
	w.url = login + "@" + address
	isConnected := func() bool {
		return len(standby.Exec("SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'")) > 0
	}
	w.cluster.Within("the standby streams", isConnected)
	checkLostPrimary(w, link, isConnected)
}

func TestMariaDBReplicaIsLateFromItsLastContact(t *testing.T) {
	long(t).Parallel()
	primary, server := dbtest.StartMariaDB(t), dbtest.StartMariaDB(t)
	primary.Kill()
	primary.Start(t, "--log-bin=log", "--server-id=7")
	w := newWorld(t, primary.MariaDBDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	w.url = strings.Replace(w.oddUser(""), ":"+primary.Port, ":"+server.Port, 1)
	link, port := linkTo(t, primary)
	replica := server.MariaDBDatabase(t)
	replica.Exec("SET GLOBAL read_only = ON")
	follow(replica, port, ", SOURCE_HEARTBEAT_PERIOD = 2")
	w.db.Exec("CREATE TABLE marker (n int)")
	w.eventually(func() error {
		_, err := replica.Try("SELECT * FROM " + w.db.Name + ".marker")
		return err
	})
	checkLostPrimary(w, link, func() bool { return strings.HasPrefix(replica.Exec("SHOW REPLICA STATUS")[0][0], "Waiting for") })
}

func TestMariaDBReplicaWithoutItsGrantIsDelayed(t *testing.T) {
	long(t).Parallel()
	w := newWorld(t, dbtest.StartMariaDB(t).MariaDBDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	w.url = w.oddUser("")
	f := w.start(words(pollReports)...)
	w.shows("fin", protocol.FeedOK)
	f.stop()

	follow(w.db, "1", "")
	w.db.Exec("STOP REPLICA")
	grant := "REPLICA MONITOR"
	// Without a privilege, only MariaDB shows that a writable server has a primary.
	if !isMariaDB(w.db) {
		w.db.Exec("SET GLOBAL read_only = 1")
		grant = "REPLICATION CLIENT"
	}
	f = w.start(words(pollReports)...)
	w.shows("fin", protocol.FeedLagging, grant, "-trust-replica")
	w.run(0, words("screen -table fin -columns v"), "feed_stopped")
	f.stop()
	w.start(words(pollReports + " -trust-replica")...)
	w.shows("fin", protocol.FeedOK)
}

func TestAStoppedSubscriberLags(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{"replicated": "", "polled": "poll = 100ms"} {
		t.Run(name, func(t *testing.T) {
			long(t).Parallel()
			publisher := dbtest.StartPostgres(t).PostgresDatabase(t)
			w := newWorld(t, dbtest.StartPostgres(t).PostgresDatabase(t), oneNode)
			publisher.Exec(twoTables + "; CREATE PUBLICATION upstream FOR TABLE reports")
			w.db.Exec(twoTables + "; DELETE FROM reports")
			w.db.Exec("CREATE SUBSCRIPTION upstream CONNECTION '" + publisher.URL + "' PUBLICATION upstream")
			w.holds("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel")
			w.both(keys)
			w.shows("fin", protocol.FeedOK)

			w.db.Exec("ALTER SUBSCRIPTION upstream DISABLE")
			w.holds("SELECT pid IS NULL FROM pg_stat_subscription")
			publisher.Exec("UPDATE reports SET v = 6")
			w.isLateSince(time.Now())
			w.shows("quotes", protocol.FeedOK) // No subscription fills that table.
			w.db.Exec("ALTER SUBSCRIPTION upstream ENABLE")
			w.shows("fin", protocol.FeedOK)
			w.prints("screen -table fin -columns v -o csv", "a,a,6")
		})
	}
}

func TestASubscriberThatKeepsFailingLags(t *testing.T) {
	long(t).Parallel()
	publisher := dbtest.StartPostgres(t).PostgresDatabase(t)
	w := newWorld(t, dbtest.StartPostgres(t).PostgresDatabase(t), oneNode)
	const tables = twoTables + "; CREATE TABLE history (id int PRIMARY KEY)"
	publisher.Exec(tables + "; CREATE PUBLICATION upstream FOR TABLE reports, history")
	w.db.Exec(tables + `; DELETE FROM reports; INSERT INTO history VALUES (20);
		CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.1); RETURN NEW; END';
		CREATE TRIGGER slow BEFORE INSERT ON history FOR EACH ROW EXECUTE FUNCTION slow(); ALTER TABLE history ENABLE REPLICA TRIGGER slow`)
	w.db.Exec("ALTER SYSTEM SET wal_retrieve_retry_interval = '200ms'")
	w.db.Exec("SELECT pg_reload_conf()")
	w.db.Exec("CREATE SUBSCRIPTION upstream CONNECTION '" + publisher.URL + "' PUBLICATION upstream")
	w.holds("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel")
	f := w.both("poll = 100ms")
	w.shows("fin", protocol.FeedOK)

	publisher.Exec("INSERT INTO history SELECT generate_series(1, 20)")
	publisher.Exec("UPDATE reports SET v = 6")
	w.holds("SELECT apply_error_count >= 2 FROM pg_stat_subscription_stats")
	w.shows("fin", protocol.FeedLagging, "does not follow its primary")
	recoveries := strings.Count(f.log(), "has caught up")
	w.holds("SELECT apply_error_count >= 4 FROM pg_stat_subscription_stats")
	if strings.Count(f.log(), "has caught up") > recoveries {
		t.Errorf("a worker that repeats the transaction has passed for healthy:\n%s", f.log())
	}
	w.db.Exec("DELETE FROM history")
	w.shows("fin", protocol.FeedOK)
	w.eventually(w.difference)

	w.db.Exec("ALTER SYSTEM SET wal_receiver_timeout = 0")
	w.db.Exec("SELECT pg_reload_conf()")
	w.shows("fin", protocol.FeedLagging, "wal_receiver_timeout", "trust-replica")
}

func TestMariaDBReplicaOnASlowLinkIsDelayed(t *testing.T) {
	long(t).Parallel()
	primary, replica := dbtest.StartMariaDB(t), dbtest.StartMariaDB(t)
	primary.Kill()
	primary.Start(t, "--log-bin=log", "--server-id=7")
	origin := primary.MariaDBDatabase(t)
	w := newWorld(t, replica.MariaDBDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	link, port := linkTo(t, primary)
	follow(w.db, port, "")
	f := w.start(words(pollReports)...)
	if isMariaDB(w.db) {
		f.says("does not show the delay of its link")
		w.shows("fin", protocol.FeedLagging, "-trust-replica")
		return
	}
	origin.Exec("CREATE TABLE marker (n int)")
	isBehind := func() bool {
		return strings.LastIndex(f.log(), "is behind its primary") > strings.LastIndex(f.log(), "has caught up")
	}
	f.says("polling")
	arrivesInTime := func() bool {
		origin.Exec("INSERT INTO marker VALUES (0)")
		return !isBehind()
	}
	w.cluster.Within("the replica has caught up", arrivesInTime)
	link.Set(relay.Frozen)
	origin.Exec("INSERT INTO marker VALUES (1)")
	time.Sleep(4 * time.Second) // This is the delay of the link.
	link.Set(relay.Up)
	w.cluster.Within("the late transaction counts as lag", isBehind)
	w.cluster.Within("a timely transaction ends the lag", arrivesInTime)
}

// A secondary of a replication group looks like this server.
func TestMariaDBReadOnlyServerWithoutAChannelIsDelayed(t *testing.T) {
	long(t).Parallel()
	w := newWorld(t, dbtest.StartMariaDB(t).MariaDBDatabase(t), oneNode)
	w.db.Exec(unmarkedTable)
	w.db.Exec("SET GLOBAL read_only = ON")
	w.start(words(pollReports)...).says("shows no channel")
	w.shows("fin", protocol.FeedLagging, "-trust-replica")
	w.db.Exec("SET GLOBAL read_only = OFF")
	w.shows("fin", protocol.FeedOK)
}
