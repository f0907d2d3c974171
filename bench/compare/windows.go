package compare

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// windowBenchmarks screen daily prices by two windows: the subjects that trade on a day, and whose
// 50-day mean has just crossed a multiple of the 200-day mean or whose 252-day volatility is low,
// by descending volatility. Peers compute the windows for each request.
var windowBenchmarks = []*benchmark{
	windowBenchmark("windows-past", "50/200-day average cross and 252-day volatility, a new date each time", false, 0, 1.7),
	windowBenchmark("windows-newest", "the same at the newest date, new constants each time", true, 50, 500),
}

func windowBenchmark(name, what string, newest bool, floor, aim float64) *benchmark {
	b := &benchmark{name: name, what: what, sides: []side{
		sideFunc{subject, func(ctx context.Context, t *trial) (meter, error) { return openWindows(ctx, t, newest) }},
	}}
	b.cached = "ours: nothing; peer: row numbers"
	if newest {
		b.cached = "ours: the windows' results; peer: row numbers"
		b.builds = inSlices(ratio{of: serverCPU})
	} else { // the ratio to polars depends on the processor
		b.builds = cpuInSlices
	}
	best := ratio{key: "best", of: serverCPU, inverse: true, floor: floor, aim: aim}
	for _, p := range windowPeers {
		b.sides = append(b.sides, sideFunc{p.name, func(ctx context.Context, t *trial) (meter, error) { return p.open(ctx, t, newest) }})
		best.peers = append(best.peers, p.name)
	}
	b.ratios = []ratio{best}
	return b
}

// windowRequest is the date and the constants of a request.
type windowRequest struct {
	date         int64
	factor, calm float64
}

// windowRequests returns a generator of requests. Past dates do not repeat before all have been
// used, and the columns of that many dates do not fit in a node's cache at full scale.
func windowRequests(newest bool) func(*rand.Rand) windowRequest {
	const warmup = 300 // days before the first request
	dates, _ := dailyDates(dailyDays)
	var next atomic.Int64
	return func(rnd *rand.Rand) windowRequest {
		r := windowRequest{date: dates[len(dates)-1], factor: 1 + rnd.Float64()/100, calm: 0.03 + rnd.Float64()/100}
		if !newest {
			const stride = 997 // a prime, so that a short run covers the whole history
			r.date = dates[warmup+int(next.Add(stride))%(len(dates)-warmup-1)]
		}
		return r
	}
}

// fill replaces the names in braces.
func (w windowRequest) fill(text string) string {
	return strings.NewReplacer("{day}", strconv.FormatInt(w.date/protocol.SecondsPerDay, 10), "{factor}", fmt.Sprintf("%.9f", w.factor),
		"{calm}", fmt.Sprintf("%.9f", w.calm), "{limit}", strconv.Itoa(screenPage)).Replace(text)
}

func (w windowRequest) screen() *protocol.Screen {
	return &protocol.Screen{Table: dailyTable, At: protocol.At(w.date), Limit: screenPage, Sort: []protocol.ScreenKey{{Of: "volatility"}},
		Where: w.fill("report_date = at and volatility is not missing and " +
			"(trend > {factor} and ago(trend, 1d) <= {factor} or volatility < {calm})"),
		Columns: []protocol.ScreenColumn{{As: "trend", Of: "mean(adj_close, 50d) / mean(adj_close, 200d)"},
			{As: "volatility", Of: "stdev(adj_close / ago(adj_close, 1d) - 1, 252d)"}}}
}

func openWindows(ctx context.Context, t *trial, newest bool) (meter, error) {
	n, err := t.dailyNode(ctx, dailyDays)
	if err != nil {
		return nil, err
	}
	next, goroutines := windowRequests(newest), 1
	if newest {
		goroutines = screeners
	}
	return t.callersMeter(ctx, goroutines, t.o.Time, []int{n.PID()}, func() caller {
		rnd := newRand()
		var r protocol.ScreenResult
		return func(ctx context.Context) error {
			err := n.sdk.Screen(ctx, next(rnd).screen(), &r)
			if err == nil && len(r.Rows) == 0 {
				return errNoRows
			}
			return err
		}
	})
}

// windowPeer is a peer that computes windows. Both number each subject's rows when they load the
// file, so that a request finds its 253 rows per subject without scanning or sorting the history.
type windowPeer struct {
	name      string
	setup     []string // FILE is the path of the prices
	statement string
}

