//go:build unix

package feeds_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// randomRun changes a PostgreSQL or MySQL source while its feeders are killed.
type randomRun struct {
	config string // the path of the file
	feeds  string // their names, separated by spaces
	// changes are transactions that never fail. In each, {a} and {b} are random IDs, {v} is a value
	// from 1 to 99, and {n} is a number above 1000 that grows with each transaction.
	changes []string
	ids     int    // the highest value of {a} and {b}
	prepare func() // sets the catalog, once the first feeder is launched
	check   func() // waits until the cluster equals the source
}

// survives runs rounds that have every change twice, in random order, and checks after each. Every
// other round has no kill, because the copies of a new feeder could repair a fault.
func (w *world) survives(run randomRun) {
	w.Helper()
	seed := rand.Uint64()
	w.Logf("seed %d", seed)
	r, serial := rand.New(rand.NewPCG(seed, 0)), 1000
	text, err := os.ReadFile(run.config)
	if err != nil {
		w.Fatal(err)
	}
	config := w.file(strings.ReplaceAll(string(text), "\nurl =", "\n"+noWaitKey+"url =")) // A change may empty a small table.
	launch := func() *feeder { return w.launch("-config", config) }
	older := launch()
	run.prepare()
	run.check()
	newer := launch().says("standing by")
	for round := range 7 {
		order := r.Perm(2 * len(run.changes))
		killAt := r.IntN(len(order))
		for step, i := range order {
			serial++
			sql := strings.NewReplacer("{a}", fmt.Sprint(1+r.IntN(run.ids)), "{b}", fmt.Sprint(1+r.IntN(run.ids)),
				"{v}", fmt.Sprint(1+r.IntN(99)), "{n}", fmt.Sprint(serial)).Replace(run.changes[i/2])
			w.db.Exec("BEGIN; " + sql + "; COMMIT")
			time.Sleep(time.Duration(r.IntN(60)) * time.Millisecond)
			if round%2 == 1 && step == killAt {
				for range 1 + round/2%2 { // one feeder, or both
					older.kill()
					older, newer = newer, launch()
				}
			}
		}
		w.Logf("round %d ends with change %d", round, serial)
		run.check()
	}
	for _, name := range words(run.feeds) { // a change that no check reads may still await its poll
		args := w.confirmed("verify " + name)
		w.eventually(func() error {
			if out, err := w.command(args...).CombinedOutput(); err != nil {
				return fmt.Errorf("verify %s: %w\n%s", name, err, out)
			}
			return nil
		})
		w.shows(name, protocol.FeedOK)
	}
}

// largerBrokerage has twelve listings with different tickers. All quotes keep one time, so that a
// run may pass midnight.
const largerBrokerage = `
INSERT INTO sector (name) VALUES ('Energy'); INSERT INTO industry (sector_id, name) VALUES (2, 'Oil');
INSERT INTO market_index (code, name) VALUES ('TOP', 'Top companies');
CREATE FUNCTION today() RETURNS date LANGUAGE sql AS $$ SELECT (min(quoted_at) AT TIME ZONE 'America/New_York')::date FROM latest_quote $$;
CREATE PROCEDURE list(n int, symbol text, venue int) LANGUAGE sql AS $$
  INSERT INTO issuer VALUES (n, 'Issuer ' || n, 1 + n % 2); INSERT INTO security VALUES (n, n, 10 * n);
  INSERT INTO listing VALUES (n, n, venue, symbol, (ARRAY['USD', 'CAD'])[venue]);
  INSERT INTO daily_bar SELECT n, current_date - d, n + d, 1 FROM generate_series(3, 6) d;
  INSERT INTO latest_quote SELECT n, n, n, 1, min(quoted_at) FROM latest_quote;
  INSERT INTO financial_statement (issuer_id, period_end, fiscal_period, filed_at, eps_diluted)
    SELECT n, period_end, fiscal_period, filed_at, eps_diluted + n FROM financial_statement WHERE issuer_id = 1 AND revision = 1;
  INSERT INTO index_member VALUES (1 + n % 2, n, '2020-01-01') $$;
DO $$ BEGIN FOR n IN 5..12 LOOP CALL list(n, 'T' || n, 1 + n % 2); END LOOP; END $$;
UPDATE listing SET ticker = 'ALDR' WHERE id = 2`

