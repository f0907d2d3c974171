package httpcompat

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/traceparent"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// tableFinder finds a table by its name or number without waiting. It returns nil for an unknown
// table. A node is a tableFinder, and so is a catalog that was fetched from a node.
type tableFinder interface {
	TableSettings(table string) *protocol.Table
}

// fetchedCatalog is the catalog of a node at one applied index.
type fetchedCatalog struct {
	protocol.Catalog
	at time.Time // when the fetch began
}

// TableSettings implements tableFinder.
func (f *fetchedCatalog) TableSettings(table string) *protocol.Table {
	return tableref.Find(f.Tables, cmp.Or(table, "1"))
}

// fetchCatalog reads the catalog of a backend. The read is left out of the request's trace, which
// would otherwise depend on the age of a copy that all requests share.
func fetchCatalog(ctx context.Context, b operation.Handler) (*fetchedCatalog, error) {
	f := &fetchedCatalog{at: time.Now()}
	return f, b.Catalog(traceparent.With(ctx, ""), &f.Catalog)
}

// maxCatalogAge limits the use of a copy, because the applied indexes of a rebuilt cluster begin
// again and would never show that the copy is outdated.
const maxCatalogAge = 5 * time.Second

// catalogCopy is the catalog that a gateway has fetched last. It is fetched again only when a
// response shows a later write, and then once for all requests that wait for it.
type catalogCopy struct {
	backend  operation.Handler
	latest   atomic.Pointer[fetchedCatalog]
	fetching chan struct{} // has an item during a fetch
}

// newCatalogCopy returns a copy that is fetched at its first use.
func newCatalogCopy(b operation.Handler) *catalogCopy {
	return &catalogCopy{backend: b, fetching: make(chan struct{}, 1)}
}

// covering returns the copy if it includes all writes up to an applied index, or else nil.
func (c *catalogCopy) covering(applied uint64) *fetchedCatalog {
	f := c.latest.Load()
	if f == nil || f.Applied < applied || time.Since(f.at) > maxCatalogAge {
		return nil
	}
	return f
}

// await returns a copy that covers an applied index, or whose fetch has begun after the call.
func (c *catalogCopy) await(ctx context.Context, applied uint64) (*fetchedCatalog, error) {
	called := time.Now()
	select {
	case c.fetching <- struct{}{}:
		defer func() { <-c.fetching }()
	case <-ctx.Done():
		return nil, protocol.Errorf(protocol.CodeDeadline, "the catalog was not read in time: %v", ctx.Err())
	}
	if f := c.covering(applied); f != nil {
		return f, nil
	}
	if f := c.latest.Load(); f != nil && f.at.After(called) {
		return f, nil
	}
	f, err := fetchCatalog(ctx, c.backend)
	if err != nil {
		return nil, err
	}
	c.latest.Store(f)
	return f, nil
}
