package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// findDates gives a time class to the columns that store dates as text or numbers, so that every
// later rule treats them as dates. The feeder parses such values, so they need no cast.
func (p *proposal) findDates(tables []*schema.Table) {
	// The keys of a calendar with typed dates stay references to it.
	others := slices.DeleteFunc(slices.Clone(tables), isCalendar)
	for _, t := range others {
		q := query.New(p.db, t)
		columns := slices.DeleteFunc(slices.Clone(t.Columns), func(c *schema.Column) bool {
			return !mayStoreDates(c) || len(others) < len(tables) && (c.Foreign || colkind.Words("id").Ends(c.Name))
		})
		for i, values := range p.probes.Head(q, q.Base.Columns(columns)) {
			c := columns[i]
			quantity := isNumber(c) && !t.InKey(c)
			if colkind.DatesOf(c.Name, quantity, values) == nil && (len(values) > 0 || !colkind.SuggestsDates(c.Name)) {
				continue
			}
			all := p.probes.Values(q, q.Base.Column(c))
			if all.Blank {
				values = append(values, "")
			}
			if d := colkind.DatesOf(c.Name, quantity, append(values, all.Texts...)); d != nil && (d.Form != colkind.Unseen || c.Class != schema.Number) {
				c.SetDates(d)
			}
		}
	}
}

// mayStoreDates reports whether a column is worth a sample.
func mayStoreDates(c *schema.Column) bool {
	return (canBeKey(c) || c.Class == schema.Number && colkind.SuggestsDates(c.Name)) && c.Labels == nil &&
		!colkind.Words("unsampled").In(c.Name) && !isRevision(c)
}

// isTyped reports whether the class of a field is that of its SQL type.
func (f field) isTyped() bool { return f.Column.Dates == nil }

// isConfirmed is false for a field that counts as dates only by its name, because it is empty.
func (f field) isConfirmed() bool { return f.isTyped() || f.Column.Dates.Form != colkind.Unseen }

// datesSnapshot is NamesItsDay for a table with one row for each subject, in which end_date is
// rather the end of a listing.
func (f field) datesSnapshot() bool {
	return f.isDate() && f.role().NamesItsDay() && (!colkind.Words("end").In(f.name) || colkind.Words("period").In(f.name))
}

// addLayout says how the feeder reads some dates, or asks. A feed has one layout for all its dates.
func (s *section) addLayout(dates ...field) {
	dates = roles.Keep(dates, func(f field) bool { return !f.isTyped() && f.isConfirmed() })
	layout := ""
	for _, f := range dates {
		switch d := f.Column.Dates; {
		case d.Invalid != "":
			s.ask("%s has the value %q. How does it become a date?", f.name, d.Invalid)
		case len(d.Layouts) > 1:
			s.ask("%s can be read as %s. Which is its date-layout?", f.name, strings.Join(d.Layouts, " and "))
			layout = feedconfig.Undecided
		case !slices.Equal(d.Layouts, dates[0].Column.Dates.Layouts):
			s.askForOneLayout(dates[0], f)
			layout = feedconfig.Undecided
		default:
			layout = strings.Join(d.Layouts, "")
		}
	}
	s.set("date-layout", layout, "")
}

func (s *section) askForOneLayout(a, b field) {
	s.ask("%s and %s are written differently, and a feed has one date-layout. Can a query convert them?", a.name, b.name)
}

// sortsByTime reports whether SQL orders the values of a column of dates as time does.
func sortsByTime(c *schema.Column) bool {
	return c.Dates == nil || c.Type().IsNumber() || c.CastsToDate() && c.Class != schema.Instant
}
