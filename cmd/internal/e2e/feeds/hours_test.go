//go:build unix

package feeds_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const allHours = "quote-hours = all\n"

// The listing a trades in New York from 14:30 to 21:00 UTC, and b in Tokyo from 00:00 to 06:00 UTC.
// The listing c has no calendar.
const hoursCatalog = `tables: {bar: {calendars: {
  us: {tag: {zone: America/New_York}, zone: America/New_York, hours: 09:30-16:00},
  jp: {tag: {zone: Asia/Tokyo}, zone: Asia/Tokyo, hours: "09:00-11:30, 12:30-15:00"}}}}`

func setQuote(id, price int, at string) string {
	return fmt.Sprintf("UPDATE quote SET price = %d, quoted_at = '2024-01-%s' WHERE listing_id = %d", price, at, id)
}

func checkHours(w *world) {
	plain := w.quoteMarket()
	config := w.file(plain)
	w.db.Exec(`INSERT INTO bar SELECT id, '2024-01-05', 10, 1 FROM listing;
		INSERT INTO quote VALUES (1, 11, 1, '2024-01-08 21:00:00', ''), (2, 21, 1, '2024-01-08 06:00:00', ''), (3, 31, 1, '2024-01-08 12:00:00', '')`)
	w.run(0, words("feed -dry-run -config "+w.file(plain+"quote-after-close = 1m")), "the table bar has no calendar with hours")
	f := w.launch("-config", w.file(plain+allHours))
	const bars = "a5=10 b5=10 c5=10 "
	w.hasReports(bars + "a8~11 b8~21 c8~31")

	// With the key, a calendar does not keep a trade before the opening from starting its day.
	w.run(0, words("catalog apply "+w.file(hoursCatalog)))
	w.commits(setQuote(1, 12, "09 13:00:00"), bars+"a8~11 a9~12 b8~21 c8~31")
	verify := w.confirmed("verify bar")
	w.run(0, verify, "0 rows rejected")
	f.stop()
	f = w.launch("-config", config)
	w.hasReports(bars + "a8~11 b8~21 c8~31")
	w.run(0, verify, "0 rows rejected")
	if strings.HasPrefix(w.url, "postgres") && f.copies() > 0 || strings.Contains(f.log(), "trading hours") {
		w.Error("the key has caused a copy or a warning")
	}

	// The quotes of c show what the feeder has read.
	w.commits(setQuote(2, 21, "08 15:05:00")+"; "+setQuote(3, 32, "09 00:05:00"), bars+"a8~11 b8~21 c8~31 c9~32")
	w.run(0, words("screen -table bar -subjects a,b -o csv -columns c=close-ago(close,1d)"), "a,a,1\nb,b,11\n")
	f.kill()
	f = w.launch("-config", config)
	w.commits(setQuote(3, 33, "09 01:00:00"), bars+"a8~11 b8~21 c8~31 c9~33")
	copies := strings.Count(f.log(), `"the table equals the source" feed=bar`)
	w.run(0, words("feed resume bar"))
	w.cluster.Within("the copy ends", func() bool { return strings.Count(f.log(), `"the table equals the source" feed=bar`) > copies })
	w.commits(setQuote(3, 34, "09 02:00:00"), bars+"a8~11 b8~21 c8~31 c9~34")
	w.run(0, verify, "0 rows rejected")

	w.commits(setQuote(1, 13, "09 14:30:00")+"; "+setQuote(2, 22, "09 00:00:00"), bars+"a8~11 a9~13 b8~21 b9~22 c8~31 c9~34")
	w.commits(setQuote(1, 14, "09 21:00:20"), bars+"a8~11 a9~14 b8~21 b9~22 c8~31 c9~34")
	w.shows("bar", protocol.FeedOK)
	w.run(0, words("catalog apply "+w.file("tables: {bar: {calendars: none}}")))
	w.commits(setQuote(1, 15, "10 13:00:00"), bars+"a8~11 a9~14 a10~15 b8~21 b9~22 c8~31 c9~34")
}

func TestQuotesKeepTheHoursOfTheirCalendars(t *testing.T) { checkHours(postgres(t, "SELECT 1")) }

func TestMariaDBQuotesKeepTheHoursOfTheirCalendars(t *testing.T) {
	t.Parallel()
	checkHours(newWorld(t, dbtest.MariaDB(t), oneNode))
}

