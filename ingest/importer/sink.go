package importer

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Sink is the destination of an import. It must not keep the messages: they are reused after the
// call. With InFlight above 1 several goroutines call it. Its error wraps ErrNotWritten if the
// write certainly changed nothing.
type Sink interface {
	PutTables(ctx context.Context, w *protocol.PutTables) error
	PutSubjects(ctx context.Context, w *protocol.PutSubjects) error
	Put(ctx context.Context, w *protocol.Put) error
}

var (
	// ErrNotWritten is wrapped by a Sink whose write failed and certainly changed nothing.
	ErrNotWritten = errors.New("nothing was written")
	// ErrTooManyErrors means that more rows were invalid than Options.MaxErrors allows.
	ErrTooManyErrors = errors.New("too many bad rows")
)
