package netloop

import (
	"errors"
	"fmt"
)

// Errors of starting a Server and of adopting a connection.
var (
	// ErrBusy is returned by Start where another program listens at the address.
	ErrBusy = errors.New("address is in use")
	// ErrStopped is returned where the event loops do not run.
	ErrStopped = errors.New("the event loops are not running")
)

// Errors that Codec.Fault answers, besides those of Next.
var (
	// ErrPlain says that a client does not speak TLS at a port that does. Its first bytes are the
	// input, and the answer is not encrypted either.
	ErrPlain = errors.New("the port requires TLS")
	// ErrDraining says that the server shuts down.
	ErrDraining = errors.New("the server is shutting down")
	// ErrHelloTimeout says that a connection did not begin within Limits.HelloTimeout.
	ErrHelloTimeout = errors.New("timed out waiting for the start of the connection")
	// ErrFrameTimeout says that the rest of a frame did not come within Limits.FrameTimeout.
	ErrFrameTimeout = errors.New("timed out waiting for the rest of a frame")
)

// Limit identifies the limit of a LimitError.
type Limit uint8

// The limits that a client can meet.
const (
	LimitConns         Limit = iota // Limits.MaxConns
	LimitConnsPerPeer               // Limits.MaxConnsPerPeer
	LimitInFlight                   // Limits.MaxInFlight
	LimitInFlightTotal              // Limits.MaxInFlightTotal
	LimitInFlightBytes              // Limits.MaxInFlightBytes
	LimitInputBytes                 // Limits.MaxInputBytes
	LimitQueuedBytes                // half of Limits.MaxQueuedBytes
	LimitQueuedTotal                // Limits.MaxQueuedTotal
	LimitMemory                     // Limits.Memory
	LimitAlone                      // Limits.Memory or Limits.MaxQueuedTotal, even without other requests
)

// LimitError is the error of a client that reaches a limit.
type LimitError struct {
	Limit Limit
	Have  int // the current number, without the refused one
	Most  int // the limit
}

// limitTexts are formats for the current number and the limit.
var limitTexts = [...]string{
	LimitConns:         "%d connections are open, the limit is %d",
	LimitConnsPerPeer:  "%d connections from one address are open, the limit is %d",
	LimitInFlight:      "%d requests are in flight on this connection, the limit is %d",
	LimitInFlightTotal: "%d requests are in flight, the limit is %d",
	LimitInFlightBytes: "%d bytes of requests are in flight, the limit is %d",
	LimitInputBytes:    "%d bytes of requests are being received, the limit is %d",
	LimitQueuedBytes:   "%d bytes of responses are unread, the limit is %d; read them first",
	LimitQueuedTotal:   "%d bytes of responses are unread by all clients, the limit is %d",
	LimitMemory:        "clients use %d bytes of memory, the limit is %d",
	LimitAlone:         "the request alone needs %d bytes, the limit is %d; split it, or raise [memory] limit or [limits] max_queued_total",
}

// Error implements error.
func (l *LimitError) Error() string { return fmt.Sprintf(limitTexts[l.Limit], l.Have, l.Most) }

// NeverFits reports whether an error is that of a request which an idle server would reject too.
func NeverFits(err error) bool {
	limit, ok := errors.AsType[*LimitError](err)
	return ok && limit.Limit == LimitAlone
}
