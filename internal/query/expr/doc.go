// Package expr is the expression language of screens, as docs/reference/expressions.md specifies
// it: type check, cost, and evaluation over blocks of up to 256 rows. The parser is
// internal/base/syntax.
//
// Parse turns a text into a Tree. Compile resolves the names of several trees in a Catalog and
// returns a Program, which a Machine runs over a Universe. A Shape is what texts have in common
// that differ only in constants: a caller can cache programs under its key, and run them with the
// constants of other texts. The package stores no data: a Universe supplies blocks of subjects, and
// the Source of a block supplies their columns.
//
// A Machine belongs to a worker, and loads one program after the other. Link joins programs with
// one result each into a program for any combination of them, without compiling (link.go).
//
// A function over time is evaluated in the same way for every cadence:
//
//  1. The compiler chooses its clock, the table through which it steps, and describes the steps as
//     a Walk (clock.go). The arguments become a list of instructions of their own.
//  2. The Source returns the steps of a batch of rows as Steps, whose rows are reports instead of
//     subjects, and the Window of each row (walk.go).
//  3. The Machine runs the arguments on the steps, block by block, with the kernels that it uses
//     for subjects (window.go). A nested function walks from these steps, and so does a read of
//     another table. Overlapping windows share steps, so each level of nesting adds its length to
//     the cost instead of multiplying it (cost.go).
//  4. Each window is reduced to a value: a single one directly (reduce.go), and overlapping ones by
//     sliding (slide.go), with vector instructions where they are regular (slide_runs_amd64.go).
//
// An outermost function over time that reads only reports is a derived column, which a
// DerivedSource can cache for all programs (derived.go).
//
// A query at many dates computes it for several of them at once (sweep.go), and its windows share
// equal arguments (sweep_shared.go). A function of the universe inside a function over time
// is a program of its own, which runs first (sections.go).
//
// A missing number or date is NaN, a missing text is "", a missing set is empty, and a condition
// that is unknown is neither true nor false.
package expr
