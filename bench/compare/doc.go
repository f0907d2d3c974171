// Package compare measures a build against its peers, and reports ratios. Its program is
// bench/cmd/compare.
//
// Absolute times differ between machines and drift on a shared one. A benchmark therefore has sides
// (this build, peers such as Redis or SQLite, and optionally another build) that are measured in
// alternating rounds of one run. Each result is the median of the per-round ratios of two sides. A
// ratio may have a floor, which fails the run if it is missed by more than 10 %, and an aim, which
// never does.
//
// Two builds differ by less than rounds can show. Their requests are therefore compared in paired
// slices (slices.go), or by their instructions (instructions.go). Those floors have no tolerance.
//
// The results of a peer are compared with ours before it is measured. A peer that is not installed
// is reported as not measured.
//
// Benchmarks are declared in one file per group and listed in suites.go, which also explains how to
// add one. A lab starts the servers and owns their data.
package compare
