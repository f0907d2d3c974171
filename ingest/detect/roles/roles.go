// Package roles chooses the columns that have the subject, the dates, the report type and the
// indicator of a row. It serves import -detect and feed init, so that they read a table alike.
//
// A name suggests a role, and keys and sampled values confirm or reject it. Where they leave a
// doubt, the table gets a question for the user.
package roles

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// Column is a column with a sample of its values. A file leaves the facts of a schema unset.
type Column struct {
	colkind.Column
	Name  string
	Index int
	Used  bool // The column has a role, and is no candidate for another.

	Keyed   bool // The column is part of a unique key.
	Foreign bool // The column refers to another table.
	Shared  bool // The column is unique or comes from a parent, so it does not tell the lines of a report apart.
	Typed   bool // The column has an SQL type for dates or times.
	Timed   bool // The dates have a time of day.
}

// Table is some columns, and the choices among them so far.
type Table struct {
	Noun    string // What a row is, such as dividend. It is empty for a file.
	Columns []*Column
	// Pairs returns the subject and the texts of two columns from the first rows.
	Pairs func(a, b *Column) [][]string

	Subject    *Column   // The subjects, or the best guess if there are candidates.
	Candidates []*Column // The user must choose the subjects among these.
	Date       *Column   // The report date, or the best guess if a question says so.
	DateParts  []*Column // Date and its quarter, or its month and day, if Date only has years.
	Declared   []*Column // The publication, and its fallbacks.
	Questions  []Question

	displaced *Column // It has the better name for a report date, but always follows Date.
}

// Question is a doubt about a choice.
type Question struct {
	Option string // The option that settles it. Without one, the guess may stand.
	Text   string
}

// Matching returns the unused columns that meet a condition.
func (t *Table) Matching(meets func(*Column) bool) []*Column {
	return Keep(t.Columns, func(c *Column) bool { return !c.Used && meets(c) })
}

// Of returns the unused columns of some kinds.
func (t *Table) Of(kinds ...colkind.Kind) []*Column {
	return t.Matching(func(c *Column) bool { return slices.Contains(kinds, c.Kind) })
}

// Named returns the unused column of some kinds that has the most telling name of a role, or nil.
func (t *Table) Named(role colkind.Role, kinds ...colkind.Kind) *Column {
	return t.best(t.Of(kinds...), role)
}

func (t *Table) best(columns []*Column, role colkind.Role) *Column {
	return colkind.Best(role, t.Noun, columns, NameOf)
}

// first is best, but falls back on the first column.
func (t *Table) first(columns []*Column, role colkind.Role) *Column {
	return cmp.Or(t.best(columns, role), cmp.Or(columns...))
}

// hasPrices reports whether the rows are bars, and so describe a day and not a period.
func (t *Table) hasPrices() bool {
	return slices.ContainsFunc(t.Of(colkind.Number), func(c *Column) bool { return colkind.IsClose(c.Name) })
}

func isKeyed(c *Column) bool { return c.Keyed }

// NameOf returns the name of a column.
func NameOf(c *Column) string { return c.Name }

// Distinct returns the number of different texts.
func Distinct(texts []string) int { return len(slices.Compact(slices.Sorted(slices.Values(texts)))) }

// Join joins a text of each column by a separator.
func Join[C any](columns []C, separator string, textOf func(C) string) string {
	var texts []string
	for _, c := range columns {
		texts = append(texts, textOf(c))
	}
	return strings.Join(texts, separator)
}

// Keep returns the columns that meet a condition.
func Keep[C any](columns []C, meets func(C) bool) []C {
	return slices.DeleteFunc(slices.Clone(columns), func(c C) bool { return !meets(c) })
}

// Prefer narrows some columns by each condition in turn. It skips a condition that none meets.
func Prefer[C any](columns []C, conditions ...func(C) bool) []C {
	for _, meets := range conditions {
		if some := Keep(columns, meets); len(some) > 0 {
			columns = some
		}
	}
	return columns
}
