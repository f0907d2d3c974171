package generator

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Defaults and bounds of DailyOptions.
const (
	DefaultDays       = 250
	MaxDays           = 25_000    // about 100 years
	MaxSubjectsByDate = 5_000_000 // the state of each is in memory
)

// DailyOptions are the size, the order and the seed of daily prices.
type DailyOptions struct {
	Subjects int    // default 5,000; the keys are those of a Market
	Days     int    // trading days; default 250; the last is 2023-12-29
	Seed     uint64 // the same seed gives the same bytes, on every machine
	ByDate   bool   // order the rows by date and then by subject, instead of the reverse
	Splits   bool   // add the indicator split: on an ex-date the new shares per old share, otherwise missing
	// Range selects the days that are written. It does not change their prices.
	Range protocol.Range
}

// Validate returns an error that names the first option out of its bounds.
func (d *DailyOptions) Validate() error {
	if err := (&Options{Subjects: d.Subjects}).Validate(); err != nil {
		return err
	}
	switch from, to := d.Range.From, d.Range.To; {
	case d.Days < 0 || d.Days > MaxDays:
		return fmt.Errorf("%w: days = %d: expected 0 (the default) to %d", dataset.ErrOptions, d.Days, MaxDays)
	case d.ByDate && d.Subjects > MaxSubjectsByDate:
		return fmt.Errorf("%w: subjects = %d: at most %d can be ordered by date", dataset.ErrOptions, d.Subjects, MaxSubjectsByDate)
	case from.Given && to.Given && from.Seconds > to.Seconds:
		return fmt.Errorf("%w: from (%s) is after to (%s)", dataset.ErrOptions, times.Format(from.Seconds), times.Format(to.Seconds))
	}
	return nil
}

// TradingDays returns the last n trading days of the market, oldest first, in UTC seconds.
func TradingDays(n int) []int64 {
	days := make([]int64, n)
	last, _ := times.Day(lastMarketYear, 12, 31)
	for day := last.Date(); n > 0; day -= protocol.SecondsPerDay {
		if isTradingDay(time.Unix(day, 0).UTC()) {
			n--
			days[n] = day
		}
	}
	return days
}

// isTradingDay reports whether a day is neither on a weekend nor a holiday.
func isTradingDay(day time.Time) bool {
	if weekday := day.Weekday(); weekday == time.Saturday || weekday == time.Sunday {
		return false
	}
	switch _, month, n := day.Date(); month {
	case time.January, time.May:
		return n != 1
	case time.February:
		return n < 10 || n > 14
	case time.April:
		return n != 5
	case time.October:
		return n > 5
	}
	return true
}

// tradingDay is what all subjects share on a day.
type tradingDay struct {
	date   string
	market float64 // the return of the market
	wanted bool    // it is within DailyOptions.Range
}

// calendar returns the trading days.
func (d *DailyOptions) calendar() []tradingDay {
	var days []tradingDay
	market := newMarketIndex(d.Seed)
	for _, date := range TradingDays(cmp.Or(d.Days, DefaultDays)) {
		from, to := d.Range.From, d.Range.To
		days = append(days, tradingDay{date: times.Format(date), market: market.next(),
			wanted: (!from.Given || date >= from.Seconds) && (!to.Given || date <= to.Seconds)})
	}
	return days
}

// GenerateDaily writes daily prices as canonical CSV, with the indicators open, high, low, close,
// adj_close and volume. A subject has no row before its listing, after its delisting and while it
// is suspended. adj_close is adjusted for all later splits and dividends; the others are as traded.
// The rows have no attributes, so they leave those of a Market unchanged.
func GenerateDaily(w io.Writer, o DailyOptions) error {
	if err := o.Validate(); err != nil {
		return err
	}
	p := pricePrinter{w: bufio.NewWriterSize(w, 64<<10), days: o.calendar(), splits: o.Splits}
	header := "subject,report_date,open,high,low,close,adj_close,volume"
	if o.Splits {
		header += ",split"
	}
	_, p.err = p.w.WriteString(header + "\n")
	subjects := cmp.Or(o.Subjects, DefaultSubjects)
	if o.ByDate {
		p.byDate(o.Seed, subjects)
	} else {
		p.bySubject(o.Seed, subjects)
	}
	return p.w.Flush() // it repeats an earlier error
}

// pricePrinter writes rows until the first error.
type pricePrinter struct {
	w      *bufio.Writer
	days   []tradingDay
	splits bool
	row    []byte
	err    error
}

func (p *pricePrinter) bySubject(seed uint64, subjects int) {
	for n := 1; n <= subjects && p.err == nil; n++ {
		s := newStock(seed, n, p.days)
		for day := range p.days {
			p.print(&s, day)
		}
	}
}

func (p *pricePrinter) byDate(seed uint64, subjects int) {
	stocks := make([]stock, subjects)
	for i := range stocks {
		stocks[i] = newStock(seed, i+1, p.days)
	}
	for day := 0; day < len(p.days) && p.err == nil; day++ {
		for i := range stocks {
			p.print(&stocks[i], day)
		}
	}
}

// print advances a stock by a day, and writes its row if it has one.
func (p *pricePrinter) print(s *stock, day int) {
	q, traded := s.advance(day, p.days[day].market)
	if !traded || !p.days[day].wanted {
		return
	}
	row := append(append(append(p.row[:0], s.key...), ','), p.days[day].date...)
	for _, cents := range [...]int64{q.open, q.high, q.low, q.close, q.adjusted} {
		row = append(strconv.AppendInt(append(row, ','), cents/100, 10), '.', byte('0'+cents/10%10), byte('0'+cents%10))
	}
	row = strconv.AppendInt(append(row, ','), q.volume, 10)
	if p.splits {
		if row = append(row, ','); q.split != 0 {
			row = strconv.AppendFloat(row, q.split, 'f', -1, 64)
		}
	}
	p.row = append(row, '\n')
	_, p.err = p.w.Write(p.row)
}
