// Package destination gives commands one interface to a running cluster and to the data directory
// of a stopped node.
package destination

import (
	"context"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Catalog lists the tables of a destination.
type Catalog interface {
	Tables(ctx context.Context) ([]*protocol.Table, error)
}

// Undoer lists and undoes imports.
type Undoer interface {
	Imports(ctx context.Context) ([]protocol.Import, error) // it sees all earlier writes
	Undo(ctx context.Context, id protocol.ImportID, dry bool) (protocol.Removed, error)
}

// Target is a Remote or a Local.
type Target interface {
	importer.Sink
	Catalog
	Undoer
	Feed(ctx context.Context, w *protocol.FeedWrite) error
	Feeds(ctx context.Context) ([]protocol.Feed, error)
	Stored(ctx context.Context, q *protocol.Period, res *protocol.Result) error
	Expired(ctx context.Context, dry *protocol.Remove) (protocol.Removed, error)
	Limit(ctx context.Context, limits *importer.Limits) error // adds what is known of its limits
	Shards(ctx context.Context) int                           // among which a split table is divided
	Source() Source                                           // for the check after an import
	Sync() error                                              // makes all writes durable
	Close() error
}