// No calendar rules these quotes out. The bar has more volume than its day's last quote.
func TestResentAndEarlyQuotesKeepTheMovers(t *testing.T) {
	replicatedAndPolled(t, "SELECT 1", func(w *world, keys string) {
		config := strings.Replace(w.quoteMarket(), "price=close, bid", "price=close, bid, day_volume=volume", 1)
		w.db.Exec(`ALTER TABLE quote ADD day_volume int; UPDATE listing SET zone = 'UTC';
			INSERT INTO bar SELECT id, date '2024-01-04' + n, 100 + n * id, 510 FROM listing, generate_series(0, 1) n;
			INSERT INTO quote SELECT id, 100 + id, 1, '2024-01-05 16:00', '', 500 FROM listing`)
		w.launch("-config", w.file(config+keys))
		w.screenEquals("SELECT ticker, ticker, 100 + id FROM listing ORDER BY id", "bar", "close")
		w.commits("UPDATE quote SET price = 90, quoted_at = '2024-01-05 16:01' WHERE listing_id = 1; "+
			"DELETE FROM bar WHERE listing_id = 1 AND day = '2024-01-05'", "a4=100 a5?90 b4=100 b5=102 c4=100 c5=103")
		w.commits("UPDATE quote SET bid = 2, quoted_at = '2024-01-08 02:00'; UPDATE quote SET day_volume = 3 WHERE listing_id = 2",
			"a4=100 a5?90 b4=100 b5=102 b8?102 c4=100 c5=103")
		w.run(0, w.confirmed("verify bar"), "0 rows rejected")
		w.run(0, words("catalog library movers -adjusted -apply"))
		w.run(0, words("screen -saved movers -o csv"), "a,a,2024-01-05,90,", "c,c,2024-01-05,103,")
	})
}

// The slot has the closing price, although the source has overwritten it before the feeder returns.
func TestAFeederThatMissesTheCloseReplaysIt(t *testing.T) {
	w := postgres(t, "SELECT 1")
	config := w.file(w.quoteMarket() + "quote-after-close = 1m\n")
	w.db.Exec("INSERT INTO bar VALUES (1, '2024-01-05', 10, 1); INSERT INTO quote VALUES (1, 11, 1, '2024-01-08 15:00:00', '')")
	f := w.launch("-config", config).says("streaming")
	w.hasReports("a5=10 a8~11")
	w.run(0, words("catalog apply "+w.file(hoursCatalog)))
	f.stop()
	for i, at := range []string{"08 21:00:30", "08 23:00:00", "09 13:00:00"} {
		w.db.Exec(setQuote(1, 12+i, at))
	}
	w.launch("-config", config)
	w.commits("INSERT INTO quote VALUES (3, 31, 1, '2024-01-08 12:00:00', '')", "a5=10 a8~12 c8~31")
	w.run(0, w.confirmed("verify bar"), "0 rows rejected")
}

func TestQuotesWithOnlyADateKeepTheirDays(t *testing.T) {
	w := postgres(t, "SELECT 1")
	config := w.quoteMarket()
	w.db.Exec(`ALTER TABLE quote ALTER quoted_at TYPE date; INSERT INTO bar VALUES (1, '2024-01-05', 10, 1)`)
	f := w.launch("-config", w.file(config))
	w.hasReports("a5=10")
	w.run(0, words("catalog apply "+w.file(hoursCatalog)))
	w.db.Exec("INSERT INTO quote VALUES (1, 11, 1, '2024-01-10', '')")
	f.says("set quote-time-zone = local").stop()
	w.launch("-config", w.file(strings.Replace(config, "quote-time-zone = UTC", "quote-time-zone = local", 1)))
	w.commits("INSERT INTO bar VALUES (1, '2024-01-09', 10, 1)", "a5=10 a9=10 a10~11")
}

func TestInvalidQuoteHoursNameTheirRemedy(t *testing.T) {
	w := postgres(t, "SELECT 1")
	config := w.quoteMarket()
	for keys, text := range map[string]string{
		"quote-hours = 09:30-16:00":                 "expected all",
		"quote-hours = calendar":                    "remove the key",
		allHours + "quote-after-close = 5m":         "remove one of them",
		"quote-after-close = 5":                     "such as 10m",
		"quote-after-close = -1m":                   "from 0s to 12h",
		"quote-after-close = 13h":                   "from 0s to 12h",
		"[feed other]\nfrom = listing\n" + allHours: "move them to the section that has the key quotes",
	} {
		w.run(2, words("feed -config "+w.file(config+keys)), text)
	}
}

