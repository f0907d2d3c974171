package propose

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// key returns the keys of subjects: a ticker, after whatever makes it unique.
func (d *describer) key() query.Expr {
	ticker, found := d.ticker()
	id := d.q.Composite(d.q.Base.Columns(d.family.id))
	if !found {
		d.check("%s has no ticker, so subjects are named by their IDs. Which column has better keys?", d.family.table.Name)
		d.family.qualified = true
		if id.Class == schema.Binary {
			return d.q.Text(id)
		}
		return id
	}
	qualifiers, proven := d.qualifiers(ticker)
	var parts []query.Expr
	for _, c := range qualifiers {
		if part := d.label(c); part.NotNull() {
			parts = append(parts, part, query.Format("':'"))
		} else {
			parts = append(parts, query.Format("coalesce(%s, '')", d.q.Concat(part, query.Format("':'"))))
		}
	}
	key := ticker
	if len(parts) > 0 {
		key, d.family.qualified = d.q.Concat(append(parts, ticker)...), true
	}
	if ticker.SQL != id.SQL && d.probes.Nulls(d.q, ticker).Found {
		key = query.Format("coalesce(%s, %s)", d.q.Text(key), d.q.Concat(query.Format("'id:'"), id))
		key.Class = schema.Text
	}
	if !proven && d.probes.Duplicates(d.q, key).Found {
		d.check("rows share a %s. The highest ID gets it, and the others become KEY~ID. Are they different subjects?", ticker.Column.Name)
	}
	return key
}

func (d *describer) ticker() (query.Expr, bool) {
	t := d.family.table
	if c := tickerOf(t); c != nil && !c.Foreign {
		return d.q.Base.Column(c), true
	}
	own := func(c *schema.Column) bool { return canBeKey(c) && (!c.Foreign || isText(c)) }
	if e, found := d.find(colkind.Names("ticker"), own); found && !colkind.Words("currency").Ends(noun(t)) {
		return e, true
	}
	keyed := func(c *schema.Column) bool { return canBeKey(c) && !c.Foreign && t.InKey(c) && !tellsTime(c) }
	if c := cmp.Or(best(t, colkind.Role{"code"}, keyed), best(t, colkind.Names("subject-key"), keyed)); c != nil {
		return d.q.Base.Column(c), true
	}
	c := cmp.Or(t.Find(func(c *schema.Column) bool {
		return isText(c) && keyed(c) && c != nameOf(t) && !colkind.Words("lookup").In(c.Name)
	}),
		best(t, colkind.Names("subject-key"), func(c *schema.Column) bool { return own(c) && !colkind.Words("lookup").In(c.Name) }))
	if c == nil {
		return query.Expr{}, false
	}
	d.check("the keys of subjects come from %s. Is that what users know them by?", c.Name)
	return d.q.Base.Column(c), true
}

// qualifiers returns the columns of the subjects' table that tell equal tickers apart, and whether
// a key says so. Dates and flags in such a key only let a ticker be used again later.
func (d *describer) qualifiers(ticker query.Expr) (columns []*schema.Column, proven bool) {
	t, found := d.family.table, false
	for _, k := range t.Keys {
		rest := slices.DeleteFunc(slices.Clone(k.Columns), func(c *schema.Column) bool {
			return c == ticker.Column || tellsTime(c) || c.Class == schema.Boolean || isMarker(c) || colkind.Words("retired").In(c.Name) || isRevision(c)
		})
		if slices.Contains(k.Columns, ticker.Column) && (!found || len(rest) < len(columns)) {
			columns, found = rest, true
			proven = len(rest)+1 == len(k.Columns) && k.Where == ""
		}
	}
	venue := venueOf(t)
	switch {
	case found || venue == nil:
	case venue.Foreign || !d.probes.Duplicates(d.q, ticker).RuledOut():
		columns = append(columns, venue)
	default:
		d.check("no key makes %s unique. If two values of %s can share one, select a key of both.", ticker.Column.Name, venue.Name)
	}
	return columns, proven
}

// label returns a column of the subjects' table, or the code of the row that it refers to.
func (d *describer) label(c *schema.Column) query.Expr {
	for _, l := range d.lookups {
		if code := codeOf(l.Table); l.link == d.family.table.LinkOf(c) && code != nil {
			// Deleting a parent that is part of the key hides the subject, and does not rename it.
			d.q.Where = append(d.q.Where, l.On...)
			l.On, l.Optional = nil, !l.link.Required()
			return l.column(code)
		}
	}
	return d.q.Base.Column(c)
}
