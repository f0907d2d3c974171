// Package generator produces a synthetic market for demos, tests and benchmarks.
//
// A Market generates one subject at a time: its attributes, then its quarterly reports. Callers
// read it as a dataset.Source, subject by subject (Advance), or as a file (Print, Generate).
//
// GenerateDaily writes daily prices for the same subjects, ordered by subject or by date.
//
// Each subject has its own random stream, seeded by Options.Seed and its number, and only
// arithmetic that IEEE 754 defines exactly is used. A seed therefore gives the same bytes on every
// machine, and a subject does not depend on the size of the market. Memory holds one subject,
// or about 150 bytes for each subject if prices are ordered by date.
//
// Live builds on both: a small market that reaches up to the present, and then ticks.
//
// Realistic is a market with three exchanges, corporate actions and year-to-date statements. Tests
// load its files (WriteFiles) or read its Companies, and compare results with the true figures of
// Bar.AdjustedClose, Bar.TotalReturnClose and Company.FiguresOn.
package generator
