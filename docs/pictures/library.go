package main

import "io/fs"

const (
	// libraryReport has the library's figures. Like dayReport, it is a run of its own.
	libraryReport = "docs/benchmarks/library.json"

	libraryNotMeasured = "No figures are published. `make bench-library` measures them on your machine.\n"
)

var libraryTable = []rows{{plainHTTP, "library-pe library-return library-rsi"}}

// librarySection returns the section of benchmarksPage about the library's figures.
func librarySection(repository fs.FS) (string, error) {
	report, err := loadOwnRun(repository, libraryReport)
	if err != nil {
		return "", err
	}
	if len(report.Contests) == 0 {
		return libraryNotMeasured, nil
	}
	table, err := resultTable(report.Contests, libraryTable)
	return describeRun(report) + "\n" + table, err
}
