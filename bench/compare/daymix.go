package compare

import (
	"context"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// pacedMix sends the mix at 200 requests a second, beside the usual writes and some open pages.
type pacedMix struct {
	name  string
	pages pageCounts
}

func (p pacedMix) label() string { return p.name }

func (p pacedMix) open(ctx context.Context, t *trial) (meter, error) {
	d, err := t.dayNode(ctx)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		return d.withPages(ctx, p.pages.scaled(t), func(ctx context.Context, open *openPages) (*sample, error) {
			began := time.Now()
			s, err := d.besideWrites(ctx, usualWrites, func(ctx context.Context) (*sample, error) {
				return d.sendAtFixedRate(ctx, max(4*t.o.Time, minSpan))
			})
			if err == nil && len(open.pages) > 0 {
				s.note(pageEventsFigure, float64(open.events.Load())/float64(len(open.pages))/time.Since(began).Seconds())
			}
			return s, err
		})
	}, nil
}

// sendAtFixedRate measures the mix for some time. The sample has all CPU time of the node.
func (d *dayNode) sendAtFixedRate(ctx context.Context, length time.Duration) (*sample, error) {
	var mu sync.Mutex
	latency := bench.NewLatency()
	s, err := once(ctx, d.PID(), func(ctx context.Context) error {
		customers := func() caller { return d.customers(newRand(), (*appMarket).mixedRequest) }
		return timetable{perSecond: 200, goroutines: screeners, length: length}.run(ctx, ctx, customers, func(took time.Duration) {
			mu.Lock()
			defer mu.Unlock()
			_ = latency.RecordValue(max(1, took.Microseconds())) // a round is shorter than the histogram's range
		})
	})
	s.Requests, s.Latency = int(latency.TotalCount()), latency
	return s, err
}

// openDayMemory measures the node after the earlier benchmarks of the day. So that it also means
// something alone, each round adds the same requests, writes and pages for both builds.
func openDayMemory(ctx context.Context, t *trial) (meter, error) {
	const writes, requestsPerWrite = 20, 40
	d, err := t.restartedDay(ctx)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		return d.withPages(ctx, usualPages.scaled(t), func(ctx context.Context, _ *openPages) (*sample, error) {
			rnd := d.newRand()
			for range t.scaled(writes) {
				if err := d.writeQuotes(ctx, rnd, quotesPerWrite); err != nil {
					return nil, err
				}
				if err := repeat(ctx, requestsPerWrite, d.customers(rnd, (*appMarket).mixedRequest)); err != nil {
					return nil, err
				}
			}
			s := &sample{Outcome: &bench.Outcome{Requests: 1, Latency: bench.NewLatency()}}
			return s, d.web.readMetrics(ctx, map[string]*float64{rssMetric: &s.size})
		})
	}, nil
}
