//go:build unix

package feeds_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Such a quote waits, so the screen keeps today's price, which is no longer updated.
func TestQuoteOfAFutureDayDegradesTheFeed(t *testing.T) {
	replicatedAndPolled(t, "SELECT 1", func(w *world, keys string) {
		config := w.file(w.quoteMarket() + keys)
		w.db.Exec("INSERT INTO quote VALUES (3, 10, 1, now() AT TIME ZONE 'UTC')")
		w.launch("-config", config)
		w.screenEquals("SELECT 'c', 'c', 10", "bar", "close")
		w.db.Exec("UPDATE quote SET price = 11, quoted_at = quoted_at + interval '3 days'")
		w.shows("bar", protocol.FeedDegraded, `listing_id="3"`, "has not begun")
		w.screenEquals("SELECT 'c', 'c', 10", "bar", "close")
		w.run(0, w.confirmed("verify bar"), "1 rows rejected", "has not begun")
		w.db.Exec("UPDATE quote SET price = 12, quoted_at = now() AT TIME ZONE 'UTC'")
		w.screenEquals("SELECT 'c', 'c', 12", "bar", "close")
		w.verifies("bar")
	})
}

func TestLongFormatWithTwoSpellingsOfAnID(t *testing.T) {
	const schema = `CREATE EXTENSION citext; CREATE TABLE firm (id citext PRIMARY KEY, subject text);
		CREATE TABLE fin (firm citext REFERENCES firm, report_date date DEFAULT '2024-01-02', metric text, value int);
		INSERT INTO firm VALUES ('ab', 'a'), ('cd', 'c');
		INSERT INTO fin (firm, metric, value) VALUES ('ab', 'v', 1), ('AB', 'v', 2), ('Ab', 'w', 3), ('cd', 'v', 4)`
	replicatedAndPolled(t, schema, func(w *world, keys string) {
		w.ids, w.rows = words("v w"), `SELECT subject, report_date, NULL,
			CASE count(*) FILTER (WHERE metric = 'v') WHEN 1 THEN max(value) FILTER (WHERE metric = 'v') END,
			max(value) FILTER (WHERE metric = 'w') FROM fin JOIN firm ON id = fin.firm GROUP BY 1, 2`
		w.launch("-config", w.sections(keys+"[feed firm] | from = firm | id = id | "+
			"[feed fin] | from = fin | subject = firm | references = firm | indicator = metric | value = value"))
		w.shows("fin", protocol.FeedDegraded, "share an identity")
		w.change("UPDATE fin SET value = 5 WHERE firm = 'cd'")
		w.shows("fin", protocol.FeedDegraded, "share an identity")
		w.change("DELETE FROM fin WHERE value = 2")
		w.change("INSERT INTO fin (firm, metric, value) VALUES ('aB', 'w', 6); DELETE FROM fin WHERE value = 3")
		w.verifies("fin")
	})
}
