package quotes

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Quote is the report of a quote. Its values are never changed.
type Quote struct {
	Day    int64
	Values []float64 // the time in Unix seconds, and then the other columns
}

// Time returns the time of the quote in Unix seconds.
func (q Quote) Time() int64 { return int64(q.Values[0]) }

func (q Quote) hasNumber() bool {
	return slices.ContainsFunc(q.Values[1:], func(v float64) bool { return !protocol.IsMissing(v) })
}

// Tail is the end of a subject's stored reports: its newest bars, and the quotes after them. Its
// methods return the writes that keep the table equal to it, in which a Quote without values is a
// removal.
type Tail struct {
	Whole  bool    // the subject has no older bars
	bars   []Quote // They ascend by date, and have their values for the columns of the quotes.
	quotes []Quote

	// Today is the subject's present day. A bar of a later day is misdated or early, so it neither
	// replaces nor blocks the quotes before it. If Today is not given, all bars count.
	Today protocol.Instant
}

// begun returns the bars whose days have begun.
func (t *Tail) begun() []Quote {
	if !t.Today.Given {
		return t.bars
	}
	end, _ := t.findBar(t.Today.Seconds + protocol.SecondsPerDay)
	return t.bars[:end]
}

// Add notes a stored report, with its values for the columns of the quotes.
func (t *Tail) Add(date int64, values []float64) {
	if !protocol.IsMissing(values[0]) {
		t.quotes = append(t.quotes, Quote{date, slices.Clone(values)})
		return
	}
	t.addBar(Quote{date, slices.Clone(values)})
}

func (t *Tail) findBar(date int64) (at int, found bool) {
	return slices.BinarySearchFunc(t.bars, date, func(bar Quote, date int64) int { return cmp.Compare(bar.Day, date) })
}

func (t *Tail) addBar(bar Quote) {
	switch at, found := t.findBar(bar.Day); {
	case !found:
		t.bars = slices.Insert(t.bars, at, bar)
	case bar.Values != nil:
		t.bars[at] = bar
	}
}

// Survives reports whether the tail still knows the newest bar after the removal of some dates.
func (t *Tail) Survives(removed map[int64]bool) bool {
	return t.Whole || slices.ContainsFunc(t.begun(), func(bar Quote) bool { return !removed[bar.Day] })
}

// Trim forgets the bars before the newest one whose day has begun. It must follow each series of
// changes, because a bar that was put may be older than bars that the tail does not know.
func (t *Tail) Trim() {
	if n := len(t.begun()); n > 1 {
		t.bars, t.Whole = slices.Clone(t.bars[n-1:]), false
	}
}

// Newest returns the date of the newest report; protocol.MinTime if there is none.
func (t *Tail) Newest() int64 {
	newest := t.newestBar()
	for _, q := range t.quotes {
		newest = max(newest, q.Day)
	}
	return newest
}

func (t *Tail) newestBar() int64 { return t.LastBar().Day }

// LastBar returns the newest bar whose day has begun. Without such a bar, the result has no values,
// and its day is protocol.MinTime.
func (t *Tail) LastBar() Quote {
	bars := t.begun()
	if len(bars) == 0 {
		return Quote{Day: protocol.MinTime}
	}
	return bars[len(bars)-1]
}

// IsNewestBar reports whether the newest bar has a date.
func (t *Tail) IsNewestBar(date int64) bool { return t.HasBar() && date == t.newestBar() }

// FollowsBar reports whether no other quote precedes a stored quote.
func (t *Tail) FollowsBar(q Quote) bool {
	return !slices.ContainsFunc(t.quotes, func(other Quote) bool { return other.Day < q.Day })
}

// Before returns the values of the newest report before a day, or nil if they are unknown.
func (t *Tail) Before(day int64) []float64 {
	previous := Quote{Day: protocol.MinTime}
	for _, reports := range [...][]Quote{t.bars, t.quotes} {
		for _, r := range reports {
			if previous.Day < r.Day && r.Day < day {
				previous = r
			}
		}
	}
	return previous.Values
}

func (t *Tail) find(day int64) int {
	return slices.IndexFunc(t.quotes, func(q Quote) bool { return q.Day == day })
}

// HasBar reports whether the subject has a bar.
func (t *Tail) HasBar() bool { return len(t.bars) > 0 }

// HasQuote reports whether the report of a day is a quote that follows the bars.
func (t *Tail) HasQuote(day int64) bool { return day > t.newestBar() && t.find(day) >= 0 }

