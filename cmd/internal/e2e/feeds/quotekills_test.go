//go:build unix

package feeds_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

// quotedListing is the model of a listing of quoteSchema, by the days of January 2024.
type quotedListing struct {
	id, offset   int // the hours by which its zone is ahead of UTC
	ticker       string
	bars, quotes map[int]int // their closes
	day, price   int         // of the source's row; 0 = there is none
}

func (q *quotedListing) newestBar() (newest int) {
	for day := range q.bars {
		newest = max(newest, day)
	}
	return newest
}

// commit applies the rule: a quote stays until there is a bar of its day or later, or the source
// has an earlier quote that is not before the newest bar. earlierBar was the newest bar before the
// transaction, whose quotes precede its bars.
func (q *quotedListing) commit(earlierBar int) {
	if q.day != 0 {
		q.quotes[q.day] = q.price
	}
	if q.day != 0 && q.day >= min(earlierBar, q.newestBar()) {
		maps.DeleteFunc(q.quotes, func(day, _ int) bool { return day > q.day })
	}
	for bar := range q.bars {
		maps.DeleteFunc(q.quotes, func(day, _ int) bool { return day <= bar })
	}
}

// change returns a random statement around a day. deletes says that it has deleted bars.
func (q *quotedListing) change(r *rand.Rand, today int) (sql string, deletes bool) {
	day, price, of := today-r.IntN(3), 1+r.IntN(999_999_999), fmt.Sprint(" WHERE listing_id = ", q.id) // Prices do not repeat.
	switch n := r.IntN(20); {
	case n < 12:
		at := time.Date(2024, 1, day, r.IntN(24)-q.offset, 0, 0, 0, time.UTC).Format(time.DateTime)
		sql = fmt.Sprintf("UPDATE quote SET price = %d, quoted_at = '%s'%s", price, at, of)
		if q.day == 0 {
			sql = fmt.Sprintf("INSERT INTO quote VALUES (%d, %d, 1, '%s', '')", q.id, price, at)
		}
		q.day, q.price = day, price
		return sql, false
	case n < 17:
		day -= r.IntN(3)
		q.bars[day] = price
		return fmt.Sprintf("DELETE FROM bar%s AND day = '2024-01-%02d'; INSERT INTO bar VALUES (%d, '2024-01-%02[2]d', %[4]d, 1)", of, day, q.id, price), false
	case n < 19:
		day -= r.IntN(2) * r.IntN(day)
		maps.DeleteFunc(q.bars, func(bar, _ int) bool { return bar >= day })
		return fmt.Sprintf("DELETE FROM bar%s AND day >= '2024-01-%02d'", of, day), true
	}
	q.day = 0
	return "DELETE FROM quote" + of, false
}

func quotedReports(all []*quotedListing) (text string) {
	for _, q := range all {
		for kind, closes := range map[string]map[int]int{"=": q.bars, "~": q.quotes} {
			for day, price := range closes {
				text += fmt.Sprint(q.ticker, day, kind, float64(price), " ")
			}
		}
	}
	return text
}

// quoteRound changes each listing. Only replication sees every transaction, so a poll gets one
// statement for each. Deleted bars end a listing's round: a restarted feeder cannot know a quote
// that a bar had replaced, once the source has overwritten it.
func quoteRound(w *world, r *rand.Rand, all []*quotedListing, today int) {
	transactions, statements := 1, 1
	if strings.HasPrefix(w.url, "postgres") {
		transactions, statements = 6, 3
	}
	for _, q := range all {
		for n, deleted := 0, false; n < transactions && !deleted; n++ {
			text, bar := "BEGIN; ", q.newestBar()
			for range 1 + r.IntN(statements) {
				sql, deletes := q.change(r, today)
				text, deleted = text+sql+"; ", deleted || deletes
			}
			w.db.Exec(text + "COMMIT")
			q.commit(bar)
		}
	}
}

func surviveWithQuotes(w *world, keys string) {
	config, seed := w.file(w.quoteMarket()+noWaitKey+"compare = 1s\n"+keys), rand.Uint64()
	w.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	var all []*quotedListing
	for i, offset := range []int{-5, 9, 0} {
		all = append(all, &quotedListing{id: i + 1, offset: offset, ticker: subjects[i], bars: map[int]int{}, quotes: map[int]int{}})
	}
	// The listing z shows that both tables were read after a round. Its quote differs from its bar.
	w.db.Exec("INSERT INTO listing VALUES (9, 'z', 'UTC'); INSERT INTO bar VALUES (9, '2024-01-01', 0, 1); " +
		"INSERT INTO quote VALUES (9, 0, 1, '2024-01-02 12:00:00', '')")
	active, marks := w.launch("-config", config), 0
	settle := func() {
		w.Helper()
		marks++
		w.commits(fmt.Sprintf("UPDATE bar SET close = %d WHERE listing_id = 9; UPDATE quote SET price = %[1]d + 1000 WHERE listing_id = 9", marks),
			quotedReports(all)+fmt.Sprintf("z1=%d z2~%d", marks, marks+1000))
	}
	for round := range 48 {
		settle()
		if round%12 == 0 { // a copy, which sees no overwritten quote, has ended by the second mark
			settle()
		}
		if a, b := all[r.IntN(3)], all[r.IntN(3)]; r.IntN(4) == 0 {
			a.ticker, b.ticker = b.ticker, a.ticker
			w.db.Exec(fmt.Sprintf("UPDATE listing SET ticker = CASE id WHEN %d THEN '%s' WHEN %d THEN '%s' ELSE ticker END", a.id, a.ticker, b.id, b.ticker))
		}
		if round%12 == 5 {
			standby, victim := w.launch("-config", config), active
			time.AfterFunc(time.Duration(r.IntN(200))*time.Millisecond, victim.kill)
			active = standby
		}
		quoteRound(w, r, all, 5+round/2)
		if round%12 == 11 && strings.HasPrefix(w.url, "postgres") {
			settle()
			w.db.Exec("ALTER TABLE quote ALTER bid TYPE numeric USING bid + 1")
		}
		if strings.Contains(active.log(), "being repaired") {
			w.Fatal("a comparison has found differences")
		}
	}
	settle()
	w.run(0, w.confirmed("verify bar"))
}

func TestLongQuotesSurviveKillsOnShards(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 2})
	c.Shard(2, natstest.StartWith(t, natstest.Options{}).URLs()[0])
	c.StartEtcd()
	c.StartAll()
	w := worldOf(t, dbtest.Postgres(t), c)
	w.onAllNodes("knows all shards", func(stats map[string]float64) bool { return stats["shard_min_readers"] > 0 })
	surviveWithQuotes(w, "placement = split")
}

func TestMariaDBQuotesSurviveKills(t *testing.T) {
	t.Parallel()
	surviveWithQuotes(newWorld(t, dbtest.MariaDB(t), oneNode), "")
}
