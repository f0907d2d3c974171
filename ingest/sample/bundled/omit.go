package bundled

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// revenue is the only flow of the data set that cannot be negative and has no one-off payments.
const revenue = "operating_revenue"

// limits are the thresholds that NOTICE states. They need stronger evidence than those of
// `kamaitachi check`: a spin-off makes a year somewhat smaller than its quarters, and a seasonal
// business has a large fourth quarter. A year that is counted twice implies about 5 quarters.
var limits = check.YearLimits{MinYear: 0.8, MaxFourth: 4.5, MaxUnevenFourth: 10, AllowStart: true}

// assets is the size of a company. If two declarations of one report differ in it by more than
// maxAssetsRatio, the source has filed a subsidiary or a namesake under the same symbol.
const (
	assets         = "assets"
	maxAssetsRatio = 3
)

// buffered is a source whose rows are in memory, so that the file is parsed only once.
type buffered struct {
	dataset.Source
	rows []*dataset.Record
	next int
}

func readAll(src dataset.Source) (*buffered, error) {
	next, stop := dataset.ReadAhead(src)
	defer stop()
	b := &buffered{Source: src}
	for {
		rec, err := next()
		if errors.Is(err, io.EOF) {
			return b, nil
		}
		if err != nil {
			return nil, err
		}
		own := *rec
		own.Report.Subject, own.Report.Values = strings.Clone(rec.Report.Subject), slices.Clone(rec.Report.Values)
		own.Attributes = dataset.CloneAttributes(&rec.Attributes)
		b.rows = append(b.rows, &own)
	}
}

// Next implements dataset.Source.
func (b *buffered) Next(rec *dataset.Record) error {
	if b.next == len(b.rows) {
		return io.EOF
	}
	*rec, b.rows[b.next] = *b.rows[b.next], nil
	b.next++
	return nil
}

// Progress implements dataset.Source, in rows.
func (b *buffered) Progress() (done, total int64) { return int64(b.next), int64(len(b.rows)) }

// omitContradictions removes the revenue of each year that contradicts its quarters. The rule
// cannot tell which of the four reports is wrong, so all lose their revenue, in every declaration.
func (b *buffered) omitContradictions() error {
	column := slices.Index(b.Columns(), revenue)
	if column < 0 {
		return fmt.Errorf("bundled %s has no column for %s", reportsFile, revenue)
	}
	// The file determines what is omitted, whatever the settings of the destination.
	table := protocol.Table{Series: "quarter:3m, annual:12m", Indicators: []protocol.Indicator{{ID: revenue, Kind: protocol.MeasureFlow}}}
	c, err := check.NewChecker(&table, check.Options{Rules: []string{check.RuleYear}, NonNegative: []string{revenue}, Years: limits})
	if err != nil {
		return err
	}
	subjects := map[string][]*protocol.Report{}
	for _, rec := range b.rows {
		subjects[rec.Report.Subject] = append(subjects[rec.Report.Subject], &rec.Report)
	}
	for _, history := range subjects {
		slices.SortStableFunc(history, func(x, y *protocol.Report) int {
			return cmp.Or(cmp.Compare(x.ReportDate, y.ReportDate), cmp.Compare(x.DeclareDate.Seconds, y.DeclareDate.Seconds))
		})
		for _, r := range history {
			head := protocol.Head{ReportDate: r.ReportDate, Type: r.Type}
			if err := c.Add(check.Report{Subject: r.Subject, Head: head, Values: r.Values[column : column+1]}); err != nil {
				return err
			}
		}
	}
	if err := c.Flush(); err != nil {
		return err
	}
	for _, f := range c.Take() {
		for _, r := range subjects[f.Subject] {
			if head := (protocol.Head{ReportDate: r.ReportDate, Type: r.Type}); head == f.Head || slices.Contains(f.Quarters, head) {
				r.Values[column] = protocol.Missing
			}
		}
	}
	return nil
}

// omitSharedSymbols removes the revenue of each report whose declarations describe two companies.
func (b *buffered) omitSharedSymbols() error {
	column, size := slices.Index(b.Columns(), revenue), slices.Index(b.Columns(), assets)
	if column < 0 || size < 0 {
		return fmt.Errorf("bundled %s has no column for %s or %s", reportsFile, revenue, assets)
	}
	type key struct {
		subject string
		head    protocol.Head
	}
	keyOf := func(r *protocol.Report) key {
		return key{r.Subject, protocol.Head{ReportDate: r.ReportDate, Type: r.Type}}
	}
	sizes := map[key][]float64{}
	for _, rec := range b.rows {
		if k, v := keyOf(&rec.Report), rec.Report.Values[size]; v > 0 {
			sizes[k] = append(sizes[k], v)
		}
	}
	for _, rec := range b.rows {
		if s := sizes[keyOf(&rec.Report)]; len(s) > 1 && slices.Max(s) > maxAssetsRatio*slices.Min(s) {
			rec.Report.Values[column] = protocol.Missing
		}
	}
	return nil
}
