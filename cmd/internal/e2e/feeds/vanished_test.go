//go:build unix

package feeds_test

import (
	"regexp"
	"strings"
	"testing"
)

// remedy returns the line of a configuration file that an error suggests.
func remedy(message, key string) string {
	return "\n" + regexp.MustCompile(key+` = [\w=.,]*\w`).FindString(message)
}

func checkVanishedColumns(w *world, keys string) {
	w.db.Exec("ALTER TABLE reports ADD unused int, ADD spare int DEFAULT 1")
	f := w.both(keys)
	w.shows("fin", "ok")
	w.run(0, words("catalog define -table fin cap=v*5"))
	w.change("ALTER TABLE reports DROP unused; UPDATE reports SET v = v + 1")
	w.change("UPDATE reports SET v = v - 1")
	w.shows("fin", "ok")

	w.db.Exec("ALTER TABLE reports RENAME COLUMN v TO price; UPDATE reports SET price = 9")
	w.shows("fin", "failing", "no longer has the column v,")
	standby := w.both(keys).says("standing by")
	f.kill()
	standby.says("the column v,")
	w.quotesFlow()
	w.keeps()
	keys += strings.Replace(remedy(w.shows("fin", "failing", "the column v,"), "alias"), "NEW", "price", 1)
	standby.stop()
	f = w.both(keys)
	w.shows("fin", "ok")
	w.prints("screen -table fin -columns cap -o csv", "a,a,45")
	w.run(0, w.confirmed("verify fin"))

	f.stop()
	w.db.Exec("ALTER TABLE reports DROP n, DROP spare")
	f = w.both(keys)
	w.shows("fin", "failing", "column n, spare,") // No definition reads them.
	w.run(0, words("screen -table fin -columns spare -o csv"), "a,a,1", "feed_stopped")
	f.stop()
	w.run(0, words("delete -yes -table fin -indicator spare"))
	f = w.both(keys)
	keys += remedy(w.shows("fin", "failing", "column n, so", "alias = price=v,NEW=n under [feed fin]"), "ignore")
	f.stop()
	w.both(keys)
	w.rows = "SELECT subject, report_date, NULL, price FROM reports"
	w.change("UPDATE reports SET price = 10")
	w.shows("fin", "ok")
}

func TestVanishedColumns(t *testing.T) { checkVanishedColumns(postgres(t, twoTables), "") }

func TestVanishedColumnsOfAPolledFeed(t *testing.T) {
	checkVanishedColumns(postgres(long(t), twoTables), "poll = 100ms")
}

func TestMariaDBVanishedColumns(t *testing.T) {
	checkVanishedColumns(mariaDB(long(t), twoTables), "poll = 100ms")
}

func TestVanishedAttributes(t *testing.T) {
	w := postgres(long(t), twoTables+`; DROP TABLE reports;
		CREATE TABLE reports (subject text PRIMARY KEY, name text, "tag.sector" text, "tag.size" text, status text);
		INSERT INTO reports VALUES ('a', 'Alpha', 'oil', 'big')`)
	f := w.both("").says("streaming")
	w.db.Exec("ALTER TABLE reports DROP name, DROP status")
	keys := remedy(w.shows("fin", "failing", "column name,"), "ignore")
	f.stop()
	f = w.both(keys)
	w.shows("fin", "ok")
	w.db.Exec(`ALTER TABLE reports RENAME "tag.sector" TO industry; UPDATE reports SET industry = 'bank'`)
	keys += strings.Replace(remedy(w.shows("fin", "failing", "column tag.sector,"), "alias"), "NEW", "industry", 1)
	f.stop()
	w.both(keys)
	w.shows("fin", "ok")
	w.prints("query subjects", "bank")
}

func TestASingleFeedAcceptsTheLossOfAColumn(t *testing.T) {
	inBothModes(long(t), func(w *world, args []string) {
		w.db.Exec("ALTER TABLE reports ADD n int DEFAULT 1; UPDATE reports SET declare_date = '2024-02-01' WHERE subject = 'a'")
		f := w.feed(args...)
		w.shows("fin", "ok")
		w.db.Exec("ALTER TABLE reports DROP n")
		f.ends(1, "column n,", "-ignore id,n;")
		args = append(args, "-ignore", "id,n")
		f = w.feed(args...)
		w.change("UPDATE reports SET v = 6")
		w.shows("fin", "ok")
		w.db.Exec("ALTER TABLE reports RENAME declare_date TO filed")
		f.ends(1, "column declare_date,")
		w.db.Exec("ALTER TABLE reports RENAME filed TO declare_date")
		w.feed(args...)
		w.change("UPDATE reports SET v = 7")
		w.shows("fin", "ok")
	})
}
