package compare

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Conditions of the screens of manySubjects.
const (
	plainScreen    = "close > open and volume > %d"
	universeScreen = "pct(close / open) > 0.5 and volume > %d"
)

// manySubjects returns shards or a standalone node with a table of 60,000 subjects. Each is started
// on first use.
func manySubjects(split bool) func(context.Context, *trial, *[]func() error) (*cluster, error) {
	return func(ctx context.Context, t *trial, _ *[]func() error) (*cluster, error) {
		start, shared := startAlone, &t.manyOnOne
		if split {
			start, shared = startShards, &t.manyOnShards
		}
		if *shared != nil {
			return *shared, nil
		}
		c, err := start(ctx, t, &t.closers)
		if err == nil {
			_, err = t.loadPrices(ctx, c, generator.DailyOptions{Subjects: t.scaled(60_000), Days: 2, Seed: 1})
		}
		if err == nil {
			*shared = c
		}
		return c, err
	}
}

// againstOneNode returns the sides of a screen whose condition takes a number. That differs between
// requests, so that no response is cached.
func againstOneNode(where string, goroutines int) []side {
	measure := func(ctx context.Context, t *trial, c *cluster) (meter, error) {
		var volume atomic.Int64
		volume.Store(100_000 + 10_000*int64(goroutines)) // the benchmarks share their nodes
		return t.screensMeter(ctx, c, goroutines, func() *protocol.Screen {
			return &protocol.Screen{Table: dailyTable, Where: fmt.Sprintf(where, volume.Add(1)), Limit: screenPage,
				Sort: []protocol.ScreenKey{{Of: "close / open"}}, Columns: []protocol.ScreenColumn{{Of: "close"}}}
		})
	}
	return []side{onNodes{subject, manySubjects(true), measure}, onNodes{"one node", manySubjects(false), measure}}
}

// uncachedWindows measures a screen by a window with a new constant inside it, so that each request
// computes it for all subjects. New dates would not do: the columns of all 300 fit in the cache.
func uncachedWindows(ctx context.Context, t *trial, c *cluster) (meter, error) {
	if _, err := t.loadPrices(ctx, c, generator.DailyOptions{Subjects: t.scaled(dailySubjects), Days: 300, Seed: 1}); err != nil {
		return nil, err
	}
	var sent atomic.Int64
	next := func() *protocol.Screen {
		return &protocol.Screen{Table: dailyTable, Where: "trend > 1", Sort: []protocol.ScreenKey{{Of: "trend"}}, Limit: screenPage,
			Columns: []protocol.ScreenColumn{{As: "trend", Of: fmt.Sprintf("adj_close / mean(adj_close * 1.%09d, 200d)", sent.Add(1))}}}
	}
	cachedBytes := func() (sum float64, err error) {
		sizes, err := c.stats(ctx, columnsMetric)
		for _, bytes := range sizes {
			sum += bytes
		}
		return sum, err
	}
	if err := expectMisses(ctx, cachedBytes, c.screener(next)); err != nil {
		return nil, err
	}
	return t.screensMeter(ctx, c, screeners, next)
}

// screensMeter checks that the next screen has the same result as on the other side, and returns
// the meter of those that follow.
func (t *trial) screensMeter(ctx context.Context, c *cluster, goroutines int, next func() *protocol.Screen) (meter, error) {
	var first protocol.ScreenResult
	if err := c.first.sdk.Screen(ctx, next(), &first); err != nil {
		return nil, err
	}
	if err := t.agree(0, screenCells(&first)); err != nil {
		return nil, err
	}
	return t.callersMeter(ctx, goroutines, t.o.Time, c.pids, func() caller { return c.screener(next) })
}

// screener returns a caller that sends the screens of next.
func (c *cluster) screener(next func() *protocol.Screen) caller {
	var r protocol.ScreenResult
	return func(ctx context.Context) error { return c.first.sdk.Screen(ctx, next(), &r) }
}
