// Package backtest computes what a screen would have earned.
// docs/reference/queries.md#backtests defines the results.
//
// Run works in five steps:
//
//  1. Find the trading day of each date (calendar.go).
//  2. Run the screen at each date but the last for its holdings, its notices and the sort keys of
//     all its matches (screens.go, ties.go, weights.go).
//  3. Read the prices of those subjects, and find each purchase and sale (prices.go, trades.go,
//     splits.go).
//  4. Drop the periods before the first and after the last data (tested.go).
//  5. Compute the returns of each period (portfolio.go, ranks.go) and each day (days.go), and
//     their statistics (statistics.go, figures.go).
package backtest

import (
	"cmp"
	"errors"
	"math"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Source runs the queries of a backtest. All of them must see the same data.
type Source interface {
	// Backtest fills r for one date after the other, and calls each after every one.
	//
	// If matches is not nil and the run sees all subjects, it also fills matches with the rows that
	// a panel of the first sort key has at that date. The Keys of earlier dates stay in it.
	Backtest(q *protocol.Backtest, r *protocol.ScreenResult, matches *protocol.PanelBatch, each func() error) error
	// Panel fills one batch after the other, and calls each after every one.
	Panel(q *protocol.Panel, batch *protocol.PanelBatch, each func() error) error
	// Prices calls visit with the rows of each subject that has any. visit must not keep them.
	Prices(q *protocol.Period, visit func(*Prices)) error
	// Splits describes the split ratios that are recorded for the backtest's price.
	Splits() Splits
}

// Prices is one indicator of a subject's reports, newest first.
type Prices struct {
	Subject string
	Dates   []int64 // in seconds
	Values  []float64
	// Relisted is the number of leading rows that belong to a later company with the same ticker as
	// the subject's earlier reports. It is 0 if the ticker changes hands at none of the rows.
	Relisted int
}

// ErrNoIndicator is the error of Source.Prices for a name that does not select one indicator.
var ErrNoIndicator = errors.New("not an indicator")

// run is a backtest under way.
type run struct {
	query     *running.Query // may be nil
	held      int            // bytes that it has reserved
	source    Source
	q         *protocol.Returns // a copy, in which a range of trading days is expanded
	maxValues int
	splits    Splits

	// firstDay and lastDay bound the days whose prices count.
	firstDay, lastDay int64

	periods   []period
	subjects  []subject
	byKey     map[string]int32 // indexes of subjects
	positions int              // holdings and matches of all periods
	quantiles int              // 0 = the screen has no numeric sort key
	listed    []int32          // the subjects that were on a page of the screen, in the order of their first row
	applied   uint64
	notices   []protocol.Notice
	zeros     map[string]int64 // by subject: the day of a last price of 0 that was ignored
	// jumps holds the large moves within each subject's trades, if any split ratios are recorded.
	jumps map[string][]jump
	// suspects holds the first move of each holding that looks like a split.
	suspects map[string]jump
}

// period is the time from one date to the next.
type period struct {
	// at is the time at which the screen runs, in seconds.
	at int64
	// lacks says which data the period lacks for a test. It is empty if none is known to be
	// lacking.
	lacks string

	from, to  int64 // days since 1970-01-01
	buy, sell rebalance
	universe  int // subjects before the condition
	total     int // subjects that satisfy the condition
	ranked    int // those of them that have the first sort key
	notices   []protocol.Notice
	holdings  []holding
	matches   []match // those whose first sort key is a number or a date
	benchmark float64

	moves, benchmarkMoves moves
}

// holding is a row of the screen's result that has the first sort key and a weight.
type holding struct {
	subject int32
	name    string
	key     float64 // its first sort key, if that is a number or a date
	weight  float64 // relative to the others of its period
	trade
}

// match is a subject's sort key at the start of a period, and its return over it, which may be
// missing.
type match struct {
	key, earned float64
	next        slot // the subject's match of a later period
}

// subject is a subject of the screen, with the places that need its prices.
type subject struct {
	key         string
	listed      bool // see run.listed
	holdings    []slot
	matches     int
	first, last slot                     // of its matches
	unranked    protocol.Optional[int32] // the latest period in which it lacks the first sort key
}

// slot locates a holding or a match.
type slot struct{ period, index int32 }

// Run computes a backtest. maxValues limits its holdings and matches, summed over the dates. After
// an error p is empty.
func Run(query *running.Query, source Source, q *protocol.Returns, maxValues int, p *protocol.Performance) error {
	*p = protocol.Performance{}
	if err := check(q); err != nil {
		return err
	}
	r := &run{query: query, source: source, q: new(*q), maxValues: maxValues, splits: source.Splits(), byKey: map[string]int32{},
		zeros: map[string]int64{}, jumps: map[string][]jump{}, suspects: map[string]jump{}}
	r.q.Limit = Limit(q)
	for _, step := range []func() error{r.checkPrice, r.findTradingDays, r.checkWeight, r.runScreen, r.shareTies, r.settleWeights,
		r.priceSubjects, r.dropUntested, r.priceBenchmark, r.checkSplits, r.holdFigures} {
		if err := step(); err != nil {
			return err
		}
	}
	if q.Notices {
		r.addTradeNotices()
	}
	performance := r.performance()
	if err := query.Check(); err != nil { // it has been cut short
		return err
	}
	*p = performance
	return nil
}

// Limit returns the number of places in the portfolio of a backtest, or protocol.All. By default, a
// sorted backtest has protocol.DefaultLimit places, and an unsorted one holds all matches.
func Limit(q *protocol.Returns) int {
	if len(q.Sort) == 0 {
		return cmp.Or(q.Limit, protocol.All)
	}
	return cmp.Or(q.Limit, protocol.DefaultLimit)
}

// The memory of a position with its slot, and of a row of the holdings, in lists that grow.
const (
	holdingBytes = int(unsafe.Sizeof(holding{}) + 2*unsafe.Sizeof(slot{}))
	matchBytes   = int(unsafe.Sizeof(match{})) * 3 / 2
	figureBytes  = (7*8 + 3*16) * 3 / 2
)

// reserve counts memory that the backtest keeps until it ends.
func (r *run) reserve(bytes int) error {
	r.held += bytes
	return r.query.Hold(running.Positions, r.held)
}

// holdFigures reserves the memory of the holdings that the result lists.
func (r *run) holdFigures() error {
	rows := 0
	for i := range r.periods {
		for k := range r.periods[i].holdings {
			if r.lists(&r.periods[i].holdings[k]) {
				rows++
			}
		}
	}
	return r.reserve(rows * figureBytes)
}

// lists reports whether the result has a row for a holding.
func (r *run) lists(h *holding) bool { return r.q.AllHoldings || h.note != "" }

// check validates the fields that Returns adds to a backtest.
func check(q *protocol.Returns) error {
	switch delay := q.Delay.Or(protocol.DefaultDelay); {
	case q.TradingDays && len(q.Dates) != 2:
		return badRequest("at: found %d dates, expected the first and the last day of a range of trading days", len(q.Dates))
	case len(q.Dates) < 2:
		return badRequest("at: a backtest needs at least two dates, such as 2016-03..2017-02; the last one only closes")
	case q.Price == "":
		return badRequest("price: an indicator with prices is required, such as px.adj_close")
	case q.Quantiles != 0 && (q.Quantiles < 2 || q.Quantiles > protocol.MaxQuantiles):
		return badRequest("quantiles: found %d, expected 2 to %d", q.Quantiles, protocol.MaxQuantiles)
	case q.Quantiles != 0 && len(q.Sort) == 0:
		return badRequest("quantiles: a sort key is required")
	case math.IsNaN(q.Cost) || q.Cost < 0 || q.Cost >= 1:
		return badRequest("cost: found %v, expected a fraction from 0 to below 1, such as 0.001 for 0.1%%", q.Cost)
	case delay < 0 || delay > protocol.MaxDelay:
		return badRequest("delay: found %d, expected 0 to %d", delay, protocol.MaxDelay)
	}
	for i, date := range q.Dates {
		if date < protocol.MinTime || date > protocol.MaxTime {
			return badRequest("at: date %d is outside the years 1 to 9999", i+1)
		}
		if i > 0 && dayOf(date) <= dayOf(q.Dates[i-1]) {
			return badRequest("at: found %s after %s, expected dates on ascending days", protocol.AppendDay(nil, date),
				protocol.AppendDay(nil, q.Dates[i-1]))
		}
	}
	return nil
}

func badRequest(format string, args ...any) error {
	return protocol.Errorf(protocol.CodeBadRequest, format, args...)
}

func dayOf(seconds int64) int64 { return protocol.DayStart(seconds) / protocol.SecondsPerDay }