// brokerageChanges never hide over half of the listings in one poll.
var brokerageChanges = []string{
	"UPDATE latest_quote SET last = {v} WHERE listing_id = {a}",
	"UPDATE latest_quote SET last = last + 0.25, day_volume = {n} WHERE listing_id % 3 = {v} % 3",
	"INSERT INTO daily_bar VALUES ({a}, today(), {v}, 1) ON CONFLICT (listing_id, trade_date) DO UPDATE SET close = {v}",
	"DELETE FROM daily_bar WHERE listing_id IN ({a}, {b}) AND trade_date = today()",
	"UPDATE daily_bar SET close = close + 1 WHERE listing_id = {a}",
	"CALL list({n}, 'T{n}', 1 + {v} % 2)",
	"UPDATE listing SET ticker = 'T{n}' WHERE id = {a}",
	`CREATE TEMP TABLE pair AS SELECT * FROM listing WHERE id IN ({a}, {b}) AND deleted_at IS NULL;
		UPDATE listing SET ticker = 'S{n}' || id WHERE id IN (SELECT id FROM pair);
		UPDATE listing l SET ticker = p.ticker, exchange_id = p.exchange_id FROM pair p WHERE l.id = {a} + {b} - p.id AND l.deleted_at IS NULL`,
	// A new listing takes the key of a deleted one.
	`DO $$ DECLARE l listing; BEGIN UPDATE listing SET deleted_at = now() WHERE id = 1 + {a} % 5 AND deleted_at IS NULL RETURNING * INTO l;
		IF found THEN CALL list({n}, l.ticker, l.exchange_id); END IF; END $$`,
	"UPDATE listing SET deleted_at = now() WHERE id = {a} AND id <= 5",
	`UPDATE listing l SET deleted_at = NULL, ticker = CASE WHEN EXISTS (SELECT FROM listing WHERE ticker = l.ticker AND id <> l.id)
		THEN 'U{n}' || id ELSE ticker END WHERE deleted_at IS NOT NULL AND id % 2 = {v} % 2`,
	"UPDATE issuer SET deleted_at = CASE WHEN id = {a} THEN now() END WHERE id <= 5",
	"UPDATE security SET deleted_at = CASE WHEN id = {a} THEN now() END WHERE id <= 5",
	`INSERT INTO financial_statement (issuer_id, period_end, fiscal_period, revision, filed_at, eps_diluted)
		SELECT id, '2024-03-31', 'Q1', {n}, date '2024-06-01' + {n} / 50, {v} FROM issuer WHERE id IN ({a}, {b})`,
	"UPDATE financial_statement SET deleted_at = CASE WHEN revision % 2 = {v} % 2 THEN now() END WHERE issuer_id = {a} AND revision > 1",
	"UPDATE security SET shares_outstanding = {n} WHERE id = {a}",
	"UPDATE fx_rate SET usd = {v} / 100.0 WHERE currency = 'CAD'",
	"UPDATE listing SET currency = (ARRAY['USD', 'CAD'])[1 + {v} % 2] WHERE id = {a}",
	`INSERT INTO corporate_action (security_id, kind, ex_date, cash_amount)
		SELECT id, 'cash_dividend', current_date - 20 - {v} % 3, {v} / 8.0 FROM security WHERE id IN ({a}, {b})`,
	"UPDATE corporate_action SET deleted_at = now() WHERE security_id = {a} AND kind <> 'split'",
	"INSERT INTO index_member VALUES (1 + {v} % 2, {a}, date '2020-01-01' + {n})",
	"UPDATE index_member SET valid_to = '2025-01-01' WHERE listing_id = {a}",
	"DELETE FROM index_member WHERE listing_id = {a} AND index_id = 1 + {v} % 2",
	"UPDATE issuer SET legal_name = 'Issuer {n}', industry_id = nullif({v} % 3, 0) WHERE id = {a}",
	"UPDATE sector SET name = 'Sector {n}' WHERE id = 1 + {v} % 2",
}

