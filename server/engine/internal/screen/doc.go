// Package screen evaluates expressions over a universe of subjects: screens, back-tests,
// explanations, groups and the conditions of rankings. docs/reference/queries.md defines the
// results.
//
// A Plan runs one query on the View of a Session, in these steps:
//
//  1. Compile the expressions, or reuse the programs of their shape (compiler.go, programs.go).
//     With filters or a selection, link them from the programs of single columns (link.go).
//  2. Resolve the universe (universe.go), and divide it into blocks of subjects (members.go).
//     Narrow it by fresh and among (options.go).
//  3. Supply each block's columns, current and of other periods (source.go). Package pit
//     reads those that are not cached.
//  4. Rank the candidates (rank.go) and fill in the page (page.go).
//  5. If notices are requested, pass the subjects that were used to package notices (audit.go).
//
// A query at many dates takes these steps at each, and reads reports through a sweep (timeline.go).
// A watch takes them only for the subjects that have changed, if it can (livepage.go).
//
// Invariants:
//
//   - Data is read only through the View, and never changed. The package imports neither the write
//     path nor the derived views, and uses no builder of package model.
//   - A Session computes from local data alone. Only a Plan talks to other shards (plan.go).
//   - The Service caches only what can be recomputed. A cached column records the version of its
//     chunk and has all other inputs in its key, so writes need not invalidate it.
//   - Nothing is cached or returned after an error, including one of the series reader.
package screen
