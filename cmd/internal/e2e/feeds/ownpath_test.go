//go:build unix

package feeds_test

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The feed is the only one of its feeder, which must not exit. It has no feed of subjects.
func checkQuotesOutlastAColumn(w *world, source, remedy string) {
	w.quoteMarket()
	w.db.Exec(`ALTER TABLE bar ADD low int DEFAULT 1; ALTER TABLE bar RENAME COLUMN listing_id TO ticker;
		ALTER TABLE quote RENAME COLUMN listing_id TO ticker;
		INSERT INTO bar VALUES (3, '2024-01-05', 10, 1, 1); INSERT INTO quote VALUES (3, 11, 1, '2024-01-08 12:00:00', '')`)
	config := w.sections("[feed bar] | " + source + ` | subject = ticker | pad = 2 | date = day | market-zone = UTC | archive = true
quotes = quote | quote-time = quoted_at | quote-columns = price=close, bid | quote-time-zone = UTC`)
	f := w.launch("-config", config)
	w.shows("bar", protocol.FeedOK)
	hasQuote := func(price int) {
		w.Helper()
		w.db.Exec(fmt.Sprint("UPDATE quote SET price = ", price))
		w.eventually(func() error {
			if got, stale := w.closes("bar"); got["03"] != float64(price) || len(got) != 1 || stale.IsStale() {
				return fmt.Errorf("the table has %v with the delay %+v, want %d", got, stale, price)
			}
			return nil
		})
	}
	w.db.Exec("ALTER TABLE bar RENAME COLUMN low TO lowest")
	w.shows("bar", protocol.FeedFailing, "the quotes continue", remedy)
	hasQuote(12)
	f.stop()
	w.launch("-config", config)
	hasQuote(13)

	w.db.Exec("ALTER TABLE quote RENAME COLUMN bid TO offer")
	w.prints("screen -table bar -columns close", "feed_stopped")
	w.db.Exec("ALTER TABLE quote RENAME COLUMN offer TO bid")
	hasQuote(14)
	w.db.Exec("ALTER TABLE bar RENAME COLUMN lowest TO low")
	w.shows("bar", protocol.FeedOK)
	hasQuote(15)
	w.run(0, w.confirmed("verify bar"))
}

func TestQuotesOutlastAColumnOfTheBars(t *testing.T) {
	t.Parallel()
	t.Run("replicated", func(t *testing.T) {
		checkQuotesOutlastAColumn(postgres(t, "SELECT 1"), "from = bar", "no longer has the column low,")
	})
	t.Run("query", func(t *testing.T) {
		checkQuotesOutlastAColumn(postgres(long(t), "SELECT 1"), barQuery, `"low" does not exist`)
	})
}

const barQuery = "query = SELECT ticker, day, close, volume, low FROM bar | poll = 200ms"

func TestMariaDBQuotesOutlastAColumnOfTheBars(t *testing.T) {
	t.Parallel()
	checkQuotesOutlastAColumn(newWorld(t, dbtest.MariaDB(t), oneNode), barQuery, "Unknown column")
}

