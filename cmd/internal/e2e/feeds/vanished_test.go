//go:build unix

package feeds_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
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
	w.shows("fin", "failing", "the formula fin.cap reads v")
	standby := w.both(keys).says("standing by")
	f.kill()
	standby.says("fin.cap")
	w.quotesFlow()
	w.keeps()
	keys += strings.Replace(remedy(w.shows("fin", "failing", "fin.cap"), "alias"), "NEW", "price", 1)
	standby.stop()
	f = w.both(keys)
	w.shows("fin", "ok")
	w.prints("screen -table fin -columns cap -o csv", "a,a,45")
	w.run(0, w.confirmed("verify fin"))

	f.stop()
	w.db.Exec("ALTER TABLE reports DROP n, DROP spare")
	f = w.both(keys)
	w.shows("fin", "degraded", "column n, spare;")
	f.stop()
	f = w.both(keys)
	w.rows = "SELECT subject, report_date, NULL, price FROM reports"
	w.change("UPDATE reports SET price = 10")
	w.shows("fin", "degraded", "column n, spare;")
	w.run(0, words("delete -yes -table fin -indicator spare"))
	keys += remedy(w.shows("fin", "degraded", "column n;", "alias = price=v,NEW=n under [feed fin]"), "ignore")
	f.stop()
	w.both(keys)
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
	w.run(0, append(words("catalog define -table quotes"), `oily = tag("sector") has "oil"`))
	w.db.Exec("ALTER TABLE reports DROP name, DROP status")
	keys := remedy(w.shows("fin", "degraded", "column name;"), "ignore")
	w.db.Exec(`ALTER TABLE reports RENAME "tag.sector" TO industry; UPDATE reports SET industry = 'bank'`)
	keys += strings.Replace(remedy(w.shows("fin", "failing", "quotes.oily"), "alias"), "NEW", "industry", 1)
	f.stop()
	w.both(keys)
	w.shows("fin", "ok")
	w.prints("query subjects", "bank")
}

func TestASingleFeedAcceptsTheLossOfAColumnInUse(t *testing.T) {
	inBothModes(long(t), func(w *world, args []string) {
		w.db.Exec("ALTER TABLE reports ADD n int DEFAULT 1; UPDATE reports SET declare_date = '2024-02-01' WHERE subject = 'a'")
		f := w.feed(args...)
		w.shows("fin", "ok")
		w.run(0, words("catalog set -table fin -splits n"))
		w.db.Exec("ALTER TABLE reports DROP n")
		f.ends(1, "splits", "-ignore id,n;")
		w.feed(append(args, "-ignore", "id,n")...)
		w.change("UPDATE reports SET v = 6")
		w.shows("fin", "ok")
		w.db.Exec("ALTER TABLE reports RENAME declare_date TO filed")
		w.shows("fin", "degraded", "column declare_date;")
		w.change("ALTER TABLE reports RENAME filed TO declare_date")
		w.shows("fin", "ok")
	})
}

func TestARestrictedFeederKeepsAVanishedColumn(t *testing.T) {
	long(t).Parallel()
	users := filepath.Join(t.TempDir(), "users")
	login := func(name, flags string) string {
		token, err := exec.CommandContext(t.Context(), clustertest.Program(t), append(words("user add -token "+flags), users, name)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return "kama://" + strings.TrimSpace(string(token)) + "@"
	}
	admin, restricted := login("root", "-role read,write,admin"), login("feeder", "-role read,write -tables fin")
	db := dbtest.Postgres(t)
	c := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true, Args: []string{"-set", "auth.users_file=" + users}})
	w := &world{T: t, db: db, url: db.URL, cluster: c, addr: admin + c.Nodes[0].Native}
	db.Exec(twoTables)
	w.start(words("-from quotes -table quotes -create -poll 1s")...).says("polling").stop()
	args := words("-from reports -table fin -create -poll 1s")
	w.start(args...).says("polling").stop()
	w.run(0, words("catalog define -table quotes cap=v*fin.v"))
	w.addr = restricted + c.Nodes[0].Native
	db.Exec("ALTER TABLE reports DROP v")
	w.start(args...).ends(1, "cannot check the formulas", "-ignore v")
	w.run(0, words("screen -table fin -columns v -o csv"), "c,c,3")
	w.start(append(args, "-ignore", "v")...).says("polling")
}
