//go:build unix

package feeds_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// marketSchema is valid in PostgreSQL and MySQL.
const marketSchema = `
CREATE TABLE companies (id int PRIMARY KEY, ticker varchar(9), name varchar(20), sector varchar(20), shares_outstanding bigint);
CREATE TABLE reports (id int PRIMARY KEY, company_id int, period_end date, filed_at date, form varchar(9), revenue numeric,
  FOREIGN KEY (company_id) REFERENCES companies (id) ON DELETE CASCADE);
CREATE TABLE prices (company_id int, day date, close numeric, PRIMARY KEY (company_id, day),
  FOREIGN KEY (company_id) REFERENCES companies (id) ON DELETE CASCADE);
CREATE TABLE metrics (company_id int, period_end date, metric varchar(9), value numeric, PRIMARY KEY (company_id, period_end, metric),
  FOREIGN KEY (company_id) REFERENCES companies (id) ON DELETE CASCADE);
CREATE TABLE migrations (version int);
INSERT INTO companies VALUES (1, 'a', 'Alpha', 'bank', 100), (2, 'b', 'Beta', 'oil', 200), (3, 'c', 'Gamma', 'oil', 300);
INSERT INTO reports SELECT id, id, '2023-12-31', '2024-02-01', '10-K', 10 * id FROM companies;
INSERT INTO reports SELECT 3 + id, id, '2024-03-31', '2024-05-01', '10-Q', 3 * id FROM companies;
INSERT INTO prices SELECT id, '2024-05-02', id FROM companies; INSERT INTO prices SELECT id, '2024-05-03', 2 * id FROM companies;
INSERT INTO metrics SELECT id, '2023-12-31', 'x', id FROM companies; INSERT INTO metrics VALUES (1, '2023-12-31', 'y', 7)`

func (w *world) file(text string) string {
	path := filepath.Join(w.TempDir(), "feeds.ini")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.Fatal(err)
	}
	return path
}

// configure runs feed init and its statements for tables, and returns the file with more keys for
// the source.
func (w *world) configure(keys string) string {
	w.Helper()
	out := w.run(0, words("feed init "+w.url), "series = 10-Q:3m, 10-K:12m", "cadence = day", "CHECK: migrations is not fed")
	out, _, _ = strings.Cut(out, "feeds: 5;")
	for _, statement := range regexp.MustCompile(`(ALTER (TABLE|ROLE)|CREATE PUBLICATION) .*`).FindAllString(out, -1) {
		w.db.Exec(statement)
	}
	out = strings.Replace(out, "url = mysql", "poll = 30s\nurl = mysql", 1)
	out = strings.Replace(out, "dated-by =", "backfill = true\ndated-by =", 1)
	return w.file(strings.NewReplacer("poll = 30s", "poll = 200ms", "url =", keys+"\nurl =").Replace(out))
}

// marketDifference returns how the tables differ from marketSchema.
func (w *world) marketDifference() error {
	const joined = " JOIN companies c ON c.id = company_id"
	for _, c := range [][3]string{
		{"reports", "revenue", "period_end, filed_at, revenue FROM reports" + joined},
		{"prices", "close", "day, NULL, CASE WHEN close < 1e30 THEN close END FROM prices" + joined},
		{"metrics", "x y", "period_end, NULL, max(CASE metric WHEN 'x' THEN value END), max(CASE metric WHEN 'y' THEN value END) FROM metrics" +
			joined + " GROUP BY ticker, period_end HAVING count(value) > 0"},
	} {
		one := *w
		one.table, one.ids, one.rows = c[0], words(c[1]), "SELECT ticker, "+c[2]
		if err := one.difference(); err != nil {
			return fmt.Errorf("%s: %w", c[0], err)
		}
	}
	want := "subject,name,shares_outstanding\n"
	for _, row := range w.db.Exec("SELECT ticker, name, shares_outstanding FROM companies ORDER BY ticker") {
		want += strings.Join(row, ",") + "\n"
	}
	if got, err := w.command(words("screen -table companies -columns shares_outstanding shares_outstanding>0 -o csv")...).Output(); string(got) != want {
		return fmt.Errorf("the companies are\n%s%w, want\n%s", got, err, want)
	}
	return nil
}

func (w *world) changeMarket(sql string) {
	w.Helper()
	w.db.Exec("BEGIN; " + sql + "; COMMIT")
	w.eventually(w.marketDifference)
}

var marketFeeds = words("companies companies_numbers metrics prices reports")

