package compare

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// dayQuarters is the number of statements of a stock in the market of the trading day.
const dayQuarters = 24

// daySettings let a delayed request count as latency instead of being rejected.
var daySettings = []string{"limits.max_queue_age=0", "disk.scrub_every=0", "server.admin_port=0"}

// marketNames translates the names in the example's catalog into those of the generated market and
// of dayrequests.go.
var marketNames = map[string]string{
	"daily_bar": "px", "financial_statement": "finance", "fx_rate": "fx", "stock_split.ratio": "px.split",
	"net_income": "profit", "pe": "p_e",
	"XNYS": "New York", "XETR": "Frankfurt", "XSHG": "Shanghai",
}

// readExampleCatalog returns the catalog of examples/screener, for the generated market.
func readExampleCatalog(path string) ([]byte, error) {
	catalog, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for inExample, inMarket := range marketNames {
		word := regexp.MustCompile(`\b` + regexp.QuoteMeta(inExample) + `\b`)
		catalog = word.ReplaceAllLiteral(catalog, []byte(inMarket))
	}
	return catalog, nil
}

func (l *lab) daySpec() appSpec { return appSpec{subjects: l.o.Subjects, day: true} }

// writeDayMarket writes the market of examples/screener, whose screens select stocks by their
// status. A stock gets quotes if it is listed and has traded in the last ten days.
func (l *lab) writeDayMarket(o generator.RealisticOptions) (*appMarket, error) {
	catalog, err := readExampleCatalog(l.o.Example)
	if err != nil {
		return nil, fmt.Errorf("-example: %w", err)
	}
	a := &appMarket{dir: l.newDir("realistic"), subjectFiles: []string{"companies.csv", "status.csv"}, tables: []string{"finance", "fx", "px"}}
	o.Quarters = dayQuarters
	if a.Realistic, err = generator.NewRealistic(o); err != nil {
		return nil, err
	}
	if err := a.WriteFiles(a.dir, "catalog.yaml", "companies.csv", "finance.csv", "fx.csv", "px.csv"); err != nil {
		return nil, err
	}
	statuses := bytes.NewBufferString("subject,status\n")
	recent := protocol.DayStart(o.To.Seconds) - 10*protocol.SecondsPerDay
	for c := range a.Companies() {
		status := "listed"
		if last := c.Bars[len(c.Bars)-1]; c.Delisted.Given {
			status = "delisted"
		} else if last.Day > recent {
			a.live = append(a.live, liveStock{c.Key, last})
		}
		fmt.Fprintf(statuses, "%s,%s\n", c.Key, status)
	}
	return a, errors.Join(os.WriteFile(a.file("status.csv"), statuses.Bytes(), 0o600), a.writeCatalog(catalog))
}

// dayNode is the node of the trading day, which requires tokens.
type dayNode struct {
	*appNode
	tokens       []string          // The customers authenticate with these tokens.
	authSettings []string          // These let a gateway accept the same tokens.
	seeds        *rand.Rand        // gives both builds the same pages and writes
	writeCosts   map[int]writeCost // by the writes per second
}

// dayNode returns the node of the trading day, which is started and warmed up on first use.
func (l *lab) dayNode(ctx context.Context) (_ *dayNode, err error) {
	if d := l.app.day; d != nil {
		l.renewClient(d.appNode)
		return d, nil
	}
	l.app.day, err = l.startWarmDay(ctx, daySettings)
	return l.app.day, err
}

// restartedDay returns the node of the trading day, with quotes and generators that depend only on
// the running benchmark. Earlier benchmarks may have given each build other writes.
func (t *trial) restartedDay(ctx context.Context) (*dayNode, error) {
	d, err := t.dayNode(ctx)
	if err != nil {
		return nil, err
	}
	d.seeds = seededRand(int64(crc32.ChecksumIEEE([]byte(t.name))))
	if err := d.writeQuotes(ctx, d.newRand(), allStocks); err != nil {
		return nil, err
	}
	return d, d.settle(ctx)
}

