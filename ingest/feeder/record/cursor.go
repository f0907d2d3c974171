package record

import (
	"encoding/json"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Cursor is the state of a feed, which the cluster stores as JSON. No version gate sees inside
// it, and a feeder of an earlier release may take over. So a key keeps its type and meaning, and a
// new key must be safe to ignore and to drop.
type Cursor struct {
	Position string `json:"position,omitempty"` // an LSN or a watermark; "" = a copy is needed
	Setup    string `json:"setup,omitempty"`    // the fingerprint of how the rows were read
	Compared int64  `json:"compared,omitempty"` // Unix milliseconds of the last full comparison
	Owner    string `json:"owner"`
	// Cluster is the ID of the cluster that the slot belongs to. A backup can move the record.
	Cluster string `json:"cluster,omitempty"`
	// Session grows with each claim, so that a delayed write of an earlier session is rejected.
	Session  int64 `json:"session"`
	Released bool  `json:"released,omitempty"` // the owner has stopped, or has lost the source

	Definition string   `json:"definition,omitempty"` // the digest of that of the last copy
	Columns    string   `json:"columns,omitempty"`    // the digest of the names that it used
	Described  []string `json:"described,omitempty"`  // the descriptive columns among them
	// Begun says that the first copy has been allowed to write, so the table is the feed's although
	// Compared is still 0.
	Begun bool `json:"begun,omitempty"`
	// Trusted lets a copy with the same definition remove more than half of the table.
	Trusted bool `json:"trusted,omitempty"`
	// Approved allows that once, with any definition, and accepts an empty table.
	Approved bool `json:"approved,omitempty"`
	// Hold keeps a configured feed stopped until an operator acts; "" = it may run.
	Hold fault.Hold `json:"hold,omitempty"`
	// HeldWith is a digest of the options that can lift the hold, as they were at the stop.
	HeldWith string `json:"held_with,omitempty"`
	// HidesMost says that the feed fails because it would hide more than half of its subjects.
	// Unlike a hold, this ends when the rows are back.
	HidesMost bool `json:"hides_most,omitempty"`
	// HidingWaits is stored only by feeders up to release 0.6.0. It says that missing subjects may
	// be visible, and counts once in Skipped. A claim replaces it by the need for a copy.
	HidingWaits bool `json:"hiding_waits,omitempty"`

	// Keep is the shortest retention of the table since its last copy.
	Keep string `json:"keep,omitempty"`
	// Filled says that the table has rows. Their loss sets Emptied, which counts once in Skipped.
	Filled bool `json:"filled,omitempty"`

	Roles string `json:"roles,omitempty"` // short digests of the canonical columns of the last copy
	// Lost is stored only by feeders up to release 0.6.0. It has the vanished columns whose values
	// they have erased. Each also counts in Skipped.
	Lost []string `json:"lost,omitempty"`
	// Rows is the least number of rows that a source with a watermark has, unless it has deleted
	// some since the last comparison.
	Rows int64 `json:"rows,omitempty"`

	// These describe a feed with an ID column: see subjects.Profile. A feed that references it
	// stores in IDs how its last copy has matched them.
	IDs  sqldb.Equality        `json:"ids,omitempty"`
	Sets protocol.SubjectField `json:"sets,omitempty"`

	Footprint string `json:"footprint,omitempty"` // the attributes that a feed of subjects writes
	Claims    bool   `json:"shares,omitempty"`    // it has recorded what it has given: see members.Owner
	Repeated  int    `json:"repeated,omitempty"`  // rows that give way to another of their identity; also in Skipped
	Watched   bool   `json:"watched,omitempty"`   // rows have shared an identity at or since the last comparison

	Last     Commit `json:"last,omitzero"`      // the last transaction that changed the table
	Timeline int32  `json:"timeline,omitempty"` // of the source at the last copy
	Storage  string `json:"storage,omitempty"`  // a digest of the partitions' files

	// QuoteHours are the keys of the owner. An owner of an earlier release drops them.
	QuoteHours quotes.StoredHours `json:"quote_hours,omitzero"`

	// Outage is set while a polled replica has lost its primary.
	Outage Outage `json:"outage,omitzero"`
	// Backfill is set for some time after a feed with a watermark has got new columns.
	Backfill *Backfill `json:"backfill,omitempty"`

	feedstate.Findings
}

func (c *Cursor) String() string {
	text, _ := json.Marshal(c) // every field has a JSON form
	return string(text)
}

// QuoteHoursOf returns Cursor.QuoteHours of a stored feed.
func QuoteHoursOf(f *protocol.Feed) quotes.Hours {
	var c Cursor
	if json.Unmarshal([]byte(f.Cursor), &c) != nil {
		return quotes.Hours{} // Another program may store any text.
	}
	return c.QuoteHours.Hours()
}

// SkippedRows returns Skipped without the vanished columns, the repeated rows and Emptied.
func (c *Cursor) SkippedRows() int {
	rows := c.Skipped - len(c.Lost) - c.Repeated
	if c.Emptied != 0 {
		rows--
	}
	return max(0, rows)
}

// Inherited reports whether the cursor came from another cluster, in a backup.
func (c *Cursor) Inherited(cluster string) bool { return c.Cluster != "" && c.Cluster != cluster }

// Outage describes a replica that has lost its primary, so that a restart does not end its lag.
type Outage struct {
	Since int64  `json:"since"` // the Unix time of the last contact
	Link  string `json:"link"`  // a digest of what the replica had received by then
}

// Backfill describes new columns that a migration may still fill without changing the watermark.
type Backfill struct {
	Since   int64 `json:"since"`   // the Unix time at which they had no values
	Mark    int64 `json:"mark"`    // the watermark at that time
	Columns []int `json:"columns"` // their places among the columns that the feed uses
}

// Commit identifies a transaction, even among different histories of one database.
type Commit struct {
	LSN  pglogrepl.LSN `json:"lsn"`
	Time int64         `json:"time,omitempty"` // Unix microseconds; 0 = a copy, which no transaction equals
}
