package library

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Count returns how many subjects of a table satisfy a condition; "" is true for all.
type Count func(table, where string) (int, error)

// lack says why a formula cannot be written, with one entry for each thing that would help. Any
// other error ends the command.
type lack []string

func (l lack) Error() string { return "needs " + strings.Join(l, ", or ") }

// ambiguity is the error of a role for which two columns fit equally well.
type ambiguity string

func (a ambiguity) Error() string { return string(a) }

// layout finds the columns of a catalog for the roles. It looks at the data too: a table may have
// columns that were never filled, and a node may hold several markets.
type layout struct {
	catalog   []*protocol.Table
	tables    []*protocol.Table // that are searched
	count     Count             // nil if the user may read no table
	overrides map[*role]*column // nil = the role has no column
	prices    *protocol.Table   // nil if there is no close
	found     map[*role]*column
	lacking   map[*role]lack
	skipping  map[*protocol.Table]bool // the results of skipsDays
	warnings  []string
	preferred *protocol.Table   // Its columns come first. It is nil unless one table is being checked.
	forbidden []*protocol.Table // The user may not read these tables.

	units    map[*protocol.Table]float64 // It has the factor of all amounts of a table, from -role.
	evidence evidence                    // It is that of the options.
}

func newLayout(catalog []*protocol.Table, count Count, o *Options) (*layout, error) {
	l := &layout{catalog: catalog, count: count, found: map[*role]*column{}, lacking: map[*role]lack{}, skipping: map[*protocol.Table]bool{}}
	l.preferred, l.evidence = o.preferred, o.evidence
	if err := l.parseOverrides(o.Roles); err != nil {
		return nil, err
	}
	if err := l.chooseTables(o.Tables); err != nil {
		return nil, err
	}
	c, err := l.column(findRole("close"))
	if errors.As(err, new(lack)) {
		return l, nil
	} else if err != nil {
		return nil, err
	}
	l.prices = c.table
	if o.Adjusted != nil {
		c.name.Adjusted, c.name.Note = *o.Adjusted, ""
	}
	if c.adjustedByNode() { // the table's settings say that the prices are as traded
		c.name.Adjusted, c.name.Note = false, ""
	}
	return l, nil
}

// chooseTables keeps the named tables, or else all, as far as the user may read them.
func (l *layout) chooseTables(names []string) error {
	wanted := l.catalog
	if len(names) > 0 {
		wanted = nil
	}
	for _, name := range names {
		at, err := destination.FindTable(l.catalog, name)
		if err != nil {
			return fmt.Errorf("-tables: %w", err)
		}
		if !slices.Contains(wanted, l.catalog[at]) {
			wanted = append(wanted, l.catalog[at])
		}
	}
	for _, t := range wanted {
		if _, err := l.count(t.Name, ""); err == nil {
			l.tables = append(l.tables, t)
		} else if errors.Is(err, protocol.ErrForbidden) {
			l.forbidden = append(l.forbidden, t)
		} else {
			return fmt.Errorf("read table %s: %w", t.Name, err)
		}
	}
	if len(l.tables) == 0 {
		l.tables, l.count = wanted, nil
		l.warnings = append(l.warnings, "You may not read the tables, so the columns were chosen by their names alone."+
			" Name the tables that have data with -tables.")
	}
	return nil
}

// column returns the column of a role. The error is a lack if there is none.
func (l *layout) column(r *role) (*column, error) {
	if l.found[r] == nil && l.lacking[r] == nil {
		c, err := l.search(r)
		var reasons lack
		if err != nil && !errors.As(err, &reasons) {
			return nil, err
		}
		if c != nil && r.isAmount() {
			c.name.Scale = cmp.Or(c.name.Scale, l.units[c.table])
		}
		l.found[r], l.lacking[r] = c, reasons
	}
	if l.found[r] == nil {
		return nil, l.lacking[r]
	}
	return l.found[r], nil
}

// candidate is a usable column, with what decides between several.
type candidate struct {
	*column
	roles     int // that its table serves
	subjects  int // with a value
	skipsDays bool
}

