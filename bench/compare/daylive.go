package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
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

// liveLoad measures the CPU time that open pages add to some writes a second. A request of its
// sample is a second of one page.
type liveLoad struct {
	name   string
	pages  pageCounts
	writes int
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
	s.Requests, s.Elapsed, s.ServerCPU = pages, time.Second, time.Duration(cores*float64(time.Second))
}

// openLiveEvents measures the CPU time that the usual pages add to the usual writes, per event. The
// pages stay open during the benchmark, and a step is a few writes at their usual intervals.
func openLiveEvents(ctx context.Context, t *trial) (meter, error) {
	const writesInStep, bareSteps = 3, 5
	d, err := t.restartedDay(ctx)
	if err != nil {
		return nil, err
	}
	rnd := d.newRand()
	writes := func(ctx context.Context) error {
		return repeat(ctx, writesInStep, func(ctx context.Context) error {
			next := time.Now().Add(time.Second / usualWrites)
			return cmp.Or(d.writeQuotes(ctx, rnd, quotesPerWrite), pause.For(ctx, time.Until(next)))
		})
	}
	bare := make([]time.Duration, t.scaled(bareSteps))
	for i := range bare {
		s, err := once(ctx, d.PID(), writes)
		if err != nil {
			return nil, err
		}
		bare[i] = s.ServerCPU
	}
	slices.Sort(bare)

	open, err := d.openPages(ctx, usualPages.scaled(t))
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, func() error { return open.close(ctx) })
	steps := 0
	step := func(context.Context) (*sample, error) {
		before := open.events.Load()
		s, err := once(open.watching, d.PID(), writes)
		if err != nil {
			return nil, cmp.Or(context.Cause(open.watching), err)
		}
		s.subtract(bare[len(bare)/2])
		if s.Requests = int(open.events.Load() - before); s.Requests == 0 {
			s.Requests, s.fault = 1, "the pages had no events"
		}
		steps++
		return s, open.checkStep(t.slices, steps)
	}
	_, err = step(ctx)
	return t.inSteps(step), err
}

// openPages are the live pages of some customers. Each has a token and a connection of its own.
type openPages struct {
	node    *dayNode
	pages   []*livePage
	events  atomic.Int64 // after the first pages, without heartbeats
	readers sync.WaitGroup
	// watching ends when a stream fails, with that failure as its cause.
	watching context.Context
	stop     context.CancelCauseFunc
}

// openPages opens pages, and waits until the node is idle. The caller must close them.
func (d *dayNode) openPages(ctx context.Context, counts pageCounts) (*openPages, error) {
	open := &openPages{node: d}
	open.watching, open.stop = context.WithCancelCause(ctx)
	if err := open.connect(counts); err != nil {
		err = cmp.Or(context.Cause(open.watching), err)
		return nil, errors.Join(err, open.close(ctx))
	}
	return open, nil
}

// close closes the pages, and waits until the node has released them.
func (o *openPages) close(ctx context.Context) error {
	o.stop(nil)
	o.readers.Wait()
	return caller(o.node.awaitUnwatched).then(o.node.settle)(ctx)
}

// withPages returns the sample of measure, during which some pages are open. It then checks them.
func (d *dayNode) withPages(ctx context.Context, counts pageCounts, measure func(context.Context, *openPages) (*sample, error)) (*sample, error) {
	open, err := d.openPages(ctx, counts)
	if err != nil {
		return nil, err
	}
	s, err := measure(open.watching, open)
	if err == nil {
		_, err = open.check()
	}
	err = cmp.Or(context.Cause(open.watching), err)
	return s, errors.Join(err, open.close(ctx))
}

// checkedPages is about how many pages of a round are decoded and checked.
const checkedPages = 12

func (o *openPages) connect(counts pageCounts) error {
	ctx, d := o.watching, o.node
	rnd, makers := d.newRand(), counts.makers()
	customers := rnd.Perm(len(d.tokens))
	for i, next := range makers {
		p := &livePage{request: next(d.data, rnd).body, token: d.tokens[customers[i]], decoded: i%max(1, len(makers)/checkedPages) == 0}
		body, err := d.browser(p.token).open(ctx, "/api/v2/watch", `{"watches":[{"id":"page","screen":`+p.request+"}]}")
		if err != nil {
			return err
		}
		o.pages = append(o.pages, p)
		o.readers.Go(func() { o.stop(fmt.Errorf("a watch ended: %w", p.read(body, &o.events))) })
	}
	return d.settle(ctx)
}

// checkStep checks the pages after some steps of a benchmark, and compares them with those of the
// other build, if there is one. The check fills caches, so most steps must not follow one.
func (o *openPages) checkStep(builds *slicing, step int) error {
	const every = 10
	if step%every != 1 {
		return nil
	}
	pages, err := o.check()
	if err != nil || builds == nil {
		return err
	}
	return builds.agree(step, pages)
}

// check waits until each decoded page equals the response to its request, and returns these pages.
func (o *openPages) check() (pages []string, err error) {
	for _, p := range o.pages {
		if !p.decoded {
			continue
		}
		web := o.node.web
		web.token = p.token
		want, err := requestPage(o.watching, web, p.request)
		if err != nil {
			return nil, err
		}
		if err := awaitState(o.watching, "a live page equals its screen", func() (bool, error) { return p.equals(want), nil }); err != nil {
			return nil, fmt.Errorf("%w: %w: %s", errMismatch, err, p.request)
		}
		pages = append(pages, fmt.Sprint(want))
	}
	return pages, nil
}
