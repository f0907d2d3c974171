//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// sections writes a configuration of the world's database. The text may begin with keys for it.
func (w *world) sections(text string) string {
	return w.file("[source s]\nurl = " + w.url + "\n" + strings.ReplaceAll(text, " | ", "\n") + "\n")
}

// describes waits until the subjects have some names, topics, sectors and themes in June of a year.
func (w *world) describes(year int, want string) {
	w.Helper()
	w.eventually(func() error {
		var list protocol.SubjectList
		q := &protocol.ListSubjects{At: protocol.At(time.Date(year, 6, 1, 0, 0, 0, 0, time.UTC).Unix()), Limit: 100}
		if err := w.sdk.Subjects(w.Context(), q, &list); err != nil {
			return err
		}
		var all []string
		for _, s := range list.Subjects {
			parts := append([]string{s.Name}, s.Topics...)
			for _, tag := range s.Tags {
				if tag.Kind == "sector" || tag.Kind == "theme" {
					parts = append(parts, "#"+tag.Text)
				}
			}
			all = append(all, strings.Join(parts, " "))
		}
		if got := strings.Join(all, ", "); got != want {
			return fmt.Errorf("in %d, the subjects are %.300q, want %.300q", year, got, want)
		}
		return nil
	})
}

// reaches waits until a feed has a copy, a state, and a text in its last error.
func (w *world) reaches(name, state, text string) {
	w.Helper()
	w.eventually(func() error {
		var list protocol.FeedList
		if err := w.sdk.Feeds(w.Context(), &list); err != nil {
			return err
		}
		for _, f := range list.Feeds {
			if f.Name == name && f.State(list.Now) == state && strings.Contains(f.LastError, text) && strings.Contains(f.Cursor, `"setup"`) {
				return nil
			}
		}
		return fmt.Errorf("%s is not %s with %q: %+v", name, state, text, list.Feeds)
	})
}

func (w *world) verifies(names string) {
	w.Helper()
	for _, name := range words(names) {
		w.reaches(name, protocol.FeedOK, "")
		w.run(0, w.confirmed("verify "+name))
	}
}

// replicatedAndPolled runs a check with the keys of both kinds of sources.
func replicatedAndPolled(t *testing.T, schema string, check func(w *world, keys string)) {
	t.Parallel()
	t.Run("replicated", func(t *testing.T) {
		w := postgres(t, schema)
		for _, row := range w.db.Exec("SELECT tablename FROM pg_tables WHERE schemaname = 'public'") {
			w.db.Exec("ALTER TABLE " + row[0] + " REPLICA IDENTITY FULL")
		}
		check(w, "")
	})
	t.Run("polled", func(t *testing.T) { check(postgres(t, schema), polledOften) })
}

const polledOften = "poll = 200ms\n"

const linkSchema = `
CREATE TABLE firms (id int PRIMARY KEY, ticker varchar(9), name varchar(9), sector varchar(9));
CREATE TABLE member (firm int, code varchar(9), since date, until date);
CREATE TABLE themes (firm int, theme varchar(9), PRIMARY KEY (firm, theme));
CREATE TABLE lists (firm int, topics varchar(9));
INSERT INTO firms VALUES (1, 'a', 'Alder', 'oil'), (2, 'b', 'Birch', 'oil');
INSERT INTO member VALUES (1, 'big', '2020-01-01', NULL), (1, 'old', NULL, '2021-01-01'), (2, 'big', '2020-01-01', '2022-01-01');
INSERT INTO themes VALUES (1, 'air'), (1, 'sea');
INSERT INTO lists VALUES (2, 'x'), (2, 'y')`

func TestLinkTables(t *testing.T) { replicatedAndPolled(t, linkSchema, checkLinks) }

func TestMariaDBLinkTables(t *testing.T) { checkLinks(mariaDB(t, linkSchema), polledOften) }

func TestLongLinksOnShardsBehindAGateway(t *testing.T) {
	w := shardedWorld(t)
	w.db.Exec(linkSchema + "; ALTER TABLE member REPLICA IDENTITY FULL; ALTER TABLE lists REPLICA IDENTITY FULL")
	checkLinks(w, "compare = 1s\n")
}

