package generator

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The size of a Live market.
const (
	LiveCompanies = 300
	LiveYears     = 4 // of prices; filings begin three years earlier, for growth over twelve months
)

const (
	liveSeed   = 1
	writeRows  = 8192   // of the history; a request has at most 1 MiB by default
	tradeOneIn = 4      // the chance of a company to trade in a tick
	tradeMove  = 0.0005 // the standard deviation of a trade's return
	// tradePull is the part of its distance to the day's level that a price loses in each trade.
	// It bounds the range of a day, however many ticks that has.
	tradePull = 0.002
)

// Live is a fictional market that reaches up to the present and never closes. It has no splits,
// dividends or delistings, so its closes serve for backtests. It is not safe for concurrent use.
type Live struct {
	stream
	index    *marketIndex
	listings []listing
	day      int64             // of the current quotes, in UTC seconds
	filings  []protocol.Report // not yet published; they last until the end of next year
}

// listing is a company's stock with its quote of the current day.
type listing struct {
	stock
	open, high, low, last, volume float64
	level                         float64 // the price around which it trades today
}

// NewLive returns a market, its subjects, and its prices before the UTC day of now. The writes are
// for the tables of LiveTables.
func NewLive(now time.Time) (l *Live, subjects *protocol.PutSubjects, history []*protocol.Put) {
	l, subjects = &Live{index: newMarketIndex(liveSeed)}, &protocol.PutSubjects{}
	first := dayOf(now.AddDate(-LiveYears, 0, 0))
	var dates []int64
	var days []tradingDay
	for day := first; day < dayOf(now); day += protocol.SecondsPerDay {
		if weekday := time.Unix(day, 0).UTC().Weekday(); weekday != time.Saturday && weekday != time.Sunday {
			dates, days = append(dates, day), append(days, tradingDay{market: l.index.next()})
		}
	}
	accounts := newAccounts(int(times.Year(first))-3, now.Year()+1)
	var prices []protocol.Report
	for n := range LiveCompanies {
		subject := fictionalCompany(n)
		subjects.Subjects = append(subjects.Subjects, subject)
		s := listing{stock: newStock(liveSeed, n+1, days)}
		s.key = subject.Key
		var sum float64
		for i, date := range dates {
			s.startDay(days[i].market)
			prices, sum = append(prices, s.report(date)), sum+s.last
		}
		l.listings = append(l.listings, s)
		l.filings = append(l.filings, filingsOf(accounts, n, s.key, sum/float64(len(dates)))...)
	}
	for reports := range slices.Chunk(prices, writeRows) {
		history = append(history, &protocol.Put{Table: LivePrices, Reports: reports})
	}
	return l, subjects, history
}

func dayOf(t time.Time) int64 { return protocol.DayStart(t.Unix()) }

// Tick returns the next writes: trades of some companies, which replace their rows of the day. The
// first tick of a UTC day instead quotes every company, and publishes the filings that are due.
func (l *Live) Tick(now time.Time) []*protocol.Put {
	if day := dayOf(now); day > l.day {
		return l.startDay(day)
	}
	prices := &protocol.Put{Table: LivePrices}
	for i := range l.listings {
		if s := &l.listings[i]; l.below(tradeOneIn) == 0 {
			s.trade()
			prices.Reports = append(prices.Reports, s.report(l.day))
		}
	}
	return []*protocol.Put{prices}
}

func (l *Live) startDay(day int64) []*protocol.Put {
	l.day = day
	prices, filings, market := &protocol.Put{Table: LivePrices}, &protocol.Put{Table: LiveFilings}, l.index.next()
	for i := range l.listings {
		l.listings[i].startDay(market)
		prices.Reports = append(prices.Reports, l.listings[i].report(day))
	}
	l.filings = slices.DeleteFunc(l.filings, func(r protocol.Report) bool {
		due := r.DeclareDate.Seconds <= day
		if due {
			filings.Reports = append(filings.Reports, r)
		}
		return due
	})
	if len(filings.Reports) == 0 {
		return []*protocol.Put{prices}
	}
	return []*protocol.Put{filings, prices}
}

func (l *listing) startDay(market float64) {
	q, _ := l.advance(l.first, market) // on its first day a stock is never suspended or split
	l.open, l.high, l.low, l.last = float64(q.open)/100, float64(q.high)/100, float64(q.low)/100, float64(q.close)/100
	l.level, l.volume = l.last, float64(q.volume)
}

func (l *listing) trade() {
	l.last += l.last*tradeMove*l.normal() + tradePull*(l.level-l.last)
	l.high, l.low = max(l.high, l.last), min(l.low, l.last)
	l.volume += math.Ceil(l.lots * l.between(0, 0.001))
}

func (l *listing) report(day int64) protocol.Report {
	return protocol.Report{Subject: l.key, ReportDate: day,
		Values: []float64{l.open, toCent(l.high), toCent(l.low), toCent(l.last), l.volume}}
}

func toCent(x float64) float64 { return math.Round(x*100) / 100 }

// newAccounts returns a Market that reports revenue and net profit in the given years.
func newAccounts(firstYear, lastYear int) *Market {
	m := &Market{ids: marketIndicators[:2]}
	for year := firstYear; year <= lastYear; year++ {
		for q, season := range seasons {
			span, _ := times.Quarter(year, q+1)
			m.dates = append(m.dates, quarter{end: span.Date(), period: fmt.Sprintf("Q%d", q+1), year: int32(year), season: season})
		}
	}
	return m
}

// filingsOf returns the filings of company n. Its number of shares gives a usual P/E at its mean
// price, or a low multiple of its revenue if it earns little.
func filingsOf(m *Market, n int, key string, meanPrice float64) []protocol.Report {
	m.random.Seed(liveSeed, uint64(n))
	m.report()
	reports := slices.Clone(m.reports)
	middle := reports[len(reports)/2].Values
	scale := 10 * math.Sqrt(smallest/middle[0]) // the revenue of a quarter becomes about 1e8 to 3e10
	shares := math.Round(4 * scale * max(middle[1], 0.04*middle[0]) * m.between(9, 28) / meanPrice)
	for i := range reports {
		r := &reports[i]
		revenue, profit := math.Round(r.Values[0]*scale), math.Round(r.Values[1]*scale)
		r.Subject, r.Type, r.Values = key, "", []float64{revenue, profit, toCent(profit / shares), shares}
	}
	return reports
}