// startWarmDay starts and warms up a node with customers, which runs until the end of the run.
func (l *lab) startWarmDay(ctx context.Context, set []string) (*dayNode, error) {
	d, err := l.startDay(ctx, &l.closers, set)
	if err != nil {
		return nil, err
	}
	return d, d.warm(ctx, l.o.Scale)
}

// startDay starts a node with customers. The other arguments are those of startNode.
func (l *lab) startDay(ctx context.Context, ends *[]func() error, set []string) (*dayNode, error) {
	token, secret, settings, err := l.newCredentials()
	if err != nil {
		return nil, err
	}
	n, err := l.startApp(ctx, ends, l.daySpec(), token, slices.Concat(settings, set)...)
	if err != nil {
		return nil, err
	}
	l.logf("profiles of %s: http://%s/debug/pprof/", l.o.Program, n.Addrs["admin"])
	d := &dayNode{appNode: n, authSettings: settings, seeds: seededRand(1), writeCosts: map[int]writeCost{0: {}}}
	for i := range endUsers {
		claims := jwt.MapClaims{"sub": fmt.Sprint("u", i), "aud": "kamaitachi", "exp": jwt.NewNumericDate(time.Now().Add(2 * time.Hour)),
			"screens": []string{"screener", "movers", "stock"}, "history": []string{"chart"}}
		signed, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(secret)
		if err != nil {
			return nil, err
		}
		d.tokens = append(d.tokens, signed)
	}
	return d, nil
}

// publicDayNode returns a node with the same market that needs no tokens and gets no writes. It is
// started on first use.
func (l *lab) publicDayNode(ctx context.Context) (_ *appNode, err error) {
	if n := l.app.publicDay; n != nil {
		l.renewClient(n)
		return n, nil
	}
	l.app.publicDay, err = l.startApp(ctx, &l.closers, l.daySpec(), "", daySettings...)
	return l.app.publicDay, err
}

// warm brings the node into the state of a day that is under way: all prices have been replaced,
// each customer has an account, and most combinations of filters have been seen.
func (d *dayNode) warm(ctx context.Context, scale float64) error {
	const ticks, requestsPerTick, screens = 3, 200, 1_500
	rnd := d.newRand()
	scaled := func(n int) int { return max(1, int(float64(n)*scale)) }
	for range ticks {
		if err := d.writeQuotes(ctx, rnd, allStocks); err != nil {
			return err
		}
		if err := repeat(ctx, scaled(requestsPerTick), d.customers(rnd, (*appMarket).mixedRequest)); err != nil {
			return err
		}
	}
	for _, token := range d.tokens[:scaled(len(d.tokens))] {
		if err := d.browser(token).send(ctx, screenRoute, d.data.movers(rnd).body); err != nil {
			return err
		}
	}
	if err := repeat(ctx, scaled(screens), d.customers(rnd, (*appMarket).screener)); err != nil {
		return err
	}
	return d.awaitIdle(ctx)
}

// newRand returns the next of a sequence of generators that is the same for each build.
func (d *dayNode) newRand() *rand.Rand { return seededRand(d.seeds.Int64()) }

// browser returns the client of a customer.
func (d *dayNode) browser(token string) webClient {
	web := d.web
	web.token, web.gzip = token, true
	return web
}

// customers returns a caller that sends each request as a random customer.
func (d *dayNode) customers(rnd *rand.Rand, next requestMaker) caller {
	return func(ctx context.Context) error {
		r := next(d.data, rnd)
		return d.browser(d.tokens[rnd.IntN(len(d.tokens))]).send(ctx, r.route, r.body)
	}
}

// writeQuotes replaces the last bars of some random stocks.
func (d *dayNode) writeQuotes(ctx context.Context, rnd *rand.Rand, stocks int) error {
	return d.web.send(ctx, rowsRoute, d.data.quotes(rnd, stocks))
}
