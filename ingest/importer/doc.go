// Package importer writes the records of a dataset.Source to a Sink, in bounded memory, and reports
// what that changed. It knows no file format: anything that implements Source can be imported.
//
// # Steps
//
// Import reads the source once. For each batch of rows it
//
//  1. copies the rows, and hashes their identities to detect repeated reports (track.go);
//  2. rejects probable mistakes (intent.go), and creates the indicators that the source has
//     discovered (create.go);
//  3. groups the rows of many batches by subject, if the file has another order (window.go);
//  4. queries the stored reports to count new, changed and equal ones (compare.go);
//  5. writes attributes and then reports, split to fit the limits of the node (pace.go).
//
// A dry run writes nothing. It can check the limits of the destination (Limits) and retain its
// batches (Kept), so that the import after it need not read the source again.
//
// The files of one import share a Survey, which settles a new table before the first write, and an
// UndoBudget, which predicts whether the import can still be undone.
//
// Mirror makes a table equal to a source instead: it groups the rows of a dry run in a temporary
// file (spill.go), compares them with the table, and writes and removes what differs (mirror.go).
//
// # Invariants
//
//   - Rows with the same identity, and the attributes of one subject, are written in source order,
//     even with several writes in flight.
//   - The Summary counts only acknowledged writes, and is valid after an error. Every valid row up
//     to Summary.Prefix is stored.
//   - Repeating an interrupted import leaves the same state as an uninterrupted one.
//   - Memory is bounded by Options.MaxIdentities, Options.WindowBytes, Kept.Limit, the limit of
//     Latest and the number of subjects and their dated versions.
package importer
