//go:build unix

package feeds_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// only returns a configuration file with the feed fin of twoTables.
func (w *world) only(keys string) string {
	w.rows = undeclaredRows
	return w.file("[source s]\nurl = " + w.url + "\n[feed fin]\nfrom = reports\n" + keys)
}

func TestARestartWithTheSameOptionsLiftsNoHold(t *testing.T) {
	t.Parallel()
	for message, c := range map[string]struct{ keys, flags, cause string }{
		"truncated":      {"on-truncate = stop", "-yes", "TRUNCATE reports"},
		"max-errors":     {"max-errors = 0", "", "UPDATE reports SET v = 'Infinity'"},
		"more than half": {noWaitKey + "on-truncate = stop", "", "TRUNCATE reports; SELECT pg_drop_replication_slot(slot_name) " + ownSlots},
	} {
		t.Run(message, func(t *testing.T) {
			w := postgres(long(t), twoTables)
			args := append(words(c.flags), "-config", w.only(c.keys))
			w.launch(args...).says("streaming").stop()
			w.holds("SELECT NOT active " + ownSlots)
			w.db.Exec(c.cause)
			w.launch(args...).ends(1, message)
			w.db.Exec("DELETE FROM reports; INSERT INTO reports SELECT unnest('{a,b,c}'::text[]), '2024-01-01', 5")
			w.launch(args...).ends(1, message)
			w.keeps()
			w.run(0, words("feed resume fin"))
			w.launch(args...)
			w.eventually(w.difference)
		})
	}
}

func TestAMigrationHidesNoTruncate(t *testing.T) {
	w := postgres(long(t), twoTables)
	config := w.only("on-truncate = stop")
	w.launch("-config", config).says("streaming").stop()
	w.db.Exec("ALTER TABLE reports ADD harmless int DEFAULT 1")
	w.launch("-config", config).says("streaming").stop()

	// The slot cannot decode changes from a time without its publication.
	name := w.db.Exec("SELECT pubname FROM pg_publication")[0][0]
	w.db.Exec("DROP PUBLICATION " + name)
	w.db.Exec("UPDATE reports SET n = 2")
	w.launch("-config", config).says("streaming").stop()

	w.db.Exec("TRUNCATE reports; ALTER TABLE reports ADD extra int DEFAULT 1, ALTER v TYPE float8")
	w.launch("-config", config, "-yes").ends(1, "was truncated")
	w.keeps()
}

func TestALostSlotLiftsNoStop(t *testing.T) {
	t.Parallel()
	const refill = "DELETE FROM reports; INSERT INTO reports SELECT unnest('{a,b,c}'::text[]), '2024-01-01', 5"
	const dropSlot = "SELECT pg_drop_replication_slot(slot_name) " + ownSlots
	for message, c := range map[string]struct{ keys, cause string }{
		"truncated":      {"on-truncate = stop", "TRUNCATE reports"},
		"max-errors":     {"max-errors = 0", "UPDATE reports SET v = 'Infinity'"},
		"more than half": {noWaitKey + "on-truncate = stop", "DELETE FROM reports; " + dropSlot},
		"[feed fin]":     {"", "ALTER TABLE reports RENAME v TO price"},
	} {
		t.Run(message, func(t *testing.T) {
			w := postgres(long(t), twoTables)
			f := w.both(c.keys).says("streaming")
			w.run(0, words("catalog define -table fin cap=v*5"))
			for _, sql := range []string{c.cause, refill + "; " + dropSlot} {
				f.stop()
				w.holds("SELECT NOT active " + ownSlots)
				w.db.Exec(sql)
				f = w.both(c.keys).says("needs an operator")
				w.slotMoves()
				w.shows("fin", "failing", message)
				w.keeps()
			}
		})
	}
}

// A lock keeps the second feeder between reading the record and claiming it.
func TestAClaimKeepsAHoldThatIsNewerThanItsCheck(t *testing.T) {
	w := postgres(long(t), twoTables)
	config := w.only("on-truncate = stop")
	w.launch("-config", config).says("streaming").stop()
	unlock := w.leaveOpen("LOCK reports")
	f := w.launch("-config", config)
	w.holds("SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation'")
	w.status(func(old *protocol.Feed) bool { // a late write of the first feeder
		held := `{"hold":"truncated",` + old.Cursor[1:]
		_, err := w.sdk.Feed(t.Context(), &protocol.FeedWrite{Name: "fin", Expected: old.Cursor, Cursor: held, Put: protocol.Put{Table: "fin"}})
		return err == nil
	})
	unlock()
	f.ends(1, "was truncated")
}

func TestTheRemediesOfATruncateWorkWithAnEmptyTable(t *testing.T) {
	t.Parallel()
	t.Run("single", func(t *testing.T) {
		w := postgres(long(t), reportsTable)
		f := w.feed("-on-truncate", "stop").says("streaming")
		w.db.Exec("TRUNCATE reports")
		f.ends(1, "start the feed again", "-yes")
		w.feed("-yes").says("streaming")
		w.eventually(w.difference)
	})
	t.Run("configured", func(t *testing.T) {
		w := postgres(long(t), twoTables)
		config := w.only("on-truncate = stop")
		f := w.launch("-config", config).says("streaming")
		w.db.Exec("TRUNCATE reports")
		f.ends(1, "start the feeder if it has exited")
		w.resume(f.log())
		w.launch("-config", config).says("streaming")
		w.eventually(w.difference)
	})
}
