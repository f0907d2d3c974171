package protocol

import "strings"

// FeatureZeroIsLoss is the feature of HELLO for Returns.ZeroIsLoss.
const FeatureZeroIsLoss = "zero_is_loss"

// FeatureWeights is the feature of HELLO for Returns.Weight, Returns.TradingDays and
// Performance.Days.
const FeatureWeights = "weights"

// These are the defaults and the maximums of Returns.Quantiles and Returns.Delay.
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

// Returns requests the returns of a portfolio that follows a screen: the subjects that the screen
// selects at each date are held until the next date. docs/reference/queries.md#backtests has the
// rules.
type Returns struct {
	// Backtest must have at least two dates, on ascending days.
	Backtest `wire:"backtest"`
	// Price names the indicator that holds the prices: TABLE.INDICATOR, or an indicator of the
	// screen's table.
	Price string `wire:"price"`
	// Benchmark is the key of an optional subject whose prices the portfolio is compared with.
	Benchmark string `wire:"benchmark"`
	// Quantiles is the number of quantiles into which the first sort key divides the subjects. 0
	// means DefaultQuantiles if that key is a number.
	Quantiles int `wire:"quantiles"`
	// Cost is the cost of each purchase and sale, as a fraction of its value.
	Cost float64 `wire:"cost"`
	// Delay is the number of trading days between each date and its trades. 0 trades on the last
	// trading day up to the date. The default is DefaultDelay.
	Delay Optional[int] `wire:"delay"`
	// AllHoldings requests every holding. By default, the response lists only the holdings that
	// lacked a price.
	AllHoldings bool `wire:"all_holdings"`
	// ZeroIsLoss treats a holding whose prices end with 0 as a total loss. By default, 0 counts as
	// a missing price, because some sources write it during a suspension.
	ZeroIsLoss bool `wire:"zero_is_loss,feature=zero_is_loss"`
	// Weight is an expression to which the weights of the holdings are proportional. If it is
	// empty, the weights are equal.
	Weight string `wire:"weight,feature=weights"`
	// TradingDays rebalances on each trading day of a range. Dates then holds the first and the
	// last day of the range.
	TradingDays bool `wire:"trading_days,feature=weights"`
}

// NamesTables reports whether an expression or the price may refer to a table other than Table.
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
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale Staleness
	// Summary has one row each for the portfolio, the benchmark and every quantile.
	Summary Figures `wire:"summary,max=MaxIndicators"`
	// Periods has one row for each date except the last.
	Periods Figures `wire:"periods,max=MaxIndicators"`
	// Holdings has one row for each subject in each period.
	Holdings Figures `wire:"holdings,max=MaxIndicators"`
	// Notices is set only if the request asks for notices. For each code, it has the notice with
	// the largest count among all dates.
	Notices []Notice `wire:"notices,max=MaxNotices"`
	// Days holds the value of the portfolio on each day. It has no columns if the node lacks
	// FeatureWeights.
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

// FigureColumn is a column of Figures. Type determines which of its lists holds the value of each
// row.
type FigureColumn struct {
	Name string    `wire:"name"`
	Type ValueType `wire:"type"`
	// Numbers is used for ValueNumber and ValueDate. A row without a value has Missing.
	Numbers []float64 `wire:"numbers,max=MaxResultRows"`
	// Texts is used for ValueText.
	Texts []string `wire:"texts,max=MaxResultRows"`
}

// Rows returns the number of rows.
func (f Figures) Rows() int {
	if len(f) == 0 {
		return 0
	}
	return max(len(f[0].Numbers), len(f[0].Texts))
}

// Column returns the column with the given name, or an empty column if there is none.
func (f Figures) Column(name string) FigureColumn {
	for _, c := range f {
		if c.Name == name {
			return c
		}
	}
	return FigureColumn{}
}

// Values converts the columns to the type of a screen's columns. The result shares its values with
// f.
func (f Figures) Values() []ScreenValues {
	values := make([]ScreenValues, len(f))
	for i, c := range f {
		values[i] = ScreenValues{Name: c.Name, Type: c.Type, Numbers: c.Numbers, Texts: c.Texts}
	}
	return values
}
