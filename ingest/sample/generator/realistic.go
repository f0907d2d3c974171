package generator

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Names in a Realistic market.
const (
	// WorldIndex is the key of a price index that has a close on every weekday.
	WorldIndex = "index:WORLD"
	// ListedTopic has each stock from its listing until its delisting.
	ListedTopic = "listed"

	delistedTopic = "delisted"
	dollar        = "fx:USD"
)

// RealisticOptions are the size, the last day and the seed of a Realistic market. The zero value is
// usable.
type RealisticOptions struct {
	Subjects   int              // stocks; default 5,000
	Days       int              // weekdays with prices, holidays included; default 250
	Quarters   int              // that have ended by the last day, filed or not; default 24
	Indicators int              // of statements; default and at least 6; further ones are indicator_007 and on
	To         protocol.Instant // the market ends on the last weekday up to this time; default 2023-12-29
	Seed       uint64           // the same options give the same bytes, on every machine
}

// Validate returns an error that names the first option out of its bounds.
func (r *RealisticOptions) Validate() error {
	if r.Indicators > 0 && r.Indicators < len(statementIndicators) {
		return fmt.Errorf("%w: indicators = %d: a realistic market has at least %d", dataset.ErrOptions, r.Indicators, len(statementIndicators))
	}
	if year := dateOf(r.To.Seconds).Year(); r.To.Given && (year < 2001 || year > 2099) { // 100 years of history begin after 1900
		return fmt.Errorf("%w: to is in the year %d: expected 2001 to 2099", dataset.ErrOptions, year)
	}
	return cmp.Or((&Options{Subjects: r.Subjects, Quarters: r.Quarters, Indicators: r.Indicators}).Validate(), (&DailyOptions{Days: r.Days}).Validate())
}

// Realistic is a fictional market with the irregularities of a real market, and it knows the
// figures that a correct reader derives from its files. Every day is the UTC midnight of a local
// date, in seconds. It is safe for concurrent use; callers must not change its fields.
type Realistic struct {
	Exchanges []*Exchange
	Days      []int64              // all weekdays, oldest first
	Index     []float64            // the close of WorldIndex on each of Days
	USD       map[string][]float64 // by Exchange.Currency: dollars per unit on each of Days

	o       Options
	returns []float64           // of the index
	open    map[*Exchange][]int // positions in Days
}

// Random streams of a Realistic market. A company adds its number.
const (
	rateStream = (2 + iota) << 32
	companyStreams
)

// NewRealistic returns a market. Its companies are generated on demand, so its size costs no
// memory.
func NewRealistic(o RealisticOptions) (*Realistic, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	exchanges, err := newExchanges()
	if err != nil {
		return nil, err
	}
	r := &Realistic{Exchanges: exchanges, Days: o.weekdays(), USD: map[string][]float64{}, open: map[*Exchange][]int{},
		o: Options{Subjects: o.Subjects, Quarters: o.Quarters, Indicators: o.Indicators, Seed: o.Seed}.withDefaults()}
	index, level := newMarketIndex(o.Seed), 1000.0
	for range r.Days {
		change := index.next()
		level *= 1 + change
		r.returns, r.Index = append(r.returns, change), append(r.Index, toCents(level))
	}
	var s stream
	s.random.Seed(o.Seed, rateStream)
	for _, e := range exchanges {
		rate := e.usd
		for i, day := range r.Days {
			if e.Currency != dollar {
				rate *= 1 + float64(0.004*s.normal())
			}
			r.USD[e.Currency] = append(r.USD[e.Currency], math.Round(rate*1e6)/1e6)
			if e.IsOpen(day) {
				r.open[e] = append(r.open[e], i)
			}
		}
	}
	return r, nil
}

