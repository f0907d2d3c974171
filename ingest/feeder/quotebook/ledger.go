package quotebook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
)

// quoteLedger turns changes of bars and of the source's quotes into changes of reports. The caller
// keeps subjects from being renamed, and writes every result or discards the ledger.
type quoteLedger struct {
	plan   *Plan
	stored storedTails
	zones  subjectZones

	rows      Rows              // the source's current quotes; a deleted row stays as a zero Row
	truncated bool              // so rows lacks none of them
	ids       map[string]string // the keys of rows, by subject
	skipped   map[string]error  // why a row is not stored
	moves     int64             // of the directory, for which the keys hold; -1 = none was read
	outdated  bool              // the rows must all be applied again
	now       int64

	// opening is the next time at which a row without a time of day begins to count.
	opening int64
	advice  hoursAdvice

	waiting map[string]quotes.Waiting // by ID
	order   order

	news    quotes.News
	counted map[string]quotes.Quote // It has the last quote of each ID whose day has had a report.
	resumed bool                    // An earlier ledger has seen the quotes before these.

	// Only a source that is not behind can retract stored quotes that are newer than its own.
	current  bool            // the rows that are being applied come from such a source
	disputed map[string]bool // the IDs whose quotes wait for that
}

func newQuoteLedger(p *Plan) *quoteLedger {
	q := &quoteLedger{plan: p, rows: Rows{}, ids: map[string]string{}, skipped: map[string]error{}, moves: -1, opening: calendar.Never,
		waiting: map[string]quotes.Waiting{}, zones: subjectZones{feed: p.feed}, disputed: map[string]bool{},
		news: quotes.NewsOf(p.stage.columns), counted: map[string]quotes.Quote{}, order: order{streamed: map[string]Commit{}},
		stored: storedTails{stage: p.stage, table: p.bars.Target().Name, tails: map[string]*quotes.Tail{}}}
	q.stored.today = q.today
	return q
}

// today returns the present day of a subject. One that lacks its zone has the day of the table.
func (q *quoteLedger) today(key string) int64 {
	clock := quotes.Clock{Zone: q.plan.clock.Zone, Now: q.now}
	if q.plan.feed.Quotes.Zone != "" {
		if zone, err := q.zones.of(key); err == nil {
			clock.Zone = zone
		}
	}
	return clock.Today()
}

// prepare discards what a rename has made wrong. It precedes each use.
func (q *quoteLedger) prepare(ctx context.Context) error {
	q.now = time.Now().Unix()
	moves := q.plan.feed.Keys.Moves()
	if moves == q.moves {
		return nil
	}
	if q.moves < 0 {
		if _, err := q.zones.closed.adopt(q.plan.bars.Target().Calendars); err != nil {
			return err
		}
	}
	q.moves, q.outdated = moves, true
	clear(q.stored.tails)
	clear(q.ids)
	for id, row := range q.rows {
		if row.Values != nil {
			q.ids[q.plan.feed.Keys.Of(id)] = id
		}
	}
	_, err := q.zones.load(ctx)
	return err
}

// takeDoubtful returns the rows that may have another result if they are applied again, except
// those that fresh changes replace.
func (q *quoteLedger) takeDoubtful(fresh []pipeline.Change) (changes []pipeline.Change) {
	doubtful := map[string]bool{}
	ids := maps.Keys(q.skipped)
	if q.outdated || q.now >= q.opening {
		ids, q.outdated, q.opening = maps.Keys(q.rows), false, calendar.Never
	}
	for id := range ids {
		doubtful[id] = true
	}
	if q.current {
		maps.Copy(doubtful, q.disputed)
	}
	for i := 0; i < len(fresh) && q.current; i++ { // an outdated row must retract nothing
		delete(doubtful, fresh[i].Report().Subject)
	}
	for id := range doubtful {
		changes = append(changes, quoteChange(id, q.rows[id]))
	}
	return changes
}

// differences returns the changes that give the ledger all rows of a poll, for the selected IDs.
func (q *quoteLedger) differences(rows Rows, selects func(id string) bool) (changes []pipeline.Change) {
	for id, old := range q.rows {
		if _, stays := rows[id]; !stays && !old.Equal(quotes.Row{}) && selects(id) {
			changes = append(changes, quoteChange(id, quotes.Row{}))
		}
	}
	for id, row := range rows {
		if !row.Equal(q.rows[id]) && selects(id) {
			changes = append(changes, quoteChange(id, row))
		}
	}
	return changes
}

// merge returns what some changes do to the table. Bars have their keys, and quotes their IDs.
func (q *quoteLedger) merge(ctx context.Context, changes []pipeline.Change) ([]pipeline.Change, error) {
	needed := map[string]map[int64]bool{}
	for i := range changes {
		c := &changes[i]
		r, quote := c.Report(), quoteOf(c)
		if r == nil || quote != nil && quote.Values == nil {
			continue
		}
		key := r.Subject
		if quote != nil {
			key = q.plan.feed.Keys.Of(key)
		}
		removed := needed[key]
		if c.Removes() {
			if removed == nil {
				removed = map[int64]bool{}
			}
			removed[r.ReportDate] = true
		}
		needed[key] = removed
	}
	if err := q.stored.load(ctx, needed); err != nil {
		return nil, err
	}
	out := make([]pipeline.Change, 0, len(changes))
	for i := range changes {
		out = q.apply(out, &changes[i])
	}
	for key := range needed {
		q.stored.tails[key].Trim()
	}
	return out, nil
}

