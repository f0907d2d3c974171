//go:build unix

package feeds_test

import (
	"strings"
	"testing"
)

const (
	inNewYork = "-from ticks -table fin -create -cadence day -market-zone America/New_York "
	// ticksTable has the latest row of a day first, and its time before its subject.
	ticksTable = `
CREATE TABLE ticks (report_date timestamptz, subject text, item text DEFAULT 'v', v numeric, changed serial, PRIMARY KEY (subject, report_date, item));
INSERT INTO ticks (subject, report_date, v) VALUES ('a', '2024-01-09 19:30-05', 4), ('a', '2024-01-09 10:00-05', 1), ('b', '2024-01-09 12:00-05', 5),
  ('a', '2024-01-09 19:00-05', 3), ('a', '2024-01-09 16:00-05', 2)`
	latestTicks = `SELECT DISTINCT ON (1, 2) subject, (report_date AT TIME ZONE 'America/New_York')::date, NULL, v FROM ticks
  WHERE item = 'v' ORDER BY 1, 2, report_date DESC`
)

func TestDeleteLeavesTheOtherRowsOfADay(t *testing.T) {
	for name, flags := range map[string]string{"wide": "-ignore item,changed", "long": "-ignore changed -indicator item -value v"} {
		t.Run(name, func(t *testing.T) {
			w := postgres(t, ticksTable)
			if w.rows = latestTicks; name == "long" {
				w.db.Exec("INSERT INTO ticks VALUES ('2024-01-09 21:00-05', 'b', 'other', 99)")
			}
			f := w.start(words(inNewYork + flags)...).says("3 rows are merged").says("-compare")
			w.eventually(w.difference)
			w.change("DELETE FROM ticks WHERE v = 1; UPDATE ticks SET v = 6 WHERE v = 5")
			w.change("DELETE FROM ticks WHERE v = 4")
			w.change("UPDATE ticks SET report_date = '2024-01-09 09:00-05' WHERE v = 3")
			w.change("UPDATE ticks SET report_date = '2024-01-10 19:00-05' WHERE v = 2")
			w.change("INSERT INTO ticks VALUES ('2024-01-11 20:00-05', 'c', 'v', 8), ('2024-01-11 11:00-05', 'c', 'v', 7)")
			w.change("DELETE FROM ticks WHERE subject = 'a'")
			w.run(0, w.confirmed("verify fin"))
			if f.copies() != 1 {
				t.Errorf("%d copies, want 1", f.copies())
			}
		})
	}
}

func TestPollKeepsTheLatestTimeOfADay(t *testing.T) {
	w := postgres(t, ticksTable)
	w.rows = latestTicks
	w.start(words(inNewYork + "-ignore item -poll 50ms -watermark changed -overlap 1")...).says("polling") // the overlap lacks 19:30
	w.change("INSERT INTO ticks VALUES ('2024-01-11 20:00-05', 'c', 'v', 8), ('2024-01-11 11:00-05', 'c', 'v', 7)")
	w.change("INSERT INTO ticks VALUES ('2024-01-12 20:00-05', 'c', 'v', 10), ('2024-01-12 11:00-05', 'c', 'v', 9)")
}

func TestFeedFollowsAZoneThatIsSetLater(t *testing.T) {
	w := postgres(t, ticksTable+"; DELETE FROM ticks")
	w.rows = latestTicks
	w.start(words("-from ticks -table fin -create -cadence day -ignore item,changed")...).says("created the table")
	w.run(0, words("catalog set -table fin -market-zone America/New_York"))
	w.change("INSERT INTO ticks VALUES ('2024-01-11 19:00-05', 'c', 'v', 8)")
}

func TestFeedWarnsOfOtherDays(t *testing.T) {
	w := postgres(t, ticksTable+"; DELETE FROM ticks")
	f := w.start(words("-from ticks -table utc -create -cadence day -ignore item,changed -time-zone America/New_York")...).says("created the table")
	w.db.Exec("INSERT INTO ticks VALUES ('2024-01-11 19:30-05', 'c', 'v', 8)")
	f.says("another day in UTC").stop()

	w.db.Exec("UPDATE ticks SET report_date = '2024-01-11 00:00Z'")
	w.start(words(inNewYork + "-ignore item,changed")...).says("specify -time-zone UTC").stop()
	f = w.start(words(inNewYork + "-ignore item,changed -time-zone UTC -yes")...)
	w.rows = "SELECT 'c', '2024-01-11', NULL, 8"
	if w.eventually(w.difference); strings.Contains(f.log(), "specify -time-zone") {
		t.Error("the remedy does not end the warning")
	}
}
