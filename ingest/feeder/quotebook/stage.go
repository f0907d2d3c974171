// Package quotebook is the stage of a pipeline that completes daily bars with latest quotes. It
// reads the quotes and the stored ends of the series, and applies the rules of package quotes.
package quotebook

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// defaultPoll is the longest interval of polls without the key quote-poll.
const defaultPoll = time.Second

// Stage is the quotes of one feed. It is a pipeline.Stage.
type Stage struct {
	feed    *pipeline.Feed
	columns []quotes.Column // the time, and then the values
	poll    time.Duration
	skipped skippedQuotes // as of the last Book.Report
	standIn *standIn      // It is nil unless StandIn has started one since the last Relieve.

	rule         quotes.HoursRule
	hoursWarning atomic.Value // This is the text of the last warnOfHours, or "".
}

// skippedQuotes are the quotes that degrade a feed.
type skippedQuotes struct {
	count  int
	reason string
}

// Attach gives a new feed its stage, if its definition has quotes. poll is the key quote-poll.
func Attach(f *pipeline.Feed, poll time.Duration) error {
	if f.Quotes == (quotes.Options{}) {
		return nil
	}
	columns, err := f.Quotes.Parse()
	if err != nil {
		return err
	}
	rule, err := f.QuoteHours.Parse()
	if err == nil {
		f.Stage = &Stage{feed: f, columns: columns, poll: cmp.Or(poll, min(f.Poll, defaultPoll), defaultPoll), rule: rule}
	}
	return err
}

// Table implements pipeline.Stage.
func (s *Stage) Table() string { return s.feed.Quotes.From }

// Fingerprint implements pipeline.Stage.
func (s *Stage) Fingerprint() string { return pipeline.Digest(s.feed.Quotes) }

// Marker implements pipeline.Stage.
func (s *Stage) Marker() string { return s.columns[0].Indicator }

// Skipped implements pipeline.Stage.
func (s *Stage) Skipped() (count int, reason string) { return s.skipped.count, s.skipped.reason }

// Reserve implements pipeline.Stage.
func (s *Stage) Reserve(p *pipeline.Plan) error {
	if !p.HasReports() || p.IsLong() || s.feed.DatedBy != "" || len(p.Key) != 2 || len(p.SubjectFields()) != 1 || p.Provides("declare_date") {
		return fault.Stopf("quotes needs bars with one row for each subject and date, without declare dates or report types")
	}
	return s.reserveColumns(p)
}

// reserveColumns is Reserve for any plan of the table.
func (s *Stage) reserveColumns(p *pipeline.Plan) error {
	if s.feed.Quotes.Zone == "" && !p.Market().Zone.Given() {
		return fault.Stopf("the trading day of a quote needs a zone; set %s, or name a tag of the subjects with quote-zone",
			s.feed.Policy.Option("market-zone", "America/New_York"))
	}
	for i, c := range s.columns {
		slot, shared, err := p.Reserve(c.Indicator)
		if err != nil {
			return fault.Stopf("the column %s of %s: %w", c.Name, s.feed.Quotes.From, err)
		}
		// A column that is ignored for its type would be read once the table has the indicator.
		namesake := !shared && !s.feed.Mapping.Ignores(c.Indicator) && !s.feed.Mapping.Mentions(c.Indicator) &&
			slices.ContainsFunc(p.Fields, func(field sqldb.Column) bool { return strings.EqualFold(s.feed.Mapper.ReadAs(field.Name), c.Indicator) })
		if namesake || i == 0 && shared {
			return fault.Stopf("the bars also have %s; give the column of the quotes another indicator: %s=quote_%[1]s", c.Indicator, c.Name)
		}
		p.Reserved = append(p.Reserved, slot)
	}
	return nil
}

// isStored reports whether the table of a plan has all indicators of the quotes.
func (s *Stage) isStored(p *pipeline.Plan) bool {
	return !slices.ContainsFunc(s.columns, func(c quotes.Column) bool { return slices.Contains(p.Created(), c.Indicator) })
}

// Newest implements pipeline.Stage.
func (s *Stage) Newest(ctx context.Context, p *pipeline.Plan) (int64, error) {
	newest := int64(protocol.MinTime)
	if p.Target().Keep == "" || !s.isStored(p) {
		return newest, nil
	}
	keys := map[string]map[int64]bool{}
	err := sqldb.Subjects(s.feed.Record.Subjects).Each(ctx, func(one *protocol.Subject) { keys[strings.Clone(one.Key)] = nil })
	stored := storedTails{stage: s, table: p.Target().Name, tails: map[string]*quotes.Tail{}}
	if err == nil {
		err = stored.load(ctx, keys)
	}
	for _, t := range stored.tails {
		if t.HasQuote(t.Newest()) {
			newest = max(newest, t.Newest())
		}
	}
	return newest, err
}

// HasFinal implements pipeline.Stage.
func (s *Stage) HasFinal(ctx context.Context, table string, keys []string) (found bool, _ error) {
	needed := map[string]map[int64]bool{}
	for _, key := range keys {
		needed[key] = nil
	}
	stored := storedTails{stage: s, table: table, tails: map[string]*quotes.Tail{}}
	err := stored.load(ctx, needed)
	for _, t := range stored.tails {
		found = found || t.HasBar()
	}
	return found, err
}