// HasLater reports whether the day of a quote has a quote with a later time.
func (t *Tail) HasLater(q Quote) bool {
	at := t.find(q.Day)
	return at >= 0 && t.quotes[at].Time() > q.Time()
}

// EndsBlank reports whether the newest report is a quote without any number.
func (t *Tail) EndsBlank() bool {
	newest := t.Newest()
	return t.HasQuote(newest) && !t.quotes[t.find(newest)].hasNumber()
}

// PutBar notes a bar, and removes the quotes up to its date. If the bar has the identity of its
// day's quote, it replaces that quote without a removal. values are those of the bar for the
// columns of the quotes, or nil if they are unknown. The tail keeps them.
func (t *Tail) PutBar(date int64, values []float64, replaces bool) (writes []Quote) {
	t.addBar(Quote{date, values})
	isFuture := date > t.newestBar()
	t.quotes = slices.DeleteFunc(t.quotes, func(q Quote) bool {
		if isFuture && q.Day != date {
			return false
		}
		if q.Day < date || q.Day == date && !replaces {
			writes = append(writes, Quote{Day: q.Day})
		}
		return q.Day <= date
	})
	return writes
}

// RemoveBar notes that a report other than those of HasQuote is gone.
func (t *Tail) RemoveBar(date int64) {
	t.quotes = slices.DeleteFunc(t.quotes, func(q Quote) bool { return q.Day == date })
	if at, found := t.findBar(date); found {
		t.bars = slices.Delete(t.bars, at, at+1)
	}
}

// PutQuote applies the source's current quote. It also moves the stored quotes whose day a new zone
// has changed, and removes those from the future that the source has corrected.
func (t *Tail) PutQuote(current Quote, c *Clock) (writes []Quote) {
	return t.put(t.align(current, c), current)
}

// UpdateQuote is PutQuote for a quote that may not be the first of its day.
func (t *Tail) UpdateQuote(current Quote, c *Clock) (writes []Quote) {
	writes = t.align(current, c)
	if !t.HasQuote(current.Day) {
		return writes
	}
	return t.put(writes, current)
}

// SkipQuote is PutQuote for a quote that is not stored. It cannot replace a corrected quote from
// the future on its own day, so it removes that too.
func (t *Tail) SkipQuote(current Quote, c *Clock) (writes []Quote) {
	writes = t.align(current, c)
	if c.IsAhead(current) {
		return writes
	}
	return append(writes, t.RemoveQuotes(c.IsAhead)...)
}

// align makes the moves and removals of PutQuote.
func (t *Tail) align(current Quote, c *Clock) (writes []Quote) {
	var moved []Quote
	t.quotes = slices.DeleteFunc(t.quotes, func(q Quote) bool {
		switch {
		case q.Day > current.Day && q.Time() > current.Time() && c.IsAhead(q):
		case !c.Local && c.dayOf(q.Time()) != q.Day:
			moved = append(moved, Quote{c.dayOf(q.Time()), q.Values})
		default:
			return false
		}
		writes = append(writes, Quote{Day: q.Day})
		return true
	})
	for _, q := range moved {
		if at := t.find(q.Day); at < 0 || t.quotes[at].Time() < q.Time() {
			writes = t.put(writes, q)
		}
	}
	return writes
}

// Disputes reports whether the source's current quote shows that stored quotes of later days were
// mistakes. A quote without any number, or from before the newest bar, may be the mistake itself.
func (t *Tail) Disputes(current Quote) bool {
	return current.Day >= t.newestBar() && current.Day < t.Newest() && current.hasNumber()
}

// RemoveQuotes removes the quotes that a test selects.
func (t *Tail) RemoveQuotes(selects func(Quote) bool) (writes []Quote) {
	t.quotes = slices.DeleteFunc(t.quotes, func(q Quote) bool {
		if !selects(q) {
			return false
		}
		writes = append(writes, Quote{Day: q.Day})
		return true
	})
	return writes
}

func (t *Tail) put(writes []Quote, q Quote) []Quote {
	switch at := t.find(q.Day); {
	case q.Day <= t.newestBar():
		return writes
	case at < 0:
		t.quotes = append(t.quotes, q)
	case sameValues(t.quotes[at].Values, q.Values):
		return writes
	default:
		t.quotes[at] = q
	}
	return append(writes, q)
}
