package feeder

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var histories = flag.Int("histories", 0, "the number of random histories; 0 = 12 with -short, and otherwise 100")

const (
	historySteps    = 40
	pollInterval    = 2 * time.Second // also of heartbeats
	slowResponse    = 2 * time.Second
	compareInterval = 12 * time.Second // of feeds with a watermark, which shows no deletes
	// statusSlack is by how much a record may overstate Feed.CurrentAt: lag counts from when a poll
	// is due, a write may be late, and times are whole seconds.
	statusSlack  = pollInterval + writeDelay + 2*time.Second
	recoveryTime = 2 * time.Minute
)

// A feed that is ok, and that claims to be current as of the last change of its source, equals that
// source. Once the failures end, every feed gets there. The seed fixes changes and failures,
// but neither the order of goroutines nor the jitter of retries.
func TestRandomHistories(t *testing.T) {
	count := 100
	if testing.Short() {
		count = 12
	}
	for seed := range cmp.Or(*histories, count) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newHistory(t, seed).run() })
		})
	}
}

// history is a source, a cluster and two hosts for feeders, in simulated time.
type history struct {
	*market
	t   *testing.T
	log *slog.Logger

	wrapSource func(source.Source) source.Source // for the feeds of later starts; may be nil

	cluster *engineCluster
	feeds   []pipeline.Options
	empties bool // see skipsEmpty
	feeders [2]*process
	changed map[string]time.Time // from when a poll must find all changes, by feed
}

// process is a feeder, with its routes to the cluster and to the source.
type process struct {
	clusterLink
	route  atomic.Int32
	feeds  []*pipeline.Feed
	exited chan struct{}
}

func (p *process) respond(ctx context.Context) error {
	switch p.route.Load() {
	case routeRefused:
		return errors.New("connection refused")
	case routeSilent:
		return cmp.Or(pause.For(ctx, 10*time.Second), errors.New("timeout"))
	case routeSlow:
		return pause.For(ctx, slowResponse)
	}
	return pause.For(ctx, 20*time.Millisecond)
}

// skipsEmpty reports whether the source of a history has rows without a value.
func skipsEmpty(seed int) bool { return seed%12 >= 6 }

// feedsOf returns a single feed for every third seed, and otherwise the feeds of a configuration
// file, with the defaults of the product. Bars and ratios take turns at having a watermark.
func feedsOf(seed int) []pipeline.Options {
	reports := func(name string, marked bool) pipeline.Options {
		o := pipeline.Options{Name: name, LikelyTable: name}
		o.Words = map[string]string{"subject": "listing_id", "date": "day"}
		if skipsEmpty(seed) {
			o.Words["skip-empty"], o.Words["ignore"] = "true", "version"
		}
		if marked {
			o.Watermark, o.Overlap, o.Compare = "version", "4", compareInterval
		}
		return o
	}
	feeds := []pipeline.Options{{Name: listings}, reports(bars, seed%2 == 0), reports(ratios, seed%2 == 1)}
	for i := range feeds {
		feeds[i].WaitForRows = true
	}
	if seed%3 == 2 {
		return feeds[2:]
	}
	feeds[0].Definition = record.Definition{ID: "id", HideMissing: true, Words: map[string]string{"subject": "ticker"}}
	feeds[1].Quotes = quotes.Options{From: latest, Time: "quoted_at", Columns: "value"}
	feeds[1].References, feeds[2].References = listings, listings
	for i := range feeds {
		feeds[i].Source, feeds[i].MaxErrors = "market", -1
	}
	return feeds
}

// acceptsAnyLoss lets a feed remove any share of its table at once.
func acceptsAnyLoss(o *pipeline.Options) { o.WaitForRows, o.Yes = false, true }

// stillHistory returns a history without feeders.
func stillHistory(t *testing.T, seed int) *history {
	return &history{market: newMarket(rand.New(rand.NewPCG(uint64(seed), 0))), t: t, log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		cluster: openEngine(t), feeds: feedsOf(seed), empties: skipsEmpty(seed), changed: map[string]time.Time{}}
}

func newHistory(t *testing.T, seed int) *history {
	h := stillHistory(t, seed)
	for i, o := range h.feeds {
		acceptsAnyLoss(&h.feeds[i]) // The changes remove most rows for good.
		h.changed[o.Name] = time.Now()
	}
	for host := range h.feeders {
		h.start(host)
	}
	return h
}

// start runs a feeder on a host, unless one is running there.
func (h *history) start(host int) {
	ctx, stop := context.WithCancel(h.t.Context())
	p := &process{clusterLink: clusterLink{cluster: h.cluster, stop: stop}, exited: make(chan struct{})}
	if old := h.feeders[host]; old != nil {
		select {
		case <-old.exited:
			p.route.Store(old.route.Load())
		default:
			return
		}
	}
	log := h.log.With("host", host)
	for _, o := range h.feeds {
		o.Log = log.With("feed", o.Name)
		p.feeds = append(p.feeds, h.open(o, p))
	}
	h.feeders[host] = p
	go func() {
		defer close(p.exited)
		log.Info("exited", "error", Run(ctx, p.feeds, log))
	}()
	h.t.Cleanup(func() { <-p.exited })
}

