//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

const (
	mixedSchema = `CREATE TABLE listing (id int PRIMARY KEY, ticker text, name text);
CREATE TABLE fin (ref int, report_date date, v numeric, PRIMARY KEY (ref, report_date));
INSERT INTO listing VALUES (1, 'a', 'Alder'), (2, 'b', 'Birch'), (3, 'c', 'Cedar'); INSERT INTO fin SELECT id, '2024-01-02', id FROM listing`
	swapTickers = "UPDATE listing SET ticker = translate(ticker, 'ab', 'ba'); UPDATE fin SET v = v + 10"
)

// mixedFile returns a file for mixedSchema, with more keys for each feed.
func (w *world) mixedFile(listing, fin string) string {
	w.rows = "SELECT ticker, report_date, NULL, v FROM fin JOIN listing ON id = ref"
	return w.file("[source s]\nurl = " + w.url + "\n[feed listing]\nfrom = listing\nid = id\nsubject = ticker\n" + listing +
		"\n[feed fin]\nfrom = fin\nsubject = ref\nreferences = listing\n" + fin)
}

func TestReplicatedRowsReferToPolledSubjects(t *testing.T) {
	w := postgres(t, mixedSchema)
	config := w.mixedFile("poll = 1h", "")
	w.run(0, words("feed -dry-run -config "+config), "fin: ", " rows to copy")
	f := w.launch("-config", config).says("streaming")
	w.change(swapTickers + "; INSERT INTO listing VALUES (4, 'd', 'Date'); INSERT INTO fin VALUES (4, '2024-01-02', 4)")

	w.rows = strings.Replace(w.rows, "listing", "away", 1)
	w.change("ALTER TABLE listing RENAME TO away; INSERT INTO fin VALUES (5, '2024-01-02', 5)")
	f.says("waiting for the source's table")
	position := w.db.Exec("SELECT pg_current_wal_lsn()")[0][0]
	w.change("UPDATE fin SET v = v + 1")
	w.holds("SELECT confirmed_flush_lsn > '" + position + "' " + ownSlots)
	w.rows = strings.Replace(w.rows, "away", "listing", 1)
	w.change("INSERT INTO away VALUES (5, 'e', 'Elm'); ALTER TABLE away RENAME TO listing")
	w.run(0, w.confirmed("verify fin"))
	if f.copies() != 2 {
		t.Errorf("%d copies of two feeds", f.copies())
	}
}

func TestPolledRowsReferToReplicatedSubjects(t *testing.T) {
	w := postgres(t, mixedSchema)
	w.launch("-config", w.mixedFile("", "poll = 100ms")).says("polling")
	w.change(swapTickers)
}

func TestMixedFeedsHaveOneOwner(t *testing.T) {
	w := postgres(t, mixedSchema)
	config := w.mixedFile("poll = 200ms", "")
	first := w.launch("-config", config, "-heartbeat", "1s").says("streaming")
	second := w.launch("-config", config, "-heartbeat", "1s").says("standing by")
	first.cmd.Process.Signal(syscall.SIGSTOP)
	w.change(swapTickers)
	first.cmd.Process.Signal(syscall.SIGCONT)
	first.says("standing by")
	w.change(swapTickers)
	first.stop()
	second.stop()

	// A feeder that may not replicate polls, until a feeder arrives that may.
	w.url = strings.Replace(w.url, "admin", w.reader(""), 1)
	limited := w.launch("-config", w.mixedFile("poll = 200ms", ""), "-heartbeat", "1s").says("REPLICATION")
	w.change("UPDATE listing SET ticker = 'x' WHERE id = 1")
	w.launch("-config", config, "-heartbeat", "1s").says("polling")
	limited.says("standing by")
	w.change(swapTickers)
}

func TestStocksAndFundsWithOneTicker(t *testing.T) {
	w := postgres(t, mixedSchema+"; CREATE TABLE funds (LIKE listing); INSERT INTO funds VALUES (1, 'f', 'Fund')")
	const funds = "[feed funds]\nid = id\npoll = 200ms\nquery = SELECT id, %s AS subject, name FROM funds"
	f := w.launch("-config", w.mixedFile("poll = 200ms", fmt.Sprintf(funds, "ticker"))).says("streaming")
	w.db.Exec("UPDATE funds SET ticker = 'a'; INSERT INTO funds VALUES (2, 'b', 'Trust')")
	f.says("gets b~2").says("to=a~1")
	w.change("UPDATE fin SET v = v + 1")
	f.stop()
	w.launch("-config", w.mixedFile("poll = 200ms", fmt.Sprintf(funds, "'F:' || ticker"))).says("from=b~2 to=F:b")
	w.change(swapTickers)
}

// idCase is the types of an ID and of its reference, two IDs, and a reference to each.
type idCase struct{ idType, refType, ids, refs string }

