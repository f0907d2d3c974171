//go:build unix

package feeds_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// quoteSchema is valid in PostgreSQL and MySQL, with the type of a time that has no zone.
const quoteSchema = `
CREATE TABLE listing (id int PRIMARY KEY, ticker varchar(9), zone varchar(40));
CREATE TABLE bar (listing_id int, day date, close numeric, volume int, PRIMARY KEY (listing_id, day));
CREATE TABLE quote (listing_id int PRIMARY KEY, price numeric, bid numeric, quoted_at %s, note varchar(9));
INSERT INTO listing VALUES (1, 'a', 'America/New_York'), (2, 'b', 'Asia/Tokyo'), (3, 'c', 'UTC')`

const quoteConfig = `
[source market]
url = %s
[feed listing]
query = SELECT * FROM listing
poll = 200ms
id = id
subject = ticker
tags = zone
hide-missing = true
[feed bar]
from = bar
subject = listing_id
references = listing
date = day
quotes = quote
quote-time = quoted_at
quote-columns = price=close, bid
quote-zone = zone
quote-time-zone = UTC
`

// quoteMarket creates quoteSchema, and returns the text of its configuration.
func (w *world) quoteMarket() string {
	w.table, w.ids = "bar", words("close volume bid quoted_at")
	kind, keys := "timestamp", ""
	if !strings.HasPrefix(w.url, "postgres") {
		kind, keys = "datetime", "poll = 200ms\n"
	}
	w.db.Exec(fmt.Sprintf(quoteSchema, kind))
	return fmt.Sprintf(quoteConfig, w.url) + keys
}

// hasReports waits until the table has just some reports. "a8=5" is a bar of the 8th with the close
// 5, and "a8~5" such a quote. A report that mixes both has a question mark.
func (w *world) hasReports(reports string) {
	w.Helper()
	want := slices.Sorted(strings.FieldsSeq(reports))
	w.eventually(func() error {
		r, err := w.stored()
		var got []string
		for i, h := range r.Heads {
			has, kind := func(column int) bool { return !protocol.IsMissing(r.Value(i, column)) }, "?"
			if has(1) && !has(2) && !has(3) {
				kind = "="
			} else if !has(1) && has(2) && has(3) && !h.DeclareDate.Given {
				kind = "~"
			}
			got = append(got, fmt.Sprint(r.Subjects[i].Key, time.Unix(h.ReportDate, 0).UTC().Day(), kind, r.Value(i, 0)))
		}
		if slices.Sort(got); err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("the table has\n%s, want\n%s", got, want)
		}
		return err
	})
}

func (w *world) commits(sql, reports string) {
	w.Helper()
	w.db.Exec("BEGIN; " + sql + "; COMMIT")
	w.hasReports(reports)
}

