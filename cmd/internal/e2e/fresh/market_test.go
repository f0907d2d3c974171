//go:build linux

package fresh_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	companies    = 48 // in testdata/schema.sql
	tickInterval = 500 * time.Millisecond
)

// market writes to PostgreSQL. Tick n sets every newest price to n, so a page shows its own age.
type market struct {
	mutex     sync.Mutex
	committed []time.Time // of the ticks from 1 on
}

// ticks returns the last tick that is committed.
func (m *market) ticks() int {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return len(m.committed)
}

// behind returns for how long PostgreSQL has had newer prices than those of a tick.
func (m *market) behind(tick int) time.Duration {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if tick >= len(m.committed) {
		return 0
	}
	return time.Since(m.committed[tick])
}

// transaction returns the statements of a tick. It adds a row that no later tick overwrites, so
// that a lost transaction shows at the end. Some ticks swap two tickers, or change a filing.
func transaction(tick int, random *rand.Rand) string {
	id := 1 + random.IntN(companies-1)
	sql := `UPDATE prices SET close = %[1]d WHERE day = (SELECT max(day) FROM prices);
		INSERT INTO prices SELECT %[2]d, max(day) - %[1]d, %[1]d, 1 FROM prices ON CONFLICT DO NOTHING;`
	switch random.IntN(20) {
	case 0:
		sql += `UPDATE companies SET ticker = '_' || ticker WHERE id IN (%[2]d, %[2]d + 1);
			UPDATE companies a SET ticker = substr(b.ticker, 2) FROM companies b WHERE a.id IN (%[2]d, %[2]d + 1) AND a.id + b.id = 2 * %[2]d + 1`
	case 1:
		sql += "UPDATE filings SET revenue = revenue + 1 WHERE company_id = %[2]d"
	case 2:
		sql += "DELETE FROM prices WHERE close = %[1]d / 2"
	}
	return fmt.Sprintf(sql, tick, id)
}

// trade commits ticks until the context ends. It repeats a tick that has failed.
func (m *market) trade(ctx context.Context, url string, random *rand.Rand) {
	for pause.For(ctx, tickInterval) == nil {
		conn, err := pgconn.Connect(ctx, url)
		if err != nil {
			continue
		}
		for pause.For(ctx, tickInterval) == nil && conn.Exec(ctx, transaction(m.ticks()+1, random)).Close() == nil {
			m.mutex.Lock()
			m.committed = append(m.committed, time.Now())
			m.mutex.Unlock()
		}
		conn.Close(ctx)
	}
}

// difference returns how the subjects and reports of a node differ from the source.
func difference(ctx context.Context, c *client.Client, db *dbtest.Database) error {
	var subjects protocol.SubjectList
	if err := c.Subjects(ctx, &protocol.ListSubjects{Limit: protocol.All}, &subjects); err != nil {
		return err
	}
	var keys, got, want []string
	for _, s := range subjects.Subjects {
		keys, got = append(keys, s.Key), append(got, s.Key+" "+s.Name)
	}
	for table, ids := range map[string][]string{"prices": {"close", "volume"}, "filings": {"revenue", "net_income", "shares"}} {
		var r protocol.Result
		view := protocol.View{Table: table, IDs: ids, With: protocol.WithReports | protocol.WithSuperseded}
		if err := c.Period(ctx, &protocol.Period{View: view, Subjects: keys}, &r); err != nil {
			return err
		}
		for i, h := range r.Heads {
			row := []string{r.Subjects[i].Key, time.Unix(h.ReportDate, 0).UTC().Format(time.DateOnly)}
			for column := range ids {
				row = append(row, strconv.FormatFloat(r.Value(i, column), 'f', -1, 64))
			}
			got = append(got, strings.Join(row, " "))
		}
	}
	for _, row := range db.Exec(`SELECT ticker, name FROM companies;
		SELECT ticker, day, close::bigint, volume FROM prices JOIN companies ON id = company_id;
		SELECT ticker, period_end, revenue, net_income, shares FROM filings JOIN companies ON id = company_id`) {
		want = append(want, strings.Join(row, " "))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		return fmt.Errorf("-source +node:\n%.2000s", cmp.Diff(want, got))
	}
	return nil
}
