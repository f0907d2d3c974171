package engine

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// priceReader passes the rows of a period to a backtest, one subject at a time. Stored prices of
// this node come straight from their series. Formulas and split tables need a result.
type priceReader struct {
	visit  func(*backtest.Prices)
	prices backtest.Prices
	result protocol.Result
}

func (b *backtestSource) Prices(q *protocol.Period, visit func(*backtest.Prices)) error {
	r := &b.prices
	marking, err := b.markingRelisted(q, visit)
	if err != nil {
		return err
	}
	r.visit, q.Adjusted = marking, b.splits.Applied
	if err := b.run(&request{op: protocol.OpPeriod, message: q, response: &r.result, prices: r}); err != nil {
		return err
	}
	if len(r.result.IDs) != 1 {
		return backtest.ErrNoIndicator
	}
	for g := range r.result.Groups {
		from, to := r.result.Group(g)
		p := r.begin(r.result.Subjects[from].Key)
		for row := from; row < to; row++ {
			p.Dates, p.Values = append(p.Dates, r.result.Heads[row].ReportDate), append(p.Values, r.result.Value(row, 0))
		}
		r.visit(p)
	}
	return nil
}

// markingRelisted returns a function that sets Prices.Relisted for the prices of a query, and then
// calls visit.
func (b *backtestSource) markingRelisted(q *protocol.Period, visit func(*backtest.Prices)) (func(*backtest.Prices), error) {
	catalog := b.root.Catalog()
	if slot, ok := catalog.Find(q.Table); !ok || catalog.Table(slot).Cadence != protocol.CadenceDay {
		return visit, nil
	}
	earlier, err := b.datesBefore(q)
	return func(p *backtest.Prices) {
		dates := p.Dates
		if date, ok := earlier[p.Subject]; ok {
			dates = append(slices.Clip(dates), date)
		}
		if number, ok := b.root.Find(p.Subject); ok {
			if relisting := b.root.RelistingAmong(number, dates); relisting != model.NoRelisting {
				p.Relisted = slices.IndexFunc(dates, func(date int64) bool { return date < relisting })
			}
		}
		visit(p)
	}, err
}

// datesBefore returns the last report date before the range of a query, for those of its subjects
// whose ticker may change hands within the range. The range may begin in the gap between the two.
func (b *backtestSource) datesBefore(q *protocol.Period) (map[string]int64, error) {
	from := q.Range.From.Seconds
	before := protocol.Snapshot{View: q.View, Timestamp: protocol.At(from - 1)}
	for _, key := range q.Subjects {
		if number, ok := b.root.Find(key); ok && b.root.MayRelistFrom(number, from) {
			before.Subjects = append(before.Subjects, key)
		}
	}
	if len(before.Subjects) == 0 || !q.Range.From.Given || from <= protocol.MinTime {
		return nil, nil
	}
	var result protocol.Result
	if err := b.run(&request{op: protocol.OpSnapshot, message: &before, response: &result}); err != nil {
		return nil, err
	}
	dates := make(map[string]int64, result.Rows())
	for row, subject := range result.Subjects {
		dates[subject.Key] = result.Heads[row].ReportDate
	}
	return dates, nil
}

// begin returns the empty prices of a subject.
func (p *priceReader) begin(key string) *backtest.Prices {
	p.prices = backtest.Prices{Subject: key, Dates: p.prices.Dates[:0], Values: p.prices.Values[:0]}
	return &p.prices
}

// query is Engine.query, except that it visits stored prices instead of adding them to the result.
func (p *priceReader) query(rt *derived.Root, sc *scratch, q protocol.Query) error {
	period := plan{TableRef: derived.TableRef{Root: rt}}
	if err := period.resolveNames(q, sc, &p.result); err != nil {
		return err
	}
	if len(period.columns) == 1 && period.columns[0] >= 0 && !rt.Catalog().IsFormula(period.Slot, period.columns[0]) {
		period.prices = p
	}
	return period.answer(q, &noChange, sc, &p.result)
}

// visitRuns visits the only column of a period in sc.runs.
func (p *priceReader) visitRuns(period *plan, sc *scratch) error {
	for runs := sc.runs; len(runs) > 0; {
		subject, all := runs[0].Subject, runs
		to := p.begin(period.Root.Key(subject))
		for ; len(runs) > 0 && runs[0].Subject == subject; runs = runs[1:] {
			run, first := &runs[0], len(to.Dates)
			to.Dates, to.Values = buffers.Grown(to.Dates, int(run.To-run.From)), buffers.Grown(to.Values, int(run.To-run.From))
			run.Cursor.Dates(to.Dates[first:], int(run.From))
			run.Cursor.Column(to.Values[first:], period.columns[0], int(run.From))
		}
		if err := cmp.Or(sc.Reader.Err(), period.adjustRuns(sc, all[:len(all)-len(runs)], to.Values)); err != nil {
			return err
		}
		p.visit(to)
	}
	return nil
}