func checkLinks(w *world, keys string) {
	w.run(0, words("import -members -format csv "+w.file("subject,topic,from\nb,own,2021-01-01\n")))
	text := noWaitKey + keys + `[feed firms] | from = firms | id = id | subject = ticker | tags = sector
[feed themes] | from = themes | subject = firm | references = firms | tags = theme
[feed lists] | from = lists | subject = firm | references = firms
[feed member] | from = member | subject = firm | references = firms | members = true | topic = code | member-from = since`
	w.run(1, words("feed -dry-run -config "+w.sections(text)), `"until"`, "member-to")
	config := w.sections(text + " | member-to = until")
	w.run(0, words("feed -dry-run -config "+config), "member: 3 rows")
	f := w.launch("-config", config)
	w.describes(2019, "Alder old #oil #air #sea, Birch x y #oil")
	w.describes(2021, "Alder big #oil #air #sea, Birch big own x y #oil")

	w.db.Exec(`UPDATE firms SET sector = 'gas', ticker = 'aa' WHERE id = 1; DELETE FROM themes WHERE theme = 'air';
		UPDATE lists SET topics = 'big' WHERE topics = 'x'; INSERT INTO member VALUES (1, 'bad', '2020-01-01', '2019-01-01')`)
	w.describes(2019, "Alder old #gas #sea, Birch big y #oil")
	w.describes(2023, "Alder big #gas #sea, Birch big own y #oil")
	w.reaches("member", protocol.FeedDegraded, "first day out")
	w.db.Exec("DELETE FROM member WHERE code = 'bad'")
	w.verifies("firms themes lists member")

	f.stop()
	w.db.Exec("DELETE FROM member WHERE code = 'old'; DELETE FROM lists; ALTER TABLE member ADD weight int")
	w.run(1, w.confirmed("verify member"), "the attributes of aa")
	w.launch("-config", config)
	w.describes(2019, "Alder #gas #sea, Birch #oil")
	w.describes(2021, "Alder big #gas #sea, Birch big own #oil")
	w.db.Exec("DELETE FROM member")
	w.describes(2021, "Alder #gas #sea, Birch own #oil")
	w.verifies("firms member")
}

func TestThousandsOfTopics(t *testing.T) {
	w := postgres(t, `CREATE TABLE links (subject text, topic text, PRIMARY KEY (subject, topic));
		INSERT INTO links SELECT chr(97 + n % 3), 'topic~' || n FROM generate_series(1, 3072) n`)
	config := w.sections("[feed links] | from = links | members = true")
	f := w.launch("-config", config)
	w.verifies("links")
	w.db.Exec("INSERT INTO links VALUES ('a', 'more')")
	w.reaches("links", protocol.FeedDegraded, "1025 topics")
	f.stop()
	w.db.Exec("DELETE FROM links WHERE topic NOT IN ('more', 'topic~1')")
	w.launch("-config", config)
	w.describes(2024, "a more, b topic~1, c")
	w.verifies("links")
}

func TestMembersBesideDatedNames(t *testing.T) {
	w := postgres(t, `CREATE TABLE names (subject text, effective date, name text, PRIMARY KEY (subject, effective));
		CREATE TABLE links (subject text PRIMARY KEY, theme text, "from" date);
		INSERT INTO names VALUES ('a', '2020-01-01', 'Old'), ('a', '2022-01-01', 'New'); INSERT INTO links VALUES ('a', 'air', '2022-01-01')`)
	w.launch("-config", w.sections("[feed names] | from = names | [feed links] | from = links | members = true | tags = theme"))
	w.describes(2022, "New #air")
	w.db.Exec("DELETE FROM names WHERE name = 'New'; UPDATE names SET name = 'Older'")
	w.describes(2022, "Older #air")
	w.describes(2021, "Older")
	w.verifies("names links")
}

const stocksAndFunds = `
CREATE TABLE stocks (id int PRIMARY KEY, subject text UNIQUE, name text, sector text); CREATE TABLE funds (LIKE stocks INCLUDING ALL);
INSERT INTO stocks VALUES (1, 'a', 'Alder', 'oil'), (2, 'b', 'Birch', 'oil'), (3, 'e', 'Elm', 'oil');
INSERT INTO funds VALUES (1, 'c', 'Cedar', 'mix'), (2, 'd', 'Date', 'mix')`

func TestTwoFeedsOfSubjects(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"id", "ignore"} {
		t.Run(key, func(t *testing.T) {
			replicatedAndPolled(t, stocksAndFunds, func(w *world, keys string) { checkTwoTables(w, keys, " | tags = sector | "+key+" = id\n") })
		})
	}
}

