package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// removalBatch keeps a write within the default size of a request, even with the longest keys.
const removalBatch = 1_000

// removeSurplus deletes, or only counts, the reports of -empty and -same-day. Each subject's
// reports are removed right after they are read, so that a concurrent write is unlikely to be lost.
func (d *deletion) removeSurplus(ctx context.Context, c *client.Client, dry bool) (done protocol.Removed, err error) {
	source := (&destination.Remote{Client: c}).Source()
	table, err := destination.TableOf(ctx, source, d.w.Table, false)
	if err != nil {
		return done, err
	}
	scope := check.Scope{Subjects: d.w.Subjects, ReportTypes: d.w.Types, Range: d.w.Range}
	if d.empty {
		scope.Rules = append(scope.Rules, check.RuleEmpty)
	}
	if d.sameDay {
		scope.Rules = append(scope.Rules, check.RuleSameDay)
	}
	err = check.Surplus(ctx, source, &table, scope, func(reports []protocol.Removal, values int) error {
		for batch := range slices.Chunk(reports, removalBatch) {
			if !dry {
				w := &protocol.FeedWrite{Removals: batch, Put: protocol.Put{Table: table.Name}}
				if err := destination.Patiently(ctx, func() (err error) { done.Index, err = c.Feed(ctx, w); return err }); err != nil {
					return err
				}
			}
			done.Reports += len(batch)
		}
		done.Values += values
		return nil
	})
	if err != nil && !dry && done.Reports > 0 {
		err = fmt.Errorf("%d reports were deleted; run the command again for the rest: %w", done.Reports, err)
	}
	return done, err
}
