// Package screen evaluates expressions over a universe of subjects. It runs screens, backtests,
// panels, explanations, groups, formulas and the conditions of rankings. docs/reference/queries.md
// defines their results, and server/engine/DESIGN.md explains the design.
//
// # Terms
//
//   - A root is an immutable snapshot of the engine's data. It divides the subjects into chunks of
//     256 by their numbers, and identifies each table by a slot.
//   - A universe is the set of subjects that a query evaluates, its members. Programs run on one
//     block of members at a time. A block is either a chunk or a piece of a list.
//   - A subject's current report is its newest report that is visible at the query's point in time.
//     A tick is a write that only replaces values of a newest report.
//   - A function of the universe, such as rank, depends on all members. A function over time
//     depends on a window of a subject's reports, its steps. A cross-section is a function of the
//     universe inside a function over time.
//   - A derived column caches one computed value for each subject. It is stored as one columnView
//     for each chunk.
//   - A split table has its subjects spread over shards. At a stage, the shards merge what they
//     have computed. One shard, the coordinator, assembles the result.
//
// # Invariants
//
//   - Data is read only through the View, and is never changed. The package imports neither the
//     write path nor package derived, and uses no builder of package model.
//   - A Session computes from local data alone. Only a Plan talks to other shards, and all shards
//     take the same stages.
//   - The Service caches only what can be recomputed. A cached column records the version of its
//     chunk and has all other inputs in its key, so writes need not invalidate it.
//   - Nothing is cached or returned after an error. Code that cannot return an error records it in
//     the universe's pit.Reader, which also reports the errors of the series reader.
//
// # Reading order
//
//  1. plan.go states the steps of a query, and plan_screen.go runs them for a screen. session.go
//     and service.go hold the state of one query and of all queries.
//  2. universe.go opens the universe, members.go partitions it into blocks, and options.go narrows
//     it.
//  3. compiler.go, parse.go and programs.go compile expressions and cache the programs. link.go
//     links the programs of screens with filters or a selection.
//  4. source.go supplies the columns of a block. columnviews.go, derivedcolumns.go, derivation.go
//     and inputs.go cache them, and package pit reads the columns that are not cached.
//  5. rank.go sorts the matches, and page.go fills in the result. budget.go and quick.go limit the
//     work.
//
// The remaining files can be read by topic:
//
//   - Many dates: timeline.go, sweep*.go, sections*.go and panel*.go.
//   - Shards: plan_universe.go and partial_*.go.
//   - Formulas: formulas.go, acrosscolumns.go and history.go.
//   - Groups and explanations: plan_groups.go, group*.go, plan_explain.go and explain.go.
//   - Watches: livepage.go and plan_live.go.
//   - Notices: audit*.go, missing.go and diagnosis.go.
package screen
