// Package expr implements the expression language of screens, which docs/reference/expressions.md
// specifies. It checks types, estimates costs, and evaluates expressions over blocks of up to 256
// rows. The parser is in internal/base/syntax.
//
// Parse turns a text into a Tree. Compile resolves the names in several trees against a Catalog and
// returns a Program. A Machine runs the Program over a Universe. The package stores no data: the
// Universe supplies blocks of subjects, and the Source of each block supplies their columns.
//
// # Terms
//
//   - A subject is an entity such as a company. A report is the record of one subject in one table
//     for one date. An indicator is a numeric field of the reports of a table.
//   - The slot of a table is its number in the Catalog, and its cadence says whether it has a
//     report for each quarter, month or day. The own table is the table that the query names.
//   - The universe is the set of subjects that a query examines. A block is up to 256 rows that are
//     evaluated together.
//   - An item is one expression of a query: its condition, a sort key or a column. A named
//     column is an item that other items refer to by its name.
//   - A constant is the value of a literal or a parameter, such as the 30 in pe < 30. A run is one
//     evaluation of a Program, for one universe and one list of constants.
//   - A formula is a column of a table that the catalog defines by an expression.
//   - A flow is an amount over a period, such as revenue, as opposed to a balance at a date. A
//     report says how many months its flows cover, such as 3 or 12.
//   - A function of the universe, such as rank(x), combines the values of many subjects. It
//     compiles to an aggregate.
//   - A function over time, such as mean(x, 8q), combines reports of one subject. Its clock is the
//     table whose reports it visits, and each visited report is a step. Step 0 is the current
//     report, and higher steps are older.
//   - A walk finds the steps of each row. A span is a length of time as written, such as 8q.
//   - A window is the range of steps that a function over time reduces to the value of one row. The
//     type window is the compiled function, and the type Window is one such range.
//   - To slide is to compute a window from its overlapping neighbor instead of from all its steps.
//   - A row is a subject or, inside a function over time, a step.
//   - A pass is a list of instructions that runs over all blocks. Aggregates are computed between
//     passes. A stage is a pass other than the last, together with the aggregates that it feeds.
//   - A register holds one value for each row of a block, and a frame holds the registers of one
//     instruction list. A kernel is the loop that executes an instruction.
//   - A uniform instruction depends only on constants, so it has the same value in all rows.
//   - A tick is a write that replaces values in the newest report of a series, as a new price does
//     during a trading day.
//   - A derived column holds the values of a function over time or of a formula for all subjects,
//     and is cached across queries.
//   - A sweep computes a derived column for many dates of one query at once.
//   - A section is a function of the universe inside a function over time, as in mean(rank(x), 5d).
//     It is computed separately for the universe of each day.
//
// # Invariants
//
//   - A Tree and a Program are immutable, and goroutines may share them. All working memory belongs
//     to a Machine, which one goroutine uses at a time.
//   - A Program does not contain the constants of its query, so it serves all queries that have the
//     same Shape.
//   - A missing number or date is NaN, a missing text is "", and a missing set is empty. An unknown
//     condition is neither true nor false. Inner loops test for a missing number with x != x.
//   - No value is infinite. A result that overflows is missing.
//   - The result of an aggregate does not depend on the order of the subjects, so sharding does not
//     change it.
//   - Vector code gives the same bits as portable code. Products are wrapped in float64(...) so
//     that the Go compiler cannot fuse them with an addition, which would round differently on some
//     processors.
//
// # Functions over time
//
// A function over time is evaluated in the same way for every cadence:
//
//  1. The compiler chooses the clock and describes the steps as a Walk (clock.go). The arguments of
//     the function compile to a separate instruction list.
//  2. The Source returns the Steps of a batch of rows, and the Window of each row (walk.go).
//  3. The Machine evaluates the arguments on the steps, block by block, with the kernels that it
//     uses for subjects (window.go). A nested function walks from these steps, and so does a read
//     of another table. Overlapping windows share steps, so each level of nesting adds its length
//     to the cost instead of multiplying it (cost.go).
//  4. Each window is reduced to a value. A single window is reduced directly (reduce.go).
//     Overlapping windows are reduced by sliding (slide.go), with vector instructions if they are
//     regular (slide_runs_amd64.go).
//
// # Reading order
//
//  1. catalog.go, source.go and walk.go declare the interfaces that the caller implements.
//  2. tree.go, bind.go and shape.go turn a text into a tree and a cache key.
//  3. code.go defines the instructions, and compile.go and compile_*.go emit them.
//     functions_table.go lists the functions.
//  4. stages.go drives a run. fold.go, machine.go and kernels.go execute the instructions.
//  5. sample.go and universe.go compute aggregates. clock.go, window.go and reducers.go compute
//     functions over time.
//  6. formula.go expands formulas, and sections.go handles functions of the universe inside
//     functions over time.
//  7. Four optimizations avoid repeated work. derived.go caches functions over time, ticks.go
//     updates them after a tick, sweep.go computes them for many dates at once, and link.go
//     combines programs without compiling.
//  8. quarters.go, spans.go and mistakes.go keep periods of different lengths apart.
//  9. explain.go, diagnose.go and usage.go analyze expressions for explanations and notices.
package expr
