package pipeline

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/source"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// QuotePlan says how the rows of a feed's quotes are read. It is safe for concurrent use.
type QuotePlan struct {
	// Source has only Fields, Mapped and Key. The fields are the subject, the time and the values.
	Source *Plan

	relation source.Relation // has those fields
	feed     *Feed
	clock    quotes.Clock // with the market zone
	blank    []float64    // a report without values
	mutex    sync.Mutex   // guards the converter of bars, which spells the subjects
	bars     *Plan
}

// QuoteRows are rows of quotes, by the text of their subject column.
type QuoteRows map[string]quotes.Row

// HasQuotes reports whether a table of quotes completes the feed's bars.
func (f *Feed) HasQuotes() bool { return f.quoteColumns != nil }

// reserveQuotes adds the indicators of the quotes to a plan of bars.
func (f *Feed) reserveQuotes(p *Plan) error {
	switch {
	case !f.HasQuotes():
		return nil
	case !p.HasReports() || p.IsLong() || f.DatedBy != "" || len(p.Key) != 2 || len(p.subject) != 1 || p.Provides("declare_date"):
		return fault.Stopf("quotes needs bars with one row for each subject and date, without declare dates or report types")
	case f.Quotes.Zone == "" && !p.Market().Zone.Given():
		return fault.Stopf("the trading day of a quote needs a zone; set %s, or name a tag of the subjects with quote-zone",
			f.Policy.Option("market-zone", "America/New_York"))
	}
	for i, c := range f.quoteColumns {
		slot, shared, err := p.Reserve(c.Indicator)
		if err != nil {
			return fault.Stopf("the column %s of %s: %w", c.Name, f.Quotes.From, err)
		}
		// A column that is ignored for its type would be read once the table has the indicator.
		namesake := !shared && !f.Mapping.Ignores(c.Indicator) && !f.Mapping.Mentions(c.Indicator) &&
			slices.ContainsFunc(p.Fields, func(field sqldb.Column) bool { return strings.EqualFold(f.readAs(field.Name), c.Indicator) })
		if namesake || i == 0 && shared {
			return fault.Stopf("the bars also have %s; give the column of the quotes another indicator: %s=quote_%[1]s", c.Indicator, c.Name)
		}
		p.quoteSlots = append(p.quoteSlots, slot)
	}
	return nil
}

// InspectQuotes checks the quotes that complete a plan of bars. It returns nil if there are none.
func (f *Feed) InspectQuotes(ctx context.Context, bars *Plan) (q *QuotePlan, err error) {
	if !f.HasQuotes() {
		return nil, nil
	}
	q = &QuotePlan{feed: f, Source: &Plan{Key: []int{0}, Mapped: []int{0}}}
	if q.bars, err = f.NewPlan(ctx, bars.Fields); err != nil {
		return nil, err
	}
	q.blank = widened(nil, len(q.bars.Columns()))
	if _, err := f.Database.QuoteTable(f.Quotes.From); err != nil {
		return nil, fault.Stop(err)
	}
	names := []string{cmp.Or(f.Quotes.Subject, bars.Fields[bars.subject[0]].Name)}
	for _, c := range f.quoteColumns {
		q.Source.Mapped = append(q.Source.Mapped, len(names))
		names = append(names, c.Name)
	}
	q.relation = source.Relation{Table: f.Quotes.From, Query: f.Quotes.Query, Columns: names}
	rows, err := f.Origin.Read(ctx, q.relation, source.Query{NoRows: true, Unfiltered: f.Slot != ""})
	if err != nil {
		return nil, fmt.Errorf("%w; check quotes, quote-subject, quote-time and quote-columns%s", q.named(err), f.Policy.Section)
	}
	q.Source.Fields = rows.Columns
	_ = rows.Close() // nothing was written
	for _, c := range q.Source.Fields[2:] {
		if !c.Kind.IsNumber() {
			return nil, q.named(fault.Stopf("the column %s is not a number; remove it from quote-columns", c.Name))
		}
	}
	return q, q.named(q.setClock())
}

// named adds the table of the quotes to an error, unless it is nil.
func (q *QuotePlan) named(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the quotes in %s: %w", q.feed.Quotes.From, err)
}

