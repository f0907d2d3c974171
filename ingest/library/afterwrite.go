package library

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sampleTimeout bounds the checks of a sample, which may need a shard that the write did not.
const sampleTimeout = 10 * time.Second

// AfterWrite returns the warnings about an import or a copy into a table: those of the catalog's
// claims, and those of the library's checks on a sample of the written subjects. It resets written.
func AfterWrite(ctx context.Context, source destination.Source, table string, written *check.Written) []string {
	sample := written.Scope()
	warnings := check.AfterWrite(ctx, source, table, written)
	if len(sample.Subjects) == 0 {
		return warnings
	}
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	catalog, err := source.Tables(ctx)
	if err != nil {
		return append(warnings, failureWarning(table, []error{fmt.Errorf("the library's checks did not run: %w", err)})...)
	}
	scope := Scope{Table: table, IDs: sample.IDs, Subjects: sample.Subjects, sample: true}
	if slices.ContainsFunc(catalog, func(t *protocol.Table) bool { return t.Name == table && t.Cadence == protocol.CadenceDay }) {
		// The move to the next bar depends on the last written bar too.
		scope.Days = protocol.Range{From: sample.Range.From, To: protocol.At(min(sample.Range.To.Seconds+secondsPerWeek, protocol.MaxTime))}
	}
	outcome := Check(ctx, source, catalog, Options{}, scope)
	for i := range outcome.Findings {
		warnings = append(warnings, outcome.Findings[i].String())
	}
	return append(warnings, failureWarning(table, outcome.Failures)...)
}

// failureWarning reports the first failure of a sample. It leaves out those that would follow every
// write, which only the command check reports, and an interruption by the user.
func failureWarning(table string, failures []error) []string {
	for _, err := range failures {
		permanent := errors.Is(err, protocol.ErrForbidden) || errors.As(err, new(ambiguity))
		if !permanent && !errors.Is(err, context.Canceled) {
			return []string{fmt.Sprintf("%v; try again with: kamaitachi check -table %s", err, shellword.Quote(table))}
		}
	}
	return nil
}
