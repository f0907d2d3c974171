//go:build linux

package fresh_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// deployExample follows docs/start/production.md, with a market that is trading on a day.
func deployExample(t *testing.T, day string) *layout {
	proxy, psql := need.Program(t, "nginx"), need.Program(t, "psql")
	example, err := filepath.Abs("../../../../examples/screener")
	must(t, err)
	l := newLayout(t, example+"/schema.sql")
	defer l.showLogsOnFailure(t)
	must(t, os.Symlink(example, l.dir+"/example"))
	l.run("kamaitachi generate -realistic market -subjects 60 -days 300 -to " + day)
	l.run(fmt.Sprintf("%q %s -f example/load.sql", psql, l.db.Address))
	l.db.Exec(readFile(t, "testdata/loaders.sql") + readFile(t, "testdata/pages.sql"))
	feeds, url := readFile(t, example+"/feeds.ini"), regexp.MustCompile(`(?m)^url = .*`)
	if !url.MatchString(feeds) {
		t.Fatal("the example's feeds.ini has no url to replace")
	}
	must(t, os.WriteFile(l.dir+"/feeds.ini", []byte(url.ReplaceAllLiteralString(feeds, "url = "+l.db.Address)), 0o600))
	site := testport.Address(t)
	l.initCluster("-proxy", site, "-app", testport.Address(t))
	l.startAll(slices.Concat(nodes, feeders))
	l.awaitFeeds(strings.Count(feeds, "\n[feed "))
	l.run(". cluster/admin.env; kamaitachi catalog apply example/catalog.yaml")
	l.applyCalendars(0)
	for _, name := range nodes { // waits until the node has the catalog
		l.awaitReady(name, "/readyz")
		must(t, l.connect(name).Feeds(t.Context(), new(protocol.FeedList), client.Linearizable()))
	}
	l.processes[nginx] = &process{line: fmt.Sprintf(`exec %q -p "$PWD/cluster/nginx.d" -c nginx.conf -e stderr`, proxy), url: "https://" + site}
	l.start(nginx)
	t.Cleanup(func() { l.stop(nginx) })
	eventually(t, startWithin, "nginx listens", func() error {
		conn, err := net.Dial("tcp", site)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return l
}

// awaitFeeds waits until each feed is ok, and has completed its first copy.
func (l *layout) awaitFeeds(count int) {
	c := l.connect(nodes...)
	eventually(l.t, startWithin, "all feeds are ok", func() error {
		var list protocol.FeedList
		if err := c.Feeds(l.t.Context(), &list); err != nil {
			return err
		}
		incomplete := func(f protocol.Feed) bool {
			return f.State(list.Now) != protocol.FeedOK || !strings.Contains(f.Cursor, `"compared"`)
		}
		if len(list.Feeds) != count || slices.ContainsFunc(list.Feeds, incomplete) {
			return fmt.Errorf("the feeds are %+v", list.Feeds)
		}
		return nil
	})
}

// applyCalendars gives each exchange its hours and closed days, and an every unless that is 0.
// Nodes judge every by the real clock, so the days around the real date are open at all hours.
func (l *layout) applyCalendars(every time.Duration) {
	text := "tables:\n daily_bar:\n  calendars:\n"
	const exchanges = `SELECT mic, timezone, string_agg(opens || '-' || closes, ', ' ORDER BY opens)
		FROM exchange JOIN trading_hours USING (mic) GROUP BY mic, timezone ORDER BY mic`
	for _, row := range l.db.Exec(exchanges) {
		text += fmt.Sprintf("   %s:\n    tag: {exchange: %s}\n    zone: %s\n    hours: %s\n", strings.ToLower(row[0]), row[0], row[1], row[2])
		if row[0] == "XNYS" {
			text += "    closed: [" + thanksgiving + "]\n"
		}
		if every > 0 {
			text += fmt.Sprintf("    every: %s\n    short:\n", every)
			for days := -1; days <= 1; days++ {
				text += "     " + time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) + ": 00:00-24:00\n"
			}
		}
	}
	must(l.t, os.WriteFile(l.dir+"/calendars.yaml", []byte(text), 0o600))
	l.run(". cluster/admin.env; kamaitachi catalog apply calendars.yaml")
}

// application is the deployed example, with its loaders and customers.
type application struct {
	t      *testing.T
	layout *layout
	source *source
	audit  *audit
	tabs   []tab
	today  string // the replayed day
}

func startApplication(t *testing.T, day string) *application {
	l, ctx := deployExample(t, day), t.Context()
	t.Cleanup(func() { l.showLogsOnFailure(t) })
	conn, err := pgx.Connect(ctx, l.db.URL)
	must(t, err)
	t.Cleanup(func() { conn.Close(context.Background()) })
	s := &source{conn: conn}
	_, err = s.apply(ctx, change{})
	must(t, err)
	a := &application{t: t, layout: l, source: s, audit: newAudit(s), today: day}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for pause.For(ctx, time.Second) == nil {
			if err := s.tick(ctx); ctx.Err() == nil {
				a.audit.fail(tab{"loader", "quotes"}, err)
			}
		}
	})
	// nginx takes the nodes in turn, so each gets one stream if no request comes between them.
	watched := slices.DeleteFunc(slices.Clone(pages), func(p page) bool { return p.route != "screen" })
	for n := range nodes {
		c := newCustomer(l, a.audit, fmt.Sprint("watcher-", n))
		for _, p := range watched {
			a.tabs = append(a.tabs, tab{c.name, p.name})
		}
		running.Go(func() { c.watch(ctx, watched) })
	}
	a.awaitCurrent("the first watches", promise)
	for n, p := range pages {
		c := newCustomer(l, a.audit, fmt.Sprint("reader-", n))
		a.tabs = append(a.tabs, tab{c.name, p.name})
		running.Go(func() { c.reload(ctx, p) })
	}
	a.awaitCurrent("the first requests", promise)
	return a
}

