package generator

import "math"

// The arithmetic follows values.go. IEEE 754 also defines the square root exactly.

// priceStreams distinguishes the random streams of prices from those of reports.
const priceStreams = 1 << 32

// normal returns a nearly normal number of mean 0 and variance 1: the sum of four uniform ones.
func (s *stream) normal() float64 {
	const part = 1<<16 - 1
	u := s.random.Uint64()
	return (float64(u&part+u>>16&part+u>>32&part+u>>48) - 2*part) / 37_837
}

// shock returns a number of mean 0 and variance 1 whose tails fall off with the fourth power, about
// as those of daily returns do.
func (s *stream) shock() float64 { return s.normal() / math.Sqrt(2*math.Sqrt(s.between(1e-9, 1))) }

// volatility is a GARCH(1,1) process: large returns make the following ones larger.
type volatility struct{ usual, variance float64 }

func newVolatility(deviation float64) volatility {
	return volatility{usual: deviation * deviation, variance: deviation * deviation}
}

// next returns the return that a shock causes.
func (v *volatility) next(shock float64) float64 {
	r := float64(math.Sqrt(v.variance) * shock)
	v.variance = min(float64(0.03*v.usual)+float64(0.9*v.variance)+float64(0.07*r*r), 25*v.usual)
	return r
}

// marketIndex generates the part of the returns that all stocks share.
type marketIndex struct {
	stream
	volatility volatility
}

func newMarketIndex(seed uint64) *marketIndex {
	m := &marketIndex{volatility: newVolatility(0.01)}
	m.random.Seed(seed, priceStreams)
	return m
}

func (m *marketIndex) next() float64 { return 0.0004 + m.volatility.next(m.shock()) }

// Chances, one in so many: of a stock for the first two, of a day for the others.
const (
	listedLateOneIn   = 12
	delistedOneIn     = 16
	suspendedOneIn    = 1_500
	splitOneIn        = 250 // above splitAbove
	reverseSplitOneIn = 50  // below reverseSplitBelow
)

const (
	splitAbove        = 80_00 // cents
	reverseSplitBelow = 1_00
	maxReturn         = 0.5 // of a day, in either direction
	maxSuspension     = 30  // days
	dividendEvery     = 63  // days
	lot               = 100 // shares
)

var splitRatios = [...]float64{2, 2, 2, 1.5, 3, 4}

// stock generates the prices of one subject, day by day.
type stock struct {
	stream
	key        string
	first, end int // it is listed on the days [first, end)
	resumes    int // it is suspended before this day
	payday     int // modulo dividendEvery

	volatility volatility
	beta       float64
	dividend   float64 // share of the price
	price      float64 // in cents, unrounded
	lots       float64 // traded on a usual day
	// shares is what one share of the first day has become through splits and reinvested dividends;
	// finalShares is the same on the last day.
	shares, finalShares float64
}

// quote is one row. Prices are in cents.
type quote struct {
	open, high, low, close, adjusted, volume int64
	split                                    float64 // 0 = none
}

// newStock returns a subject before the first day.
func newStock(seed uint64, number int, days []tradingDay) stock {
	s := stock{key: subjectKey(number), end: len(days), shares: 1, finalShares: 1}
	s.random.Seed(seed, priceStreams+uint64(number))
	s.price = 2_00 + float64(s.between(1, 12)*s.between(1, 12)*100)
	s.lots = s.between(5, 150) * s.between(5, 150) * s.between(0.5, 4)
	s.volatility, s.beta = newVolatility(s.between(0.009, 0.028)), s.between(0.5, 1.5)
	s.payday, s.dividend = s.below(dividendEvery), max(0, s.between(-0.006, 0.01))
	if s.below(listedLateOneIn) == 0 {
		s.first = s.below(s.end)
	}
	if s.below(delistedOneIn) == 0 {
		s.end -= s.below(s.end - s.first)
	}
	// Adjusted prices depend on later days, so a copy runs ahead.
	ahead := s
	for day := s.first; day < s.end; day++ {
		ahead.advance(day, days[day].market)
	}
	s.finalShares = ahead.shares
	return s
}

// advance moves to the next day, and returns its quote if the stock trades.
func (s *stock) advance(day int, market float64) (q quote, traded bool) {
	if day < s.first || day >= s.end {
		return q, false
	}
	shock := s.shock()
	r := min(max(float64(s.beta*market)+s.volatility.next(shock), -maxReturn), maxReturn)
	if day > s.first && s.below(suspendedOneIn) == 0 {
		s.resumes = day + 1 + s.below(maxSuspension)
	}
	if day < s.resumes {
		s.price *= 1 + r // the move shows as a gap when trading resumes
		return q, false
	}
	if day > s.first {
		q.split = s.applyActions(day)
	}
	noise := math.Sqrt(s.volatility.variance) * 0.4
	open := s.price * (1 + float64(0.3*r) + float64(noise*s.normal()))
	s.price *= 1 + r
	q.open, q.close = cents(open), cents(s.price)
	q.high = cents(max(open, s.price) * (1 + float64(noise*math.Abs(s.normal()))))
	q.low = cents(min(open, s.price) * (1 - float64(noise*math.Abs(s.normal()))))
	q.adjusted = cents(float64(q.close) * (s.shares / s.finalShares))
	q.volume = lot * (1 + int64(s.lots*s.between(0.4, 1.2)*(1+math.Abs(shock)/2)))
	return q, true
}

// applyActions applies the dividend and the split of a day, and returns the split's ratio, or 0.
func (s *stock) applyActions(day int) (ratio float64) {
	if day%dividendEvery == s.payday {
		s.price, s.shares = s.price*(1-s.dividend), s.shares/(1-s.dividend)
	}
	switch {
	case s.price > splitAbove && s.below(splitOneIn) == 0:
		ratio = splitRatios[s.below(len(splitRatios))]
	case s.price < reverseSplitBelow && s.below(reverseSplitOneIn) == 0:
		ratio = 0.1
	default:
		return 0
	}
	s.price, s.shares, s.lots = s.price/ratio, s.shares*ratio, min(s.lots*ratio, 1e7)
	return ratio
}

// cents rounds a price. The bounds matter only for adjusted prices of many decades ago.
func cents(price float64) int64 { return int64(min(max(math.Round(price), 1), 1e15)) }
