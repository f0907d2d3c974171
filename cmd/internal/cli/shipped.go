package cli

import (
	"context"
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
)

// reportingLost runs a change, and names the sample definitions that have given way to it.
func reportingLost(ctx context.Context, w io.Writer, d destination.Catalog, change func() error) error {
	before, err := d.Tables(ctx)
	if err != nil {
		return err
	}
	if err = change(); len(shipped.Lost(before, nil)) == 0 {
		return err
	}
	if after, err := d.Tables(ctx); err == nil { // otherwise the node's log has them
		warnOfLost(w, shipped.Lost(before, after))
	}
	return err
}

func warnOfLost(w io.Writer, lost shipped.Definitions) {
	if len(lost) > 0 {
		fmt.Fprintln(w, "warning:", lost.Message())
	}
}