func checkMarket(w *world, keys string) *feeder {
	// A table that no feed fills shows whether subjects are renamed, or only rewritten.
	w.run(0, words("import -format csv -table own -create "+w.file("subject,report_date,v\na,2024-01-01,1\nb,2024-01-01,2\nq,2024-01-01,9\n")))
	own := func(texts ...string) { w.Helper(); w.run(0, words("screen -table own -columns v -o csv"), texts...) }
	config := w.configure(keys)
	w.run(0, words("feed -dry-run -config "+config), "prices: 6 rows to copy", "\nready")
	f := w.launch("-config", config)
	w.eventually(w.marketDifference)
	w.changeMarket("UPDATE companies SET shares_outstanding = 150 WHERE id = 1")
	screen := append(words("screen -table prices -o csv -columns cap=close*companies.shares_outstanding"), `tag("sector") has "bank"`)
	w.run(0, screen, "a,Alpha,300")
	if out := w.run(0, append(screen, "-at", "2024-05-03"), "a,Alpha,200"); strings.Contains(out, "stale") {
		w.Error(out)
	}

	formula := protocol.Table{Name: "prices", Formulas: []protocol.Formula{{ID: "size", Expression: "close * companies.shares_outstanding"}}}
	if _, err := w.sdk.PutTables(w.Context(), &protocol.PutTables{Tables: []protocol.Table{formula}}); err != nil {
		w.Fatal(err)
	}
	w.eventually(func() error { return w.command(words("screen -table prices -columns size")...).Run() })
	w.run(0, words("screen -table prices -columns size -at 2024-05-03 -o csv"), "a,Alpha,200")

	w.changeMarket("UPDATE companies SET ticker = CASE id WHEN 1 THEN 'b' ELSE 'a' END WHERE id < 3; UPDATE prices SET close = close + 1")
	own("a,Beta,2", "b,Alpha,1")
	f.stop()
	w.db.Exec(`DELETE FROM companies WHERE id = 2; INSERT INTO companies VALUES (4, 'a', 'New', 'oil', 400);
		INSERT INTO prices VALUES (4, '2024-05-02', 44); UPDATE companies SET ticker = 'q' WHERE id = 1`)
	f = w.launch("-config", config)
	w.eventually(w.marketDifference)
	own("a~2,a~2,2", "q,Alpha,1", "q~,q~,9")

	w.changeMarket("DELETE FROM metrics WHERE metric = 'x'; INSERT INTO metrics VALUES (4, '2024-03-31', 'z', 5)")
	w.run(0, words("screen -table metrics -columns z -o csv"), "a,New,5")
	for _, name := range marketFeeds {
		w.run(0, w.confirmed("verify "+name))
	}
	if f.copies() != 0 {
		w.Error("the source was copied again")
	}
	return f
}

func TestInitGivesALiveCopy(t *testing.T) {
	w := postgres(t, marketSchema)
	guest := w.reader("")
	w.url, w.db.Address = strings.Replace(w.url, "admin", guest, 1), strings.Replace(w.db.Address, "admin", guest, 1)
	checkMarket(w, "")
}

func TestMariaDBMarket(t *testing.T) { checkMarket(mariaDB(t, marketSchema), "") }

// shardedWorld returns a database, and two shards behind a gateway.
func shardedWorld(t *testing.T) *world {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 2})
	c.Shard(2, natstest.Start(t, 1).URLs()[0])
	c.StartEtcd()
	c.StartAll()
	c.AwaitShards(1)
	gateway := c.StartGatewayOf(clustertest.Program(t), "gateway")
	c.Within("the gateway is ready", gateway.Ready)
	w := worldOf(t, dbtest.Postgres(t), c)
	w.addr = gateway.Native
	return w
}

func TestLongMarketOnShardsBehindAGateway(t *testing.T) {
	w := shardedWorld(t)
	w.db.Exec(marketSchema)
	checkMarket(w, "placement = split").kill()
	w.cluster.Within("the notice", func() bool {
		return strings.Contains(w.run(0, words("screen -table prices -columns close")), "feed_stopped")
	})
}