var windowPeers = []*windowPeer{
	{
		name: "polars",
		setup: []string{
			"c = pl.col",
			"px = pl.read_csv('FILE', columns=['subject', 'report_date', 'adj_close'], " +
				"schema_overrides=dict(report_date=pl.Date, adj_close=pl.Float64))",
			"px = px.select('subject', 'adj_close', day=c.report_date.cast(pl.Int32)).sort('subject', 'day').with_row_index('row').rechunk()",
			"ends = px.filter(c.subject == c.subject.shift(252)).select('subject', 'day', 'row').sort('day').rechunk()",
			"close = px['adj_close']",
			"on = lambda day: ends[ends['day'].search_sorted(day, 'left'):ends['day'].search_sorted(day, 'right')]",
			"prices = lambda e: close.gather(e.select(pl.int_ranges(c.row - 252, c.row + 1, dtype=pl.UInt32).explode())['row'])",
			"part = lambda x, start, n: x.reshape((-1, 253)).arr.slice(start, n, as_array=True)",
			"trend = lambda p, end: part(p, end - 50, 50).arr.mean() / part(p, end - 200, 200).arr.mean()",
			"windows = lambda e, p: e.select('subject', trend=trend(p, 253), before=trend(p, 252), " +
				"volatility=part(p / p.shift(1, fill_value=1) - 1, 1, 252).arr.std())",
		},
		statement: "windows(e := on({day}), prices(e)).filter((c.trend > {factor}) & (c.before <= {factor}) | (c.volatility < {calm}))" +
			".drop('before').sort('volatility', 'subject', descending=[True, False]).head({limit})",
	},
	{
		name: "DuckDB",
		setup: []string{
			"create table px as select subject, dense_rank() over (order by subject)::integer as id, " +
				"(report_date - date '1970-01-01')::integer as day, (row_number() over w)::integer as n, adj_close::double as close, " +
				"lag(adj_close::double) over w as previous from read_csv('FILE') window w as (partition by subject order by report_date) order by day;",
			// The earliest day that a window reaches lets a request skip all other row groups.
			"create table reach as select day, min(first) as first from " +
				"(select day, lag(day, 251) over (partition by id order by n) as first from px) group by day;",
			"analyze;",
		},
		statement: "select subject, trend, volatility from (select e.id, any_value(e.subject) as subject, " +
			"avg(p.close) filter (p.n > e.n - 50) / avg(p.close) filter (p.n > e.n - 200) as trend, " +
			"avg(p.close) filter (p.n between e.n - 50 and e.n - 1) / avg(p.close) filter (p.n between e.n - 200 and e.n - 1) as before, " +
			"stddev_samp(p.close / p.previous - 1) as volatility " +
			"from px as p join (select id, subject, n from px where day = {day} and n > 252) as e on p.id = e.id and p.n > e.n - 252 " +
			"where p.day between (select first from reach where day = {day}) and {day} group by e.id) " +
			"where trend > {factor} and before <= {factor} or volatility < {calm} order by volatility desc, subject limit {limit};",
	},
}

func (w *windowPeer) open(ctx context.Context, t *trial, newest bool) (meter, error) {
	s, err := w.load(ctx, t)
	if err != nil {
		return nil, err
	}
	n, err := t.dailyNode(ctx, dailyDays)
	if err != nil {
		return nil, err
	}
	next, rnd := windowRequests(newest), newRand()
	for range checkedScreens {
		r := next(rnd)
		if err := compareScreen(ctx, n, r.screen(), s, r.fill(w.statement)); err != nil {
			return nil, err
		}
	}
	return t.callersMeter(ctx, 1, t.o.Time/2, []int{s.pid}, func() caller {
		return func(context.Context) error {
			rows, err := s.ask(next(rnd).fill(w.statement))
			if err == nil && len(rows) == 0 {
				return errNoRows
			}
			return err
		}
	})
}

// load starts the peer with the daily prices. It stops with the benchmark.
func (w *windowPeer) load(ctx context.Context, t *trial) (*shell, error) {
	s, err := t.startPython(ctx, w.name)
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, s.stop)
	file, err := t.dailyFile(dailySpec{days: dailyDays})
	if err != nil {
		return nil, err
	}
	for _, statement := range w.setup {
		if _, err := s.ask(strings.Replace(statement, "FILE", filepath.ToSlash(file.path), 1)); err != nil {
			return nil, fmt.Errorf("%.100s: %w", statement, err)
		}
	}
	return s, nil
}
