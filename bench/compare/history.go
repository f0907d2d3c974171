package compare

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// historyBenchmarks measure the memory of a history, and the cost of one that does not fit.
var historyBenchmarks = []*benchmark{
	{
		name: "history-size", what: "memory of the history of real daily prices", alone: true,
		cached: nothingCached,
		sides:  []side{sideFunc{subject, pricesInNode}, sideFunc{"polars", pricesInPolars}},
		ratios: []ratio{{key: "polars", of: size, peers: []string{"polars"}, floor: 0.75, aim: 0.35}},
	},
	{
		name: "screen-beyond-memory", what: "first screen at a past date, with memory for a third of 2,000 subjects x 2,500 days", alone: true,
		cached: "no columns; the disk is in the page cache",
		sides:  []side{sideFunc{subject, limitedScreens}, sideFunc{"no limit", unlimitedScreens}},
		ratios: []ratio{{key: "unlimited", of: serverCPU, peers: []string{"no limit"}, floor: 30, aim: 10}},
	},
}

// pricesFile returns the path of the real prices.
func (l *lab) pricesFile() (string, error) {
	path := filepath.Join(l.o.Prices, "us_prices.csv.gz")
	if _, err := os.Stat(path); err != nil {
		return "", absent("us_prices.csv.gz is not in the directory of -prices")
	}
	return path, nil
}

func sizeSample(bytes float64) *sample {
	return &sample{Outcome: &bench.Outcome{Requests: 1, Latency: bench.NewLatency()}, size: bytes}
}

// importPrices returns a data directory with the real prices, for one reading node at a time.
func (l *lab) importPrices(ctx context.Context) (string, error) {
	file, err := l.pricesFile()
	if err != nil || l.prices != "" {
		return l.prices, err
	}
	dir := l.newDir("prices")
	if _, err = l.command(ctx, nil, append(importDaily("-db", dir, file), "-subject", "symbol", "-date", "date")...); err == nil {
		l.prices = dir
	}
	return l.prices, err
}

// pricesInNode measures history_bytes of a node that has loaded the prices.
func pricesInNode(ctx context.Context, t *trial) (meter, error) {
	dir, err := t.importPrices(ctx)
	if err != nil {
		return nil, err
	}
	if t.node, err = t.startNode(ctx, &t.ends, dir); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		bytes, err := t.node.stat(ctx, "history_bytes")
		return sizeSample(bytes), err
	}, nil
}

// pricesInPolars measures the size of a frame with the same rows.
func pricesInPolars(ctx context.Context, t *trial) (meter, error) {
	file, err := t.pricesFile()
	if err != nil {
		return nil, err
	}
	s, err := t.startPython(ctx, "polars")
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, s.stop)
	if _, err := s.ask("prices = pl.read_csv(" + strconv.Quote(file) + ", try_parse_dates=True, infer_schema_length=None)"); err != nil {
		return nil, err
	}
	rows, err := s.askNumber("prices.height")
	if err != nil {
		return nil, err
	}
	return func(context.Context) (*sample, error) {
		bytes, err := s.askNumber("prices.estimated_size()")
		return sizeSample(bytes), err
	}, t.node.expectReports(ctx, int(rows))
}

// askNumber executes a statement whose result is one number.
func (s *shell) askNumber(statement string) (float64, error) {
	rows, err := s.ask(statement)
	if err != nil {
		return 0, err
	}
	if len(rows) != 1 {
		return 0, fmt.Errorf("%s returned %d rows, want 1", statement, len(rows))
	}
	return strconv.ParseFloat(rows[0], 64)
}

func limitedScreens(ctx context.Context, t *trial) (meter, error) {
	whole, err := t.dailyNode(ctx, dailyDays)
	if err != nil {
		return nil, err
	}
	bytes, err := whole.stat(ctx, "history_bytes")
	if err != nil {
		return nil, err
	}
	n, err := t.startDaily(ctx, &t.ends, dailyDays, fmt.Sprintf("memory.history=%.0f", bytes/3))
	if err != nil {
		return nil, err
	}
	return t.firstScreens(ctx, n)
}

func unlimitedScreens(ctx context.Context, t *trial) (meter, error) {
	n, err := t.dailyNode(ctx, dailyDays)
	if err != nil {
		return nil, err
	}
	return t.firstScreens(ctx, n)
}

// pastScreens is the number of screens in a round.
const pastScreens = 3

// firstScreens measures screens at dates that the node has not been asked about. They are spread
// over the older two thirds of the history, which exceed the limit, and each round spans all of it.
func (t *trial) firstScreens(ctx context.Context, n *node) (meter, error) {
	q := protocol.Screen{Table: dailyTable, Where: "close > open and volume > 100000", Sort: []protocol.ScreenKey{{Of: "close / open"}},
		Columns: []protocol.ScreenColumn{{Of: "close"}}, Limit: 50}
	var r protocol.ScreenResult
	dates, _ := dailyDates(dailyDays)
	round := 0
	return func(ctx context.Context) (*sample, error) {
		o := &bench.Outcome{Requests: pastScreens, Latency: bench.NewLatency()}
		for i := range pastScreens {
			q.At = protocol.At(dates[(i*t.o.Rounds+round+1)*(dailyDays*2/3)/(pastScreens*t.o.Rounds)])
			before, _ := cpuOf([]int{n.PID()}) // 0 where the system does not provide it
			began := time.Now()
			if err := n.sdk.Screen(ctx, &q, &r); err != nil {
				return nil, err
			}
			after, _ := cpuOf([]int{n.PID()})
			o.Elapsed, o.ServerCPU = o.Elapsed+time.Since(began), o.ServerCPU+after-before
			if err := t.agree(q.At.Seconds, screenCells(&r)); err != nil {
				return nil, err
			}
		}
		round++
		return &sample{Outcome: o}, nil
	}, n.sdk.Screen(ctx, &q, &r) // compiles the screen, and reads only the newest reports
}
