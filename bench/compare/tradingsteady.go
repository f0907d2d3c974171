package compare

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

var (
	liveHeap = metric{name: "live heap", take: func(s *sample) float64 { return s.figures[heapFigure][0] }}
	resident = metric{name: "RSS", take: func(s *sample) float64 { return s.figures[rssFigure][0] }}
)

// steadyReadings is the number of times that memory is read, a multiple of 4.
const steadyReadings = 20

// openSteady keeps the watches open under ticks for Options.Time. Its sample has the memory of the
// last quarter of that time. The first quarter is left for caches and buffers to fill.
func (w watchLoad) openSteady(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	part := schedule(t.o.Time / steadyReadings)
	bare, err := part.run(ctx, n.PID(), n.tick, nil)
	if err != nil {
		return nil, err
	}
	admin, web := t.web(n.Addrs["admin"]), t.web(n.Addrs["http"])
	heapBefore, rssBefore, err := nodeMemory(ctx, admin, web)
	return w.meter(t, n.Process, func(ctx context.Context, c *crowd) (*sample, error) {
		all := &sample{Outcome: &bench.Outcome{Latency: bench.NewLatency()}}
		for range steadyReadings {
			s, err := c.ticks(ctx, part)
			if err != nil {
				return nil, err
			}
			heap, rss, err := nodeMemory(ctx, admin, web)
			if err != nil {
				return nil, err
			}
			all.Requests, all.Elapsed, all.ReplySize = all.Requests+s.Requests, all.Elapsed+s.Elapsed, s.ReplySize
			all.ServerCPU, all.ClientCPU, all.fault = all.ServerCPU+s.ServerCPU, all.ClientCPU+s.ClientCPU, cmp.Or(all.fault, s.fault)
			all.note(heapFigure+seriesSuffix, heap)
			all.note(rssFigure+seriesSuffix, rss)
			all.note(deliveredFigure, s.figures[deliveredFigure][0])
			t.logf("after %s: live heap %.0f MB, RSS %.0f MB, %.0f events/s", all.Elapsed.Round(time.Second), heap/1e6, rss/1e6, s.QPS())
		}
		t.earlier = splitQuarters(all)
		all.note(heapFigure+perWatch, (liveHeap.take(all)-heapBefore)/float64(len(c.followers)))
		all.note(rssFigure+perWatch, (resident.take(all)-rssBefore)/float64(len(c.followers)))
		if all.subtract(steadyReadings * bare.ServerCPU); all.ServerCPU > 0 {
			all.note(perCoreFigure, 1e6/all.CPUMicros())
		}
		return all, nil
	}), err
}

// splitQuarters notes in all the median memory of its last quarter, and returns that of the second.
func splitQuarters(all *sample) *sample {
	const quarter = steadyReadings / 4
	second := &sample{Outcome: &bench.Outcome{Requests: quarter, Latency: bench.NewLatency()}}
	for _, name := range []string{heapFigure, rssFigure} {
		series := all.figures[name+seriesSuffix]
		second.note(name, bench.SpreadOf(series[quarter:2*quarter]).Median)
		all.note(name, bench.SpreadOf(series[3*quarter:]).Median)
	}
	return second
}

// openEarlier reports what the subject measured earlier in the same round.
func openEarlier(_ context.Context, t *trial) (meter, error) {
	return func(context.Context) (*sample, error) { return t.earlier, nil }, nil
}

// nodeMemory returns the heap of a node after a garbage collection, and its resident set, in bytes.
func nodeMemory(ctx context.Context, admin, web webClient) (heap, rss float64, err error) {
	if err := admin.copy(ctx, io.Discard, "/debug/pprof/heap?gc=1", ""); err != nil {
		return 0, 0, err
	}
	err = web.readMetrics(ctx, map[string]*float64{"go_memstats_heap_alloc_bytes": &heap, rssMetric: &rss})
	return heap, rss, err
}

const rssMetric = "process_resident_memory_bytes"

// readMetrics stores the values of some Prometheus metrics, by their names.
func (w webClient) readMetrics(ctx context.Context, values map[string]*float64) error {
	var metrics strings.Builder
	if err := w.copy(ctx, &metrics, "/metrics", ""); err != nil {
		return err
	}
	for name, value := range values {
		_, rest, _ := strings.Cut(metrics.String(), "\n"+name+" ")
		if _, err := fmt.Sscan(rest, value); err != nil {
			return fmt.Errorf("read the metric %s: %w", name, err)
		}
	}
	return nil
}
