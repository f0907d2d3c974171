package httpcompat

import (
	"context"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerMinApplied has, in a read, the index of a write that the response must show. The response
// repeats the header. Its value there is lower if the cluster has no such index, so that a client
// can forget an index from before the cluster was rebuilt.
var headerMinApplied = []byte("X-Kamaitachi-Min-Applied")

const (
	// indexWait bounds the wait for the index of headerMinApplied. It outlasts an election.
	indexWait = 5 * time.Second
	// indexRetry is the pause between two attempts to reach the master during that wait.
	indexRetry = 50 * time.Millisecond
)

// IndexedBackend is a backend that can serve reads which demand an applied index. Only a backend
// that rejects all reads, or never lags, may lack these methods.
type IndexedBackend interface {
	// Applied returns the highest index that a read can demand without further checks. It must not
	// wait.
	Applied() uint64
	// Barrier returns when Applied covers every write that the cluster had acknowledged before.
	Barrier(ctx context.Context) error
}

// readMinApplied notes the index that the request demands.
func (e *exchange) readMinApplied() error {
	text := e.request.http.Request.Header.PeekCanonical(headerMinApplied)
	if len(text) == 0 || e.endpoint.changes() || e.endpoint.public() {
		return nil
	}
	index, err := strconv.ParseUint(string(text), 10, 64)
	if err != nil {
		return decode.FieldError(string(headerMinApplied), "%.40q is not an applied index", text)
	}
	e.access.minApplied = protocol.Some(index)
	return nil
}

// hasIndex reports whether the request can run without waiting for the index that it demands. If
// so, it confirms the index in the response.
func (e *exchange) hasIndex() bool {
	wanted := e.access.minApplied
	if !wanted.Given {
		return true
	}
	if b, ok := e.h.backend.(IndexedBackend); ok && b.Applied() < wanted.Value {
		return false
	}
	var digits [20]byte
	e.writer.header().SetCanonical(headerMinApplied, strconv.AppendUint(digits[:0], wanted.Value, 10))
	return true
}

// awaitIndex waits until the backend has the index that the request demands, or has all writes of
// its cluster. If it returns false, the response is written.
func (e *exchange) awaitIndex() bool {
	if e.hasIndex() {
		return true
	}
	b, wanted := e.h.backend.(IndexedBackend), &e.access.minApplied.Value
	ctx, cancel := context.WithTimeout(e.h.streams, indexWait)
	defer cancel()
	for !e.hasIndex() {
		err := b.Barrier(ctx)
		if err == nil {
			*wanted = min(*wanted, b.Applied())
		} else if pause.For(ctx, indexRetry) != nil && !e.hasIndex() {
			e.fail(protocol.Errorf(protocol.CodeUnavailable,
				"the server has not reached index %d, and cannot catch up now; try another server, or omit %s to read older data", *wanted, headerMinApplied))
			return false
		}
	}
	return true
}
