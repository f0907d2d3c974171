package propose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// quoteTime returns the time in a table of latest quotes; false = it is another kind of table.
func (r *rows) quoteTime() (field, bool) {
	times := r.matching(func(f field) bool {
		return (f.Class == schema.Instant || f.Class == schema.LocalTime) && f.Column.Dates == nil && !colkind.Words("created").In(f.name)
	})
	if lastOf(r.table()) == nil {
		return field{}, false
	}
	if r.isSingle() {
		times = append(times, r.matching(r.hasUnixSeconds)...)
	}
	if len(times) == 0 {
		return field{}, false
	}
	times = roles.Prefer(times, func(f field) bool { return !colkind.Words("audit").In(f.name) },
		func(f field) bool { return colkind.Words("quote-time").In(f.name) || colkind.Words("venue").In(f.name) })
	// By its load time, a row that is saved again would move to another day.
	if days := r.matching(field.datesSnapshot); len(days) > 0 && colkind.Words("audit").In(times[0].name) {
		if r.isSingle() {
			r.note("These rows are dated by %s. If %s is the time of a trade, they can complete the bars, with the keys quotes and quote-time.",
				days[0].name, times[0].name)
		}
		return field{}, false
	}
	return times[0], r.isSingle() || !times[0].keyed && colkind.Words("quote-table").In(r.table().Bare) &&
		r.probes.Duplicates(r.q, r.identity...).RuledOut()
}

// mayHaveQuotes reports whether a table has one price for each value of a link.
func mayHaveQuotes(t *schema.Table) bool {
	return lastOf(t) != nil && (colkind.Words("quote-table").In(t.Bare) ||
		slices.ContainsFunc(t.Links, func(l *schema.Link) bool { return t.IsUnique(l.Columns...) }))
}

// hasUnixSeconds reports whether a field has times as numbers of ten digits.
func (r *rows) hasUnixSeconds(f field) bool {
	if f.Column.Type() != schema.Integer || !colkind.Words("clock").In(f.name) {
		return false
	}
	v := r.probes.Values(r.q, f.Expr)
	return v.Rows > 0 && !slices.ContainsFunc(v.Texts, func(text string) bool { return len(text) != 10 })
}

// barsFor returns the feeds of daily bars that are equally fit to take some quotes.
func barsFor(quotes *rows, sections []*section) []*section {
	return mainBars(sections, func(s *section) bool {
		return s.quotes == nil && s.hasOutput(closeOf(s.table()).Name) &&
			s.get("declare-date")+s.get("report-type")+s.get("indicator") == "" && s.get("references") == quotes.get("references")
	})
}

// addQuotes lets quotes complete the bars, and reports whether they can. Otherwise it completes the
// section of the quotes as a table of their own.
func addQuotes(r *rows, when field, sections []*section, zoneTag string) bool {
	r.provePresent(when)
	stamp, values := r.output(when.Expr, when.name), r.addValues(valuesOf(r.table()))
	r.verify()
	switch bars := barsFor(r, sections); {
	case len(bars) == 0:
	case len(bars) > 1:
		r.check("should these quotes complete the bars of %s or of %s? Name them there with the key quotes.", bars[0].name, bars[1].name)
	case r.enabled():
		when.name = stamp
		completeBars(bars[0], r, when, values, zoneTag)
		return true
	default:
		r.note("To complete the bars of %s instead, name this table there with the key quotes.", bars[0].name)
	}
	if colkind.Words("audit").In(when.name) {
		r.check("is %s the time of a trade? If not, a row that is saved again on a closed day becomes a report of that day. "+
			"Then select the day of the trade in a query.", when.name)
	}
	r.identity = append(r.identity, when.Expr)
	r.set("date", stamp, "")
	if when.Column.Type() == schema.Integer {
		r.set("date-layout", "seconds", "")
	}
	r.set("cadence", "day", "")
	r.clock = clock{needsZone: true, local: when.Class == schema.LocalTime}
	return false
}

func completeBars(bars *section, r *rows, when field, values []string, zoneTag string) {
	bars.quotes = r.section
	const meaning = "a quote is its day's report until the bar arrives"
	if r.isPlain() {
		bars.set("quotes", r.table().Name, meaning)
	} else {
		bars.set("quotes", r.name, meaning)
		bars.set("quote-query", r.q.String(), "")
	}
	if subject := r.get("subject"); subject != bars.get("subject") {
		bars.set("quote-subject", subject, "")
	}
	inBars := func(name string) bool {
		return bars.hasOutput(name) || isReserved(name) || bars.table().Find(func(c *schema.Column) bool { return strings.EqualFold(c.Name, name) }) != nil
	}
	stamp := when.name
	if inBars(stamp) {
		stamp += "=" + freeName("quoted_at", inBars)
	}
	bars.set("quote-time", stamp, "")
	last, price := lastOf(r.table()), closeOf(bars.table())
	free := slices.DeleteFunc(valuesOf(bars.table()), func(c *schema.Column) bool { return c == price })
	for i, name := range values {
		indicator := name
		switch at := slices.IndexFunc(free, func(c *schema.Column) bool { return measure(c.Name) == measure(name) }); {
		case name == last.Name:
			indicator = price.Name
		case at >= 0:
			indicator = free[at].Name
			free = slices.Delete(free, at, at+1)
		case inBars(name):
			indicator = freeName("quote_"+name, inBars)
		}
		if indicator != name {
			values[i] += "=" + indicator
		}
	}
	bars.set("quote-columns", strings.Join(values, ", "), "")
	bars.set("quote-zone", zoneTag, "the tag with the zone of a subject's trading day")
	bars.clock.needsZone, bars.clock.localQuotes = zoneTag == "", when.Class == schema.LocalTime
}

// measure returns what a column of quotes or bars measures: the same for day_volume and vol.
func measure(name string) string {
	rest := slices.DeleteFunc(colkind.Split(name), colkind.Words("measure-filler").Has)
	word := strings.Join(rest, "")
	return cmp.Or(map[string]string{"o": "open", "h": "high", "l": "low", "v": "volume", "vol": "volume"}[word], word)
}
