// Package feeder keeps a table, or the attributes of subjects, equal to a table or query of a SQL
// database. It follows PostgreSQL by logical replication, and any source by polling.
//
// This package supervises groups of feeds: their claims, standbys, heartbeats and retries.
// DESIGN.md follows a row through the other packages, and lists the invariants.
package feeder
