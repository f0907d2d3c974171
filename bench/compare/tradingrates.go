package compare

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	rateTable  = "fx"
	currencies = 20
)

var (
	convertedClose   = protocol.Formula{ID: "close_usd", Expression: `close * of(tag("currency"), fx.usd)`}
	convertedColumns = append([]string{convertedClose.ID}, liveColumns[1:]...)
)

// currencyOf returns the currency of a subject, by its position in market.Keys, and the rate.
func currencyOf(subject int) (key string, rate float64) {
	i := subject % currencies
	return fmt.Sprintf("fx:C%02d", i), 0.37 + 0.11*float64(i)
}

// openConverted is open for lists that show the close in one currency.
func (w watchLoad) openConverted(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	if err := n.putRates(ctx); err != nil {
		return nil, fmt.Errorf("write the rates: %w", err)
	}
	if err := n.tagCurrencies(ctx); err != nil {
		return nil, fmt.Errorf("write the currencies: %w", err)
	}
	w.converted = true
	return w.open(ctx, t)
}

// putRates writes a rate for each currency and trading day, and defines convertedClose.
func (t *tradingNode) putRates(ctx context.Context) error {
	tables := []protocol.Table{{Name: rateTable, Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "usd"}}},
		{Name: dailyTable, Formulas: []protocol.Formula{convertedClose}}}
	if _, err := t.sdk.PutTables(ctx, &protocol.PutTables{Tables: tables}); err != nil {
		return err
	}
	w := &protocol.Put{Table: rateTable}
	for i := range currencies {
		key, rate := currencyOf(i)
		for _, day := range generator.TradingDays(tradingDays) {
			w.Reports = append(w.Reports, protocol.Report{Subject: key, ReportDate: day, Values: []float64{rate}})
		}
	}
	_, err := t.sdk.Put(ctx, w)
	return err
}

// tagCurrencies replaces the tags of each subject, which no list reads, by its currency.
func (t *tradingNode) tagCurrencies(ctx context.Context) error {
	updates := make([]protocol.SubjectUpdate, len(t.market.Keys))
	for i, key := range t.market.Keys {
		currency, _ := currencyOf(i)
		updates[i] = protocol.SubjectUpdate{Set: protocol.FieldTags,
			Subject: protocol.Subject{Key: key, Tags: []protocol.Tag{{Kind: "currency", Text: currency}}}}
	}
	for some := range slices.Chunk(updates, 1_000) {
		if _, err := t.sdk.PutSubjects(ctx, &protocol.PutSubjects{Subjects: some}); err != nil {
			return err
		}
	}
	return t.awaitIdle(ctx)
}

// shownClose returns the first value that a list must show for a subject.
func (t *tradingNode) shownClose(w watchlist, key string) float64 {
	i, rate := slices.Index(t.market.Keys, key), 1.0
	if w.columns[0] == convertedClose.ID {
		_, rate = currencyOf(i)
	}
	return t.quotes[i].close / 100 * rate
}