func (l *layout) search(r *role) (*column, error) {
	isClose := r.Role == "close"
	if !isClose && r.In != inReports && l.prices == nil {
		return nil, l.lacking[findRole("close")]
	}
	if c, ok := l.overrides[r]; ok && c != nil {
		return c, nil
	} else if ok {
		return nil, lack{r.Role}
	}
	if r.Role == "split" {
		return l.splitRatios()
	}
	if r.Role == markerRole {
		return l.firstMarker()
	}
	usable, err := l.candidates(r)
	if err != nil {
		return nil, err
	}
	if usable, err = l.keepBalanced(r, usable); err != nil {
		return nil, err
	}
	order := func(a, b candidate) int {
		switch {
		case l.prefers(r, a, b):
			return -1
		case l.prefers(r, b, a):
			return 1
		case a.reworded && !b.reworded:
			return 1
		case b.reworded && !a.reworded:
			return -1
		case a.skipsDays && !b.skipsDays:
			return 1
		case b.skipsDays && !a.skipsDays:
			return -1
		case isClose && a.table != b.table: // the table of stocks, not that of indexes or of daily ratios
			return cmp.Or(cmp.Compare(b.roles, a.roles), cmp.Compare(b.subjects, a.subjects))
		}
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.roles, a.roles))
	}
	best := slices.MinFunc(usable, order)
	for _, other := range usable {
		if other.column == best.column {
			continue
		}
		if order(best, other) == 0 {
			return nil, r.tie(best.column, other.column)
		}
		best.others = append(best.others, other.String())
		if isClose && other.table != best.table && other.roles > 1 && other.skipsDays == best.skipsDays {
			l.warnings = append(l.warnings, fmt.Sprintf("The formulas are for the prices in %s. For those in %s, add -role %s.",
				best.table.Name, other.table.Name, shellword.Quote("close="+other.String())))
		}
	}
	return best.column, nil
}

// prefers reports whether the table of one candidate puts it before another.
func (l *layout) prefers(r *role, a, b candidate) bool {
	switch {
	case a.table == b.table:
		return false
	case r.Sparse && (a.table == l.prices || b.table == l.prices):
		return a.table == l.prices
	case r.Role == "close": // A table of daily ratios repeats the close, but is not the table of prices.
		return a.table == l.preferred && (a.roles > 1 || b.roles == 1)
	}
	return a.table == l.preferred
}

// tie returns the error of two columns that fit a role equally well.
func (r *role) tie(a, b *column) error {
	choice := fmt.Sprintf("may be %s or %s; choose with -role %s, or with -tables", a, b, shellword.Quote(r.Role+"="+a.String()))
	if r.Spare {
		return lack{r.Role + " (it " + choice + ")"}
	}
	return ambiguity(r.Role + " " + choice)
}

// candidates returns the columns that can serve a role, or a lack if there are none.
func (l *layout) candidates(r *role) (usable []candidate, _ error) {
	tables, obstacle := l.tables, ""
	if r.In == inPrices && l.prices != nil {
		tables = []*protocol.Table{l.prices}
	}
	for _, t := range tables {
		for _, c := range r.matches(t) {
			if cadenceOf(t) != r.cadence() && r.Role != "close" {
				continue // total_share, for one, has another unit in a daily table
			}
			if taken, err := l.servesAnother(r, c); err != nil {
				return nil, err
			} else if taken {
				continue
			}
			subjects, why, err := l.examine(r, c)
			if err != nil {
				return nil, err
			}
			if subjects > 0 && why == "" {
				skips, err := l.skipsDays(t)
				if err != nil {
					return nil, err
				}
				usable = append(usable, candidate{c, rolesIn(t, r.In), subjects, skips})
			} else if why != "" && (subjects > 0 || obstacle == "") {
				obstacle = " (" + why + ")"
			}
		}
	}
	if len(usable) == 0 {
		return nil, lack{r.Role + obstacle}
	}
	return usable, nil
}

// servesAnother reports whether an earlier role has a column of reports. operating_income, for one,
// is the revenue in some tables.
func (l *layout) servesAnother(r *role, c *column) (bool, error) {
	same := func(other *column) bool { return other != nil && other.indicator == c.indicator }
	for _, earlier := range load().roles[:slices.Index(load().roles, r)] {
		if earlier.In != inReports || !same(l.overrides[earlier]) && !slices.ContainsFunc(earlier.matches(c.table), same) {
			continue
		}
		if its, err := l.column(earlier); same(its) {
			return true, nil
		} else if err != nil && !errors.As(err, new(lack)) {
			return false, err
		}
	}
	return false, nil
}

