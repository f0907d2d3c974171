//go:build unix

package feeds_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// randomMarketChange returns a change of rows, of tickers or of the schema, after which tickers are
// unique. step is unique too.
func randomMarketChange(r *rand.Rand, step int, postgres bool) string {
	a, b, day := subjects[r.IntN(8)], subjects[r.IntN(8)], fmt.Sprintf("'2024-01-%02d'", 1+r.IntN(4))
	company := " FROM companies WHERE ticker = '" + a + "'"
	of := " WHERE company_id IN (SELECT id" + company + ")"
	switch n := r.IntN(100); {
	case n < 10:
		return fmt.Sprintf("UPDATE companies SET ticker = CASE ticker WHEN '%s' THEN '%s' ELSE '%[1]s' END WHERE ticker IN ('%[1]s', '%[2]s')", a, b)
	case n < 14:
		return fmt.Sprintf("DELETE%s; INSERT INTO companies VALUES (%d, '%s', 'n%[2]d', 'oil', %[2]d)", company, step, a)
	case n < 20:
		return fmt.Sprintf("UPDATE companies SET shares_outstanding = %d, name = 'm%[1]d' WHERE ticker = '%s'", step, a)
	case n < 40:
		return fmt.Sprintf("DELETE FROM prices%s AND day = %s; INSERT INTO prices (company_id, day, close) SELECT id, %[2]s, %d%s", of, day, step, company)
	case n < 65:
		return fmt.Sprintf("DELETE FROM metrics%s AND period_end = %s AND metric = '%c'; INSERT INTO metrics SELECT id, %[2]s, '%c', nullif(%d, 0)%s",
			of, day, 'x'+r.IntN(2), r.IntN(4), company)
	case n < 85:
		return fmt.Sprintf("DELETE FROM reports%s AND period_end = %s; INSERT INTO reports SELECT %d, id, %[2]s, NULL, '10-Q', %[3]d%s", of, day, step, company)
	case n < 99:
		return "UPDATE reports SET period_end = period_end + INTERVAL '1' DAY" + of
	case r.IntN(8) == 0 && postgres:
		return "ALTER TABLE reports ALTER revenue TYPE numeric USING revenue + 1; TRUNCATE prices"
	}
	return []string{"ALTER TABLE prices ADD note varchar(9) DEFAULT 'x'", "ALTER TABLE prices DROP note", "ALTER TABLE prices ADD volume int"}[r.IntN(3)]
}

// surviveInMarket kills the feeder, the master and the database while the source changes. No
// periodic comparison helps replication.
func surviveInMarket(t *testing.T, server *dbtest.Server, db *dbtest.Database, rounds int) {
	w := newWorld(t, db, clustertest.Options{})
	w.db.Exec(marketSchema)
	postgres, keys := strings.HasPrefix(w.url, "postgres"), ""
	if postgres {
		keys = "compare = 0"
	}
	config, seed := w.configure(noWaitKey+keys), rand.Uint64()
	w.Logf("seed %d", seed)
	r, step, f := rand.New(rand.NewPCG(seed, 0)), 10, w.launch("-config", config)
	w.eventually(w.marketDifference)
	progress := func() {
		w.Helper()
		renames := func() int { return strings.Count(f.log(), "renamed a subject") }
		want := renames() + 4
		w.cluster.Within("renames", func() bool { return renames() >= want })
	}
	for round := range 3 * rounds {
		stop := w.repeat(func() {
			step += 2
			w.db.Try("BEGIN;" + randomMarketChange(r, step, postgres) + ";" + randomMarketChange(r, step+1, postgres) + ";COMMIT")
		})
		switch progress(); round % 3 {
		case 0:
			f.kill()
			f = w.launch("-config", config)
		case 1:
			master := w.cluster.Master()
			master.Kill()
			master.Start()
			w.cluster.AwaitReady()
		default:
			server.Kill()
			server.Start(t)
		}
		progress()
		stop()
		w.changeMarket("UPDATE companies SET shares_outstanding = shares_outstanding + 1")
	}
	for _, name := range marketFeeds {
		args := w.confirmed("verify " + name)
		w.eventually(func() error { return w.command(args...).Run() })
	}
}

func TestLongMarketSurvivesKills(t *testing.T) {
	t.Parallel()
	server := dbtest.StartPostgres(t)
	surviveInMarket(t, server, server.PostgresDatabase(t), 4)
}

func TestMariaDBMarketSurvivesKills(t *testing.T) {
	t.Parallel()
	server := dbtest.StartMariaDB(t)
	surviveInMarket(t, server, server.MariaDBDatabase(t), 2)
}
