package quotebook

import (
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// repeats reports whether a quote of an ID is no news after the previous report of its subject.
func (q *quoteLedger) repeats(id string, quote quotes.Quote, tail *quotes.Tail) bool {
	var last []float64
	if counted, ok := q.counted[id]; ok && counted.Day < quote.Day {
		last = counted.Values
	}
	return q.news.IsUntraded(quote.Values, tail.LastBar().Values) || q.news.Repeats(quote.Values, tail.Before(quote.Day), last)
}

// applyQuote returns the writes of a quote with an effect. A quote that is no news starts no day.
func (q *quoteLedger) applyQuote(id string, tail *quotes.Tail, quote quotes.Quote, allowed effect, clock *quotes.Clock) (writes []quotes.Quote) {
	// A bar has replaced the quote that the first one after a restart may repeat. So that first
	// quote stands for it, and only another price or a later change of the volume is news.
	if _, ok := q.counted[id]; !ok && q.resumed {
		q.counted[id] = quotes.Quote{Day: protocol.MinTime, Values: quote.Values}
	}
	switch {
	case allowed == onClosedDay:
		return nil
	case allowed == startsDay && !q.repeats(id, quote, tail):
		writes = tail.PutQuote(quote, clock)
	case allowed >= updatesDay:
		writes = tail.UpdateQuote(quote, clock)
	default:
		writes = tail.SkipQuote(quote, clock)
	}
	if quote.Day <= tail.Newest() {
		q.counted[id] = quote
	}
	return writes
}

// followBar judges the current quote of a subject again, after a put of its newest bar. That bar
// may show that the quote is no news, or by a correction that it is.
func (q *quoteLedger) followBar(out []pipeline.Change, key string) []pipeline.Change {
	id, ok := q.ids[key]
	if !ok || q.rows[id].Values == nil {
		return out
	}
	tail := q.stored.tails[key]
	newest := tail.Newest()
	out = q.appendWrites(out, key, tail.RemoveQuotes(func(stored quotes.Quote) bool {
		return stored.Day == newest && tail.FollowsBar(stored) && q.repeats(id, stored, tail)
	}))
	return q.applyRow(out, id, false)
}
