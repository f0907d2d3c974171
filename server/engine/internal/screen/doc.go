// Package screen evaluates expressions over a universe of subjects. It runs screens, backtests,
// panels, explanations, groups, formulas and the conditions of rankings. docs/reference/queries.md
// defines their results, and server/engine/DESIGN.md explains the design.
//
// # Terms
//
//   - A root is an immutable snapshot of the engine's data. It divides the subjects into chunks of
//     256 by their numbers, and identifies each table by an index, the table's slot. Its catalog
//     defines the tables and their columns.
//   - A universe is the set of subjects that a query evaluates. These subjects are its members.
//     Programs run on one block of members at a time. In a universe of chunks, each block is a
//     chunk. Otherwise each block is a piece of the list of members.
//   - The options "fresh" and "among" narrow the universe before the screen runs: to the subjects
//     with a recent report, and to the subjects that satisfy a preliminary condition.
//   - A screen compiles to two programs, which an expr.Machine runs. The program "picks" evaluates
//     the condition and the sort keys, and the program "shows" computes the output columns. The
//     page is the part of the sorted matches that the request's offset and limit select.
//   - A ranking is a query outside this package that sorts subjects by one indicator.
//   - A moment is the point in time at which a query reads. It limits the report dates (at) and the
//     declare dates (known_at) that are visible.
//   - A subject's current report is its newest report that is visible at that moment. A tick is a
//     write that only replaces values of a newest report. An as-of view is a copy of a table as of
//     a past date, whose newest reports are the current reports of that date.
//   - A function of the universe, such as rank(pe), depends on all members. A function over time
//     depends on a window of one subject's reports, which are called the function's steps. A
//     cross-section is a function of the universe inside a function over time.
//   - A formula is a named expression in the catalog, which queries read like an indicator.
//   - A derived column caches one computed value for each subject. It is stored as one columnView
//     for each chunk, called a view for short. As-of views are unrelated, and so is the type View,
//     which gives a query access to the engine's data.
//   - The time index (package timeindex) finds the current reports of a chunk at a past date
//     without a search in each series. It can also cache the results of a function for each report.
//   - A query at many dates divides its dates into tiles, which are runs of ascending dates. A
//     sweep computes a column for all dates of a tile at once.
//   - A quick screen runs on an event loop. It gives up if it has to compute many uncached values,
//     and a worker then repeats it.
//   - A sheet is a saved screen, evaluated once on one root for all of its requests.
//   - A notice is a warning that accompanies a result. The audit records what a query has read, and
//     the rules of package notices then decide which notices apply.
//   - A split table has its subjects spread over shards; it has nothing to do with stock splits. At
//     a stage, the shards merge what they have computed. One shard, the coordinator, assembles the
//     result. A Share holds the values that stages have computed for one shard.
//
// # Invariants
//
//   - Data is read only through the View, and is never changed. The package imports neither the
//     write path nor package derived, and uses no builder of package model.
//   - A Session computes from local data alone. Only a Plan talks to other shards, and all shards
//     go through the same stages in the same order.
//   - The Service caches only what can be recomputed. A cached column records the version of its
//     chunk and has all other inputs in its key, so writes need not invalidate it.
//   - Nothing is cached or returned after an error. Code that cannot return an error records it in
//     the universe's pit.Reader, which also reports the errors of the series reader.
//
// # Reading order
//
//  1. plan.go states the steps of a query, and plan_screen.go runs them for a screen. session.go
//     and service.go hold the state of one query and of all queries.
//  2. universe.go opens the universe at a moment (package asof), and members.go partitions it
//     into blocks. overdue.go and options.go narrow it.
//  3. compiler.go, parse.go and programs.go compile expressions and cache the programs. link.go
//     links the programs of screens with filters or a selection.
//  4. source.go supplies the columns of a block. columnviews.go, derivedcolumns.go, derivation.go
//     and inputs.go cache them, and changedblock.go updates them after a small write. Package pit
//     reads the columns that are not cached.
//  5. rank.go sorts the matches, and page.go fills in the result. budget.go and quick.go limit the
//     work.
//
// The remaining files can be read by topic:
//
//   - Many dates: timeline.go, sweep*.go, sections*.go and panel*.go.
//   - Shards: plan_universe.go, plan_newest.go and partial_*.go.
//   - Formulas: formulas.go, acrosscolumns.go and history.go.
//   - Groups and explanations: plan_groups.go, group*.go, plan_explain.go and explain.go.
//   - Saved screens: sheet*.go and plan_sheet.go.
//   - Watches: livepage.go and plan_live.go.
//   - Notices: audit*.go, missing.go and diagnosis.go.
package screen