func checkQuotes(w *world) {
	config := w.file(w.quoteMarket() + noWaitKey)
	w.db.Exec(`INSERT INTO bar VALUES (1, '2024-01-05', 10, 1), (2, '2024-01-09', 20, 1);
		INSERT INTO quote SELECT id, 15, 1, '2024-01-09 00:00:00', '' FROM listing WHERE id < 3;
		INSERT INTO quote VALUES (3, NULL, NULL, NULL, ''), (4, 40, 1, '2024-01-08 12:00:00', '')`)
	w.run(0, words("feed -dry-run -config "+config), "bar: 6 rows to copy", "\nready")
	f := w.launch("-config", config)
	w.hasReports("a5=10 a8~15 b9=20")
	w.run(0, words("screen -table bar -subjects a -o csv -columns quoted_at,c=close/ago(close,1d)-1"), ",1704758400,0.5")
	w.commits("UPDATE quote SET price = 16, quoted_at = '2024-01-09 14:00:00' WHERE listing_id < 3", "a5=10 a8~15 a9~16 b9=20")
	w.shows("bar", protocol.FeedOK)

	f.stop()
	w.db.Exec("UPDATE quote SET price = 17 WHERE listing_id = 1; DELETE FROM bar WHERE listing_id = 2")
	verify := w.confirmed("verify bar")
	w.run(1, verify, "differs: the quote of a on 2024-01-09", "0 rows rejected")
	f = w.launch("-config", config)
	w.hasReports("a5=10 a8~15 a9~17 b9~16")
	w.db.Exec("ALTER TABLE quote ADD ask int; ALTER TABLE bar ADD low int")
	f.says(followsColumns)
	w.commits("UPDATE quote SET price = 13 WHERE listing_id = 2", "a5=10 a8~15 a9~17 b9~13")
	if f.copies() > 0 {
		w.Error("an empty column has caused a copy")
	}
	w.db.Exec("ALTER TABLE quote DROP ask; ALTER TABLE bar DROP low, ADD high int DEFAULT 1")
	f.says("copying the source")
	// The listing 4 has had no zone so far. The quotes of b show what the feeder has read.
	w.commits("UPDATE quote SET price = 14 WHERE listing_id = 2", "a5=10 a8~15 a9~17 b9~14")
	w.commits("UPDATE quote SET price = 16 WHERE listing_id = 2; UPDATE quote SET price = 41, quoted_at = '2024-01-09 12:00:00' WHERE listing_id = 4",
		"a5=10 a8~15 a9~17 b9~16")
	w.commits("INSERT INTO listing VALUES (4, 'd', 'UTC')", "a5=10 a8~15 a9~17 b9~16 d8~40 d9~41")
	w.run(0, verify, "0 rows rejected")
	w.commits("UPDATE listing SET ticker = 'e' WHERE id = 1; DELETE FROM quote WHERE listing_id = 4", "e5=10 e8~15 e9~17 b9~16 d8~40 d9~41")
	w.commits("INSERT INTO bar VALUES (1, '2024-01-09', 18, 1, 1); UPDATE quote SET price = 19 WHERE listing_id < 3", "e5=10 e9=18 b9~19 d8~40 d9~41")

	w.db.Exec("UPDATE listing SET zone = 'Mars' WHERE id = 2")
	w.shows("bar", protocol.FeedDegraded, "Mars")
	w.run(0, verify, "1 rows rejected", "Mars")
	w.commits("UPDATE listing SET zone = 'Pacific/Auckland' WHERE id = 2", "e5=10 e9=18 b10~19 d8~40 d9~41")
	w.db.Exec("UPDATE quote SET quoted_at = '2999-01-01 00:00:00' WHERE listing_id = 2")
	w.shows("bar", protocol.FeedDegraded, "is in the future")
	w.db.Exec("TRUNCATE quote")
	w.shows("bar", protocol.FeedOK)
	w.db.Exec("ALTER TABLE quote DROP note")
	w.commits("INSERT INTO quote VALUES (3, 30, 1, '2024-01-09 12:00:00')", "e5=10 e9=18 b10~19 c9~30 d8~40 d9~41")
	if f.copies() != 1 {
		w.Errorf("%d copies, want only that for the new column of the bars", f.copies())
	}

	w.db.Exec("ALTER TABLE quote RENAME COLUMN bid TO offer")
	w.shows("bar", protocol.FeedFailing, "quote-columns")
	w.run(0, words("screen -table bar -columns close"), "feed_stopped")
	w.db.Exec("ALTER TABLE quote RENAME COLUMN offer TO bid")
	w.shows("bar", protocol.FeedOK)
	w.db.Exec("ALTER TABLE bar RENAME COLUMN close TO last")
	w.shows("bar", protocol.FeedFailing, "no longer has the column close,")
	w.hasReports("e5=10 e9=18 b10~19 c9~30 d8~40 d9~41")
	w.db.Exec("ALTER TABLE bar RENAME COLUMN last TO close")
	w.shows("bar", protocol.FeedOK)
	w.db.Exec("TRUNCATE bar")
	w.hasReports("b10~19 c9~30 d8~40 d9~41")
}