// A sender that stands still has the effect of one that decodes a backfill.
func TestQuotesOvertakeAStreamThatIsBehind(t *testing.T) {
	w := postgres(t, "SELECT 1")
	config := w.file(w.quoteMarket())
	w.db.Exec("INSERT INTO bar VALUES (3, '2024-01-05', 10, 1); INSERT INTO quote VALUES (3, 11, 1, '2024-01-08 12:00:00')")
	w.launch("-config", config).says("streaming")
	w.hasReports("c5=10 c8~11")
	sender, err := strconv.Atoi(w.db.Exec("SELECT active_pid " + ownSlots)[0][0])
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(sender, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(sender, syscall.SIGCONT)
	// The stream writes the transactions with many bars one by one, each with an older quote.
	for _, price := range []int{12, 13} {
		w.db.Exec(fmt.Sprintf(`UPDATE quote SET price = %d;
			INSERT INTO bar SELECT 9, date '1900-01-01' + %[1]d + 2 * n, 1, 1 FROM generate_series(1, 8000) n`, price))
	}
	w.db.Exec("UPDATE quote SET price = 14, quoted_at = '2024-01-09 12:00:00'")
	w.db.Exec("UPDATE quote SET price = 15")
	w.hasReports("c5=10 c8~11 c9~15")

	stop := w.repeat(func() {
		if got, _ := w.closes("bar"); got["c"] != 15 && w.Context().Err() == nil {
			t.Errorf("the quote has gone back to %v", got["c"])
		}
	})
	w.db.Exec("UPDATE bar SET close = 9 WHERE listing_id = 3")
	syscall.Kill(sender, syscall.SIGCONT)
	w.hasReports("c5=9 c8~13 c9~15") // No poll has seen the last quote of the 8th.
	stop()
	w.commits("UPDATE quote SET price = 16", "c5=9 c8~13 c9~16")
}

// closes returns the newest value of the indicator close for each subject, and the table's delay.
func (w *world) closes(table string) (map[string]float64, protocol.Staleness) {
	var r protocol.ScreenResult
	if err := w.sdk.Screen(w.Context(), &protocol.Screen{Table: table, Limit: len(subjects), Columns: []protocol.ScreenColumn{{Of: "close"}}}, &r); err != nil {
		w.Logf("screen %s: %v", table, err) // The callers then miss their prices.
	}
	closes := map[string]float64{}
	for i, row := range r.Rows {
		closes[row.Subject] = r.Columns[0].Numbers[i]
	}
	return closes, r.Stale
}

// brokerSchema has the stocks a to l, with 40 days of bars. Those from g on have had a split.
const brokerSchema = `
CREATE TABLE security (security_id bigint PRIMARY KEY, ticker text NOT NULL, company_name text, delisted_on date);
CREATE TABLE eod_price (security_id bigint REFERENCES security, price_date date, high numeric, low numeric, close numeric, volume bigint,
  PRIMARY KEY (security_id, price_date)) PARTITION BY RANGE (price_date);
CREATE TABLE eod_now PARTITION OF eod_price FOR VALUES FROM (MINVALUE) TO ('2200-01-01');
CREATE TABLE eod_never PARTITION OF eod_price FOR VALUES FROM ('2300-01-01') TO (MAXVALUE);
CREATE TABLE quote (security_id bigint PRIMARY KEY REFERENCES security, last_price numeric, day_volume bigint, updated_at timestamptz NOT NULL);
CREATE TABLE corporate_action (action_id serial PRIMARY KEY, security_id bigint NOT NULL REFERENCES security, action_type text NOT NULL,
  ex_date date NOT NULL, ratio_new numeric, ratio_old numeric, cash_amount numeric);
INSERT INTO security SELECT i, chr(96 + i), 'Company ' || i FROM generate_series(1, 12) i;
INSERT INTO eod_price SELECT i, current_date - n, 101 * f, 99 * f, 100 * f, 1e6 / f
  FROM generate_series(1, 12) i, generate_series(1, 40) n, LATERAL (SELECT 1 + (i > 6 AND n > 20)::int f) s;
INSERT INTO quote SELECT i, 101, 1000, now() FROM generate_series(1, 12) i;
INSERT INTO corporate_action (security_id, action_type, ex_date, ratio_new, ratio_old)
  SELECT i, 'SPLIT', current_date - 20, 2, 1 FROM generate_series(7, 12) i;
INSERT INTO corporate_action (security_id, action_type, ex_date, cash_amount)
  SELECT i, 'CASH_DIVIDEND', current_date - 30, 2 FROM generate_series(1, 12) i`

// market is brokerSchema with moving quotes. Its faults concern the stock a.
type market struct {
	*world
	feeder *feeder
	price  int
}

// tick moves the quotes of all other stocks, and waits for them. No read may report a delay.
func (m *market) tick() {
	m.Helper()
	m.price++
	m.db.Exec(fmt.Sprintf("UPDATE quote SET last_price = %d, day_volume = day_volume + 1, updated_at = now() WHERE security_id > 1", m.price))
	m.eventually(func() error {
		closes, stale := m.closes("eod_price")
		if stale.IsStale() {
			m.Fatalf("the quotes are delayed: %s\n%s", stale.Message, m.run(0, words("feed status")))
		}
		for _, stock := range subjects[1:12] {
			if closes[stock] != float64(m.price) {
				return fmt.Errorf("%s has the price %v, want %d", stock, closes[stock], m.price)
			}
		}
		return nil
	})
}

// ticksUntil ticks until a condition holds, and once more.
func (m *market) ticksUntil(what string, holds func() bool) {
	m.Helper()
	m.Log("ticking until " + what)
	m.cluster.Within(what, func() bool {
		m.tick()
		time.Sleep(200 * time.Millisecond) // This is the pace of the market.
		return holds()
	})
	m.tick()
}

// bars returns the record of the feed of the bars, and its state.
func (m *market) bars() (*protocol.Feed, string) {
	var list protocol.FeedList
	err := m.sdk.Feeds(m.Context(), &list)
	for _, f := range list.Feeds {
		if f.Name == "eod_price" {
			return &f, f.State(list.Now)
		}
	}
	m.Fatalf("there is no feed of the bars: %v", err)
	return nil, ""
}

func (m *market) ticksUntilState(want string) {
	m.Helper()
	m.ticksUntil("the feed is "+want, func() bool {
		_, state := m.bars()
		return state == want
	})
}

// ticksUntilValue ticks until an expression has a value for the stock a.
func (m *market) ticksUntilValue(expression string, want float64) {
	m.Helper()
	m.ticksUntil(fmt.Sprint(expression, " is ", want), func() bool {
		var r protocol.ScreenResult
		q := protocol.Screen{Table: "eod_price", Subjects: []string{"a"}, Columns: []protocol.ScreenColumn{{As: "x", Of: expression}}}
		if err := m.sdk.Screen(m.Context(), &q, &r); err != nil {
			m.Fatal(err)
		}
		return len(r.Rows) == 1 && r.Columns[0].Numbers[0] == want
	})
}

func (m *market) ticksUntilLog(text string) {
	m.Helper()
	m.ticksUntil("the feeder logs "+text, func() bool { return strings.Contains(m.feeder.log(), text) })
}

// degradesUntil applies a fault that degrades the feed, and then its correction.
func (m *market) degradesUntil(fault, correction string) {
	m.Helper()
	m.db.Exec(fault)
	m.ticksUntilState(protocol.FeedDegraded)
	m.db.Exec(correction)
	m.ticksUntilState(protocol.FeedOK)
}

func (m *market) outlastsBadData() {
	for i, kind := range words("CAPITAL_REORG SPINOFF RIGHTS_ISSUE") {
		m.db.Exec(fmt.Sprintf(`INSERT INTO corporate_action (security_id, action_type, ex_date, ratio_new, ratio_old)
			VALUES (1, '%s', current_date - %d, 1, 5)`, kind, i+1))
		m.ticksUntilValue("count(corporate_action.unadjusted_action > 0, last 1w)", float64(i+1))
	}
	const addBar, dropBars = "INSERT INTO eod_price VALUES (1, %s, 1, 1, 1, 1)", "DELETE FROM eod_price WHERE price_date > current_date"
	m.degradesUntil(fmt.Sprintf(addBar, "'infinity'"), dropBars)
	const ofOneBar = " WHERE security_id = 1 AND price_date = current_date - 9"
	m.degradesUntil("UPDATE eod_price SET close = 'Infinity'"+ofOneBar, "UPDATE eod_price SET close = 100"+ofOneBar)

	m.db.Exec("UPDATE security SET delisted_on = 'infinity', company_name = 'Forever' WHERE security_id = 1")
	m.ticksUntil("a has its new name", func() bool { return strings.Contains(m.run(0, words("query subjects")), "Forever") })

	m.db.Exec(fmt.Sprintf(addBar, "current_date + 400") + "; UPDATE eod_price SET low = 7" + ofOneBar)
	m.ticksUntilValue("min(low, last 1m)", 7)
	m.db.Exec(dropBars + "; UPDATE quote SET last_price = 5, day_volume = 0, updated_at = now() WHERE security_id = 1; " +
		"UPDATE eod_price SET low = 6" + ofOneBar)
	m.ticksUntilValue("min(low, last 1m)", 6)
}

// outlastsMigrations keeps the bars behind, and then stopped, for longer than a feed may lag.
func (m *market) outlastsMigrations(polled bool) {
	m.db.Exec("CREATE TABLE eod_2200 PARTITION OF eod_price FOR VALUES FROM ('2200-01-01') TO ('2201-01-01')")
	if !polled {
		m.ticksUntilLog("new partitions, which are empty")
	}

	m.db.Exec("INSERT INTO eod_price SELECT 1, current_date - n, 101, 5, 100, 1e6 FROM generate_series(41, 20000) n")
	m.ticksUntilValue("min(count(low > 0, last 1y), 300)", 300)

	inJob := m.connection()
	if polled { // The polls of the bars wait for the migration, and then copy them.
		inJob("BEGIN; ALTER TABLE eod_price ADD trades int DEFAULT 3")
	} else { // The copy waits for the transactions that change the bars.
		inJob("BEGIN; UPDATE eod_price SET high = high + 1 WHERE security_id = 1 AND price_date = current_date - 1")
		m.run(0, words("feed resume eod_price"))
	}
	m.ticksUntilState(protocol.FeedLagging)
	inJob("COMMIT")
	m.ticksUntilState(protocol.FeedOK)

	m.db.Exec("ALTER TABLE eod_price RENAME high TO highest")
	m.ticksUntil("the bars have stopped for 25 s", func() bool {
		f, state := m.bars()
		return state == protocol.FeedFailing && f.LagMillis > 25_000
	})
	m.db.Exec("ALTER TABLE eod_price RENAME highest TO high")
	m.ticksUntilState(protocol.FeedOK)
}

func (m *market) outlastsAFutureBarWithARetention() {
	m.run(0, words("catalog set -table eod_price -keep 1y -yes"))
	m.ticksUntil("the feed knows the retention", func() bool {
		f, _ := m.bars()
		return strings.Contains(f.Cursor, `"keep":"1y"`)
	})
	m.db.Exec("INSERT INTO eod_price VALUES (1, current_date + 4000, 1, 1, 1, 1)")
	m.ticksUntilState(protocol.FeedDegraded)
	copies := strings.Count(m.feeder.log(), "the table equals the source")
	m.run(0, words("feed resume eod_price"))
	m.ticksUntil("the copy has ended", func() bool { return strings.Count(m.feeder.log(), "the table equals the source") > copies })
	m.ticksUntilValue("min(count(low > 0, last 1y), 300)", 300)
}

// The feeder runs the file of feed init, without further options. The polled variant replaces its
// poll-load by frequent polls, so that it need not wait for 30 s after each fault.
func TestLongQuotesOfOtherStocksOutlastEveryFault(t *testing.T) {
	t.Parallel()
	for name, polled := range map[string]bool{"replicated": false, "polled": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The open transactions would delay the new slots of other tests.
			w := newWorld(t, dbtest.StartPostgres(t).PostgresDatabase(t), oneNode)
			w.db.Exec(brokerSchema)
			text := w.answeredProposal([]string{"market-zone = UTC"})
			if polled {
				text = strings.Replace(text, "poll-load = 10%", "poll = 2s", 1)
			}
			m := &market{world: w, feeder: w.launchPlain("-config", w.file(text)), price: 101}
			for _, feed := range words("security corporate_action eod_price") {
				w.shows(feed, protocol.FeedOK)
			}
			m.tick()
			m.outlastsBadData()
			m.outlastsMigrations(polled)
			m.outlastsAFutureBarWithARetention()
		})
	}
}
