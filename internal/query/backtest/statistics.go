package backtest

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const daysPerYear = 365.25

// minDeviation is the smallest standard deviation that is more than the rounding error of equal
// values.
const minDeviation = 1e-12

// series is the returns of some periods. Each of its statistics is missing if a return is.
type series struct {
	returns []float64
	days    int64 // that the periods last together
}

func (s series) years() float64 { return float64(s.days) / daysPerYear }

func (s series) total() float64 {
	if len(s.returns) == 0 {
		return protocol.Missing
	}
	return compound(s.returns)[len(s.returns)-1] - 1
}

func (s series) annualized() float64 { return math.Pow(1+s.total(), 1/s.years()) - 1 }

func (s series) volatility() float64 {
	return math.Sqrt(covariance(s.returns, s.returns) * float64(len(s.returns)) / s.years())
}

// yearlyMean returns the mean return times the periods of a year.
func (s series) yearlyMean() float64 { return mean(s.returns) * float64(len(s.returns)) / s.years() }

func (s series) sharpe() float64 { return perDeviation(s.yearlyMean(), s.volatility()) }

func (s series) sortino() float64 {
	squares := 0.0
	for _, r := range s.returns {
		squares += min(r, 0) * min(r, 0)
	}
	return perDeviation(s.yearlyMean(), math.Sqrt(squares/s.years()))
}

// beta returns the slope of the returns over those of a benchmark in the same periods.
func (s series) beta(benchmark series) float64 {
	variance := covariance(benchmark.returns, benchmark.returns)
	if math.Sqrt(variance) < minDeviation {
		return protocol.Missing
	}
	return covariance(s.returns, benchmark.returns) / variance
}

// minus returns the differences from a benchmark in the same periods.
func (s series) minus(benchmark series) series {
	s.returns = slices.Clone(s.returns)
	for i, r := range benchmark.returns {
		s.returns[i] -= r
	}
	return s
}

// compound returns the value of 1 after each of the returns.
func compound(returns []float64) []float64 {
	equity, value := make([]float64, len(returns)), 1.0
	for i, r := range returns {
		value *= 1 + r
		equity[i] = value
	}
	return equity
}

// drawdowns returns how far an equity that starts at 1 is below its peak so far.
func drawdowns(equity []float64) []float64 {
	all, peak := make([]float64, len(equity)), 1.0
	for i, value := range equity {
		peak = max(peak, value)
		all[i] = 1 - value/peak
	}
	return all
}

// maxDrawdown returns the largest of the drawdowns. It is missing if a value is, or without values.
func maxDrawdown(equity []float64) float64 {
	if len(equity) == 0 {
		return protocol.Missing
	}
	return slices.Max(drawdowns(equity))
}

// tStatistic returns the mean of the values that are not missing, divided by its standard error.
func tStatistic(values []float64) float64 {
	values = slices.DeleteFunc(slices.Clone(values), math.IsNaN)
	return perDeviation(mean(values)*math.Sqrt(float64(len(values))), math.Sqrt(covariance(values, values)))
}

func perDeviation(x, deviation float64) float64 {
	if deviation < minDeviation {
		return protocol.Missing
	}
	return x / deviation
}

// covariance returns the sample covariance. It is missing if a value is, or with fewer than two.
func covariance(x, y []float64) float64 {
	if len(x) < 2 {
		return protocol.Missing
	}
	meanX, meanY, sum := mean(x), mean(y), 0.0
	for i := range x {
		sum += (x[i] - meanX) * (y[i] - meanY)
	}
	return sum / float64(len(x)-1)
}

// mean returns the mean of the values that are not missing, which is missing if there are none.
func mean(values []float64) float64 {
	sum, n := 0.0, 0
	for _, x := range values {
		if !math.IsNaN(x) {
			sum, n = sum+x, n+1
		}
	}
	if n == 0 {
		return protocol.Missing
	}
	return sum / float64(n)
}
