//go:build linux

package fresh_test

import (
	"flag"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var replayFlag = flag.Bool("replay", false, "replay two weeks of examples/screener")

const (
	thanksgiving = "2023-11-23" // also in testdata/loaders.sql
	// Names of pages that events change.
	worldPages  = "losers screener watchlist peers" // have stocks of several exchanges
	pricePages  = "stock chart watchlist peers"     // have the featured stock's price
	filingPages = "stock statements screener watchlist peers"
)

// TestTwoWeeksOfTheExample follows the production guide with the example's own files, and adds only
// a calendar for each exchange. Customers with end users' tokens request each page every second, or
// watch it. Every response must equal what testdata/pages.sql computes after some transaction. That
// state is at most 30 s old, or the page reports a delay. No request may fail.
//
// The processes use the real clock, so the test covers neither a calendar's due nor midnight. It
// needs PostgreSQL with psql, and nginx. If a request or a column of the example changes, change
// pages_test.go too.
func TestTwoWeeksOfTheExample(t *testing.T) {
	if !*replayFlag {
		t.Skip("make replay runs it")
	}
	a := startApplication(t, "2023-11-10")
	a.closeDay()
	for _, day := range []struct {
		date   string
		events []func()
	}{
		{"2023-11-13", []func(){a.openDay, a.misprice, a.halt, a.closeDay}},
		{"2023-11-14", []func(){a.passNight, a.openDay, a.moveRates, a.closeDay}},
		{"2023-11-15", []func(){a.openDay, a.resume, a.closeDay}},
		{"2023-11-16", []func(){a.split, a.openDay, a.closeDay, a.correctBar}},
		{"2023-11-17", []func(){a.openDay, a.rename, a.restate, a.closeDay}},
		{"2023-11-18", []func(){a.weekend}},
		{"2023-11-19", []func(){a.weekend}},
		{"2023-11-20", []func(){a.misdate, a.openDay, a.repairDate, a.freezeHosts, a.closeDay}},
		{"2023-11-21", []func(){a.openDay, a.restartHosts, a.closeDay}},
		{"2023-11-22", []func(){a.openDay, a.loseFeeders}},
		{thanksgiving, []func(){a.openDay, a.closeDay}},
		{"2023-11-24", []func(){a.openDay, a.loseLoader}},
	} {
		a.today = day.date
		for _, happen := range day.events {
			happen()
		}
	}
	a.event("the end", worldPages+" stock", change{sql: a.trade()})
	a.report("without faults")
}

// trade returns the statement of a tick.
func (a *application) trade() string { return "CALL trade('" + a.today + "')" }

// tradeAbroad returns the statement of a tick without New York.
func (a *application) tradeAbroad() string { return "CALL trade('" + a.today + "', '{XSHG, XETR}')" }

// openDay starts the ticks, which go on during the day's events.
func (a *application) openDay() {
	a.event("Shanghai and Frankfurt open", worldPages, change{sql: a.tradeAbroad()})
	newYork := change{sql: "CALL trade('" + a.today + "', '{XNYS}')"}
	if a.today == thanksgiving {
		a.event("quotes are saved again on a holiday", "", newYork)
	} else {
		a.event("New York opens", "screener", newYork)
	}
	a.source.setLoader(a.trade())
}

func (a *application) loadBars() {
	a.source.setLoader("")
	a.commit(change{sql: "CALL load_bars('" + a.today + "')"}, worldPages)
}

func (a *application) closeDay() {
	a.loadBars()
	a.awaitCurrent("bars replace the quotes", promise)
}

func (a *application) weekend() {
	a.event("quotes are saved again on a weekend", "", change{sql: a.trade()})
}

func (a *application) passNight() {
	a.event("quotes are saved again overnight, and some trade before the opening", "", change{sql: "CALL pass_night('" + a.today + "')"})
}

// misprice writes a price in cents. Its time is ahead, so that no tick repairs it.
func (a *application) misprice() {
	a.event("a bad price", pricePages+" gainers screener",
		change{sql: "UPDATE latest_quote SET last = last * 100, quoted_at = quoted_at + interval '1 hour' WHERE listing_id = 4"})
	a.event("the price is repaired", pricePages+" gainers screener",
		change{sql: "UPDATE latest_quote SET last = last / 100, quoted_at = quoted_at - interval '1 hour' WHERE listing_id = 4"})
}

// misdate writes a quote whose day has not begun by the real clock, so that it waits.
func (a *application) misdate() {
	a.event("a quote has the wrong year", "",
		change{sql: "UPDATE latest_quote SET last = last * 1.1, quoted_at = '2203-11-20 09:30-05' WHERE listing_id = 4"})
}

func (a *application) repairDate() {
	a.event("the year is repaired", pricePages+" gainers",
		change{sql: "UPDATE latest_quote SET quoted_at = '2023-11-20 09:30-05' WHERE listing_id = 4"})
}

func (a *application) correctBar() {
	a.event("a bar from before the split is corrected", pricePages,
		change{sql: "UPDATE daily_bar SET close = close * 1.02, dividend = 0.25 WHERE listing_id = 4 AND trade_date = '2023-11-15'"})
}

const (
	haltSQL   = "UPDATE listing SET status = 'halted' WHERE id = 4"
	resumeSQL = "UPDATE listing SET status = 'listed' WHERE id = 4"
)

func (a *application) halt() {
	a.event("a halt", "stock screener watchlist peers", change{sql: haltSQL, undo: resumeSQL})
}

func (a *application) resume() {
	a.event("the halt ends", "stock screener watchlist peers", change{sql: resumeSQL, undo: haltSQL})
	a.event("the stock trades again", "stock", change{sql: a.trade()})
}

func (a *application) moveRates() {
	a.event("the euro rises", "screener watchlist peers", change{
		sql:  "INSERT INTO fx_rate SELECT 'EUR', '" + a.today + "', max(usd) * 1.01 FROM fx_rate WHERE currency = 'EUR'",
		undo: "DELETE FROM fx_rate WHERE rate_date = '" + a.today + "'"})
}

func (a *application) split() {
	a.event("a future split is announced", "", change{sql: "INSERT INTO stock_split VALUES (4, current_date + 30, 10)"})
	a.event("a split", filingPages+" chart", change{sql: "INSERT INTO stock_split VALUES (4, '" + a.today + "', 3)"})
}

func (a *application) rename() {
	a.event("a ticker is renamed", "watchlist old-stock new-stock new-chart new-statements", change{
		sql: "UPDATE listing SET ticker = 'NEW' WHERE id = 1", undo: "UPDATE listing SET ticker = 'S00001' WHERE id = 1"})
}

// restate files the last two quarters again. They now count the shares after the split, and the
// earlier quarters do not.
func (a *application) restate() {
	a.event("a restatement", filingPages, change{
		sql: `INSERT INTO financial_statement SELECT 4, report_date, '` + a.today + `', revenue * 0.95, net_income * 0.9, eps * 0.9, shares, equity, assets
			FROM statement WHERE id = 4 ORDER BY report_date DESC LIMIT 2`,
		undo: "DELETE FROM financial_statement WHERE filed_at = '" + a.today + "'"})
}

// report logs what customers have seen since the last report, and sets the excused delays.
func (a *application) report(what string, excused ...string) tally {
	t := a.audit.excuse(excused...)
	a.t.Logf("%s: live pages were at most %.1f s behind; pages by delay: %v", what, t.worst.Seconds(), t.told)
	return t
}

// endure runs a fault, and waits for the recovery. Pages may report only the given delays, and some
// page must report the first, or else the fault has missed the customers.
func (a *application) endure(what string, delays []string, inject func()) {
	a.report("without faults", delays...)
	inject()
	a.layout.awaitRoles(a.t)
	for _, name := range nodes {
		a.layout.awaitReady(name, "/readyz?current")
	}
	a.awaitCurrent("the recovery from "+what, recoverWithin)
	if a.report(what).told[delays[0]] == 0 {
		a.t.Fatalf("no page has reported %s during %s", delays[0], what)
	}
}

// hostWith returns the node of the host that has a process, and the host's feeder if it has one.
func hostWith(name string) []string {
	i := max(slices.Index(nodes, name), slices.Index(feeders, name))
	if i < len(feeders) {
		return []string{nodes[i], feeders[i]}
	}
	return []string{nodes[i]}
}

// freezeHosts freezes the host of the active feeder, and then that of the master if it is another.
func (a *application) freezeHosts() {
	roles := a.layout.awaitRoles(a.t)
	for _, host := range slices.CompactFunc([][]string{hostWith(roles["feeder"][0]), hostWith(roles["master"][0])}, slices.Equal) {
		what := "the freeze of " + strings.Join(host, " and ")
		a.endure(what, []string{disconnected, protocol.NoticeFeedStopped, protocol.NoticeNodeBehind}, func() {
			outdated := time.After(longFault)
			thaw := sync.OnceFunc(fault{kind: "freeze", of: "host"}.inject(a.layout, map[string][]string{"host": host}))
			defer thaw()
			a.commit(change{sql: a.trade()}, worldPages)
			a.awaitCurrent(what, failoverLimit)
			<-outdated
			a.askOnWaking(host[0], thaw)
		})
	}
}

// askOnWaking requests all pages from a node as it wakes up with data that is older than the
// promise. nginx sends it such a request only by chance.
func (a *application) askOnWaking(node string, thaw func()) {
	c := newCustomer(a.layout, a.audit, "visitor-of-"+node)
	var asking sync.WaitGroup
	for _, p := range pages {
		asking.Go(func() { c.visit(a.t.Context(), node, p) })
	}
	thaw()
	asking.Wait()
}

// restartHosts restarts the services of one host after the other, as soon as the last is ready.
func (a *application) restartHosts() {
	roles := a.layout.awaitRoles(a.t)
	a.endure("a rolling restart", []string{disconnected}, func() {
		for _, node := range slices.Concat(roles["slave"], roles["master"]) {
			for _, name := range slices.Backward(hostWith(node)) {
				a.layout.stop(name)
			}
			a.commit(change{sql: a.trade()}, worldPages)
			for _, name := range hostWith(node) {
				a.layout.start(name)
			}
			a.layout.awaitReady(node, "/readyz")
		}
	})
}

// loseFeeders kills both feeders, so that the cluster misses the close and a reverse split.
func (a *application) loseFeeders() {
	a.endure("the loss of both feeders", []string{protocol.NoticeFeedStopped}, func() {
		restart := fault{kind: "kill", of: "feeders"}.inject(a.layout, map[string][]string{"feeders": feeders})
		defer restart()
		outdated := time.After(longFault) // so that a warning which ends too early breaks the promise
		a.loadBars()
		a.commit(change{sql: "INSERT INTO stock_split VALUES (1, '2023-11-24', 0.2)"}, "new-stock new-chart new-statements")
		a.await("every page reports the dead feeders", promise, func(_ string, s sight) bool { return s.told == protocol.NoticeFeedStopped })
		<-outdated
	})
}

// loseLoader stops the quotes of New York. The feeds are healthy and the pages equal SQL, so only a
// calendar can tell. The replayed nights would trip every too, so only the last day has it.
func (a *application) loseLoader() {
	const every = 10 * time.Second
	a.layout.applyCalendars(every)
	time.Sleep(every + 3*time.Second) // a working loader must raise no alarm
	a.endure("a dead loader", []string{protocol.NoticeDataLate}, func() {
		a.source.setLoader(a.tradeAbroad())
		a.await("the pages with prices report the dead loader", every+promise, func(page string, s sight) bool {
			return (s.told == protocol.NoticeDataLate) != strings.HasSuffix(page, "statements")
		})
		a.source.setLoader(a.trade())
		a.commit(change{sql: a.trade()}, "stock")
	})
}
