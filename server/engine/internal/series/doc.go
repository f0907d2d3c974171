// Package series stores the history of one subject in one table. It is the only package that knows
// how reports are laid out in memory, so the layout can change without changing its callers.
//
// A Series is immutable and opaque. Its reports are ordered newest first, by report date, declare
// date and report type name, and are addressed by position: 0 is the newest.
//
// # Layout
//
// A series of up to 128 reports is flat: plain rows, which are the fastest to read and copy. A
// longer one has a head of at most 32 plain rows and a directory of blocks:
//
//	Series -> head: positions 0, 1, ...
//	       -> directory -> block 0 | block 1 | ...   up to 128 reports each, by column
//
// Blocks are encoded losslessly (column.go). One value is decoded in constant time, and a range of
// one column without touching another.
//
// An edit shares all that it does not change with the old series (build.go). An append copies the
// head. When the head overflows, its older reports go to the first block. A correction encodes one
// block again, splits it if it overflows, and merges it with the next if it falls below 32 reports.
// Edits of blocks also copy the directory, which has one entry for each block.
//
// # Reading
//
//  1. Obtain a Cursor from the query's Reader: Open for a series on the heap, Load for one that was
//     evicted entirely.
//  2. Find positions by date (Search, SearchNear, Between, Newest). Do not scan from position 0:
//     a series can hold decades of daily reports. Advance with NextVisible or After, because
//     one date can have thousands of versions (versions.go).
//  3. Read single reports (Report, Value) or copy ranges into your own buffer (Column, Dates, Run).
//  4. Release the cursor, or retain only the reports that the response needs.
//  5. Check Reader.Err before returning or caching anything that was computed from a cursor.
//
// # Eviction
//
// Pager.Trim moves the older blocks of a series to a cache outside the heap, and keeps the head and
// the directory. Pager.Evict moves all of it; only its Summary stays in memory. A cursor loads a
// block when it first reads from it: from the reader's memo, the cache, or else the pager's Source,
// which reads the block's dates from the store.
//
// # Invariants
//
//   - A Series has at least one report, and no two reports with the same ID. Nil is no history.
//   - The head is never empty, so the newest report is read without decoding or loading.
//   - Reports contain no pointers, so the garbage collector does not scan them.
//   - A block is cached under its id and a series under its version, so an entry is never stale.
//   - A Reader and its cursors belong to one goroutine. Once warm, they do not allocate, except to
//     read the store or to load a directory.
package series
