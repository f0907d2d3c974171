package protocol

import "strings"

// FeatureZeroIsLoss is the feature of HELLO for Returns.ZeroIsLoss.
const FeatureZeroIsLoss = "zero_is_loss"

// FeatureWeights is the feature of HELLO for Returns.Weight, Returns.TradingDays and
// Performance.Days.
const FeatureWeights = "weights"

// Limits and defaults of Returns.
const (
	DefaultQuantiles = 5
	MaxQuantiles     = 100
	DefaultDelay     = 1
	MaxDelay         = 250
)

var (
	returnsLayout     = layoutOf[Returns]()
	performanceLayout = layoutOfReply[Performance]()
)

// Returns asks what a screen would have earned: the result of each date is held until the next
// date. docs/reference/queries.md#backtests has the rules.
type Returns struct {
	Backtest  `wire:"backtest"` // with at least two dates, on ascending days
	Price     string            `wire:"price"`     // TABLE.INDICATOR, or an indicator of the screen's table
	Benchmark string            `wire:"benchmark"` // a subject with prices; "" = none
	Quantiles int               `wire:"quantiles"` // of the first sort key; 0 = DefaultQuantiles, if that key is a number
	Cost      float64           `wire:"cost"`      // of each purchase and sale, as a fraction of its value
	// Delay is the number of the trading day after each date on which trades happen; 0 is the last
	// one up to the date. Not given = DefaultDelay.
	Delay Optional[int] `wire:"delay"`
	// AllHoldings requests every holding, and not only those that lacked a price.
	AllHoldings bool `wire:"all_holdings"`
	// ZeroIsLoss makes a holding whose prices end with 0 a total loss. Otherwise 0 is no price,
	// because some sources write it for a suspension.
	ZeroIsLoss bool `wire:"zero_is_loss,feature=zero_is_loss"`
	// Weight is an expression to which the weights of the holdings are proportional; "" = equal.
	Weight string `wire:"weight,feature=weights"`
	// TradingDays rebalances on each trading day of a range. Dates has its first and its last day.
	TradingDays bool `wire:"trading_days,feature=weights"`
}

// NamesTables reports whether an expression or the price may name another table than Table.
func (r *Returns) NamesTables() bool {
	return r.Screen.NamesTables() || namesTable(r.Weight) || strings.Contains(r.Price, ".")
}

// AppendTo appends the message.
func (r *Returns) AppendTo(dst []byte) []byte { return returnsLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *Returns) Decode(payload []byte) error { return returnsLayout.decodeMessage(payload, r) }

// Performance is the response to Returns. docs/reference/queries.md#backtests lists the columns of
// its tables; later versions may add columns.
type Performance struct {
	Applied  uint64
	Summary  Figures  `wire:"summary,max=MaxIndicators"`  // a row for the portfolio, the benchmark and each quantile
	Periods  Figures  `wire:"periods,max=MaxIndicators"`  // a row for each date but the last
	Holdings Figures  `wire:"holdings,max=MaxIndicators"` // a row for each subject of each period
	Notices  []Notice `wire:"notices,max=MaxNotices"`     // if requested: of each code, the one with the largest count
	// Days is the daily equity. It has no columns if the node lacks FeatureWeights.
	Days Figures `wire:"days,max=MaxIndicators,feature=weights"`
}

// AppendTo appends the message.
func (p *Performance) AppendTo(dst []byte) []byte { return performanceLayout.appendTo(dst, p) }

// Decode reads the message, which owns what it holds.
func (p *Performance) Decode(payload []byte) error {
	return performanceLayout.decodeMessage(payload, p)
}

// Figures is a table, as columns of equal length.
type Figures []FigureColumn

// FigureColumn is a column of Figures. One of its lists has a value for each row, by Type.
type FigureColumn struct {
	Name    string    `wire:"name"`
	Type    ValueType `wire:"type"`
	Numbers []float64 `wire:"numbers,max=MaxResultRows"` // of ValueNumber and ValueDate; Missing where there is none
	Texts   []string  `wire:"texts,max=MaxResultRows"`   // of ValueText
}

// Rows returns the number of rows.
func (f Figures) Rows() int {
	if len(f) == 0 {
		return 0
	}
	return max(len(f[0].Numbers), len(f[0].Texts))
}

// Column returns the column of a name. It has no values if there is no such column.
func (f Figures) Column(name string) FigureColumn {
	for _, c := range f {
		if c.Name == name {
			return c
		}
	}
	return FigureColumn{}
}

// Values returns the columns in the form of a screen's. They share their values with f.
func (f Figures) Values() []ScreenValues {
	values := make([]ScreenValues, len(f))
	for i, c := range f {
		values[i] = ScreenValues{Name: c.Name, Type: c.Type, Numbers: c.Numbers, Texts: c.Texts}
	}
	return values
}