func (r *RealisticOptions) weekdays() []int64 {
	days, day := make([]int64, cmp.Or(r.Days, DefaultDays)), TradingDays(1)[0]
	if r.To.Given {
		day = r.To.Seconds - r.To.Seconds%protocol.SecondsPerDay
	}
	for n := len(days); n > 0; day -= protocol.SecondsPerDay {
		if isWeekday(day) {
			n--
			days[n] = day
		}
	}
	return days
}

// LastDay returns the last of Days. Nothing is published after it.
func (r *Realistic) LastDay() int64 { return r.Days[len(r.Days)-1] }

// Company is a stock with its history. Amounts are in the currency of its exchange.
type Company struct {
	Key, Name        string // the key is that of the last day
	Sector, Industry string
	Exchange         *Exchange
	FiscalYearEnd    time.Month
	Listed           int64            // the first day of trading
	Delisted         protocol.Instant // the first day without trading
	Renamed          protocol.Instant // the first day under Key
	FormerKey        string           // before Renamed
	Bars             []Bar            // by day; none on holidays and during halts
	Statements       []Statement      // by period, then by declaration

	quarters []fiscalQuarter
}

// KeyOn returns the ticker under which the stock traded on a day.
func (c *Company) KeyOn(day int64) string {
	if c.Renamed.Given && day < c.Renamed.Seconds {
		return c.FormerKey
	}
	return c.Key
}

// event selects companies by their numbers instead of by chance, so that a market of 20 stocks has
// every event for every seed. No period is a multiple of 3, so each event visits all exchanges.
type event struct{ first, period int }

func (e event) affects(number int) bool { return number%e.period == e.first }

var (
	splitEvent     = event{3, 10}
	haltEvent      = event{5, 16}
	listingEvent   = event{7, 25}
	delistingEvent = event{10, 50}
	renameEvent    = event{11, 40}
	finalHaltEvent = event{14, 100} // the stock is still halted on the last day
	restatingEvent = event{2, 7}
)

const industriesPerSector = 7

var realisticSectors = [...]string{"Technology", "Health care", "Financials", "Industrials", "Energy", "Materials", "Utilities",
	"Real estate", "Communications", "Consumer staples", "Consumer cyclicals"}

// Companies yields all companies in the order of their numbers.
func (r *Realistic) Companies() iter.Seq[*Company] {
	return func(yield func(*Company) bool) {
		for n := 1; n <= r.o.Subjects; n++ {
			if !yield(r.Company(n)) {
				return
			}
		}
	}
}

// Company generates the company with a number, counted from 1. It is the same for any number of
// subjects, and belongs to the caller.
func (r *Realistic) Company(number int) *Company {
	b := companyBuilder{market: r, number: number}
	b.random.Seed(r.o.Seed, companyStreams+uint64(number))
	b.describe()
	price := b.between(3, 12) * b.between(3, 12)
	b.trade(b.tradedDays(), price)
	b.operate(price)
	b.file()
	return b.Company
}

// companyBuilder generates one company. Its arithmetic follows values.go.
type companyBuilder struct {
	stream
	*Company
	market *Realistic
	number int
}

func (c *companyBuilder) describe() {
	exchanges := c.market.Exchanges
	e, place := exchanges[(c.number-1)%len(exchanges)], (c.number-1)/len(exchanges)
	sector := realisticSectors[c.number%len(realisticSectors)]
	c.Company = &Company{
		Key: fmt.Sprintf("%s:S%05d", e.prefix, c.number), Exchange: e, FiscalYearEnd: e.yearEnds[place%len(e.yearEnds)],
		Name:   fmt.Sprintf("%s%s %d Holdings", nameStarts[c.below(len(nameStarts))], nameEnds[c.below(len(nameEnds))], c.number),
		Sector: sector, Industry: fmt.Sprintf("%s %d", sector, 1+c.below(industriesPerSector)),
	}
	oldest := min(c.market.Days[0], dateOf(c.market.LastDay()).AddDate(0, -3*c.market.o.Quarters, 0).Unix())
	c.Listed = e.openAfter(oldest, -30-c.below(300))
}
