package compare

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Names of the figures of the example's trading day.
const (
	writesShareFigure  = "writes_percent_of_a_core"
	pagesShareFigure   = "pages_percent_of_a_core"
	pageEventsFigure   = "events_per_page_and_second"
	pagesPerCoreFigure = "pages_per_core"
	writeRateFigure    = "writes_per_second"
)

// pageCounts are the numbers of open pages of each kind.
type pageCounts struct{ screeners, movers, watchlists int }

func (p pageCounts) scaled(t *trial) pageCounts {
	scaled := func(n int) int { return min(n, t.scaled(n)) }
	return pageCounts{scaled(p.screeners), scaled(p.movers), scaled(p.watchlists)}
}

func (p pageCounts) makers() []requestMaker {
	return slices.Concat(
		slices.Repeat([]requestMaker{(*appMarket).screener}, p.screeners),
		slices.Repeat([]requestMaker{(*appMarket).movers}, p.movers),
		slices.Repeat([]requestMaker{(*appMarket).personalList}, p.watchlists))
}

// liveLoad measures the CPU time that open pages add to some writes a second.
type liveLoad struct {
	name     string
	pages    pageCounts
	writes   int
	perEvent bool // a request of the sample is an event, and not a second of one page
}

func (l liveLoad) label() string { return l.name }

func (l liveLoad) open(ctx context.Context, t *trial) (meter, error) {
	d, err := t.dayNode(ctx)
	if err != nil {
		return nil, err
	}
	cost, err := d.writeCost(ctx, t, l.writes)
	return func(ctx context.Context) (*sample, error) {
		return d.withPages(ctx, l.pages.scaled(t), func(ctx context.Context, open *openPages) (*sample, error) {
			s, err := d.besideWrites(ctx, l.writes, func(ctx context.Context) (*sample, error) {
				return d.medianSpan(ctx, t.spanOfWrites(l.writes), open.events.Load)
			})
			if err == nil {
				s.subtractWrites(cost)
				l.describe(s, len(open.pages))
			}
			return s, err
		})
	}, err
}

// describe adds the figures to a sample whose requests are events, and sets its unit.
func (l liveLoad) describe(s *sample, pages int) {
	cores := s.ServerCPU.Seconds() / s.Elapsed.Seconds()
	s.note(writeRateFigure, float64(l.writes))
	s.note(pageEventsFigure, s.QPS()/float64(pages))
	if cores > 0 {
		s.note(pagesShareFigure, 100*cores)
		s.note(pagesPerCoreFigure, float64(pages)/cores)
	}
	if s.Requests == 0 {
		s.Requests, s.fault = 1, "the pages had no events"
	}
	if !l.perEvent {
		s.Requests, s.Elapsed, s.ServerCPU = pages, time.Second, time.Duration(cores*float64(time.Second))
	}
}

// openPages are the live pages of some customers. Each has a token and a connection of its own.
type openPages struct {
	pages   []*livePage
	events  atomic.Int64 // after the first pages, without heartbeats
	readers sync.WaitGroup
}

// withPages returns the sample of measure, during which some pages are open. It then checks the
// pages, closes them, and waits until the node has released them.
func (d *dayNode) withPages(ctx context.Context, counts pageCounts, measure func(context.Context, *openPages) (*sample, error)) (*sample, error) {
	open := new(openPages)
	defer open.readers.Wait()
	watching, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var s *sample
	err := open.connect(watching, d, counts, stop)
	if err == nil {
		s, err = measure(watching, open)
	}
	if err == nil {
		err = open.check(watching, d)
	}
	if err := cmp.Or(context.Cause(watching), err); err != nil {
		return nil, err
	}
	stop(nil)
	if err := d.awaitUnwatched(ctx); err != nil {
		return nil, err
	}
	return s, d.settle(ctx)
}

// checkedPages is about how many pages of a round are decoded and checked.
const checkedPages = 12

// connect opens the pages, and waits until the node is idle. A stream that ends calls fail.
func (o *openPages) connect(ctx context.Context, d *dayNode, counts pageCounts, fail func(error)) error {
	rnd, makers := d.newRand(), counts.makers()
	customers := rnd.Perm(len(d.tokens))
	for i, next := range makers {
		p := &livePage{request: next(d.data, rnd).body, token: d.tokens[customers[i]], decoded: i%max(1, len(makers)/checkedPages) == 0}
		body, err := d.browser(p.token).open(ctx, "/api/v2/watch", `{"watches":[{"id":"page","screen":`+p.request+"}]}")
		if err != nil {
			return err
		}
		o.pages = append(o.pages, p)
		o.readers.Go(func() { fail(fmt.Errorf("a watch ended: %w", p.read(body, &o.events))) })
	}
	return d.settle(ctx)
}

// check waits until each decoded page equals the response to its request.
func (o *openPages) check(ctx context.Context, d *dayNode) error {
	for _, p := range o.pages {
		if !p.decoded {
			continue
		}
		web := d.web
		web.token = p.token
		want, err := requestPage(ctx, web, p.request)
		if err != nil {
			return err
		}
		if err := awaitState(ctx, "a live page equals its screen", func() (bool, error) { return p.equals(want), nil }); err != nil {
			return fmt.Errorf("%w: %w: %s", errMismatch, err, p.request)
		}
	}
	return nil
}
