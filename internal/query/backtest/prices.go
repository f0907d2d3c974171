package backtest

import (
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func (r *run) delay() int { return r.q.Delay.Or(protocol.DefaultDelay) }

// noSubject is the key in queries that only check a request.
const noSubject = "-"

// checkPrice makes a wrong name an error even if there are no prices to read.
func (r *run) checkPrice() error {
	return r.readPrices(r.q.Price, []string{noSubject}, dayRange(0, 0), func(string, *history) {})
}

// maxHoliday is the number of days for which a market may be closed.
const maxHoliday = 14

// priceBenchmark finds the returns of the benchmark. It has no return in a period if its prices
// begin later than the period, or end earlier, by more than a holiday.
func (r *run) priceBenchmark() error {
	key, found := r.q.Benchmark, false
	if key == "" || len(r.periods) == 0 {
		return nil
	}
	err := r.readPrices(r.q.Price, []string{key}, dayRange(r.firstDay, r.lastDay), func(_ string, all *history) {
		jumps := all.jumps()
		for i := range r.periods {
			p := &r.periods[i]
			h := all.boughtIn(p)
			t := r.hold(key, h, p)
			found = found || t.note != NotBought
			isLoss := t.endsAtZero && r.q.ZeroIsLoss
			if t.note == NotBought || h.quotes[0].day > p.buy.day+maxHoliday || t.sold.day < p.sell.day-maxHoliday && !isLoss {
				continue
			}
			r.held += p.benchmarkMoves.add(p, h, &t, 1)
			r.noteJumps(key, jumps, &t, true)
			p.benchmark = t.earned()
		}
	})
	if err == nil && !found {
		return protocol.Errorf(protocol.CodeNotFound, "benchmark: %.80q has no price in %.80q at any of the dates", key, r.q.Price)
	}
	return err
}

// batchRows is about how many prices are read at a time.
const batchRows = 1 << 16

// priceSubjects finds the trades of all holdings and the returns of all matches.
func (r *run) priceSubjects() error {
	for i := range r.periods {
		for k, h := range r.periods[i].holdings {
			r.subjects[h.subject].holdings = append(r.subjects[h.subject].holdings, slot{int32(i), int32(k)})
		}
	}
	// The order of the holdings decides how the gains of a day round, so no match may change it.
	var keys []string
	for _, i := range r.listed {
		if s := &r.subjects[i]; len(s.holdings)+s.matches > 0 {
			keys = append(keys, s.key)
		}
	}
	for _, s := range r.subjects {
		if !s.listed && s.matches > 0 {
			keys = append(keys, s.key)
		}
	}
	return r.readHistories(r.q.Price, keys, r.firstDay, r.lastDay, r.priceSubject)
}

// readHistories is readPrices for any number of subjects.
func (r *run) readHistories(name string, keys []string, first, last int64, visit func(key string, h *history)) error {
	for batch := range slices.Chunk(keys, max(batchRows/int(last-first+1), 1)) {
		if err := r.readPrices(name, batch, dayRange(first, last), visit); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) priceSubject(key string, all *history) {
	s, jumps := &r.subjects[r.byKey[key]], all.jumps()
	for _, at := range s.holdings {
		p := &r.periods[at.period]
		held, h := &p.holdings[at.index], all.boughtIn(p)
		held.trade = r.hold(key, h, p)
		r.held += p.moves.add(p, h, &held.trade, held.weight)
		r.noteJumps(key, jumps, &held.trade, true)
	}
	at := s.first
	for range s.matches {
		p := &r.periods[at.period]
		m, h := &p.matches[at.index], all.boughtIn(p)
		earned, ok := h.plainReturn(p)
		if !ok || p.lacks == noPrices || len(jumps) > 0 && len(r.splits.Ratios) > 0 {
			t := r.hold(key, h, p)
			r.noteJumps(key, jumps, &t, false)
			earned = t.earned()
		}
		m.earned, at = earned, m.next
	}
}

// hold returns a subject's trade of a period, and notes a last price of 0 that it ignores.
func (r *run) hold(key string, h *history, p *period) trade {
	if p.lacks == noPrices {
		return trade{note: NotBought}
	}
	t := h.hold(p, r.q.ZeroIsLoss)
	if t.endsAtZero && !r.q.ZeroIsLoss {
		r.zeros[key] = h.zero.Value
	}
	return t
}

// PriceOf returns the table and the indicator that a request names as its price.
func PriceOf(q *protocol.Returns) (table, indicator string) { return splitName(q.Price, q.Table) }

// splitName divides TABLE.INDICATOR. A name without a table belongs to the table own.
func splitName(name, own string) (table, indicator string) {
	if table, indicator, named := strings.Cut(name, "."); named {
		return table, indicator
	}
	return own, name
}

// readPrices calls visit with the values of the named indicator, for each subject that has reports
// in a range. The history is valid during the call.
func (r *run) readPrices(name string, keys []string, dates protocol.Range, visit func(key string, h *history)) error {
	table, indicator := splitName(name, r.q.Table)
	q := protocol.Period{View: protocol.View{Table: table, IDs: []string{indicator}, With: protocol.WithReports}, Subjects: keys, Range: dates}
	var h history
	err := r.source.Prices(&q, func(p *Prices) {
		h.read(p)
		visit(p.Subject, &h)
	})
	if errors.Is(err, ErrNoIndicator) {
		return badRequest("price: %.80q is not an indicator", name)
	}
	return aboutPrice(err)
}

// read replaces the history with the last price of each day.
func (h *history) read(p *Prices) {
	quotes := h.quotes[:0]
	*h = history{}
	for row, price := range p.Values {
		switch day, n := dayOf(p.Dates[row]), len(quotes); {
		case price > 0 && (n == 0 || quotes[n-1].day != day):
			quotes = append(quotes, quote{day, price})
		case price == 0 && n == 0:
			h.zero = protocol.Some(day)
		}
	}
	slices.Reverse(quotes)
	h.quotes = quotes
	if n := p.Relisted; n > 0 {
		h.companies, h.relisted = new([2]history), protocol.DayStart(p.Dates[n-1])/protocol.SecondsPerDay
		h.companies[0].read(&Prices{Dates: p.Dates[n:], Values: p.Values[n:]})
		h.companies[1].read(&Prices{Dates: p.Dates[:n], Values: p.Values[:n]})
	}
}

// aboutPrice names the field price in an error that the request has caused.
func aboutPrice(err error) error {
	if e, ok := errors.AsType[*protocol.Error](err); ok &&
		slices.Contains([]protocol.Code{protocol.CodeBadRequest, protocol.CodeNotFound, protocol.CodeUnknownIndicator}, e.Code) {
		return e.WithMessage("price: " + e.Message)
	}
	return err
}
