// Package feeder keeps a table, or the attributes of subjects, equal to a table or query of a SQL
// database. It follows PostgreSQL by logical replication, and any source by polling.
//
// A feeder keeps no state of its own. It runs one session after another, and each session
//
//  1. reads the feed's cursor from the cluster and checks the source;
//  2. claims the feed by writing a cursor with its own ID, which fences any other feeder;
//  3. mirrors the source, unless the cursor's position is still valid;
//  4. applies changes, each write moving the cursor together with the data.
//
// The feeds of a group run their sessions together. Each has its own cursor and goroutine, and
// replicated feeds share a slot. Groups that share subjects form an alliance, which has one feeder.
//
// A feed of a configuration file fails alone, and retries within its session unless it has a hold.
// An error of the connections or of a claim ends all sessions of the group, and new sessions start
// with backoff. The feeder ends once all its feeds need an operator.
//
// # Parts
//
// Each part imports only parts below it.
//
//	feedconfig   reads configuration files; the packages below it propose them
//	feeder       supervision: groups of feeds, standbys, heartbeats, retries
//	source/...   replication and polling, behind follow.Method
//	pipeline     turns rows into changes: plans, copies, batches, comparisons
//	subjects     the directory that maps a source's IDs to subjects
//	record       the stored state of a feed, and the Writer through which every write goes
//	budget       the share of a source's time that polls may take
//	quotes       the rules by which latest quotes complete daily bars
//	fault        the classes of errors
//
// # Invariants
//
//   - A cursor has a position only if the table contains everything up to it, as read with the
//     setup (source, columns and mapping) whose fingerprint the cursor holds.
//   - PostgreSQL is told a position only after every feed has stored it, or has stored that it
//     needs a copy. A slot that is ahead of the cursor has discarded changes, and forces a copy.
//   - Every write expects the feed's cursor, so a feeder that has lost its claim changes nothing.
//   - Only a reading of the source lowers a feed's lag. A new session or feeder does not.
//   - A cursor names the cluster that its slot belongs to. Another cluster that restores the record
//     neither uses nor drops that slot, unless the user names it.
//   - A transaction that is written in parts moves the cursor with its last part. Replaying it from
//     its start gives the same result.
package feeder
