package propose

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Names only suggest the use of a table or column. Keys and probes then confirm or reject it.

// noun returns what a row of a table is: security for DimSecurities.
func noun(t *schema.Table) string {
	return colkind.Singular(strings.Join(slices.DeleteFunc(colkind.Split(t.Bare), colkind.Words("table-affix").Has), "_"))
}

// linkName returns what a link refers to.
func linkName(l *schema.Link) string {
	if name := colkind.Stem(l.Columns[0].Name); len(l.Columns) == 1 && name != "" && !colkind.Words("id").Has(name) {
		return name
	}
	return noun(l.To)
}

func isText(c *schema.Column) bool { return c.Class == schema.Text }

func isNumber(c *schema.Column) bool { return c.Class.IsNumber() }

// isDate reports whether a column has times that say more than when its row was edited.
func isDate(c *schema.Column) bool {
	return c.Class.IsTime() && !colkind.Words("audit").In(c.Name) && !colkind.Words("deleted").In(c.Name)
}

// tellsTime reports whether a column has dates, load times or parts of periods, whatever its type.
// Such a column is never part of a subject.
func tellsTime(c *schema.Column) bool {
	return c.Class.IsTime() || colkind.Names("report-date").Has(c.Name) || colkind.Names("period-part").Has(c.Name) ||
		colkind.Words("date").Ends(colkind.Stem(c.Name)) || colkind.Words("audit").In(c.Name) && colkind.SuggestsDates(c.Name)
}

// best returns the fitting column with the most telling name, or nil.
func best(t *schema.Table, role colkind.Role, fits func(*schema.Column) bool) *schema.Column {
	return colkind.Best(role, noun(t), roles.Keep(t.Columns, fits), columnName)
}

// priceOf returns the column with a role, or else the price with one of some words; nil = none.
func priceOf(t *schema.Table, role colkind.Role, kind colkind.WordSet) *schema.Column {
	byWords := t.Find(func(c *schema.Column) bool { return isNumber(c) && kind.Only(c.Name, colkind.Words("price-filler")) })
	if c := best(t, role, isNumber); c != nil && (byWords == nil || kind.In(c.Name) && !strings.Contains(colkind.Fold(c.Name), "adj")) {
		return c
	}
	return byWords
}

func closeOf(t *schema.Table) *schema.Column {
	return priceOf(t, colkind.Names("close"), colkind.Words("close"))
}

func lastOf(t *schema.Table) *schema.Column {
	return priceOf(t, colkind.Names("last"), colkind.Words("last"))
}

// nameOf returns the column with the names of a table's rows, or nil.
func nameOf(t *schema.Table) *schema.Column {
	return cmp.Or(best(t, colkind.Names("table-name"), isText), t.Find(func(c *schema.Column) bool {
		return isText(c) && (strings.HasSuffix(colkind.Fold(c.Name), "name") || colkind.Words("name").In(c.Name)) &&
			!colkind.Words("other-name").In(c.Name)
	}))
}

func canBeKey(c *schema.Column) bool { return isText(c) || c.Class == schema.Integer }

// tickerOf returns the column with a table's tickers, or nil.
func tickerOf(t *schema.Table) *schema.Column {
	if colkind.Words("lookup").Ends(noun(t)) { // the symbol of a currency is $
		return nil
	}
	venue := venueOf(t)
	return cmp.Or(best(t, colkind.Names("ticker"), canBeKey), t.Find(func(c *schema.Column) bool {
		named := colkind.Words("ticker-or-code").Ends(c.Name) && !colkind.Words("lookup").Ends(colkind.Stem(c.Name)) ||
			colkind.Words("ticker").Ends(c.Name)
		return isText(c) && !c.Foreign && named && c != venue && t.InKey(c, venue)
	}))
}

// venueOf returns the column that names the exchange of a row, or nil.
func venueOf(t *schema.Table) *schema.Column {
	return t.Find(func(c *schema.Column) bool {
		return (isText(c) || c.Foreign) && colkind.Words("venue").Ends(colkind.Stem(c.Name))
	})
}

func isRevision(c *schema.Column) bool {
	return c.Class == schema.Integer && colkind.Words("revision").Ends(colkind.Stem(c.Name))
}

// isSpan reports whether a column says how long the period of a report is.
func isSpan(c *schema.Column) bool {
	name := colkind.Fold(c.Name)
	return colkind.Words("span").Has(name) || name == "isannual" || name == "annual" && c.Class == schema.Boolean
}

// valuesOf returns the columns with numbers that measure something.
func valuesOf(t *schema.Table) []*schema.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c *schema.Column) bool {
		counts := c.Class == schema.Integer &&
			(colkind.Words("id").Ends(c.Name) || colkind.Words("audit").In(c.Name) || colkind.Names("report-date").Has(c.Name))
		return !isNumber(c) || c.Foreign || t.InKey(c) || counts || isRevision(c) || isMarker(c) || colkind.Names("subject").Has(c.Name) ||
			colkind.Names("period-part").Has(c.Name) || isReserved(c.Name) || colkind.Names("year-end").Has(c.Name) || isSpan(c)
	})
}

// isReserved reports whether the importer gives a column of this name a meaning of its own.
func isReserved(name string) bool {
	return errors.Is(protocol.CheckIndicator(strings.Join(colkind.Split(name), "_")), protocol.ErrReservedName)
}

// isCalendar reports whether the rows of a table are days or periods, as in a star schema.
func isCalendar(t *schema.Table) bool {
	return colkind.Words("calendar").Ends(noun(t)) && t.Find(isDate) != nil && len(t.Links) == 0 && tickerOf(t) == nil &&
		closeOf(t) == nil
}

// isDated reports whether a table has numbers and dates.
func isDated(t *schema.Table) bool {
	return len(valuesOf(t)) > 0 && (t.Find(isDate) != nil || best(t, colkind.Names("report-date"), canBeKey) != nil ||
		slices.ContainsFunc(t.Links, func(l *schema.Link) bool { return isCalendar(l.To) }))
}