func TestQuotesCompleteBars(t *testing.T) { checkQuotes(postgres(t, "SELECT 1")) }

func TestMariaDBQuotesCompleteBars(t *testing.T) {
	t.Parallel()
	checkQuotes(newWorld(t, dbtest.MariaDB(t), oneNode))
}

// Polled quotes do not wait for the bars, and their own delay is the feed's lag.
func TestPolledQuotesAreIndependentOfBars(t *testing.T) {
	w := postgres(t, "CREATE TABLE gate (open bool)")
	config := strings.NewReplacer("from = bar", "query = SELECT * FROM bar WHERE NOT EXISTS (SELECT FROM gate)").Replace(w.quoteMarket())
	w.db.Exec("INSERT INTO bar VALUES (3, '2024-01-05', 10, 1); INSERT INTO quote VALUES (3, 11, 1, '2024-01-08 12:00:00')")
	w.db.Exec("INSERT INTO quote VALUES (4, 11, 1, '2024-01-08 12:00:00')")
	w.launch("-config", w.file(strings.Replace(config, "hide-missing = true", "", 1)+"poll = 200ms"))
	w.shows("bar", protocol.FeedDegraded, "listing~4 has no tag zone")
	w.hasReports("c5=10 c8~11")
	lock := func(table string) (release func()) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			w.db.Try("BEGIN; LOCK " + table + "; SELECT pg_sleep(60)")
		}()
		w.holds("SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation'")
		return func() {
			w.db.Exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'")
			<-done
		}
	}
	release := lock("gate")
	w.commits("UPDATE quote SET price = 12", "c5=10 c8~12")
	release()
	w.commits("UPDATE bar SET close = 9", "c5=9 c8~12")
	defer lock("quote")()
	w.cluster.Within("the feed lags", func() bool {
		var list protocol.FeedList
		return w.sdk.Feeds(w.Context(), &list) == nil &&
			slices.ContainsFunc(list.Feeds, func(f protocol.Feed) bool { return f.Name == "bar" && f.LagMillis > 1500 })
	})
	w.commits("UPDATE bar SET close = 8", "c5=8 c8~12")
}

// A replicated copy waits for the transactions that change its table, so the test decides how long
// each copy takes. The listings keep the slot in use, since a new slot would wait too.
func TestQuotesFlowWhileTheBarsAreCopiedAgain(t *testing.T) {
	w := postgres(t, "SELECT 1")
	config := w.file(strings.Replace(w.quoteMarket(), "query = SELECT * FROM listing\npoll = 200ms", "from = listing", 1))
	w.db.Exec("INSERT INTO bar VALUES (3, '2024-01-05', 10, 1); INSERT INTO quote VALUES (3, 11, 1, '2024-01-08 12:00:00')")
	f, inJob := w.launch("-config", config).says("streaming"), w.connection()
	for i, cause := range []func(){
		func() { w.db.Exec("ALTER TABLE bar ADD trades int DEFAULT 0") },
		func() { w.db.Exec("ALTER TABLE bar ALTER volume TYPE bigint") },
		func() { w.run(0, words("feed resume bar")) },
	} {
		f.stop()
		cause()
		inJob("BEGIN; UPDATE bar SET close = close + 1")
		f = w.launch("-config", config).says(`"copying the source" feed=bar`)
		for _, price := range []int{20 + i, 30 + i} {
			w.commits(fmt.Sprint("UPDATE quote SET price = ", price), fmt.Sprintf("c5=%d c8~%d", 10+i, price))
		}
		inJob("COMMIT")
		w.cluster.Within("the feed follows the stream", func() bool {
			_, afterCopy, _ := strings.Cut(f.log(), `"the table equals the source" feed=bar`)
			return strings.Contains(afterCopy, "streaming")
		})
		w.commits("UPDATE quote SET price = 40", fmt.Sprintf("c5=%d c8~40", 11+i))
	}
	w.run(0, w.confirmed("verify bar"), "0 rows rejected")
}

