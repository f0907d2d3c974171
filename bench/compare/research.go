package compare

import (
	"context"
	_ "embed" // the tasks
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

//go:embed research.py
var researchTasks string

// researchGroup selects researchSuite in Options.Only.
const researchGroup = "research"

// researchSuite is what `make bench-research` runs.
var researchSuite = []*benchmark{
	researchTask{"panel", windowFactors}.guardedBenchmark("all subjects and days, 20 window factors", 1),
	researchTask{"ranks", rankFactors}.guardedBenchmark("10 factors with ranks inside windows", 1.3),
	researchTask{"join", []string{"price = close", quarterFactor, stretchFactor, riskFactor}}.benchmark("an as-of join of 20,000 rows", 8, 1),
	researchTask{"backtest", []string{volatility}}.benchmark("a daily backtest of a 250-day volatility", 1, 0.5),
	panelTimeBenchmark, panelMemoryBenchmark, putBenchmark,
}

// research.py has each factor for polars, under the same name.
const (
	dailyReturn   = "(adj_close / ago(adj_close, 1d) - 1)"
	quarterFactor = "quarter = adj_close / ago(adj_close, 60d) - 1"
	stretchFactor = "stretch = adj_close / mean(adj_close, 10d)"
	riskFactor    = "risk = stdev(" + dailyReturn + ", 20d)"
	volatility    = "stdev(" + dailyReturn + ", 250d)"
)

var windowFactors = []string{
	quarterFactor, stretchFactor, riskFactor,
	"volatility = " + volatility,
	"week = adj_close / ago(adj_close, 5d) - 1",
	"momentum = ago(adj_close, 20d) / ago(adj_close, 120d) - 1",
	"gap = open / ago(close, 1d) - 1",
	"trend = mean(adj_close, 50d) / mean(adj_close, 200d)",
	"steadiness = mean(" + dailyReturn + ", 60d) / stdev(" + dailyReturn + ", 60d)",
	"below_high = close / max(high, 250d)",
	"above_low = close / min(low, 60d)",
	"channel = (max(high, 20d) - min(low, 20d)) / close",
	"best_day = max(" + dailyReturn + ", 20d)",
	"up_days = count(" + dailyReturn + " > 0, 20d)",
	"travel = sum(abs(" + dailyReturn + "), 10d)",
	"day_range = mean((high - low) / close, 14d)",
	"traded = mean(close * volume, 20d)",
	"usual_volume = median(volume, 20d)",
	"pressure = corr(close, volume, 60d)",
	"range_risk = cov(close / open, high / low, 30d)",
}

var rankFactors = []string{
	"crowding = corr(pct(high / low), pct(volume), 10d)",
	"agreement = cov(pct(close / open), pct(volume), 20d)",
	"standing = mean(pct(" + dailyReturn + "), 20d)",
	"restlessness = stdev(pct(" + dailyReturn + "), 60d)",
	"climb = pct(open) - ago(pct(open), 20d)",
	"attention = pct(volume) - mean(pct(volume), 60d)",
	"calmest = min(pct(high / low), 10d)",
	"top_days = count(pct(close / open) > 0.8, 20d)",
	"lead = sum(" + dailyReturn + " - mean(" + dailyReturn + "), 20d)",
	"peak = pct(max(pct(volume), 5d))",
}

// researchTask is a task of research.py on the real prices, with our columns or sort key.
type researchTask struct {
	name    string
	columns []string
}

func (r researchTask) benchmark(what string, floor, aim float64) *benchmark {
	return &benchmark{name: researchGroup + "-" + r.name, what: what, cached: nothingCached, alone: true,
		sides:  []side{sideFunc{subject, r.openOurs}, sideFunc{"polars", r.openPolars}},
		ratios: []ratio{{key: "polars", of: totalCPU, peers: []string{"polars"}, floor: floor, aim: aim}}}
}

// guardedBenchmark is for a task whose ratio to polars depends on the processor. Its floor is
// against baseRelease.
func (r researchTask) guardedBenchmark(what string, aim float64) *benchmark {
	b := r.benchmark(what, 0, aim)
	b.builds = noWorse(totalCPU)
	return b
}

// startResearch starts a Python with the tasks and the prices. It stops with the benchmark.
func (t *trial) startResearch(ctx context.Context) (*shell, error) {
	file, err := t.pricesFile()
	if err != nil {
		return nil, err
	}
	s, err := t.startClient(ctx, "numpy")
	if err != nil {
		return nil, err
	}
	_, err = s.ask(fmt.Sprintf("exec(%+q); peer = Polars(%+q)", researchTasks, file))
	return s, err
}

func (r researchTask) openOurs(ctx context.Context, t *trial) (meter, error) {
	s, err := t.startResearch(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := t.importPrices(ctx)
	if err != nil {
		return nil, err
	}
	meterOf := func(statement string) meter {
		return t.onNewNode(dir, func(ctx context.Context, n *node) (*sample, error) {
			if _, err := s.ask(fmt.Sprintf("ours = Ours(%q, %q, peer)", n.Addrs["native"], strings.Join(r.columns, ", "))); err != nil {
				return nil, err
			}
			return s.request(ctx, n, statement+"; ours.client.close()")
		})
	}
	_, err = meterOf(fmt.Sprintf("check(%q, ours, peer)", r.name))(ctx)
	return meterOf("ours." + r.name + "()"), err
}

func (r researchTask) openPolars(ctx context.Context, t *trial) (meter, error) {
	s, err := t.startResearch(ctx)
	if err != nil {
		return nil, err
	}
	call := s.caller("peer." + r.name + "().height")
	return func(ctx context.Context) (*sample, error) { return once(ctx, s.pid, call) }, call(ctx)
}

// caller returns a caller that executes a statement.
func (s *shell) caller(statement string) caller {
	return func(context.Context) error {
		_, err := s.ask(statement)
		return err
	}
}

// once measures a single call of the server with a process ID.
func once(ctx context.Context, pid int, call caller) (*sample, error) {
	before, _ := cpuOf([]int{pid}) // 0 where the system does not provide it
	began := time.Now()
	err := call(ctx)
	after, _ := cpuOf([]int{pid})
	return &sample{Outcome: &bench.Outcome{Requests: 1, Elapsed: time.Since(began), ServerCPU: after - before, Latency: bench.NewLatency()}}, err
}

// onNewNode returns a meter that starts a node over a data directory for each round, so that no
// cache has anything of an earlier request.
func (t *trial) onNewNode(dir string, measure func(context.Context, *node) (*sample, error)) meter {
	return func(ctx context.Context) (_ *sample, err error) {
		var ends []func() error
		defer func() { err = errors.Join(err, closeAll(&ends)) }()
		n, err := t.startNode(ctx, &ends, dir, "server.admin_port=0", "log.level=error")
		if err != nil {
			return nil, err
		}
		if err := n.awaitIdle(ctx); err != nil {
			return nil, err
		}
		return measure(ctx, n)
	}
}
