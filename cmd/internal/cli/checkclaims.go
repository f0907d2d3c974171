package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// checkClaims tests the claims of the catalog. It returns the findings of the rules that -rules
// names. Without that flag, findings and failures are only warnings.
func (c *checker) checkClaims(ctx context.Context, conn *client.Client) (listed []check.Finding, warnings []string, err error) {
	if !slices.ContainsFunc(check.ClaimRules, c.o.Applies) {
		return nil, nil, nil
	}
	s := &c.scope
	found, err := check.Claims(ctx, destination.SourceOf(conn), &s.Table,
		check.Scope{Rules: c.o.Rules, IDs: s.IDs, Subjects: s.Subjects, Topic: s.Topic, ReportTypes: s.ReportTypes, Range: s.Range})
	if len(c.o.Rules) > 0 {
		return found, nil, err
	}
	for _, f := range found {
		warnings = append(warnings, f.String())
	}
	if err != nil {
		return nil, append(warnings, err.Error()), ctx.Err()
	}
	return nil, warnings, nil
}

// afterCatalogChange stores the fiscal years that the new kinds of a catalog reveal, and warns of
// the changed claims that the stored data contradicts.
func afterCatalogChange(ctx context.Context, w io.Writer, r *destination.Remote, before, after []*protocol.Table) {
	for _, t := range after {
		if old := byname.Find(before, t.Name); old == nil || !check.GainsYearToDate(old, t) {
			continue
		}
		found, err := check.StoreYearEnds(ctx, r.Source(), r, t, protocol.Range{})
		if err != nil {
			warnOfCatalog(w, []string{err.Error()})
		}
		if note := found.Note(); note != "" {
			fmt.Fprintf(w, "kamaitachi catalog: %s\n", note)
		}
		if warning := found.Warning(); warning != "" {
			warnOfCatalog(w, []string{warning})
		}
	}
	warnOfCatalog(w, check.AfterChange(ctx, r.Source(), before, after))
}

// checkDefinitions returns a warning for each formula and saved screen of the table that cannot
// run.
func (c *checker) checkDefinitions(ctx context.Context, conn *client.Client) (warnings []string) {
	if len(c.o.Rules) > 0 {
		return nil
	}
	rejected, err := check.RejectedDefinitions(ctx, destination.SourceOf(conn), &c.scope.Table)
	for _, text := range rejected {
		warnings = append(warnings, text+"; "+check.DefinitionRemedy)
	}
	if err != nil {
		warnings = append(warnings, err.Error())
	}
	return warnings
}

func warnOfCatalog(w io.Writer, warnings []string) {
	for _, text := range warnings {
		fmt.Fprintf(w, "kamaitachi catalog: warning: %s\n", text)
	}
}
