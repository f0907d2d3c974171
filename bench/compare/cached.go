package compare

import (
	"context"
	"errors"
	"fmt"
)

// Values of benchmark.cached that several benchmarks share.
const (
	nothingCached    = "nothing"
	ranksAndResponse = "ours: sort order; peer: the response"
	ranksOnBoth      = "both: sort order"
)

// columnsMetric is the size of a node's cache of columns.
const columnsMetric = "screen_columns_bytes"

var errCacheHit = errors.New("a request that must miss the column cache computed no new column")

// expectMisses calls expectMiss for checkedScreens requests.
func expectMisses(ctx context.Context, cachedBytes func() (float64, error), request caller) error {
	return repeat(ctx, checkedScreens, func(ctx context.Context) error { return expectMiss(ctx, cachedBytes, request) })
}

// expectMiss sends a request, and returns an error unless it grows the column cache or finds it
// empty, as it stays for a tiny table. It must run before the load fills the cache.
func expectMiss(ctx context.Context, cachedBytes func() (float64, error), request caller) error {
	before, err := cachedBytes()
	if err != nil {
		return err
	}
	if err := request(ctx); err != nil {
		return err
	}
	after, err := cachedBytes()
	if err != nil {
		return err
	}
	if before > 0 && after <= before {
		return fmt.Errorf("%w: %s is %.0f before the request and %.0f after it", errCacheHit, columnsMetric, before, after)
	}
	return nil
}
