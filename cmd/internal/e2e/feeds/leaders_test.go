//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const ledSchema = `
CREATE TABLE action (subject text, day date, split float8, kind text, PRIMARY KEY (subject, day));
CREATE TABLE bar (subject text, day date, close float8, version serial, PRIMARY KEY (subject, day));
CREATE TABLE quote (subject text PRIMARY KEY, price float8, quoted_at timestamptz);
CREATE TABLE other (subject text, day date, v float8, PRIMARY KEY (subject, day));
INSERT INTO action VALUES ('a', current_date - 90, 2, NULL);
INSERT INTO bar VALUES ('a', current_date - 3, 100), ('b', current_date - 3, 100);
INSERT INTO quote VALUES ('b', 100, now() - interval '1 day');
INSERT INTO other VALUES ('a', current_date, 0)`

const ledConfig = `
[source market]
url = %s
poll-load = 100%%
market-zone = UTC
[feed bar]
from = bar
date = day
cadence = day
ignore = version
after = action
quotes = quote
quote-time = quoted_at
quote-columns = price=close
%s
[feed action]
date = day
cadence = day
%s
[feed other]
from = other
date = day
cadence = day
`

// The keys of the feeds. The regular polls of the actions are an hour apart.
const (
	polledActions     = "query = SELECT subject, day, split FROM action\npoll = 1h"
	replicatedActions = "from = action\nignore = kind"
	polledBars        = "poll = 200ms\nquote-poll = 200ms"
)

// Each of the two subjects has a split, with a bar or with a quote.
const (
	halveBar   = "INSERT INTO action VALUES ('a', current_date - 1, 2, NULL); INSERT INTO bar VALUES ('a', current_date - 1, 50)"
	halveQuote = "INSERT INTO action VALUES ('b', current_date, 2, NULL); UPDATE quote SET price = 50, quoted_at = now()"
)

// followLeaders starts the feeds of ledSchema, and returns once they have their copies.
func (w *world) followLeaders(barKeys, actionKeys string) (f *feeder, config string) {
	w.Helper()
	config = w.file(fmt.Sprintf(ledConfig, w.url, barKeys, actionKeys))
	f = w.launch("-config", config)
	for _, name := range words("action bar other") {
		f.says(`"the table equals the source" feed=` + name)
	}
	w.hasCloses(100)
	return f, config
}

func (w *world) hasCloses(price int) {
	w.Helper()
	w.screenEquals(fmt.Sprintf("VALUES ('a', 'a', %d), ('b', 'b', %[1]d)", price), "bar", "close")
}

// holdsPrices checks that the prices have stopped at their last right values, and that they alone
// have.
func (w *world) holdsPrices(cause string) {
	w.Helper()
	w.shows("bar", protocol.FeedFailing, "the feed action, which "+cause)
	w.db.Exec("UPDATE other SET v = v + 1")
	w.screenEquals("SELECT subject, subject, v FROM other", "other", "v")
	w.run(0, words("screen -table bar -columns close"), "feed_stopped")
	w.hasCloses(100)
}

func (w *world) resumesPrices() {
	w.Helper()
	w.hasCloses(50)
	w.screenEquals("VALUES ('a', 'a', 2), ('b', 'b', 2)", "action", "last(split, last 1w)")
	w.shows("bar", protocol.FeedOK)
}

func TestPricesStopWithTheirActions(t *testing.T) {
	t.Parallel()
	const (
		fragileActions = "query = SELECT subject, day, split FROM action WHERE CAST(kind AS int) IS NULL\npoll = 1h"
		breaksQuery    = "INSERT INTO action VALUES ('c', current_date, NULL, 'scrip')"
		badRow         = "INSERT INTO action VALUES ('c', 'infinity', 2, NULL)"
	)
	for name, c := range map[string]struct{ barKeys, actionKeys, breaks string }{
		"replicated after polled":     {"", fragileActions, breaksQuery},
		"checksums after polled":      {polledBars, fragileActions, breaksQuery},
		"a watermark after polled":    {polledBars + "\nwatermark = version", fragileActions, breaksQuery},
		"replicated after replicated": {"", replicatedActions + "\nmax-errors = 0", badRow},
	} {
		for first, changes := range map[string][]string{"a bar": {halveBar, halveQuote}, "a quote": {halveQuote, halveBar}} {
			t.Run(name+", "+first, func(t *testing.T) {
				w := postgres(t, ledSchema)
				f, config := w.followLeaders(c.barKeys, c.actionKeys)
				restart := func() {
					if f.stop(); strings.Contains(f.log(), "restarting the session") || strings.Count(f.log(), `copying the source" feed=other`) > 1 {
						t.Error("the other feeds were interrupted")
					}
					f = w.launch("-config", config).says("the feed action, which")
					w.holdsPrices("is failing")
				}
				w.db.Exec(c.breaks + "; " + changes[0])
				f.says("the feed action, which")
				restart()
				w.db.Exec(changes[1])
				restart()

				w.db.Exec("DELETE FROM action WHERE subject = 'c'")
				if c.breaks == badRow {
					w.run(0, words("feed resume action"))
				}
				w.resumesPrices()
			})
		}
	}
}

func TestPricesStopBehindASlowPoll(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.StartPostgres(long(t)).PostgresDatabase(t), oneNode) // The lock delays new slots.
	w.db.Exec(ledSchema + "; CREATE TABLE gate ()")
	f, _ := w.followLeaders("", strings.Replace(polledActions, "FROM action", "FROM action WHERE NOT EXISTS (SELECT FROM gate)", 1))
	unlock := w.leaveOpen("LOCK gate")
	w.db.Exec(halveBar + "; " + halveQuote)
	w.holdsPrices("has not completed a poll within 10s")
	unlock()
	w.resumesPrices()
	if n := strings.Count(f.log(), `copying the source" feed=other`); n != 1 || strings.Contains(f.log(), "restarting the session") {
		t.Errorf("the stream was interrupted, and the other table was copied %d times", n)
	}
}
