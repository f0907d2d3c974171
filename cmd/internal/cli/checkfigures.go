package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// warnOfFigures runs the library's checks that a scope names, and prints their warnings.
func warnOfFigures(ctx context.Context, w io.Writer, c *client.Client, catalog []*protocol.Table, o library.Options, scope library.Scope) {
	if len(scope.Checks) == 0 {
		return
	}
	outcome := library.Check(ctx, destination.SourceOf(c, client.Linearizable()), catalog, o, scope)
	warnOfCatalog(w, outcome.Warnings())
}

// warnOfFourthQuarters prints the warning of the rule year about a table of quarters alone, since
// a wrong fourth quarter is part of every trailing figure. statements may be nil.
func warnOfFourthQuarters(ctx context.Context, w io.Writer, c *client.Client, statements *protocol.Table) {
	if statements == nil {
		return
	}
	warnings, err := check.FourthQuarters(ctx, sdkReader{c}, statements)
	if err != nil && !errors.Is(err, protocol.ErrForbidden) { // The library's checks have named the tables that the user may not read.
		warnings = append(warnings, fmt.Sprintf("rule %s did not run: %v", check.RuleYear, err))
	}
	warnOfCatalog(w, warnings)
}

// checkFigures runs the library's checks that read the table and that -rules selects.
func (c *checker) checkFigures(ctx context.Context, conn *client.Client) *library.Outcome {
	if !slices.ContainsFunc(c.o.Others, c.o.Applies) {
		return &library.Outcome{}
	}
	source := destination.SourceOf(conn)
	catalog, err := source.Tables(ctx)
	if err != nil {
		return &library.Outcome{Failures: []error{fmt.Errorf("the library's checks did not run: %w", err)}}
	}
	s := &c.scope
	return library.Check(ctx, source, catalog, library.Options{}, library.Scope{Checks: c.o.Rules, AllStocks: len(c.o.Rules) > 0,
		Table: s.Table.Name, IDs: s.IDs, Subjects: s.Subjects, Topic: s.Topic, Days: s.Range, At: s.Range.To})
}

// listedStocks returns a row for each stock of the checks that -rules names.
func (c *checker) listedStocks(outcome *library.Outcome) (rows []check.Finding) {
	if len(c.o.Rules) == 0 {
		return nil
	}
	for i := range outcome.Findings {
		f := &outcome.Findings[i]
		for _, s := range f.Stocks {
			rows = append(rows, check.Finding{Head: protocol.Head{ReportDate: s.Day}, Subject: s.Subject, Name: s.Name, Value: protocol.Missing,
				Rule: f.Check, Reason: f.Reason(s)})
		}
	}
	return rows
}

// printFigureCoverage names the checks that ran, and those of -rules that did not, so that a check
// without its columns does not seem to pass.
func (c *checker) printFigureCoverage(outcome *library.Outcome) {
	if len(outcome.Ran) > 0 {
		fmt.Fprintf(c.Err, "checks of the library: applied %s\n", strings.Join(outcome.Ran, ", "))
	}
	for _, name := range c.o.Rules {
		if slices.Contains(c.o.Others, name) && !slices.Contains(outcome.Ran, name) {
			fmt.Fprintf(c.Err, "rule %s: skipped; docs/internals/spec/library.md#checks has the columns that it needs\n", name)
		}
	}
}
