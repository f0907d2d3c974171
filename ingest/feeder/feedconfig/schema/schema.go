// Package schema reads the tables, columns and keys of a database from its catalog.
package schema

import (
	"cmp"
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Schema is the tables of a database, without views and partitions.
type Schema struct {
	Tables  []*Table // those that the user may read whole
	Omitted []string // a sentence for each table or column that cannot be used
}

// Table is a table with its keys.
type Table struct {
	Name    string // as the key from takes it
	Bare    string // without the schema and quotation marks
	SQL     string
	Columns []*Column
	Keys    []Key // the primary key is first
	Links   []*Link

	RowSecurity bool // policies apply to the user
	NeedsQuery  bool // a configuration file cannot spell its name, or the name of a column, outside SQL
}

// Class is a group of types that are used alike.
type Class uint8

// The classes of columns.
const (
	Other Class = iota
	Text
	List // an array or a SET
	UUID
	Binary
	Boolean
	Integer
	Number
	Money
	Date
	LocalTime
	Instant
)

// IsNumber reports whether a class can be the value of an indicator.
func (c Class) IsNumber() bool { return c >= Boolean && c <= Money }

// IsTime reports whether a class has days.
func (c Class) IsTime() bool { return c >= Date }

// Column is a column of a table.
type Column struct {
	Name      string
	Class     Class
	Length    int      // the most characters that its type allows; 0 = unlimited
	Labels    []string // of an enum
	NotNull   bool
	Foreign   bool // it is in a foreign key, even if that leads to an omitted table
	Generated bool // PostgreSQL does not replicate it

	Dates  *colkind.Dates // nil unless it stores dates as text or numbers
	stored Class          // of the type of such a column
}

// SetDates gives a column of text or numbers the class of the dates that it stores.
func (c *Column) SetDates(d *colkind.Dates) {
	c.Dates, c.stored, c.Class = d, c.Type(), Date
	if d.Local {
		c.Class = LocalTime
	} else if d.Timed {
		c.Class = Instant
	}
	c.NotNull = c.NotNull && d.Blanks == nil
}

// Type returns the class of the column's SQL type, whatever it stores.
func (c *Column) Type() Class { return cmp.Or(c.stored, c.Class) }

// Blanks returns the values that stand for no date. A query reads them as NULL.
func (c *Column) Blanks() []string {
	if c.Dates == nil {
		return nil
	}
	return c.Dates.Blanks
}

// CastsToDate reports whether the column has dates that SQL reads whatever the server's settings.
func (c *Column) CastsToDate() bool {
	return c.Class.IsTime() && (c.Dates == nil || c.Dates.Form == colkind.Compact || c.Dates.Form == colkind.ISO)
}

// Key is a primary key or a unique index.
type Key struct {
	Columns []*Column
	Where   string // the condition of a partial index
}

// Link is a foreign key. Its targets are unique.
type Link struct {
	From, To         *Table
	Columns, Targets []*Column
	Inferred         bool // the database does not enforce it
}

// Required reports whether every row has a row to which the link leads.
func (l *Link) Required() bool {
	return !l.Inferred && !slices.ContainsFunc(l.Columns, func(c *Column) bool { return !c.NotNull })
}

// InKey reports whether the link helps to identify the rows of its table.
func (l *Link) InKey() bool { return l.From.InKey(l.Columns...) }

// Read returns the schema of a database.
func Read(ctx context.Context, db *sqldb.Database) (*Schema, error) {
	b := &builder{db: db, byID: map[string]*Table{}}
	if db.IsPostgres() {
		return &b.Schema, b.readPostgres(ctx)
	}
	return &b.Schema, b.readMySQL(ctx)
}

// Find returns the first column that meets a condition, or nil.
func (t *Table) Find(meets func(*Column) bool) *Column {
	if at := slices.IndexFunc(t.Columns, meets); at >= 0 {
		return t.Columns[at]
	}
	return nil
}

// IsUnique reports whether a key keeps any two rows from sharing the values of some columns.
func (t *Table) IsUnique(columns ...*Column) bool {
	return slices.ContainsFunc(t.Keys, func(k Key) bool { return k.Where == "" && Includes(columns, k.Columns) })
}

// InKey reports whether one key has all of some columns.
func (t *Table) InKey(columns ...*Column) bool {
	return slices.ContainsFunc(t.Keys, func(k Key) bool { return Includes(k.Columns, columns) })
}

// LinkOf returns the link that consists of a column, or nil.
func (t *Table) LinkOf(c *Column) *Link {
	for _, l := range t.Links {
		if len(l.Columns) == 1 && l.Columns[0] == c {
			return l
		}
	}
	return nil
}

// Includes reports whether some columns are among others.
func Includes(all, some []*Column) bool {
	return !slices.ContainsFunc(some, func(c *Column) bool { return !slices.Contains(all, c) })
}