func (h *history) open(o pipeline.Options, p *process) *pipeline.Feed {
	var err error
	o.Database, err = sqldb.Parse("postgres://app@db/market") // it only names the source
	must(h.t, err)
	o.Mapping, err = o.ReadMapping()
	must(h.t, err)
	o.Origin, o.From, o.Create = h.db.Connect(p.respond), o.Name, true
	if h.wrapSource != nil {
		o.Origin = h.wrapSource(o.Origin)
	}
	o.Poll, o.Heartbeat, o.Compare = cmp.Or(o.Poll, pollInterval), pollInterval, cmp.Or(o.Compare, time.Hour)
	o.Table = func(ctx context.Context) (protocol.Table, error) { return p.table(ctx, o.Name) }
	f, err := pipeline.New(o, record.Cluster{Client: p, Retry: func(_ context.Context, call func() error) error { return call() }})
	must(h.t, err)
	must(h.t, quotebook.Attach(f, 0))
	return f
}

func (h *history) run() {
	for range historySteps {
		for range h.random.IntN(5) {
			h.change()
		}
		h.disturb(h.random.IntN(len(h.feeders)))
		for range 1 << h.random.IntN(5) {
			h.tick()
		}
	}
	h.note(bars, h.correctBadRows(bars), 0)
	h.note(ratios, h.correctBadRows(ratios), 0)
	h.repair(1)
	for began := time.Now(); h.tick() < len(h.feeds); h.repair(0) {
		if time.Since(began) > recoveryTime {
			h.t.Fatalf("the feeds have not recovered: %+v", h.cluster.Feeds())
		}
	}
}

// note commits a change, which the polls of a feed may miss for some time.
func (h *history) note(feed, change string, unseen time.Duration) {
	h.commit()
	h.log.Info("CHANGE: "+change, "feed", feed)
	if at := time.Now().Add(unseen); at.After(h.changed[feed]) {
		h.changed[feed] = at
	}
}

func (h *history) change() {
	table := []string{bars, ratios}[h.random.IntN(2)]
	switch n := h.random.IntN(30); {
	case n < 4 && h.empties:
		h.note(table, h.put(table, h.anyKey(), ""), 0)
	case n < 10:
		h.note(table, h.put(table, h.anyKey(), h.next()), 0)
	case n < 13:
		var unseen time.Duration
		if slices.ContainsFunc(h.feeds, func(o pipeline.Options) bool { return o.Name == table && o.Watermark != "" }) {
			unseen = compareInterval + slowResponse
		}
		if table == bars { // only the next poll of quotes removes those that the bars have protected
			unseen += 4 * slowResponse
		}
		h.note(table, h.remove(table), unseen)
	case n < 14:
		h.note(table, h.put(table, h.anyKey(), badValue), 0)
	case n < 18:
		h.note(table, h.correctBadRows(table), 0)
	case n < 23:
		h.note(bars, h.quote(), 0)
	case n < 24:
		h.note(bars, h.remove(latest), 0)
	case n < 29:
		h.note(listings, h.list(h.anyKey().id), 0)
	default:
		h.note(listings, h.delist(), 0)
	}
}

func (h *history) disturb(host int) {
	p, log := h.feeders[host], h.log.With("host", host)
	switch n := h.random.IntN(16); {
	case n < 1:
		log.Info("FAULT: kill the feeder")
		p.kill()
	case n < 2:
		log.Info("FAULT: stop the feeder")
		p.stop()
	case n < 3:
		log.Info("FAULT: cut off the cluster")
		p.cut.Store(true)
	case n < 6:
		p.route.Store([]int32{routeRefused, routeSilent, routeSlow, routeSlow}[h.random.IntN(4)])
		log.Info("FAULT: disturb the source", "route", p.route.Load())
	case n < 10:
		p.fault.Store(h.random.Int32N(int32(writeFaults)))
		p.fuse.Store(1 + h.random.Int32N(4))
		log.Info("FAULT: fail a write", "fault", p.fault.Load(), "write", p.fuse.Load())
	default:
		log.Info("REPAIR")
		h.repair(host)
	}
}

func (h *history) repair(host int) {
	p := h.feeders[host]
	p.cut.Store(false)
	p.route.Store(routeUp)
	h.start(host)
}

// tick lets a second pass, compares the feeds that claim to be current, and counts them.
func (h *history) tick() (current int) {
	time.Sleep(time.Second)
	synctest.Wait()
	list := h.cluster.Feeds()
	for _, f := range list.Feeds {
		emptied := f.State(list.Now) == protocol.FeedDegraded && feedstate.EmptiedAt(&f) != 0 && len(h.rows[f.Name]) == 0
		if f.State(list.Now) != protocol.FeedOK && !emptied || time.Unix(f.CurrentAt(), 0).Before(h.changed[f.Name].Add(statusSlack)) {
			continue
		}
		stored := h.cluster.stored(f.Name)
		if want := h.want(f.Name, stored); !maps.Equal(stored, want) {
			h.t.Fatalf("the feed %s is ok, but differs from its source\nstored: %v\nsource: %v\nat %s: %+v", f.Name, stored, want, time.Now(), f)
		}
		current++
	}
	return current
}