func (q *QuotePlan) setClock() (err error) {
	f, column := q.feed, q.Source.Fields[1]
	q.clock.Zone = q.bars.Market().Zone
	if q.bars.table.Keep == "" { // otherwise a later day would expire bars
		q.clock.Lead = quotes.MaxLead
	}
	switch wall := cmp.Or(f.Quotes.TimeZone, f.Words["time-zone"]); {
	case column.Kind == sqldb.Instant || column.Kind == sqldb.Decimal || column.Kind == sqldb.Float64:
	case column.Kind != sqldb.Local:
		return fault.Stopf("the column %s has neither times nor Unix seconds; choose another quote-time", column.Name)
	case wall == "":
		return fault.Stopf("the times in %s have no zone; name it, as in %s, or use %s for the zone of each subject", column.Name,
			f.Policy.Option("quote-time-zone", "UTC"), quotes.LocalTime)
	case wall == quotes.LocalTime:
		q.clock.Local = true
	default:
		if q.clock.Wall, err = marketzone.Load(wall); err != nil {
			return fault.Stopf("%w, in quote-time-zone", err)
		}
	}
	return nil
}

// idOf returns the subject of a row as the bars spell it. For an invalid subject, it returns the
// cell and the reason.
func (q *QuotePlan) idOf(row *dataset.Row) (string, error) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	cell := row.Fields[0]
	if q.bars.refersByText {
		cell = sqldb.IDText(cell)
	}
	id, err := q.bars.SubjectKey(row.Types[0], string(cell))
	if err != nil {
		return string(row.Fields[0]), err
	}
	return id, nil
}

func (q *QuotePlan) convert(row *dataset.Row) (id string, _ quotes.Row) {
	id, err := q.idOf(row)
	if err != nil {
		return id, quotes.Row{Bad: "its subject is invalid: " + err.Error()}
	}
	return id, quotes.ReadRow(q.feed.quoteColumns, row.Fields[1:], row.Types[1:])
}

// Checksum returns the checksum of the rows that ReadAll reads.
func (q *QuotePlan) Checksum(ctx context.Context) (sqldb.Sum, error) {
	sums, err := q.feed.Origin.Sums(ctx, q.relation, source.Checksum{Values: q.Source.Fields})
	return sums[""], err
}

// ReadAll reads all quotes, in an exported snapshot unless that is "".
func (q *QuotePlan) ReadAll(ctx context.Context, snapshot string) (_ QuoteRows, err error) {
	defer func() { err = q.named(err) }()
	f := q.feed
	rows, err := f.Origin.Read(ctx, q.relation, source.Query{Snapshot: snapshot, Unfiltered: f.Slot != ""})
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if !slices.Equal(rows.Columns, q.Source.Fields) {
		return nil, fmt.Errorf("%w: the columns have changed", fault.ErrRestart)
	}
	if f.References == "" {
		if err := rows.KeepStoredCodes(ctx, f.Mapping, f.Record.Subjects, f.Warn.Once); err != nil {
			return nil, err
		}
	}
	all := QuoteRows{}
	var row dataset.Row
	for err = rows.NextRow(&row); err == nil; err = rows.NextRow(&row) {
		id, quote := q.convert(&row)
		if _, repeated := all[id]; repeated {
			quote = quotes.Row{Bad: "the subject has several rows"}
		}
		all[id] = quote
	}
	if err != io.EOF {
		return nil, err
	}
	return all, nil
}

// change returns a write of a Tail as a change of a subject's reports.
func (q *QuotePlan) change(key string, w quotes.Quote) Change {
	c := Change{report: protocol.Report{Subject: key, ReportDate: w.Day, Type: q.reportType()}, removes: w.Values == nil}
	if !c.removes {
		c.report.Values = slices.Clone(q.blank)
		for i, slot := range q.bars.quoteSlots {
			c.report.Values[slot] = w.Values[i]
		}
	}
	return c
}

func (q *QuotePlan) reportType() string {
	return cmp.Or(q.bars.table.DefaultReportType, protocol.DefaultReportType)
}