var idCases = map[string][]idCase{
	"postgres": {
		{"numeric(9,3)", "numeric(9,1)", "7.5 70", "7.5 70"},
		{"text", "varchar(9)", "'007' '7'", "'007' '7'"},
		{"char(5)", "char(9)", "'a' 'A'", "'a' 'A'"},
		{"citext", "citext", "'Id' 'íd'", "'iD' 'íD'"},
		{"bytea", "bytea", `'\x00ff' '\x2c'`, `'\x00ff' '\x2c'`},
		{"uuid", "uuid", "md5('a')::uuid md5('b')::uuid", "md5('a')::uuid md5('b')::uuid"},
	},
	"mysql": {
		{"int(6) ZEROFILL", "int UNSIGNED", "7 70", "7 70"},
		{"int UNSIGNED", "int(6) ZEROFILL", "0 7", "0 7"},
		{"varbinary(16)", "varbinary(16)", "'a' 'A'", "'a' 'A'"},
		{"varchar(9) COLLATE utf8mb4_bin", "varchar(9) COLLATE utf8mb4_bin", "'a' 'A'", "'a' 'A'"},
		{"varchar(9) COLLATE latin1_swedish_ci", "varchar(9) COLLATE latin1_swedish_ci", "'éa' 'éå'", "'EA' 'EÅ'"},
		{"char(9) CHARACTER SET ascii", "char(9) CHARACTER SET ascii", "'id' 'x'", "'ID' 'X'"},
		{"varbinary(16)", "varbinary(16)", "'x' x'20ff0a00'", "'x' x'20ff0a00'"},
	},
}

// idFeeds creates two tables for each of the database's idCases, and returns their feeds. check
// waits until all tables equal the source's joins.
func (w *world) idFeeds() (config string, count int, check func()) {
	scheme, _, _ := strings.Cut(w.url, ":")
	cases := idCases[scheme]
	config = "[source s]\nurl = " + w.url + "\n"
	for i, c := range cases {
		w.db.Exec(fmt.Sprintf(`CREATE TABLE s%d (id %s PRIMARY KEY, subject text); CREATE TABLE t%[1]d (ref %[3]s, report_date date, v int,
					PRIMARY KEY (ref, report_date), FOREIGN KEY (ref) REFERENCES s%[1]d (id))`, i, c.idType, c.refType))
		for n, id := range words(c.ids) {
			w.db.Exec(fmt.Sprintf("INSERT INTO s%d VALUES (%s, '%s'); INSERT INTO t%[1]d VALUES (%[4]s, '2024-01-02', %d)",
				i, id, subjects[2*i+n], words(c.refs)[n], n))
		}
		config += fmt.Sprintf("[feed s%d]\nfrom = s%[1]d\nid = id\n[feed t%[1]d]\nfrom = t%[1]d\nsubject = ref\nreferences = s%[1]d\n", i)
	}
	return config, len(cases), func() {
		for i := range cases {
			w.table, w.rows = fmt.Sprint("t", i), fmt.Sprintf("SELECT subject, report_date, NULL, v FROM t%d JOIN s%[1]d ON id = ref", i)
			w.eventually(w.difference)
			w.eventually(func() error { return w.command(w.confirmed("verify " + w.table)...).Run() })
		}
	}
}

func TestReferencesMatchAsForeignKeys(t *testing.T) {
	checkReferences(postgres(t, "CREATE EXTENSION citext"))
}

func TestMariaDBReferences(t *testing.T) { checkReferences(mariaDB(t, "SELECT 1")) }

func TestUpgradeKeepsStoredIDs(t *testing.T) { checkStoredIDs(postgres(t, "CREATE EXTENSION citext")) }

func TestMariaDBUpgradeKeepsStoredIDs(t *testing.T) { checkStoredIDs(mariaDB(t, "SELECT 1")) }

func checkReferences(w *world) {
	config, cases, check := w.idFeeds()
	f := w.launch("-config", w.file(strings.ReplaceAll(config, "id = id", "id = id\npoll = 1h")))
	if strings.HasPrefix(w.url, "postgres") {
		f.says("streaming")
		for i := range cases {
			w.db.Exec(fmt.Sprintf("UPDATE t%d SET report_date = '2024-01-03'", i))
		}
	}
	check()
}

// The upgraded feeder continues from the IDs and claims that the previous release has stored.
func checkStoredIDs(w *world) {
	config, cases, check := w.idFeeds()
	w.program, config = *oldProgram, w.file(config)
	old := w.launch("-config", config)
	ready := map[bool]int{false: 2 * cases, true: 1}[strings.HasPrefix(w.url, "postgres")]
	w.cluster.Within("the copies", func() bool { return strings.Count(old.log(), "polling")+strings.Count(old.log(), "streaming") >= ready })
	old.stop()
	w.program = ""
	w.db.Exec("UPDATE s0 SET subject = 'z' WHERE subject = 'a'")
	f := w.launch("-config", config).says("from=a to=z")
	check()
	if n := strings.Count(f.log(), "renamed a subject"); n != 1 || f.copies() != 0 {
		w.Errorf("%d renames and %d copies", n, f.copies())
	}
}