// afterHoursBlocks returns the code blocks of the reference's section on prices after hours.
func afterHoursBlocks(w *world) (blocks []string) {
	_, section, _ := strings.Cut(w.projectFile("docs/reference/feeds.md"), "\n### Prices after hours\n")
	section, _, _ = strings.Cut(section, "\n### ")
	for _, match := range regexp.MustCompile("(?s)```[^\n]+\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

func (w *world) projectFile(path string) string {
	text, err := os.ReadFile(filepath.Join("../../../..", path))
	if err != nil {
		w.Fatal(err)
	}
	return string(text)
}

// shell runs a command of the docs in a directory, and returns its output.
func (w *world) shell(dir, line string) string {
	w.Helper()
	c := exec.CommandContext(w.Context(), "sh", "-c", strings.Replace(line, "bin/kamaitachi", `"$0"`, 1)+" -addr "+w.addr, clustertest.Program(w))
	c.Dir, c.Env = dir, append(os.Environ(), "HOME="+w.cluster.Dir)
	out, err := c.CombinedOutput()
	if err != nil {
		w.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// The test follows the reference, on the example's schema and on the file that feed init proposes.
func TestTheReferenceFeedsPricesAfterHours(t *testing.T) {
	w := postgres(t, "SELECT 1")
	w.db.Exec(w.projectFile("examples/screener/schema.sql") + `;
		INSERT INTO exchange (mic, timezone) VALUES ('XNYS', 'America/New_York'), ('XETR', 'Europe/Berlin');
		INSERT INTO sector (name) VALUES ('Energy');
		INSERT INTO issuer SELECT n, 'Issuer ' || n, 1, 12 FROM generate_series(1, 3) n;
		INSERT INTO listing SELECT n, n, 1 + n / 3, 'S' || n, 'USD', 'listed' FROM generate_series(1, 3) n;
		INSERT INTO daily_bar SELECT n, date '2024-03-04' + d, 100, 1000 FROM generate_series(1, 3) n, generate_series(0, 2) d;
		INSERT INTO stock_split VALUES (3, '2024-01-02', 2);
		INSERT INTO daily_bar VALUES (3, '2023-12-29', 200, 500);
		INSERT INTO latest_quote SELECT n, 150, 10, '2024-03-07 15:00Z' FROM generate_series(1, 3) n`)
	blocks := afterHoursBlocks(w)
	if len(blocks) != 4 {
		t.Fatalf("the reference has the blocks %q", blocks)
	}
	calendars, keys, secondFeed, commands := blocks[0], blocks[1], blocks[2], strings.Split(strings.TrimSpace(blocks[3]), "\n")
	path := w.proposedFile()
	f := w.launch("-config", path)
	for _, feed := range []string{"daily_bar", "stock_split"} {
		f.says(`"the table equals the source" feed=` + feed)
	}
	f.says("streaming").stop()

	proposed, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "hours.yaml"), []byte(calendars), 0o600); err != nil {
		t.Fatal(err)
	}
	// The bars end in the past, so the source is an archive.
	edits := strings.NewReplacer("\n[feed daily_bar]\n", "\n[feed daily_bar]\n"+keys, "\nurl =", "\narchive = true\nurl =")
	f = w.launch("-config", w.file(edits.Replace(string(proposed))+"\n"+secondFeed))
	f.says(`"the table equals the source" feed=after_hours`)
	for _, command := range commands {
		w.shell(dir, command)
	}
	shows := func(sql, rows string) {
		w.Helper()
		w.db.Exec(sql)
		w.eventually(func() error {
			if out := w.shell(dir, commands[len(commands)-1]+" -o csv"); out != "subject,name,close,change,late,late_change\n"+rows {
				return fmt.Errorf("after %s, the screen is\n%swant\n%s", sql, out, rows)
			}
			return nil
		})
	}
	const frankfurt = "XETR:S3,Issuer 3,150,0.5,150,0\n"
	shows("UPDATE latest_quote SET last = 200, quoted_at = '2024-03-07 16:00:20-05' WHERE listing_id = 1",
		frankfurt+"XNYS:S1,Issuer 1,200,1,200,0\nXNYS:S2,Issuer 2,150,0.5,150,0\n")
	shows("UPDATE latest_quote SET last = 250, quoted_at = '2024-03-07 17:30-05' WHERE listing_id = 1",
		frankfurt+"XNYS:S1,Issuer 1,200,1,250,0.25\nXNYS:S2,Issuer 2,150,0.5,150,0\n")
	shows(`INSERT INTO daily_bar VALUES (1, '2024-03-07', 200, 10); UPDATE latest_quote SET quoted_at = '2024-03-08 00:05-05';
		UPDATE latest_quote SET last = 75, quoted_at = '2024-03-08 08:00-05' WHERE listing_id = 2`,
		frankfurt+"XNYS:S1,Issuer 1,200,1,250,0.25\nXNYS:S2,Issuer 2,150,0.5,75,-0.5\n")
	w.run(0, []string{"screen", "-table", "daily_bar", "days(report_date, at) = min(days(report_date, at))", "-columns", "close"},
		"XETR:S3", "XNYS:S1", "XNYS:S2")
	shows("UPDATE latest_quote SET last = 300, quoted_at = '2024-03-08 09:30-05' WHERE listing_id = 1",
		frankfurt+"XNYS:S1,Issuer 1,300,0.5,300,0\nXNYS:S2,Issuer 2,150,0.5,75,-0.5\n")
	if strings.Contains(f.log(), `"copying the source" feed=daily_bar`) {
		t.Error("the bars were copied again")
	}
	for _, feed := range []string{"daily_bar", "after_hours"} {
		w.run(0, w.confirmed("verify "+feed), "0 rows rejected")
	}
}