func (q *quoteLedger) apply(out []pipeline.Change, c *pipeline.Change) []pipeline.Change {
	r, quote := c.Report(), quoteOf(c)
	switch {
	case r == nil:
		return append(out, *c)
	case quote != nil && q.order.isOvertaken(quote.commit):
		return q.applyOvertaken(out, r.Subject, quote.Row)
	case quote != nil && quote.truncates:
		clear(q.rows)
		clear(q.skipped)
		clear(q.disputed)
		q.truncated = true
		return out
	case quote != nil:
		q.rows[r.Subject] = quote.Row
		if quote.commit != (Commit{}) {
			q.order.streamed[r.Subject] = quote.commit
		}
		return q.applyRow(out, r.Subject, q.current)
	}
	tail, typ := q.stored.tails[r.Subject], q.plan.reportType()
	likeQuote := cmp.Or(r.Type, typ) == typ && !r.DeclareDate.Given
	switch {
	case !c.Removes():
		out = append(q.appendWrites(out, r.Subject, tail.PutBar(r.ReportDate, q.plan.quotedValues(r), likeQuote)), *c)
		if !tail.IsNewestBar(r.ReportDate) {
			return out
		}
		return q.followBar(out, r.Subject)
	case likeQuote && tail.HasQuote(r.ReportDate): // the bar was never stored
		return out
	}
	tail.RemoveBar(r.ReportDate)
	out = append(out, *c)
	if id, ok := q.ids[r.Subject]; ok {
		return q.applyRow(out, id, false) // its transaction may put another bar
	}
	return out
}

// applyRow stores the current quote of an ID, or notes why that is impossible. retracts lets it
// remove the stored quotes that it disputes.
func (q *quoteLedger) applyRow(out []pipeline.Change, id string, retracts bool) []pipeline.Change {
	row, f := q.rows[id], q.plan.feed
	delete(q.skipped, id)
	delete(q.disputed, id)
	if row.Bad != "" {
		q.skipped[id] = errors.New(row.Bad)
	}
	if row.Values == nil {
		return out
	}
	key, clock := f.Keys.Of(id), q.plan.clock
	q.ids[key], clock.Now = id, q.now
	if f.Quotes.Zone != "" {
		zone, err := q.zones.of(key)
		if err != nil {
			q.skipped[id] = err
			if !row.IsUndated() {
				q.waiting[id] = q.waiting[id].With(row)
			}
			return out
		}
		clock.Zone = zone
	}
	hours := subjectHours{rule: q.plan.stage.rule, calendars: q.zones.closed.set, tags: q.zones.closed.tags[key], zone: clock.Zone, now: q.now}
	if hours.rule.Applies {
		clock.DayTime = hours.dayTime
	}
	// A stored quote may be older than the calendar, the key or the release that rules it out.
	tail := q.stored.tails[key]
	out = q.appendWrites(out, key, tail.RemoveQuotes(func(stored quotes.Quote) bool {
		return hours.isPremature(stored) || clock.IsAhead(stored) && clock.IsOfLaterDay(stored)
	}))
	for _, earlier := range q.waiting[id] {
		if quote, err := clock.Date(earlier); err == nil && !tail.HasLater(quote) { // only the current row can be a fault
			out = q.appendWrites(out, key, q.applyQuote(id, tail, quote, hours.effectOf(quote), &clock))
		}
	}
	delete(q.waiting, id)
	if row.IsUndated() {
		return q.appendWrites(out, key, withhold(tail, clock.StandIn(row), &hours, &clock))
	}
	quote, err := clock.Date(row)
	if err != nil {
		q.skipped[id] = err
		return out
	}
	allowed := hours.effectOf(quote)
	q.advice.note(row, quote, &hours, allowed)
	switch allowed {
	case onClosedDay:
		return out
	case tooEarly:
		q.opening = min(q.opening, hours.countsFrom(quote))
	}
	out = q.appendWrites(out, key, q.applyQuote(id, tail, quote, allowed, &clock))
	if clock.IsAhead(quote) {
		f.Warn.Once("a quote in " + f.Quotes.From + " has a time in the future; check the clocks and quote-time-zone")
	}
	switch {
	case row.Bad != "" || !tail.Disputes(quote):
	case retracts:
		out = q.appendWrites(out, key, tail.RemoveQuotes(func(stored quotes.Quote) bool { return stored.Day > quote.Day }))
	default:
		q.disputed[id] = true
	}
	return out
}

// withhold stores the stand-in for a quote whose time is unknown. That quote may be the subject's
// current report, so an older price must not pass for it.
func withhold(tail *quotes.Tail, standIn quotes.Quote, hours *subjectHours, clock *quotes.Clock) []quotes.Quote {
	switch allowed := hours.effectOf(standIn); {
	case tail.EndsBlank() || allowed < updatesDay:
		return nil
	case allowed == updatesDay:
		return tail.UpdateQuote(standIn, clock)
	}
	return tail.PutQuote(standIn, clock)
}

func (q *quoteLedger) appendWrites(out []pipeline.Change, key string, writes []quotes.Quote) []pipeline.Change {
	for _, w := range writes {
		out = append(out, q.plan.change(key, w))
	}
	return out
}

// faults describes the rows that are skipped, in order.
func (q *quoteLedger) faults() (reasons []string) {
	for id, err := range q.skipped {
		if !errors.Is(err, errHiddenSubject) {
			reasons = append(reasons, fmt.Sprintf("the row of %s with %s=%.60q: %v", q.plan.feed.Quotes.From, q.plan.Source.Fields[0].Name, id, err))
		}
	}
	slices.Sort(reasons)
	return reasons
}
