package compare

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// screenBenchmarks run the same screens in a node and in databases. The databases have their data
// in memory, with the indexes and tables of newest reports that their users would keep.
var screenBenchmarks = []*benchmark{
	screenBenchmark("screen-newest", "3 conditions, top 20 by a ratio", "ours: columns; peer: newest reports", &newestScreen),
	screenBenchmark("screen-past", "at a past date, as known then",
		"ours: columns at that one date; peer: each report's days of validity", &pastScreen),
	screenBenchmark("screen-periods", "with yoy and ttm", "ours, polars and NumPy: columns, yoy and ttm; SQL: latest reports", &periodScreen),
	screenBenchmark("screen-groups", "with pct by group",
		"ours, polars and NumPy: columns and pct; SQL: newest reports", &groupScreen),
	// This comes last, because it can fill the column cache of the shared node.
	newDateBenchmark(),
}

func newDateBenchmark() *benchmark {
	b := screenBenchmark("screen-past-new", "at a new past date each time, as known then",
		"ours: time index; peer: each report's days of validity", &newDateScreen)
	best, polars := b.ratios[0], againstPolars
	best.aim = 0
	polars.floor, polars.aim = 0.55, 0.11
	b.ratios = []ratio{best, polars, againstNumPy}
	return b
}

func screenBenchmark(name, what, cached string, q *query) *benchmark {
	b := &benchmark{name: name, what: what, cached: cached, builds: cpuInSlices, sides: []side{sideFunc{subject, q.openNode}}}
	best := ratio{key: "best", of: serverCPU, inverse: true, aim: 180}
	for _, d := range databases {
		b.sides, best.peers = append(b.sides, queried{d, q}), append(best.peers, d.name)
	}
	b.sides, b.ratios = append(b.sides, queried{numpyDatabase, q}), []ratio{best, againstNumPy}
	return b
}

// screeners is the number of goroutines that send screens to a node.
const screeners = 8

// errNoRows is returned for a screen with an empty result, which would be too cheap to compare.
var errNoRows = errors.New("a screen returned no rows")

// wideMarket returns the size of the market of screens.
func (l *lab) wideMarket() marketSize {
	return marketSize{subjects: l.o.Subjects, indicators: 200, quarters: 8}
}

// openNode measures the screen in a node, with new constants in each request.
func (q *query) openNode(ctx context.Context, t *trial) (meter, error) {
	n, err := ours{wide: true}.node(ctx, t, 0)
	if err != nil {
		return nil, err
	}
	if _, err := t.command(ctx, nil, "catalog", "set", "-addr", n.Addrs["native"], "operating_income=flow"); err != nil {
		return nil, err
	}
	if q.moving() {
		if err := n.checkDateCache(ctx, marketDates, n.screener(newDateScreen.build)); err != nil {
			return nil, err
		}
	}
	return t.callersMeter(ctx, screeners, t.o.Time, []int{n.PID()}, func() caller {
		send := n.screener(q.build)
		if q.moving() {
			return n.atNewDates(q.dates, send)
		}
		return func(ctx context.Context) error { return send(ctx, q.at(0)) }
	})
}

// screenBuilder returns a screen at a time, with random constants.
type screenBuilder func(rnd *rand.Rand, at int64) *protocol.Screen

// screener returns a caller that sends screens with new constants.
func (n *node) screener(build screenBuilder) datedCaller {
	rnd := newRand()
	var r protocol.ScreenResult
	return func(ctx context.Context, at int64) error {
		err := n.sdk.Screen(ctx, build(rnd, at), &r)
		if err == nil && len(r.Rows) == 0 {
			return errNoRows
		}
		return err
	}
}

// queried is a database that runs a screen.
type queried struct {
	database *database
	query    *query
}

func (q queried) label() string { return q.database.name }

func (q queried) open(ctx context.Context, t *trial) (meter, error) {
	s, err := t.database(ctx, q.database)
	if err != nil {
		return nil, err
	}
	if err := q.check(ctx, t.node, s); err != nil {
		return nil, err
	}
	rnd, sent := newRand(), int64(0)
	next := func() string {
		sent++
		return q.database.statement(q.query, constants(rnd, q.query.at(sent)))
	}
	if q.database.class != "" {
		return t.libraryMeter(ctx, s, next)
	}
	return t.statementMeter(ctx, s, next)
}

// statementMeter measures for half the time of a round: a statement takes milliseconds, and its
// cost varies little.
func (t *trial) statementMeter(ctx context.Context, s *shell, next func() string) (meter, error) {
	return t.callersMeter(ctx, 1, t.o.Time/2, []int{s.pid}, func() caller {
		return func(context.Context) error {
			rows, err := s.ask(next())
			if err == nil && len(rows) == 0 {
				return errNoRows
			}
			return err
		}
	})
}

// checkedScreens is the number of screens that a database must compute as the node does.
const checkedScreens = 3

// check compares the subjects, their order and their values with the node's.
func (q queried) check(ctx context.Context, n *node, s *shell) error {
	for seed := range int64(checkedScreens) {
		at := q.query.at(seed)
		c := constants(seededRand(seed), at)
		if err := compareScreen(ctx, n, q.query.screen(c, at), s, q.database.statement(q.query, c)); err != nil {
			return err
		}
	}
	return nil
}

// compareScreen returns an error if a statement of a peer has another result than a screen.
func compareScreen(ctx context.Context, n *node, q *protocol.Screen, s *shell, statement string) error {
	var r protocol.ScreenResult
	if err := n.sdk.Screen(ctx, q, &r); err != nil {
		return err
	}
	return s.expect(statement, screenCells(&r))
}

// expect returns an error unless a statement returns these cells.
func (s *shell) expect(statement string, want []string) error {
	rows, err := s.ask(statement)
	if err != nil {
		return err
	}
	var got []string
	for _, row := range rows {
		got = append(got, strings.Split(row, "|")...)
	}
	if err := equalRows(got, want); err != nil {
		return fmt.Errorf("%w, for %s", err, statement)
	}
	return nil
}