// examine counts the subjects that have a value in a column, and says why it cannot serve a role.
// Once there are prices, only their subjects count.
func (l *layout) examine(r *role, c *column) (subjects int, why string, err error) {
	if subjects = 1; r.Sparse && l.count != nil {
		if filled, err := l.anySubject(c, "cumsum("+c.atAnyAge(l.prices)+") is not missing"); !filled {
			return 0, c.String() + " has no values", err
		}
	} else if l.count != nil {
		if subjects, err = l.withValues(cmp.Or(l.prices, c.table), c); err != nil {
			return 0, "", err
		}
	}
	if subjects > 0 {
		return subjects, r.unfit(c), nil
	}
	if l.prices != nil && c.table != l.prices {
		if own, err := l.withValues(c.table, c); err != nil || own > 0 {
			return 0, fmt.Sprintf("%s has no value for the subjects of %s; -tables can leave out either table", c, l.prices.Name), err
		}
	}
	if r.In == inReports { // the default table has many such columns, which the user never created
		return 0, "", nil
	}
	return 0, c.String() + " has no recent values", nil
}

// withValues counts the subjects of a table that have a current value in a column, or else those
// with a recent value.
func (l *layout) withValues(from *protocol.Table, c *column) (int, error) {
	window := map[protocol.Cadence]string{protocol.CadenceDay: "60d", protocol.CadenceMonth: "24m", protocol.CadenceQuarter: "8q"}
	n, err := l.count(from.Name, c.in(from)+" is not missing")
	if err == nil && n == 0 {
		n, err = l.count(from.Name, fmt.Sprintf("last(%s, %s) is not missing", c.atAnyAge(from), window[cadenceOf(c.table)]))
	}
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", c, err)
	}
	return n, nil
}

// unfit returns the setting that a column lacks to serve the role, with the remedy, or "".
func (r *role) unfit(c *column) string {
	set := "kamaitachi catalog set -table " + shellword.Quote(c.table.Name)
	switch kind := c.indicator.Kind; {
	case cadenceOf(c.table) != r.cadence():
		return fmt.Sprintf("%s is not in a table of the cadence %s: %s -cadence %s", c, r.cadence(), set, shellword.Quote(r.cadence().String()))
	case r.Flow && kind != protocol.MeasureFlow && kind != protocol.MeasureYTD:
		return fmt.Sprintf("%s needs the kind flow or ytd: %s %s", c, set, shellword.Operands(c.indicator.ID+"=KIND"))
	}
	return ""
}

// adjusted reports whether the node or the vendor adjusts a column for splits, and the data does
// not contradict that.
func (l *layout) adjusted(c *column) bool {
	if l.evidence.contradicted[c.String()] {
		return false
	}
	if restated, shown := l.evidence.restated[c.String()]; shown {
		return restated || c.adjustedByNode()
	}
	if c.table == l.prices {
		return c.adjustedByNode() || l.found[findRole("close")].name.Adjusted
	}
	return c.adjustedByNode() || c.name.Adjusted
}

// benchmark returns the close that has recent values of a subject, preferably that of the prices,
// and else one of daily bars.
func (l *layout) benchmark(key string) (*column, error) {
	r := findRole("close")
	own, err := l.column(r)
	if err != nil || l.count == nil {
		return own, err
	}
	closes := []*column{own}
	for _, t := range l.catalog {
		if t != l.prices && t.Cadence == protocol.CadenceDay {
			closes = append(closes, r.matches(t)...)
		}
	}
	var notDaily *column
	for _, c := range closes {
		where := fmt.Sprintf("last(%s + of(%s, %s), 60d) is not missing", own.in(l.prices), quoteText(key), c.in(l.prices))
		if n, err := l.count(l.prices.Name, where); err != nil && !errors.Is(err, protocol.ErrForbidden) {
			return nil, fmt.Errorf("-benchmark: %w", err)
		} else if n == 0 {
			continue
		}
		if skips, err := l.skipsDays(c.table); err != nil || !skips || c == own {
			return c, err
		}
		notDaily = cmp.Or(notDaily, c)
	}
	if notDaily != nil {
		return nil, fmt.Errorf("-benchmark: the bars of %q in %s are not daily; import its daily bars into another table", key, notDaily.table.Name)
	}
	return nil, fmt.Errorf("-benchmark: %q has no recent close in a daily table", key)
}

func cadenceOf(t *protocol.Table) protocol.Cadence { return cmp.Or(t.Cadence, protocol.CadenceQuarter) }
