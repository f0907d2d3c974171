package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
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

// warnOfClaims warns of the changed claims of a catalog that the stored data contradicts.
func warnOfClaims(ctx context.Context, w io.Writer, r *destination.Remote, before, after []*protocol.Table) {
	warnOfCatalog(w, check.AfterChange(ctx, r.Source(), before, after))
}

func warnOfCatalog(w io.Writer, warnings []string) {
	for _, text := range warnings {
		fmt.Fprintf(w, "kamaitachi catalog: warning: %s\n", text)
	}
}
