// Package check finds suspicious data in a table (docs/guides/check.md). It has two groups of
// rules, and both give a Finding.
//
// The ValueRules judge single values. A Checker applies them to a stream of reports, and Values
// feeds it by the queries of an export. Memory depends on neither the size of the table nor the
// number of findings.
//
// The ClaimRules test what the catalog says about a table. Such a rule reads the histories of
// subjects, counts the evidence, and gives one finding for an indicator, with the command that
// corrects it. Claims reads a whole scope. AfterWrite and AfterChange read a bounded sample.
//
// StoreYearEnds uses the same evidence to find the fiscal years that nothing else states.
//
// The catalog marks neither prices nor revenue, so the rules ask package colkind what a name means.
package check
