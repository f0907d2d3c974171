package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// Returns computes what a screen would have earned (docs/reference/queries.md#backtests). Its
// holdings and prices are all of one moment.
func (r Reader) Returns(ctx context.Context, q *protocol.Returns, result *protocol.Performance) error {
	return r.run(ctx, &request{op: protocol.OpReturns, message: q, response: result})
}

// returns executes RETURNS, which is many requests on one root. On a shard any of them may need the
// others, so the root must be held.
func (r *request) returns(rt *derived.Root, sc *scratch, held bool) error {
	source := &backtestSource{root: &rt.Root, run: func(part *request) error {
		if err := cmp.Or(sc.ctx.Err(), sc.query.Check()); err != nil {
			return fmt.Errorf("the backtest did not finish: %w", err)
		}
		part.portfolio = true
		if held {
			return Reader{e: sc.engine, root: rt, memory: sc.Reader.MemoryOnly, quick: sc.quick}.run(sc.ctx, part)
		}
		return sc.try(rt, func(rt *derived.Root, sc *scratch) error { return part.execute(rt, sc, nil) })
	}}
	if !held && rt.Share() != nil {
		return errSplit
	}
	resolved, err := resolveSaved(rt, sc, r.message.(protocol.Screening))
	if err != nil {
		return err
	}
	asked := *resolved.(*protocol.Returns)
	price, priced := priceColumn(rt.Catalog(), &asked) // an unknown name is reported when prices are read
	if priced {
		source.splits = splitsOf(rt.Catalog(), price)
	}
	if asked.Notices {
		sc.outset.note(sc.engine)
		source.audited = auditedPrice(rt.Catalog(), &asked)
	}
	result := r.response.(*protocol.Performance)
	if err := backtest.Run(sc.query, source, &asked, sc.engine.maxValues, result); err != nil || !asked.Notices {
		return err
	}
	s := sc.beginScreen(rt)
	defer s.End()
	reads, err := s.Reads(source.screened)
	if err != nil {
		return err
	}
	if priced {
		reads.AddInputs(rt.Catalog(), expr.Inputs{Tables: []int{price.Table}, Columns: []expr.Column{price}})
	}
	result.Notices = s.WithDelays(result.Notices, &asked, reads.Tables)
	return nil
}

// backtestSource implements backtest.Source.
type backtestSource struct {
	root     *model.Root
	run      func(*request) error
	prices   priceReader
	splits   backtest.Splits
	screened *protocol.Backtest      // the screen that has found the holdings and their weights
	audited  []protocol.ScreenColumn // see auditedPrice
}

func (b *backtestSource) Backtest(q *protocol.Backtest, result *protocol.ScreenResult, matches *protocol.PanelBatch, each func() error) error {
	part := *q
	part.Params = override.UsedParams(q)
	part.Columns = slices.Concat(b.audited, q.Columns)
	if q.Notices {
		b.screened = &part
	}
	return b.run(&request{op: protocol.OpBacktest, message: &part, response: result, matches: matches, holds: q.Notices, each: each})
}

func (b *backtestSource) Panel(q *protocol.Panel, batch *protocol.PanelBatch, each func() error) error {
	part := *q
	part.Params = override.UsedParams(q)
	return b.run(&request{op: protocol.OpPanel, message: &part, response: batch, each: each})
}

func (b *backtestSource) Splits() backtest.Splits { return b.splits }

// priceColumn finds the indicator or formula that a request names as its price.
func priceColumn(c *model.Catalog, q *protocol.Returns) (price expr.Column, ok bool) {
	table, name := backtest.PriceOf(q)
	if price.Table, ok = c.Find(table); ok {
		price.Column, ok = c.Readable(price.Table).Column(name)
	}
	return price, ok
}

// splitsOf finds the indicators that may hold split ratios for a price: the one that the setting of
// its table names, and those of its table that another table's setting names or that are called
// splits.
func splitsOf(c *model.Catalog, price expr.Column) backtest.Splits {
	s := backtest.Splits{Applied: c.Adjusts(price.Table, price.Column)}
	add := func(table, column int) {
		if name := c.Table(table).Name + "." + c.ColumnID(table, column); !slices.Contains(s.Ratios, name) {
			s.Ratios = append(s.Ratios, name)
		}
	}
	for _, name := range slices.Sorted(c.TableNames()) {
		slot, _ := c.Find(name)
		if table, column, ok := c.Splits(slot); ok && (slot == price.Table || table == price.Table) {
			add(table, column)
		}
	}
	for column, in := range c.Table(price.Table).Indicators {
		if !in.Retired && column != price.Column && strings.Contains(strings.ToLower(in.ID), "split") {
			add(price.Table, column)
		}
	}
	return s
}

// auditedPrice returns the price as a column, if it is a formula that reads other subjects. The
// notices of the screen then cover the rates that convert it.
func auditedPrice(c *model.Catalog, q *protocol.Returns) []protocol.ScreenColumn {
	var reads model.Reads
	price, ok := priceColumn(c, q)
	if ok {
		reads.AddInputs(c, expr.Inputs{Columns: []expr.Column{price}})
	}
	if !reads.HasOthers() {
		return nil
	}
	return []protocol.ScreenColumn{{As: "price of holding", Of: expr.Qualified(c.Table(price.Table).Name, c.ColumnID(price.Table, price.Column))}}
}