// Each error has a remedy that works. The feed has a market zone, no feed of subjects and a
// retention, which counts from the day of the quotes.
func TestQuoteRequirements(t *testing.T) {
	w := postgres(t, `CREATE TABLE bar (subject text, report_date date, close numeric, volume int, PRIMARY KEY (subject, report_date));
		CREATE TABLE quote (code text, close numeric, bid numeric, quoted_at timestamp);
		INSERT INTO quote VALUES ('a', 11, 1, '2024-01-08 23:00:00'), ('b', 5, 1, '2023-01-02 12:00:00')`)
	w.table, w.ids = "bar", words("close volume bid quoted_at")
	config := "[source s]\nurl = " + w.url + "\n[feed bar]\nfrom = bar\nquotes = quote\nquote-time = quoted_at\nquote-columns = close, bid\n"
	for _, key := range []string{"market-zone = America/New_York", "quote-subject = code", "quote-time-zone = local"} {
		w.run(1, words("feed -dry-run -config "+w.file(config)), words(key)[0])
		config += key + "\n"
	}
	for _, statement := range []string{`CREATE UNIQUE INDEX ON public.quote ("code");`, "ALTER TABLE public.quote REPLICA IDENTITY FULL;"} {
		w.run(1, words("feed -config "+w.file(config)), statement)
		w.db.Exec("UPDATE quote SET bid = 2; " + statement)
	}
	w.run(1, words("feed -config "+w.file(strings.Replace(config, "= quoted_at", "= quoted_at=volume", 1))), "the bars also have volume")
	f := w.launch("-config", w.file(config))
	w.hasReports("a8~11 b2~5")
	w.commits("INSERT INTO bar VALUES ('a', '2024-01-01', 9, 1), ('a', '2024-01-05', 10, 1)", "a1=9 a5=10 a8~11 b2~5")
	w.run(0, words("catalog set -table bar -keep 5d -yes"))
	w.commits("UPDATE quote SET close = 12", "a5=10 a8~12")
	w.run(0, w.confirmed("verify bar"))

	w.db.Exec("ALTER TABLE quote REPLICA IDENTITY NOTHING")
	f.ends(1, "REPLICA IDENTITY FULL")
	w.db.Exec("UPDATE quote SET close = 13; ALTER TABLE quote REPLICA IDENTITY FULL")
	w.launch("-config", w.file(config))
	w.hasReports("a5=10 a8~13")
}

// The result of quote-query may change through a column that the feed does not store.
func checkQuoteQuery(w *world) {
	config := strings.TrimSuffix(w.quoteMarket(), "poll = 200ms\n") + "poll = 200ms\nquote-poll = 100ms\n" +
		"quote-query = SELECT listing_id, price * length(note) AS price, bid, quoted_at FROM quote ORDER BY note\n"
	w.db.Exec("INSERT INTO bar VALUES (3, '2024-01-05', 10, 1); INSERT INTO quote VALUES (3, 11, 1, '2024-01-08 12:00:00', 'x')")
	f := w.launch("-config", w.file(config))
	w.hasReports("c5=10 c8~11")
	for price := 1; price <= 5; price++ { // meanwhile the quotes are idle, and their polls only compute checksums
		w.commits(fmt.Sprint("UPDATE bar SET close = ", price), fmt.Sprintf("c5=%d c8~11", price))
	}
	w.commits("UPDATE quote SET note = 'xx'", "c5=5 c8~22")
	w.shows("bar", protocol.FeedOK)
	if strings.Contains(f.log(), "checksum of the quotes") {
		w.Error("idle polls have read all quotes")
	}
}

func TestPollsFollowTheQuoteQuery(t *testing.T) { checkQuoteQuery(postgres(t, "SELECT 1")) }

func TestMariaDBPollsFollowTheQuoteQuery(t *testing.T) {
	t.Parallel()
	checkQuoteQuery(newWorld(t, dbtest.MariaDB(t), oneNode))
}
