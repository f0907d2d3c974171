// Package pit reads stored data at a point in time. Given the moment (asof.Moment) and the report
// types of a query, it finds each subject's current report, steps back from that report, and
// adjusts the values for splits. docs/internals/spec/semantics.md and docs/reference/expressions.md
// define the results.
//
// A Reader holds the moment, and returns each Table as it is seen at that moment. There are three
// ways to read a table:
//
//   - A Block reads up to 256 subjects at the moment, column by column. Block.Walk finds the steps
//     of a function over time, such as a moving average.
//   - A Tile finds one subject's current reports at many dates, and a Slider reads those reports as
//     one block of steps.
//   - Table.AppendCurrent and Table.WithSeries return single reports.
//
// # Terms
//
//   - A root (model.Root) is an immutable snapshot of all data. In a root, a table is identified by
//     its slot, and a subject by its number. A chunk is 256 subjects with consecutive numbers.
//   - A series holds the reports of one subject in one table. A position is an index into a series.
//     Position 0 is the newest report, so a greater position is further in the past.
//   - A report has two dates. Its report date is the date that it describes, and its declare date
//     is when it was published, or filed. A report without a declare date is known from its report
//     date. A query has two limits: "at" is the latest report date, and "known_at" is the
//     latest declare date. The code often calls these limits "to" and "known".
//   - A report is visible if it passes the limits of the query. A subject's current report is its
//     newest visible report, except in a table of estimates (estimates.go).
//   - A regular series is plain daily data: it has one report type and at most one report per day,
//     and each report is known from its own day. Most fast paths require a regular series.
//   - A sequence is a set of report types that continue each other, such as quarterly and annual
//     reports (Rules.Series). Any other report type is a sequence by itself.
//   - A flow is an amount over a period, such as sales. The span of a report is the number of
//     months that its flows cover.
//   - A row of a block is a subject or a step. The members of a block are the rows that are to be
//     read. A place (expr.Place) says from which table, and from which period, each row reads.
//   - A missing value is NaN, so x != x tests for it.
//   - A step is a report that a function over time reads. Step 0 is the report from which the
//     function counts, and a window is the steps of one row. A walk is the search for the steps.
//     The length of a step is the distance from one step to the next, such as a year.
//   - The outer rows of a walk are the rows for which it finds windows: subjects, or the steps of
//     an enclosing function.
//   - A view (stepView) holds the conditions under which a step is evaluated, mainly its limits.
//     Two windows can share a step only if they read the same report under the same view. The
//     interface Views is unrelated: it supplies snapshots of tables.
//   - A cross-section is a function of the universe, such as a rank, inside a function over time.
//   - A hint is a position at which a search begins. Fields and variables named "near" hold hints.
//     A wrong hint costs time, but does not change the result.
//   - A time is in seconds since 1970-01-01 UTC, and a day is in days since that date.
//
// # Invariants
//
//   - The package knows nothing of universes, cached columns or notices. It calls back only through
//     the interfaces Views, Sections, Ends and NewestDays, and the budget of the time index.
//   - Reads return no errors. The Reader keeps the first error, and no value that is read after an
//     error is valid. Callers check Reader.Failure before they keep or return values.
//   - A Reader and a Block keep their memory for the next query, so a repeated read does not
//     allocate. They are not safe for concurrent use.
//
// # Reading order
//
//   - The moment and its tables: reader.go, table.go, rules.go.
//   - Current reports: block.go, reports.go, indexed.go (the time index), attributes.go.
//   - Derived values: splits.go and adjusted.go (splits), calendar.go and flows.go (fiscal
//     periods).
//   - Functions over time: steps.go, then walk.go and the other walk_*.go files, which find the
//     steps. stepblock.go and warm.go read the values of the steps.
//   - Overdue reports: overdue.go.
//   - Many dates: track.go, tile.go, slider.go, periods.go.
//   - Notices: reach.go.
package pit
