package wire

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Errors of opening a listener. Errors of requests are *protocol.Error.
var (
	// ErrOptions is wrapped by the errors of Options.Validate.
	ErrOptions = errors.New("listener options")
	// ErrInsecure is returned for an address beyond loopback without Options.Insecure.
	ErrInsecure = errors.New("listening on a non-loopback address without authentication")
	// ErrBusy is returned when another program listens at the address.
	ErrBusy = netloop.ErrBusy
	// ErrDraining answers requests while the listener shuts down.
	ErrDraining = protocol.Errorf(protocol.CodeUnavailable, "shutting down; try another node")
)

// ErrorOf returns err as it is sent to clients. The end of a context means that the request's
// deadline has passed, or that the process ends.
func ErrorOf(err error) *protocol.Error {
	var e *protocol.Error
	switch {
	case errors.As(err, &e):
		return protocol.AsError(err)
	case errors.Is(err, context.DeadlineExceeded):
		return protocol.Errorf(protocol.CodeDeadline, "%v", err)
	case errors.Is(err, context.Canceled):
		return protocol.Errorf(protocol.CodeUnavailable, "%v", err)
	}
	return protocol.AsError(err)
}
