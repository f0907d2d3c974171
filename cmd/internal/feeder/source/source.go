// Package source is what a feed asks of a database. Queries are values, so that only package
// sqlsource writes their SQL, and package memory can answer them in tests.
package source

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
)

// Source is a database. It is safe for concurrent use.
type Source interface {
	// Read starts a query. The context ends the whole read, and the caller closes the rows.
	Read(context.Context, Relation, Query) (*sqldb.Rows, error)
	// Sums returns the checksum of each group of rows. Without keys, all rows are the group "".
	Sums(context.Context, Relation, Checksum) (map[string]sqldb.Sum, error)
	// Summarize describes the watermarks from Mark.From on.
	Summarize(context.Context, Relation, Mark) (Summary, error)
	// Equality returns how a column compares its values.
	Equality(context.Context, Relation, sqldb.Column) (sqldb.Equality, error)
	// Clock reads the clock of the source. It returns nil if the source does not disclose it.
	Clock(context.Context) (*Clock, error)
	// Reach fails if the route to the source is broken.
	Reach(context.Context) error
	// Ping fails if the source accepts no query at all.
	Ping(context.Context) error
}

// Relation is a table, or the result of a user's query.
type Relation struct {
	Table   string // ignored if there is a query
	Query   string
	Columns []string // nil = all
}

// Query selects rows of a relation. The zero value selects all rows, in the relation's own order.
type Query struct {
	// At most one of these is set.
	NoRows bool // only the columns are needed
	Filter *Filter
	Mark   *Mark // the rows arrive in the order of their watermarks
	Tally  *Tally

	// Adjacent brings together the rows that have the same bytes in these columns. It applies to
	// all rows, or to a Tally.
	Adjacent []sqldb.Column

	// These are as in sqldb.Query.
	Snapshot   string
	Unfiltered bool
	MayRound   func(column string) bool
}

// Filter selects the rows of some dates and subjects. A source may also return other rows.
type Filter struct {
	DateColumn string // "" = any date
	From, To   int64  // Unix seconds, inclusive
	KeyColumn  string // "" = any subject
	Keys       []string
}

// Mark selects the rows whose watermark is recent or NULL.
type Mark struct {
	Column   sqldb.Column
	From     int64 // an integer, or seconds on the clock of the column
	OnlyNull bool
}

// Summary describes some watermarks.
type Summary struct {
	Newest string // as a cell; "" = there is none
	Digest string // changes with any of the watermarks
}

// Checksum says which columns are hashed. A group is the rows whose keys have the same bytes.
type Checksum struct{ Keys, Values []sqldb.Column }

// Tally selects groups, and adds to each row the two columns that sqldb.Rows.Tally removes.
type Tally struct {
	Checksum
	All    bool
	Groups []string // without All
}

// Clock is a reading of a source's clock, in seconds.
type Clock struct {
	Now    int64 // Unix time
	Offset int64 // of the server's zone from UTC
	Uptime int64
}