// await waits until all tabs are as wanted at once. Only requests that begin from now on count.
func (a *application) await(what string, within time.Duration, wanted func(page string, s sight) bool) {
	a.t.Helper()
	began := time.Now()
	eventually(a.t, within, a.today+": "+what, func() error {
		shown, err := a.audit.look()
		if err != nil {
			a.t.Fatalf("%s: %s:\n%v", a.today, what, err)
		}
		for _, t := range a.tabs {
			if s, ok := shown[t]; !ok || s.asOf().Before(began) {
				err = errors.Join(err, fmt.Errorf("%s has no response", t))
			} else if !wanted(t.page, s) {
				err = errors.Join(err, fmt.Errorf("%s has the delay %q and %.200s", t, s.told, fmt.Sprint(s.content)))
			}
		}
		return err
	})
	a.t.Logf("%s: %s: %s: %.1f s", began.Format(time.TimeOnly), a.today, what, time.Since(began).Seconds())
}

// awaitCurrent waits until every page is live, and has all that is committed by now.
func (a *application) awaitCurrent(what string, within time.Duration) {
	a.t.Helper()
	newest := a.source.newest()
	a.await(what, within, func(page string, s sight) bool { return s.told == "" && a.source.reached(page, s.content, newest) })
}

// commit makes a change that must alter at least the named pages, or without names no page.
func (a *application) commit(c change, alters string) {
	a.t.Helper()
	changed, err := a.source.apply(a.t.Context(), c)
	must(a.t, err)
	if alters == "" && len(changed) > 0 || slices.ContainsFunc(strings.Fields(alters), func(name string) bool { return !slices.Contains(changed, name) }) {
		a.t.Fatalf("%s\nchanges the pages %v, but is meant to change [%s]", c.sql, changed, alters)
	}
}

// event commits a change, and waits until all customers see it.
func (a *application) event(what, alters string, c change) {
	a.t.Helper()
	a.commit(c, alters)
	within := promise
	if c.undo != "" {
		within += pollInterval
	}
	a.awaitCurrent(what, within)
}