func checkTwoTables(w *world, keys, common string) {
	first := noWaitKey + keys + "[feed stocks] | from = stocks" + common
	f := w.launch("-config", w.sections(first))
	w.reaches("stocks", protocol.FeedOK, "")
	f.stop()
	w.db.Exec("DELETE FROM stocks WHERE id = 3")
	config := w.sections(first + "[feed funds] | from = funds" + common)
	f = w.launch("-config", config)
	w.describes(2024, "Alder #oil, Birch #oil, Cedar #mix, Date #mix, e")
	w.run(0, words("import -format csv "+w.file("subject,name,tag.sector\nz,Own,oil\n")))

	w.db.Exec("INSERT INTO funds VALUES (3, 'b', 'Birch', 'mix')")
	w.describes(2024, "Alder #oil, Birch #mix #oil, Cedar #mix, Date #mix, e, Own #oil")
	w.db.Exec("UPDATE funds SET name = 'Beech' WHERE id = 3")
	f.says("another feed gives other values")
	w.db.Exec("DELETE FROM stocks WHERE id = 2")
	w.describes(2024, "Alder #oil, Beech #mix, Cedar #mix, Date #mix, e, Own #oil")
	w.verifies("stocks funds")

	f.stop()
	w.db.Exec("DELETE FROM funds WHERE id < 3; INSERT INTO stocks VALUES (4, 'c', 'Cedar', NULL)")
	w.run(1, w.confirmed("verify funds"), "not in the source: the attributes of d")
	w.launch("-config", config)
	w.describes(2024, "Alder #oil, Beech #mix, Cedar, d, e, Own #oil")
	w.db.Exec("INSERT INTO stocks VALUES (5, 'd', 'Date', 'gas')") // after its deletion has arrived
	w.describes(2024, "Alder #oil, Beech #mix, Cedar, Date #gas, e, Own #oil")
	w.verifies("stocks funds")
}

func TestANewStockDoesNotAdoptADeletedFund(t *testing.T) {
	w := postgres(t, stocksAndFunds)
	w.launch("-config", w.sections("[feed stocks] | from = stocks | id = id | [feed funds] | from = funds | id = id"))
	w.describes(2024, "Alder, Birch, Cedar, Date, Elm")
	w.db.Exec("DELETE FROM funds WHERE id = 1")
	w.describes(2024, "Alder, Birch, c, Date, Elm")
	w.db.Exec("INSERT INTO stocks VALUES (4, 'c', 'Cherry', NULL)")
	w.describes(2024, "Alder, Birch, c, Cherry, Date, Elm")
}

const listSchema = `
CREATE TABLE firms (id int PRIMARY KEY, ticker varchar(9), name varchar(9));
CREATE TABLE weights (firm int, day date, PRIMARY KEY (firm, day));
CREATE TABLE ranges (firm int PRIMARY KEY, since date, until date);
INSERT INTO firms VALUES (1, 'a', 'Alder'), (2, 'b', 'Birch');
INSERT INTO weights VALUES (1, '2018-06-01'), (2, '2018-06-01'), (1, '2020-06-01');
INSERT INTO ranges VALUES (1, '2018-01-01', '2018-12-31'), (2, '2019-01-01', NULL)`

func TestWholeListsAndLastDays(t *testing.T) { replicatedAndPolled(t, listSchema, checkWholeLists) }

func checkWholeLists(w *world, keys string) {
	text := keys + `[feed firms] | from = firms | id = id | subject = ticker
[feed weights] | from = weights | subject = firm | references = firms | members = true | topic = =big | member-from = day
[feed ranges] | from = ranges | subject = firm | references = firms | members = true | topic = =one | member-from = since | member-to = until`
	f := w.launch("-config", w.sections(text))
	w.describes(2021, "Alder big, Birch big one")
	f.says("use member-as-of").says("with member-through").stop()
	w.launch("-config", w.sections(strings.NewReplacer("member-from = day", "member-as-of = day", "member-to", "member-through").Replace(text)))
	w.describes(2021, "Alder big, Birch one")
	w.db.Exec("INSERT INTO weights VALUES (2, '2022-06-01')") // ends the membership of a subject whose rows do not change
	w.describes(2023, "Alder, Birch big one")
	w.db.Exec("DELETE FROM weights WHERE day = '2022-06-01'; UPDATE ranges SET until = '2023-06-01' WHERE firm = 1")
	w.describes(2023, "Alder big one, Birch one")
	w.verifies("weights ranges")
}
