package compare

import (
	"context"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// untidyEvery is the number of stocks for each untidy one that dayWithNotices adds.
const untidyEvery = 50

// dayWithNotices starts a node of the trading day that also has untidy stocks, as real data does.
// None of them says when its fiscal year ends, and every other one is quoted in a currency without
// rates. The node ends with the benchmark.
func (t *trial) dayWithNotices(ctx context.Context) (*dayNode, error) {
	d, err := t.startDay(ctx, &t.ends, daySettings)
	if err != nil {
		return nil, err
	}
	for i := range t.o.Subjects / untidyEvery {
		c := d.data.Company(1 + i*untidyEvery)
		currency := c.Exchange.Currency
		if i%2 == 0 {
			currency = "fx:CHF"
		}
		if err := d.addUntidyCopy(ctx, c, currency); err != nil {
			return nil, err
		}
	}
	if err := d.warm(ctx, t.o.Scale); err != nil {
		return nil, err
	}
	return d, d.expectNotices(ctx, protocol.NoticeAssumedFiscalYear, protocol.NoticeUnknownKey)
}

// addUntidyCopy writes a company under a new key, without its fiscal year and its period labels.
func (d *dayNode) addUntidyCopy(ctx context.Context, c *generator.Company, currency string) error {
	key := c.Key + "B"
	stock := protocol.SubjectUpdate{Set: protocol.FieldName | protocol.FieldStatus | protocol.FieldTags}
	stock.Key, stock.Name, stock.Status = key, c.Name+" B", "listed"
	stock.Tags = []protocol.Tag{{Kind: "currency", Text: currency}, {Kind: "exchange", Text: c.Exchange.Name}, {Kind: "sector", Text: c.Sector}}
	if _, err := d.sdk.PutSubjects(ctx, &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{stock}}); err != nil {
		return err
	}
	statements := &protocol.Put{Table: "finance", IDs: []string{"revenue", "profit", "eps", "shares", "equity", "assets"}}
	for _, s := range c.Statements {
		statements.Reports = append(statements.Reports, protocol.Report{Subject: key, ReportDate: s.End, DeclareDate: protocol.At(s.Declared),
			Values: []float64{s.Revenue, s.Profit, s.EPS, s.Shares, s.Equity, s.Assets}})
	}
	if _, err := d.sdk.Put(ctx, statements); err != nil {
		return err
	}
	bars := &protocol.Put{Table: "px", IDs: generator.BarIndicators()}
	for _, b := range c.Bars {
		bars.Reports = append(bars.Reports, protocol.Report{Subject: key, ReportDate: b.Day, Values: b.Values()})
	}
	_, err := d.sdk.Put(ctx, bars)
	return err
}

// expectNotices returns an error unless a customer gets some notices from the screener.
func (d *dayNode) expectNotices(ctx context.Context, codes ...string) error {
	var response strings.Builder
	web := d.web
	web.token = d.tokens[0]
	if err := web.copy(ctx, &response, screenRoute, d.data.unfilteredScreener(nil).body); err != nil {
		return err
	}
	for _, code := range codes {
		if !strings.Contains(response.String(), `"`+code+`"`) {
			return fmt.Errorf("%w: the screener has no notice %s", errMismatch, code)
		}
	}
	return nil
}
