package propose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// minMatchPercent is the share of a column's values that its target must have. Without a key,
// some rows usually refer to rows that are gone.
const minMatchPercent = 90

// inferLinks adds the foreign keys that names suggest and values confirm. It returns a sentence for
// each link that it has added, or has tried in vain.
func inferLinks(tables []*schema.Table, probes *probe.Prober) (notes []string) {
	var targets []target
	for _, t := range tables {
		targets = append(targets, targetsOf(t)...)
	}
	slices.SortStableFunc(targets, func(a, b target) int { return cmp.Or(len(b.columns)-len(a.columns), b.weight-a.weight) })
	for _, t := range tables {
		for at, to := range targets {
			l := to.linkFrom(t)
			// Of two tables with the same key, only the later target refers to the earlier target.
			if l == nil || slices.ContainsFunc(targets[:at], func(own target) bool { return own.table == t && schema.Includes(l.Columns, own.columns) }) {
				continue
			}
			// A vendor's tables need no join, and their rows need not match: indexes are no stocks.
			if note := confirm(l, probes); note != "" && (vendorOf(t) == nil || vendorOf(l.To) == nil) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}

// confirm adds a link to its table if the data bear it out.
func confirm(l *schema.Link, probes *probe.Prober) (note string) {
	if !l.To.IsUnique(l.Targets...) {
		if !probes.IsKey(l.To, l.Targets) {
			return ""
		}
		l.To.Keys = append(l.To.Keys, schema.Key{Columns: l.Targets})
	}
	from, to := l.From.Name+" ("+columnNames(l.Columns)+")", l.To.Name+" ("+columnNames(l.Targets)+")"
	matched, seen := probes.Matches(l)
	if seen == 0 || matched*100 < seen*minMatchPercent {
		return fmt.Sprintf("%s%s is not joined to %s: %d of %d values match, and no foreign key is declared.", checkMark, from, to, matched, seen)
	}
	l.From.Links = append(l.From.Links, l)
	for _, c := range l.Columns {
		c.Foreign = true
	}
	return fmt.Sprintf("%s is read as a reference to %s: %d of %d values match.", from, to, matched, seen)
}

func columnNames(columns []*schema.Column) string { return roles.Join(columns, ", ", columnName) }

func columnName(c *schema.Column) string { return c.Name }

// target is columns to which other tables may refer.
type target struct {
	table   *schema.Table
	columns []*schema.Column
	names   [][]string // the folded names that refer to each column
	weight  int        // how much the table looks like the home of these columns
}

func targetsOf(t *schema.Table) (targets []target) {
	keys, own := slices.Clone(t.Keys), colkind.Fold(noun(t))
	// A column without a key may be unique too. In a table of reports, that is an accident.
	if !isDated(t) || colkind.Words("entity").Ends(noun(t)) {
		for _, c := range t.Columns {
			if !t.InKey(c) && (c == tickerOf(t) && nameOf(t) != nil || colkind.Fold(c.Name) == "id" || colkind.Fold(c.Name) == own+"id") {
				keys = append(keys, schema.Key{Columns: []*schema.Column{c}})
			}
		}
	}
	if lastOf(t) != nil && nameOf(t) == nil && !colkind.Words("entity").Ends(noun(t)) {
		return nil // it has quotes
	}
	for _, k := range keys {
		if slices.ContainsFunc(k.Columns, func(c *schema.Column) bool { return c.Class.IsTime() || len(k.Columns) == 1 && c.Foreign }) ||
			len(k.Columns) > 1 && (!slices.Contains(k.Columns, tickerOf(t)) || slices.ContainsFunc(k.Columns, tellsTime)) {
			continue
		}
		to := target{table: t, columns: k.Columns}
		to.weight = weigh(colkind.Fold(colkind.Stem(k.Columns[0].Name)) == own || colkind.Words("generic").Has(colkind.Fold(k.Columns[0].Name)),
			colkind.Words("entity").Ends(noun(t)),
			nameOf(t) != nil, !isDated(t))
		for _, c := range k.Columns {
			names := []string{own + colkind.Fold(c.Name)}
			if !colkind.Words("generic").Has(colkind.Fold(c.Name)) && (colkind.Fold(c.Name) != "code" || !colkind.Words("lookup").Ends(noun(t))) {
				names = append(names, colkind.Fold(c.Name))
			}
			if isText(c) {
				names = append(names, own)
			}
			to.names = append(to.names, names)
		}
		targets = append(targets, to)
	}
	return targets
}

// weigh turns signs into a number, in which each sign outweighs all that follow it.
func weigh(signs ...bool) (weight int) {
	for _, sign := range signs {
		weight *= 2
		if sign {
			weight++
		}
	}
	return weight
}

// linkFrom returns the link that the names of a table's columns suggest, or nil.
func (t target) linkFrom(from *schema.Table) *schema.Link {
	l := &schema.Link{From: from, To: t.table, Targets: t.columns, Inferred: true}
	for i, names := range t.names {
		c := from.Find(func(c *schema.Column) bool {
			return c.Class == t.columns[i].Class && slices.Contains(names, colkind.Fold(c.Name))
		})
		if c == nil {
			return nil
		}
		l.Columns = append(l.Columns, c)
	}
	joins := func(other *schema.Link) bool {
		return other.From != other.To && (other.To == t.table || other.To == from)
	}
	if isCopy(from, t.table) || !slices.ContainsFunc(l.Columns, func(c *schema.Column) bool { return !c.Foreign }) ||
		slices.ContainsFunc(slices.Concat(from.Links, t.table.Links), joins) {
		return nil
	}
	return l
}

// isCopy reports whether two tables have the same columns, as a table and its backup do.
func isCopy(a, b *schema.Table) bool { return columnNames(a.Columns) == columnNames(b.Columns) }
