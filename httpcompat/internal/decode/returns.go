package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// returnsFields are the fields of POST /api/v2/backtest.
var returnsFields = withScreen(map[string]func(*bodyOfScreen, *reader){
	"at":           (*bodyOfScreen).readDates,
	"every":        (*bodyOfScreen).readStep,
	"weight":       func(b *bodyOfScreen, r *reader) { b.returns.Weight = r.OptionalText() },
	"price":        func(b *bodyOfScreen, r *reader) { b.returns.Price = r.Text() },
	"benchmark":    func(b *bodyOfScreen, r *reader) { b.returns.Benchmark = r.OptionalText() },
	"quantiles":    func(b *bodyOfScreen, r *reader) { b.returns.Quantiles = int(r.OptionalInt()) },
	"all_holdings": func(b *bodyOfScreen, r *reader) { b.returns.AllHoldings = r.OptionalBool() },
	"zero_is_loss": func(b *bodyOfScreen, r *reader) { b.returns.ZeroIsLoss = r.OptionalBool() },
	"cost": func(b *bodyOfScreen, r *reader) {
		if b.returns.Cost = 0; !r.Null() {
			b.returns.Cost = r.Float()
		}
	},
	"delay": func(b *bodyOfScreen, r *reader) {
		if b.returns.Delay = (protocol.Optional[int]{}); !r.Null() {
			b.returns.Delay = protocol.Some(int(r.Int()))
		}
	},
})

// readStep is readEvery for a backtest, which also steps by trading days.
func (b *bodyOfScreen) readStep(r *reader) {
	b.every, b.returns.TradingDays = 0, false
	if text := r.OptionalText(); text != "" {
		var err error
		if b.every, b.returns.TradingDays, err = times.ParseStep(text); err != nil {
			r.Fail("found %.40q, %v", text, err)
		}
	}
}

// Returns decodes a request for the returns of a screen.
func (d *Decoder) Returns(data []byte, q *protocol.Returns) error {
	var b bodyOfScreen
	err := b.read(d.strict(data), returnsFields)
	*q = b.returns
	q.Backtest = b.dated()
	return err
}

// dated returns the body with what is known at each of its dates, if it has many.
func (b *bodyOfScreen) dated() protocol.Backtest {
	q := b.Backtest
	switch {
	case q.Saved != "": // resolving it does the same
	case q.Dates == nil: // read has resolved known_at
		q.Known, q.Lag = protocol.KnownUnsaid, 0
	default:
		q.Known = q.Known.For(&q.Screen)
	}
	return q
}
