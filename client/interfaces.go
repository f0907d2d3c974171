package client

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reader is the part of a [Client] that [Fetch] and [FetchResult] use. A service that holds a
// Reader can be tested with a fake, and its tests then link no server. The fake can embed the
// interface, and implement only the methods that the test needs.
type Reader interface {
	// Query serves rankings and all other queries except screens. It fills an empty result.
	Query(ctx context.Context, q protocol.Query, r *protocol.Result, opts ...CallOption) error
	// Screen serves screens. It fills an empty result.
	Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult, opts ...CallOption) error
	// ResolveSaved is called only by FetchResult, to find the offset of a saved screen.
	ResolveSaved(ctx context.Context, q protocol.Screening, opts ...CallOption) error
}

// Writer is the part of a [Client] that [PutStructs] uses.
type Writer interface {
	Put(ctx context.Context, w *protocol.Put, opts ...CallOption) (index uint64, err error)
}
