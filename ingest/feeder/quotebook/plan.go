package quotebook

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Plan says how the rows of a feed's quotes are read. It is safe for concurrent use.
type Plan struct {
	// Source has only Fields, Mapped and Key. The fields are the subject, the time and the values.
	Source *pipeline.Plan

	relation source.Relation // has those fields
	stage    *Stage
	feed     *pipeline.Feed
	clock    quotes.Clock // with the market zone
	blank    []float64    // a report without values
	mutex    sync.Mutex   // guards the converter of bars, which spells the subjects
	bars     *pipeline.Plan
}

// Rows are rows of quotes, by the text of their subject column.
type Rows map[string]quotes.Row

// Inspect checks the quotes that complete a plan of bars. It returns nil if there are none.
func Inspect(ctx context.Context, f *pipeline.Feed, bars *pipeline.Plan) (*Plan, error) {
	stage, ok := f.Stage.(*Stage)
	if !ok {
		return nil, nil
	}
	own, err := f.Mapper.NewPlan(ctx, bars.Fields)
	if err != nil {
		return nil, err
	}
	return stage.inspect(ctx, own)
}

// inspect is Inspect for a plan of bars that nothing else uses.
func (s *Stage) inspect(ctx context.Context, bars *pipeline.Plan) (*Plan, error) {
	f := s.feed
	p := &Plan{stage: s, feed: f, bars: bars, Source: &pipeline.Plan{Key: []int{0}, Mapped: []int{0}}}
	p.blank = slices.Repeat([]float64{protocol.Missing}, len(p.bars.Columns()))
	if _, err := f.Database.QuoteTable(f.Quotes.From); err != nil {
		return nil, fault.Stop(err)
	}
	names := []string{cmp.Or(f.Quotes.Subject, bars.Fields[bars.SubjectFields()[0]].Name)}
	for _, c := range s.columns {
		p.Source.Mapped = append(p.Source.Mapped, len(names))
		names = append(names, c.Name)
	}
	p.relation = source.Relation{Table: f.Quotes.From, Query: f.Quotes.Query, Columns: names}
	rows, err := f.Origin.Read(ctx, p.relation, source.Query{NoRows: true, Unfiltered: f.Slot != ""})
	if err != nil {
		return nil, fmt.Errorf("%w; check quotes, quote-subject, quote-time and quote-columns%s", p.named(err), f.Policy.Section)
	}
	p.Source.Fields = rows.Columns
	_ = rows.Close() // nothing was written
	for _, c := range p.Source.Fields[2:] {
		if !c.Kind.IsNumber() {
			return nil, p.named(fault.Stopf("the column %s is not a number; remove it from quote-columns", c.Name))
		}
	}
	return p, p.named(p.setClock())
}

// named adds the table of the quotes to an error, unless it is nil.
func (p *Plan) named(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the quotes in %s: %w", p.feed.Quotes.From, fault.OfQuotes(err))
}

func (p *Plan) setClock() (err error) {
	f, column := p.feed, p.Source.Fields[1]
	p.clock.Zone = p.bars.Market().Zone
	switch wall := cmp.Or(f.Quotes.TimeZone, f.Words["time-zone"]); {
	case column.Kind == sqldb.Instant || column.Kind == sqldb.Decimal || column.Kind == sqldb.Float64:
	case column.Kind != sqldb.Local:
		return fault.Stopf("the column %s has neither times nor Unix seconds; choose another quote-time", column.Name)
	case wall == "":
		return fault.Stopf("the times in %s have no zone; name it, as in %s, or use %s for the zone of each subject", column.Name,
			f.Policy.Option("quote-time-zone", "UTC"), quotes.LocalTime)
	case wall == quotes.LocalTime:
		p.clock.Local = true
	default:
		if p.clock.Wall, err = marketzone.Load(wall); err != nil {
			return fault.Stopf("%w, in quote-time-zone", err)
		}
	}
	return nil
}

// idOf returns the subject of a row as the bars spell it. For an invalid subject, it returns the
// cell and the reason.
func (p *Plan) idOf(row *dataset.Row) (string, error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	id, err := p.bars.SubjectOf(row, 0)
	if err != nil {
		return string(row.Fields[0]), err
	}
	return id, nil
}

func (p *Plan) convert(row *dataset.Row) (id string, _ quotes.Row) {
	id, err := p.idOf(row)
	if err != nil {
		return id, quotes.Row{Bad: "its subject is invalid: " + err.Error()}
	}
	return id, quotes.ReadRow(p.stage.columns, row.Fields[1:], row.Types[1:])
}

// checksum returns the checksum of the rows that ReadAll reads.
func (p *Plan) checksum(ctx context.Context) (sqldb.Sum, error) {
	sums, err := p.feed.Origin.Sums(ctx, p.relation, source.Checksum{Values: p.Source.Fields})
	return sums[""], err
}

// ReadAll reads all quotes, in an exported snapshot unless that is "".
func (p *Plan) ReadAll(ctx context.Context, snapshot string) (_ Rows, err error) {
	defer func() { err = p.named(err) }()
	f := p.feed
	rows, err := f.Origin.Read(ctx, p.relation, source.Query{Snapshot: snapshot, Unfiltered: f.Slot != ""})
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if !slices.Equal(rows.Columns, p.Source.Fields) {
		return nil, fmt.Errorf("%w: the columns have changed", fault.ErrRestart)
	}
	if f.References == "" {
		if err := rows.KeepStoredCodes(ctx, f.Mapping, f.Record.Subjects, f.Warn.Once); err != nil {
			return nil, err
		}
	}
	all := Rows{}
	var row dataset.Row
	for err = rows.NextRow(&row); err == nil; err = rows.NextRow(&row) {
		id, quote := p.convert(&row)
		if _, repeated := all[id]; repeated && (quote.Values != nil || quote.Bad == "") { // The subject is valid.
			quote = quotes.Undated(p.stage.columns, "the subject has several rows")
		}
		all[id] = quote
	}
	if err != io.EOF {
		return nil, err
	}
	return all, nil
}

// change returns a write of a Tail as a change of a subject's reports.
func (p *Plan) change(key string, w quotes.Quote) pipeline.Change {
	r := protocol.Report{Subject: key, ReportDate: w.Day, Type: p.reportType()}
	if w.Values != nil {
		r.Values = slices.Clone(p.blank)
		for i, slot := range p.bars.Reserved {
			r.Values[slot] = w.Values[i]
		}
	}
	return pipeline.ReportChange(r, w.Values == nil)
}

// quotedValues returns the values of a bar for the columns of the quotes.
func (p *Plan) quotedValues(bar *protocol.Report) []float64 {
	values := make([]float64, len(p.bars.Reserved))
	for i, slot := range p.bars.Reserved {
		values[i] = protocol.Missing
		if slot < len(bar.Values) {
			values[i] = bar.Values[slot]
		}
	}
	return values
}

func (p *Plan) reportType() string {
	return cmp.Or(p.bars.Target().DefaultReportType, protocol.DefaultReportType)
}
