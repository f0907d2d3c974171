// Package source is what a feed asks of a database. Queries are values, so that only package
// sqlsource writes their SQL, and package memory can answer them in tests.
package source

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// Source is a database. It is safe for concurrent use.
type Source interface {
	// Read starts a query. The context ends the whole read, and the caller closes the rows.
	Read(context.Context, Relation, Query) (*sqldb.Rows, error)
	// Sums returns the checksum of each group of rows. Without keys, all rows are the group "".
	Sums(context.Context, Relation, Checksum) (map[string]sqldb.Sum, error)
	// Summarize describes the watermarks from Mark.From on.
	Summarize(context.Context, Relation, Mark) (Summary, error)
	// CountFilled counts the rows that have a value in any of some columns.
	CountFilled(context.Context, Relation, Filled) (int64, error)
	// Equality returns how a column compares its values.
	Equality(context.Context, Relation, sqldb.Column) (sqldb.Equality, error)
	// Clock reads the clock of the source. It returns nil if the source does not disclose it.
	Clock(context.Context) (*Clock, error)
	// Transactions lists the open transactions of other clients.
	Transactions(context.Context) (Transactions, error)
	// Replica describes how the source follows its primary. It returns nil if it is no replica.
	// If relations are given, it omits the logical subscriptions that fill none of them.
	Replica(context.Context, ...Relation) (*Replica, error)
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
	AnyRow bool // one row is enough
	Filter *Filter
	Mark   *Mark // the rows arrive in the order of their watermarks
	Tally  *Tally

	// Adjacent brings together the rows that have the same bytes in these columns. It applies to
	// all rows, or to a Tally.
	Adjacent []sqldb.Column

	// These are as in sqldb.Query.
	Snapshot   string
	Unfiltered bool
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

// Filled selects the rows in which any of some columns is not NULL. The zero value selects all
// rows.
type Filled struct {
	Columns []string
	AnyRow  bool  // the count may stop at 1
	Except  *Mark // the rows of this mark do not count; may be nil

	Unfiltered bool // as in sqldb.Query
}

// Summary describes some watermarks.
type Summary struct {
	Newest string // as a cell; "" = there is none
	Digest string // changes with any of the watermarks
}

// Checksum says which columns are hashed. A group is the rows whose keys have the same bytes.
type Checksum struct {
	Keys, Values []sqldb.Column
	// Added are further values. A row in which all are NULL has the hash that it has without them.
	Added []sqldb.Column
}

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

// Transactions is what a user can see of the open transactions.
type Transactions struct {
	Open []Transaction
	// Hidden says that the list is incomplete, because the user lacks a privilege, or because rows
	// are written on another server.
	Hidden bool
}

// Transaction is a transaction or a statement that may still commit rows.
type Transaction struct {
	// ID stays the same in all readings. It is needed unless Began is the exact start.
	ID string
	// Process is set if the transactions of one process can share a start, as those of a script do.
	Process string
	// Began is a Unix time, or 0 if the source does not disclose it.
	Began int64
	// Successor says that the work may have begun earlier, as an entry that is no successor.
	Successor bool
}

// Replica is the state of a read replica or a logical subscriber. A server gives either positions
// or Lag, and a subscriber gives neither.
type Replica struct {
	Stopped        bool          // it does not receive its primary's log, or does not apply it
	Known, Applied uint64        // the end of that log as far as it knows, and its own position
	Age            time.Duration // of the last applied transaction; 0 = unknown
	Lag            time.Duration // by its own account
	Links          []Link

	Unknown bool   // the user may see none of the above
	Unseen  string // says why the lag cannot be measured; "" = it can
	Remedy  string // says what ends that, if no grant does
	Grant   string // the statements that show more of the lag; "" = none are known
}

// Link is the connection of a replica to one of its primaries. A duration of 0 is unknown.
type Link struct {
	Name string
	Down bool // the replica is known to receive nothing

	// Progress changes when the replica receives a part of the log. If Heartbeat is set, an idle
	// primary also changes it at that interval.
	Progress  string
	Heartbeat time.Duration

	Silence time.Duration // the age of a message that the replica has received
	Timeout time.Duration // the silence after which the replica gives up the connection
}

// HeartbeatGrace is how late the heartbeat of a primary may be before its link counts as lost.
const HeartbeatGrace = 3 * time.Second

// IsCurrent reports whether a source is known to have all changes. nil is a primary.
func (r *Replica) IsCurrent() bool {
	return r == nil || !r.Unknown && !r.Stopped && r.Applied >= r.Known && r.Lag == 0
}
