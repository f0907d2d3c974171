package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// builder assembles a schema from rows of a catalog, which have one layout for all databases.
type builder struct {
	Schema
	db   *sqldb.Database
	byID map[string]*Table
}

const yes = "1"

// classes are the classes of the types of PostgreSQL and MySQL.
var classes = map[Class]string{
	Text: "text varchar bpchar citext name char enum tinytext mediumtext longtext", List: "array set", UUID: "uuid",
	Binary: "bytea binary varbinary", Boolean: "bool", Integer: "int2 int4 int8 tinyint smallint mediumint int bigint year",
	Number: "numeric float4 float8 decimal float double", Money: "money", Date: "date", LocalTime: "timestamp datetime", Instant: "timestamptz",
}

func classOf(typ string) Class {
	for class, names := range classes {
		if slices.Contains(strings.Fields(names), typ) {
			return class
		}
	}
	return Other
}

func (b *builder) omit(name, reason string) {
	b.Omitted = append(b.Omitted, fmt.Sprintf("%s is not fed: %s.", name, reason))
}

func (b *builder) addTable(id string, t *Table) {
	b.byID[id] = t
	b.Tables = append(b.Tables, t)
}

const unprintable = "a configuration file cannot spell its name"

// addColumns takes rows of a table's ID, a name, a type, NOT NULL, a length, generated, and the
// labels of an enum in single quotes.
func (b *builder) addColumns(rows [][]string) {
	for _, row := range rows {
		t := b.byID[row[0]]
		if t == nil {
			continue
		}
		t.NeedsQuery = t.NeedsQuery || !IsListable(row[1])
		if !b.db.IsPostgres() && !IsPrintable(row[1]) {
			b.omit(t.Name+"."+row[1], unprintable)
			continue
		}
		c := &Column{Name: row[1], Class: classOf(row[2]), NotNull: row[3] == yes, Generated: row[5] == yes}
		c.Length, _ = strconv.Atoi(row[4]) // NULL is 0
		if row[6] != "" {
			c.Labels = strings.Split(strings.Trim(row[6], "(')"), "','")
		}
		t.Columns = append(t.Columns, c)
	}
}

// groups divides rows into runs with the same first two cells.
func groups(rows [][]string) (all [][][]string) {
	start := 0
	for i, row := range rows {
		if i+1 == len(rows) || !slices.Equal(row[:2], rows[i+1][:2]) {
			all = append(all, rows[start:i+1])
			start = i + 1
		}
	}
	return all
}

// columnsAt returns the columns that one cell of each row names; nil = the table or one is unknown.
func columnsAt(t *Table, rows [][]string, cell int) (columns []*Column) {
	if t == nil {
		return nil
	}
	for _, row := range rows {
		c := t.Find(func(c *Column) bool { return c.Name == row[cell] })
		if c == nil {
			return nil
		}
		columns = append(columns, c)
	}
	return columns
}

// addKeys takes rows of a table's ID, the key's ID, a column and the key's condition.
func (b *builder) addKeys(rows [][]string) {
	for _, key := range groups(rows) {
		t := b.byID[key[0][0]]
		if columns := columnsAt(t, key, 2); columns != nil {
			t.Keys = append(t.Keys, Key{Columns: columns, Where: key[0][3]})
		}
	}
}

// addLinks takes rows of a table's ID, the link's ID, a column, and the other table and column.
func (b *builder) addLinks(rows [][]string) {
	for _, key := range groups(rows) {
		l := &Link{From: b.byID[key[0][0]], To: b.byID[key[0][3]]}
		l.Columns, l.Targets = columnsAt(l.From, key, 2), columnsAt(l.To, key, 4)
		for _, c := range l.Columns {
			c.Foreign = true
		}
		repeats := func(other *Link) bool { return other.To == l.To && slices.Equal(other.Columns, l.Columns) }
		if l.Columns != nil && l.Targets != nil && l.To.IsUnique(l.Targets...) && !slices.ContainsFunc(l.From.Links, repeats) {
			l.From.Links = append(l.From.Links, l)
		}
	}
}
