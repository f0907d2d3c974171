// Package pit reads a root at a point in time. Given the limits at and known_at and the report
// types of a query, it finds each subject's current report, steps back from that report, and
// adjusts the values for splits. docs/reference/semantics.md and docs/reference/expressions.md
// define the results.
//
// A Reader holds the point in time, and returns each Table as it is seen there. There are three
// ways to read a table:
//
//   - A Block reads up to 256 subjects at that point, column by column. Its Walk finds the steps of
//     a function over time (walk.go).
//   - A Tile finds one subject's current reports at many dates, and a Slider reads those reports as
//     one block of steps.
//   - Table.AppendCurrent and Table.WithSeries return single reports.
//
// A Block of a chunk finds the past reports of a quarterly or monthly table in the time index
// (indexed.go). Otherwise it searches each series once, and reads the columns in batches.
//
// Invariants:
//
//   - The package knows nothing of universes, cached columns or notices. It calls its user only
//     through Views, Sections and a budget, at most once for a table or for a block's column.
//   - Reads return no errors. The first error stays in the Reader, and no later value is valid.
//     Callers check Reader.Failure before they keep or return values.
//   - A Reader and a Block keep their memory for the next query, so a warm read does not allocate.
//     They are not safe for concurrent use.
package pit