func TestConfiguredFeedsRunUnattended(t *testing.T) {
	w := postgres(t, marketSchema)
	config := w.configure(noWaitKey)
	start := func() *feeder { return w.launch("-config", config, "-heartbeat", "1s", "-name", "market") }
	first := start().says("streaming")
	second := start().says("standing by")
	w.holds("SELECT count(*) = 1 " + ownSlots)
	w.changeMarket("TRUNCATE prices; INSERT INTO prices VALUES (1, '2024-06-03', 5), (2, '2024-06-03', 6)")
	w.changeMarket("UPDATE prices SET close = 'Infinity' WHERE company_id = 2")
	w.run(0, words("feed status"), "degraded", `company_id="2"`)

	first.stop()
	second.says("streaming").says("bad row")
	// The feed is "failing" between the write that lists its bad rows and the next one.
	w.cluster.Within("the feed is degraded", func() bool { return strings.Contains(w.run(0, words("feed status")), "degraded") })
	third := start().says("standing by")
	w.changeMarket("UPDATE prices SET close = 7")
	w.metric(`feed_skipped_rows{feed="prices"}`, func(v float64) bool { return v == 0 })
	second.kill()
	if w.changeMarket("UPDATE prices SET close = 8"); second.copies()+third.copies() != 0 {
		t.Error("a standby copied again")
	}
	w.db.Exec("ALTER TABLE companies RENAME shares_outstanding TO shares")
	third.says("no longer has the column shares_outstanding")
	third.stop()
	w.run(0, words("screen -table companies -columns shares_outstanding -at 2024-01-01 -o csv"), "a,Alpha,100")
	for _, name := range marketFeeds[1:] {
		w.run(0, words("feed drop "+name), "stays for")
	}
	w.run(0, w.confirmed("drop companies"), "dropped the replication slot")
}

// To the source, a suspended feeder looks like one whose host has lost power.
func TestAStandbyReplacesAFeederThatKeepsItsConnection(t *testing.T) {
	w := postgres(t, marketSchema+"; DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET wal_sender_timeout = 0', current_database()); END $$")
	config := w.configure("")
	first := w.launch("-config", config, "-heartbeat", "1s").says("streaming")
	second := w.launch("-config", config, "-heartbeat", "1s").says("standing by")
	signal := func(s syscall.Signal) {
		if err := first.cmd.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
	}
	signal(syscall.SIGSTOP)
	w.changeMarket("UPDATE prices SET close = 8")
	signal(syscall.SIGCONT)
	first.says("standing by")
	if w.changeMarket("UPDATE prices SET close = 9"); second.copies() != 0 {
		t.Error("the standby copied again")
	}
}

// Each price is committed before the revenue that equals it, so the two advance in turns.
func TestTablesChangeInCommitOrder(t *testing.T) {
	w := postgres(t, marketSchema+"; UPDATE prices SET close = 0; UPDATE reports SET revenue = 0")
	w.launch("-config", w.configure("")).says("streaming")
	value := func(table, id string) float64 {
		one := *w
		one.table, one.ids = table, words(id)
		r, err := one.stored()
		if err != nil {
			t.Fatal(err)
		}
		return r.Values[0]
	}
	w.repeat(func() {
		w.db.Try(strings.Repeat("UPDATE prices SET close = close + 1; COMMIT; UPDATE reports SET revenue = revenue + 1; COMMIT;", 10))
	})
	for began, after := time.Now(), 0.0; after < 100; {
		before, price := value("reports", "revenue"), value("prices", "close")
		if after = value("reports", "revenue"); price < before || price > after+1 || time.Since(began) > clustertest.Timeout {
			t.Fatalf("the price is %v between the revenues %v and %v", price, before, after)
		}
	}
}

// The new slot waits for an open transaction. Right after that, the table that is copied last is
// replaced.
func TestCopyNoticesATableReplacedAfterItsSnapshot(t *testing.T) {
	w := postgres(t, marketSchema)
	config := w.configure(noWaitKey)
	open := w.db.CommitWhenAwaited("INSERT INTO migrations VALUES (1)")
	f := w.launch("-config", config, "-heartbeat", "1h")
	open()
	w.db.Exec("TRUNCATE reports; INSERT INTO reports VALUES (1, 1, '2023-12-31', NULL, '10-K', 1)")
	if w.eventually(w.marketDifference); strings.Contains(f.log(), "rows=0") {
		t.Error("the table was copied as empty")
	}
}

func TestBadConfigurationsAreNamed(t *testing.T) {
	w := postgres(t, marketSchema)
	for keys, want := range map[string]string{
		"subjct = a": `"subject"`, "poll = often": "duration", "references = b": "a feed that has the key id", "dated-by = x": "expected commit",
		"series = x": "series = x", "[feed b]\ntable = a": "also fills",
		"source = s\nreferences = b\n[source o]\nurl = " + w.url + "2\n[feed b]\nsource = o\nfrom = companies\nid = id": "the same source",
	} {
		w.run(2, words("feed -config "+w.file("[source s]\nurl = "+w.url+"\n[feed a]\nfrom = prices\n"+keys)), "[feed a]", want)
	}
	w.run(2, words("feed -config absent -table t"), "-table does not go with -config")
}