// showsListings compares the keys, names and sectors of the visible listings that meet a condition.
func (w *world) showsListings(condition string, flags ...string) {
	w.Helper()
	w.screenEquals(`SELECT mic || ':' || ticker, legal_name, c.name FROM listing l JOIN exchange e ON e.id = exchange_id
		JOIN security s ON s.id = security_id JOIN issuer i ON i.id = issuer_id LEFT JOIN industry y ON y.id = industry_id
		LEFT JOIN sector c ON c.id = sector_id WHERE coalesce(l.deleted_at, s.deleted_at, i.deleted_at) IS NULL AND `+condition+" ORDER BY 1",
		"daily_bar", `sector = tag("sector")`, append(words("-limit 1000"), flags...)...)
}

func surviveInBrokerage(w *world, sourceKeys, barKeys string) {
	w.db.Exec(schemaFixture(w.T, "brokerage"))
	text, err := os.ReadFile(w.proposedFile())
	if err != nil {
		w.Fatal(err)
	}
	config := w.file(strings.NewReplacer("\nurl =", "\n"+sourceKeys+"\nurl =", "[feed daily_bar]", "[feed daily_bar]\n"+barKeys).Replace(string(text)))
	w.db.Exec(largerBrokerage)
	w.survives(randomRun{config: config, changes: brokerageChanges, ids: 12,
		feeds: "listing security daily_bar financial_statement index_member corporate_action fx_rate",
		prepare: func() {
			w.setFlow("financial_statement", "eps_diluted")
			w.eventually(func() error {
				return w.command("catalog", "define", "-table", "daily_bar", `usd = close * of(tag("currency"), fx_rate.usd)`).Run()
			})
		},
		check: func() {
			w.screenEquals(allFigures, "daily_bar", brokerageFigures, "-limit", "1000")
			w.showsListings("true")
			for i, topic := range words("BIG TOP") {
				w.showsListings(fmt.Sprintf("l.id IN (SELECT listing_id FROM index_member WHERE index_id = %d AND valid_to IS NULL)", i+1), "-topic", topic)
			}
		}})
}

func TestLongBrokerageSurvivesKills(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.Postgres(t), clustertest.Options{Nodes: 1, Alone: true, Args: words("-set memory.limit=700MiB")})
	surviveInBrokerage(w, "", "")

	w.db.Exec("UPDATE listing SET deleted_at = now() WHERE id = 12")
	w.showsListings("true")
	node, users, token := w.cluster.Nodes[0], filepath.Join(w.cluster.Dir, "users"), filepath.Join(w.cluster.Dir, "token")
	add := append(words("user add -role read -tables daily_bar -token-file"), token, users, "ann")
	if out, err := exec.CommandContext(t.Context(), clustertest.Program(t), add...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	node.Kill()
	node.Args = append(node.Args, "-set", "auth.users_file="+users)
	node.Start()
	w.cluster.AwaitReady()
	w.addr = node.Native
	w.showsListings("true", "-token-file", token)
	w.run(1, append(words("screen -table security -columns shares_outstanding -token-file"), token), "ann")
}

func TestLongBrokerageSurvivesKillsOnShards(t *testing.T) {
	surviveInBrokerage(shardedWorld(t), "", "placement = split")
}

func TestLongBrokerageSurvivesKillsWithPolledBars(t *testing.T) {
	surviveInBrokerage(postgres(t, "SELECT 1"), "poll-load = 100%", "poll = 500ms")
}
